/** A wait that has ended leaves no listener in its client, and sends no request for that. */
import { expect, test } from "bun:test";
import { NoWatcherError, type ZooKeeper } from "../../../mod.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { Election } from "../../../src/recipes/election.ts";
import { failure } from "../../kit/failure.ts";
import { MemoryServer } from "./memory_server.ts";
import { shellOn } from "./shell/shell_on.ts";

async function connect() {
  const sent: number[] = [];
  const zk = await new MemoryServer().connect({ onRequest: (opCode) => void sent.push(opCode) });
  await zk.create("/a");
  sent.length = 0;
  return { zk, sent };
}

async function expectNoListener(zk: ZooKeeper, path: string): Promise<void> {
  await zk.sync("/");
  expect(await failure(zk.removeWatches(path))).toBeInstanceOf(NoWatcherError);
}

test.each(["/a", "/a --children 0", "/missing --gone"])("wait %s leaves no listener", async (words) => {
  const { zk, sent } = await connect();
  expect(await shellOn(zk).run(`wait ${words}`)).toBe(0);
  await expectNoListener(zk, words.split(" ")[0]);
  expect(sent).not.toContain(OpCode.removeWatches);
});

test("an interrupted wait leaves no listener", async () => {
  const { zk, sent } = await connect();
  const { run, shell } = shellOn(zk);
  const waiting = run("wait /missing");
  while (!sent.includes(OpCode.exists)) await zk.sync("/");
  shell.interrupt();
  await waiting;
  await expectNoListener(zk, "/missing");
});

test("wait keeps the other watches of its znode", async () => {
  const { run, seen } = shellOn((await connect()).zk);
  for (const line of ["get -w /a", "wait /a", "set /a x"]) await run(line);
  expect(seen.out).toContain("NodeDataChanged");
});

test("leaders() keeps no listener from the time without a leader", async () => {
  const { zk, sent } = await connect();
  const leaders = new Election(zk, "/a").leaders();
  expect((await leaders.next()).value).toBeNull();
  await zk.create("/a/lock-0000000000", "ann");
  expect((await leaders.next()).value).toMatchObject({ id: "ann" });
  await expectNoListener(zk, "/a");
  expect(sent).not.toContain(OpCode.removeWatches);
  await leaders.return();
});

test.each(["/a", "/missing"])(
  "leaders() of %s leaves no listener if it ends without a leader",
  async (path) => {
    const { zk } = await connect();
    for await (const _ of new Election(zk, path).leaders()) break;
    await zk.sync("/");
    await expectNoListener(zk, path);
  },
);
