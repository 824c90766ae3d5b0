/** A tree that has reached `maxTreeBytes`. */
import { expect, test } from "bun:test";
import { type RunningServer, startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { runZoon } from "../../kit/processes/zoon.ts";
import { WireSession } from "../../wire/session.ts";

const systemError = -1;
const data = new Uint8Array(10_000);
const start = (dataDir: string, limit: string) =>
  startServer({ cfg: null, dataDir, flags: ["--four-letter-words", "*", "--set", `maxTreeBytes=${limit}`] });
const zoon = ({ host, port }: RunningServer, name: string, ...words: string[]) =>
  runZoon([name, "-s", `${host}:${port}`, ...words]);

test("a leak is refused, locks go on, the data loads with a lower limit, and deleteall ends it", async () => {
  const dataDir = makeTempPath();
  const first = await start(dataDir, "2m");
  const leaker = await WireSession.open(first);
  await leaker.create("/leak");
  const replies = await Promise.all(
    Array.from({ length: 300 }, (_, index) => leaker.create(`/leak/${index}`, { data })),
  );
  expect(replies.map(({ err }) => err)).toEqual([
    ...Array(211).fill(0),
    ...Array(89).fill(systemError),
  ]);
  expect((await zoon(first, "lock", "/locks/new", "--", "echo", "held")).out).toBe("held\n");
  for (const name of ["status", "doctor"]) {
    expect((await zoon(first, name)).out)
      .toMatch(/101 % of maxTreeBytes \(2\.1 MB\).*\(89 so far\).*largest subtree is \/leak,/s);
  }
  await first.stop();
  expect(first.err).toMatch(/Write refused: the tree is full.* maxTreeBytes=2097152 /);
  expect(first.err).toContain("largestSubtree=/leak ");

  const second = await start(dataDir, "1m");
  const session = await WireSession.open(second);
  const large = { data: new Uint8Array(100_000) };
  expect((await session.create("/new", large)).err).toBe(systemError);
  expect((await zoon(second, "shell", "deleteall", "/leak")).code).toBe(0);
  expect((await session.create("/new", large)).name).toBe("OK");
  expect((await zoon(second, "status")).out).not.toContain("maxTreeBytes");
  await second.stop();
});
