/** On a terminal, a `deleteall` that stops halfway prints the command that undoes it. */
import { expect, test } from "bun:test";
import { connect, Perms, type ZooKeeper } from "../../../../mod.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { runZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

async function plant(zk: ZooKeeper, root: string, count: number): Promise<void> {
  await zk.create(root, "", { parents: true });
  await Promise.all(Array.from({ length: count }, (_, at) => zk.create(`${root}/n${at}`, "v")));
}

async function followAdvice(shell: TerminalRun, dataDir: string): Promise<void> {
  const pattern = /^ {2}zoon undelete \/app .*$/;
  await shell.line(pattern);
  await shell.ended;
  const words = shell.screen.lines.find((line) => pattern.test(line))!.trim().split(" ");
  expect(await runZoon([...words.slice(1), "--data-dir", dataDir])).toMatchObject({ code: 0 });
}

test.each([["", "1"], ["/root", "1"], ["", "0"]])(
  "after Ctrl-C, in the chroot %j, with -b %s",
  async (chroot, batch) => {
    await using server = await startServer();
    await using zk = await connect(server.address);
    await plant(zk, `${chroot}/app`, 3_000);
    const { promise: hasBegun, resolve } = Promise.withResolvers<unknown>();
    await zk.getChildren(`${chroot}/app`, { watch: resolve });
    // The second path keeps the command running, however fast the first is deleted.
    await plant(zk, `${chroot}/more`, 30_000);
    const words = ["shell", "-s", server.address + chroot, "deleteall", "-b", batch, "/app", "/more"];
    const shell = new TerminalRun([zoonBinary, ...words], { columns: 400 });
    await hasBegun;
    shell.signal("SIGINT");
    await followAdvice(shell, server.dataDir);
    expect((await zk.exists(`${chroot}/app`))?.numChildren).toBe(3_000);
  },
);

test("after a refusal, but only if something was deleted", async () => {
  await using server = await startServer();
  await using zk = await connect(server.address);
  await plant(zk, "/app", 3_000);
  await plant(zk, "/app/z", 1);
  await zk.setAcl("/app/z", [{ scheme: "world", id: "anyone", perms: Perms.read }]);
  const run = (path: string) =>
    new TerminalRun([zoonBinary, "shell", "-s", server.address, "deleteall", path], { columns: 400 });
  await followAdvice(run("/app"), server.dataDir);
  expect((await zk.exists("/app"))?.numChildren).toBe(3_001);
  const refused = run("/app/z");
  await refused.line(/not deleted/);
  expect(refused.screen.lines.join("\n")).not.toContain("undelete");
});

test("not after Ctrl-C before any delete was sent, as undelete would find an older deletion", async () => {
  await using server = await startServer();
  await using zk = await connect(server.address);
  await plant(zk, "/app", 1);
  const { promise: isListing, resolve } = Promise.withResolvers<void>();
  using proxy = await startProxy(server.address, () => ({
    onRequest(frame) {
      if (!frame.includes("/app")) return;
      resolve();
      return null;
    },
  }));
  const shell = new TerminalRun([zoonBinary, "shell", "-s", proxy.address, "deleteall", "/app"], {
    columns: 400,
  });
  await isListing;
  shell.signal("SIGINT");
  await shell.line(/Interrupted/);
  await shell.ended;
  expect(shell.screen.lines.join("\n")).not.toContain("undelete");
});
