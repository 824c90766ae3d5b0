/** `parents` and `recursive`, with a server in memory, while another client changes the same znodes. */
import { expect, test } from "bun:test";
import { NoAuthError, NoNodeError, NotEmptyError } from "../../../src/client/errors.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { failure } from "../../kit/failure.ts";
import { MemoryServer } from "../cli/memory_server.ts";

test("parents creates missing znodes, but neither a missing chroot nor anything after another error", async () => {
  const server = new MemoryServer();
  const [zk, below] = [await server.connect(), await server.connect({ chroot: "/misspelt" })];
  expect((await zk.create("/a/b/c", "x", { parents: true })).path).toBe("/a/b/c");
  expect(await failure(below.create("/a/b", "x", { parents: true }))).toBeInstanceOf(NoNodeError);
  await zk.setAcl("/a", [{ scheme: "world", id: "anyone", perms: Perms.read }]);
  expect(await failure(zk.create("/a/d/e", "x", { parents: true }))).toBeInstanceOf(NoAuthError);
  expect((await zk.getChildren("/")).children.toSorted()).toEqual(["a", "zookeeper"]);
});

test.each([[0, null], [2, null], [Infinity, NotEmptyError]])(
  "a recursive delete while another client adds %d children",
  async (count, error) => {
    const server = new MemoryServer();
    const other = await server.connect();
    await other.create("/a/b/c", null, { parents: true });
    let added = 0;
    const zk = await server.connect({
      async onRequest(opCode) {
        if (opCode === OpCode.delete && added < count) await other.create(`/a/new${added++}`);
      },
    });
    const outcome = await zk.delete("/a", { recursive: true }).then(() => null, (error) => error.constructor);
    expect([outcome, await other.exists("/a") !== null]).toEqual([error, error !== null]);
  },
);

test("multiRead answers each read by itself, below a chroot", async () => {
  const server = new MemoryServer();
  await (await server.connect()).create("/root/a/b", "bee", { parents: true });
  const zk = await server.connect({ chroot: "/root" });
  expect(
    await zk.multiRead([
      { op: "getData", path: "/a/b" },
      { op: "getData", path: "/none" },
      { op: "getChildren", path: "/a" },
    ]),
  ).toMatchObject([{ stat: { dataLength: 3 } }, { error: expect.any(NoNodeError) }, { children: ["b"] }]);
});
