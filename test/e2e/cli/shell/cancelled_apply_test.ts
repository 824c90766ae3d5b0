/** Real signals during an apply. `apply_plan_test.ts` tries each moment, without processes. */
import { beforeAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

const stopping = "Stopping after the writes in flight";
const readOnly = [{ scheme: "world", id: "anyone", perms: 1 }];
const file = makeTempPath("new.json");
const env = { XDG_STATE_HOME: makeTempDir() };
let server: RunningServer;
let zk: ZooKeeper;

beforeAll(async () => {
  server = await startServer();
  zk = await connect(server.address);
  const znode = { data: "new", acl: ["world:anyone:r"] };
  writeFileSync(file, JSON.stringify({ format: "zoon subtree", version: 1, path: "/", znode }));
  return () => zk.close();
});

/** A proxy that holds each multi until `release` is called. */
async function holdMulti() {
  const [held, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const proxy = await startProxy(server.address, () => ({
    onRequest(frame) {
      if (frame.readInt32BE(8) !== OpCode.multi) return;
      held.resolve();
      return released.promise;
    },
  }));
  return Object.assign(proxy, { held: held.promise, release: released.resolve });
}

test.each([["SIGTERM", 130], ["SIGHUP", 129]] as const)(
  "at %s a script ends its import, and no more",
  async (signal, code) => {
    await zk.create(`/${signal}`, "old");
    using proxy = await holdMulti();
    const input = `import -f --acls /${signal} ${file}\ncreate /next-line\n`;
    const shell = startZoon(["shell", "-s", proxy.address], { input, keepsInputOpen: true, env });
    await proxy.held;
    shell.signal(signal);
    await shell.until("the notice", () => shell.err.includes(stopping));
    proxy.release();
    expect(await shell.ended).toMatchObject({
      code,
      err: expect.stringContaining(`ACL replaced  /${signal}\n`),
    });
    expect([(await zk.getAcl(`/${signal}`)).acl, await zk.exists("/next-line")]).toEqual([readOnly, null]);
  },
);

test("a second signal names the locked znodes, and a second import repairs them", async () => {
  await zk.create("/twice", "old");
  using proxy = await holdMulti();
  const words = ["import", "-f", "--acls", "/twice", file];
  const shell = startZoon(["shell", "-s", proxy.address, ...words], { env });
  await proxy.held;
  shell.signal("SIGINT");
  await shell.until("the notice", () => shell.err.includes(stopping));
  shell.signal("SIGTERM");
  expect(await shell.ended).toMatchObject({ code: 130, err: expect.stringContaining("\nlocked  /twice\n") });
  expect((await runZoon(["shell", "-s", server.address, ...words], { env })).code).toBe(0);
  expect((await zk.getAcl("/twice")).acl).toEqual(readOnly);
});

test("at Ctrl-C the prompt comes back only after the final ACL is set", async () => {
  await zk.create("/typed", "old");
  using proxy = await holdMulti();
  const shell = new TerminalRun([zoonBinary, "shell", "-s", proxy.address], { columns: 200, env });
  await shell.until("the prompt", ({ current }) => current.includes("(CONNECTED) 0]"));
  shell.type(`import -f --acls /typed ${file}\r`);
  await proxy.held;
  shell.type("\x03");
  await shell.line(new RegExp(stopping));
  proxy.release();
  await shell.until("the next prompt", ({ current }) => current.includes(") 1]"));
  expect((await zk.getAcl("/typed")).acl).toEqual(readOnly);
  await shell.end();
});

test("undelete gives the parents their ACLs before a signal ends it", async () => {
  await zk.create("/deleted/parent/child", "", { parents: true });
  const closed = [{ scheme: "world", id: "anyone", perms: 9 }];
  await zk.setAcl("/deleted/parent", closed);
  await zk.multi().delete("/deleted/parent/child").delete("/deleted/parent").commit();
  using proxy = await holdMulti();
  const undelete = startZoon([
    "undelete",
    "/deleted/parent",
    "-s",
    proxy.address,
    "--data-dir",
    server.dataDir,
  ], { env });
  await proxy.held;
  undelete.signal("SIGTERM");
  await undelete.until("the notice", () => undelete.err.includes(stopping));
  proxy.release();
  expect(await undelete.ended).toMatchObject({ code: 143, out: expect.stringContaining("2 created\n") });
  expect((await zk.getAcl("/deleted/parent")).acl).toEqual(closed);
});
