/** What the shell's commands send and do, as another client sees it meanwhile. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { runShell, type TestServer, testServer } from "../../shell_harness.ts";

let server: TestServer;
let zk: ZooKeeper;

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const run = (words: readonly string[]) => runShell(["-s", server.address, ...words]);

/** A small subtree with text, binary data, no data and an ACL. */
async function plant(root: string): Promise<void> {
  await zk.create(root, "root");
  await zk.create(`${root}/binary`, Uint8Array.of(0, 255, 7));
  await zk.create(`${root}/config`, null);
  await zk.create(`${root}/config/port`, "8080", { acl: [{ scheme: "world", id: "anyone", perms: 3 }] });
}

describe("deleteall", () => {
  /** @returns The zxids of all deletions below a new subtree that the command deletes. */
  async function zxidsOf(...flags: string[]): Promise<Set<number>> {
    await plant("/gone");
    await using events = await zk.watch("/gone", { recursive: true });
    expect(await run(["--json", "deleteall", "/gone", ...flags])).toMatchObject({
      code: 0,
      out: expect.stringContaining('"deleted":4'),
    });
    const zxids = new Set<number>();
    for await (const { type, path, zxid } of events) {
      if (type === "NodeDeleted") zxids.add(zxid);
      if (path === "/gone") break;
    }
    return zxids;
  }

  test("deletes a subtree in one transaction, or in as many as asked", async () => {
    expect((await zxidsOf()).size).toBe(1);
    expect((await zxidsOf("-b", "2")).size).toBe(2);
  });
});

describe("ls -R", () => {
  test("asks only for the children of znodes that have some", async () => {
    await zk.create("/leaves", null);
    await Promise.all(Array.from({ length: 500 }, (_, at) => zk.create(`/leaves/${at}`, null)));
    const received = async () => {
      const text = await fourLetterWord(server.own!, "srvr");
      return Number(/Received: (\d+)/.exec(text)![1]);
    };
    const before = await received();
    expect((await run(["ls", "-R", "/leaves"])).out.split("\n")).toHaveLength(502);
    expect(await received() - before).toBeLessThan(20);
  });
});
