/** Tests a client that starts its xids at 1 again on each connection, as kazoo does. */
import { opcode } from "./codes.ts";
import type { Target } from "./connection.ts";
import { bodies } from "./frames.ts";
import { WireSession } from "./session.ts";

/**
 * Sends a write as request 1 and closes the connection before the reply. Then it resumes the session and
 * sends another write as request 1, for a version that the znode never had.
 *
 * @param places Servers of each round: for its first and its second connection.
 * @returns Number of each reply. `BADVERSION` and `CLOSED` are right; any other belongs to the first write.
 */
export async function answersAfterReturn(
  places: readonly (readonly [first: Target, second: Target])[],
  path: string,
): Promise<Record<string, number>> {
  const answers: Record<string, number> = {};
  const [[home]] = places;
  const owner = await WireSession.open(home);
  await owner.create(path);
  for (const [first, second] of places) {
    const left = await WireSession.open(first, { timeoutMs: 20_000 });
    const lost = left.request(opcode.setData, "stat", bodies.setData(path, "lost", -1), 1);
    left.connection.destroy();
    const back = await WireSession.open(second, left.ticket);
    const { name } = await back.request(opcode.setData, "stat", bodies.setData(path, "refused", 1e9), 1);
    answers[name] = (answers[name] ?? 0) + 1;
    await lost;
    if (name !== "CLOSED") await back.close();
  }
  await owner.close();
  return answers;
}
