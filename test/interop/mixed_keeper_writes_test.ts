/**
 * The writes of ClickHouse Keeper at a server whose leader is Apache's, and then Zoon's. Apache's servers
 * take part in both.
 */
import { expect, test } from "bun:test";
import { keeperOpcode, opcode } from "../wire/codes.ts";
import { bodies, openAcl } from "../wire/frames.ts";
import { WireSession } from "../wire/session.ts";
import { expectSameTrees } from "./ensemble_checks.ts";
import { type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { target } from "./target.ts";

const { checkNotExists, createIfNotExists, removeRecursive, tryRemove } = keeperOpcode;
const ensure = (path: string) => ({ type: createIfNotExists, body: bodies.create(path, "x", openAcl, 0) });
const withInt = (type: number, path: string, value = -1) => ({ type, body: bodies.delete(path, value) });

/**
 * Sends each kind of write.
 * @returns The error code of each reply, and the children of `root` after all of them.
 */
async function writeAt(member: Member, root: string): Promise<unknown> {
  const session = await WireSession.open(member);
  const errors: number[] = [];
  const ask = async ({ type, body }: { type: number; body: Uint8Array }) => {
    errors.push((await session.raw(type, body)).err);
  };
  for (const path of [root, root, `${root}/a`, `${root}/a/b`, `${root}/c`]) await ask(ensure(path));
  await ask(withInt(removeRecursive, `${root}/a`, 1));
  await ask(withInt(removeRecursive, `${root}/a`, 2));
  await ask(withInt(tryRemove, root));
  await ask(withInt(checkNotExists, root));
  await ask({
    type: opcode.multi,
    body: bodies.multi([
      withInt(checkNotExists, `${root}/a`),
      ensure(`${root}/a`),
      ensure(`${root}/c`),
      withInt(tryRemove, `${root}/c`),
      withInt(removeRecursive, `${root}/none`),
    ]),
  });
  const { children } = (await session.getChildren(root)).body!;
  await session.close();
  return { errors, children };
}

test("writes of ClickHouse Keeper have the same results under a leader that does not know them", async () => {
  const flavors = [target, target, "apache-3.9"] as const;
  await withEnsemble(flavors, {}, async (servers) => {
    const apache = await startLedBy(servers, 3);
    const expected = { errors: [0, 0, 0, 0, 0, -111, 0, 0, -110, 0], children: ["a"] };
    expect(await writeAt(servers.member(1), "/under-apache")).toEqual(expected);
    await expectSameTrees(servers);
    await apache.kill();
    await startLedBy(servers, 2, [1, 2]);
    await servers.start(3);
    expect(await writeAt(servers.member(1), "/under-zoon")).toEqual(expected);
    await expectSameTrees(servers);
  });
});
