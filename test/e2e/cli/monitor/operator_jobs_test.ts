/** An operator follows the guide: to free a lock, and to restart the servers without an outage. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { connect } from "../../../../mod.ts";
import { Mutex } from "../../../../recipes.ts";
import { readShellBlock } from "../../../kit/guide.ts";
import { alike, startLedBy, withEnsemble } from "../../../kit/processes/ensemble.ts";
import { runProcess, startProcess } from "../../../kit/processes/process.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { runZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { until } from "../../../kit/wait.ts";

const sh = (script: string) => ["sh", "-c", `zoon() { "$ZOON" "$@"; }\n${script}`];
const env = { ZOON: zoonBinary };

test("with the keys of Deploy, Troubleshooting frees the lock of a holder that hangs", async () => {
  const cfgFile = makeTempPath();
  await runProcess(sh(readShellBlock("deploy.md", "superDigest")), {
    env: { ...env, cfg: cfgFile },
    mustSucceed: true,
  });
  const keys = readFileSync(cfgFile, "utf8").matchAll(/^(.*?)=(.*)$/gm).map(([, key, value]) => [key, value]);
  const whitelist = /^4lw.commands.whitelist=(.*)$/m.exec(readShellBlock("deploy.md", "tickTime"))![1];
  await withEnsemble(alike("zoon"), { cfg: { "4lw.commands.whitelist": whitelist } }, async (ensemble) => {
    await ensemble.start();
    await Promise.all(ensemble.members.map((member) => member.stop()));
    ensemble.configure(Object.fromEntries([...keys, ["admin.serverPort", "0"]]));
    const leader = await ensemble.start();
    await using holder = await connect(ensemble.member(1).address);
    await using waiter = await connect(ensemble.member(2).address);
    await new Mutex(holder, "/locks/nightly").acquire();
    const next = new Mutex(waiter, "/locks/nightly").acquire();
    for (const { address } of ensemble.members) await runZoon(["shell", "-s", address, "sync", "/"]);

    const find = readShellBlock("troubleshooting.md", "sessions /locks").replace(
      "zk1,zk2,zk3",
      ensemble.connectString,
    );
    const [first] = await until("the holder and the waiter", async () => {
      const lines = (await runProcess(sh(find), { env, mustSucceed: true })).out.trim().split("\n");
      return lines.length === 2 && lines;
    });
    const [id, client, server] = first.split("\t");
    expect([BigInt(id), server]).toEqual([holder.sessionId, ensemble.member(1).address]);
    expect(client).toMatch(/^127\.0\.0\.1:\d+$/);

    const [, address] = await leader.logs(/HTTP port open address=(127\.0\.0\.1:\d+)/);
    const end = readShellBlock("troubleshooting.md", "close_session").replace(/0x\w+/, id).replace(
      "127.0.0.1:8080",
      address,
    );
    const reply = await runProcess(sh(end), { env: { no_proxy: "127.0.0.1" }, mustSucceed: true });
    expect(JSON.parse(reply.out).error).toBeNull();
    await next;
  });
});

test("the loop of Upgrade waits for a server that is slow to return, so a writer keeps its quorum", () =>
  withEnsemble(alike("zoon"), {}, async (ensemble) => {
    await startLedBy(ensemble, 3);
    await using zk = await connect(ensemble.connectString);
    await zk.create("/count");
    // This `ssh` returns once the test has stopped the server. The test starts that server later.
    const ssh = 'ssh() { echo "restart $1"; read -r _; }';
    const loop = readShellBlock("operations.md", "wait_for_all").replace(
      "zk1,zk2,zk3",
      ensemble.connectString,
    );
    await using run = startProcess(sh(`${ssh}\n${loop}`), { env, keepsInputOpen: true });
    for (const member of ensemble.members) {
      await run.printed(`restart zk${member.id}`);
      await member.stop();
      const seen = run.out.length;
      run.child.stdin!.write("\n");
      const refusal = new RegExp(` leads.*Not all servers serve: ${member.address} is unreachable`, "s");
      await until("the loop to wait beside a leader", () => refusal.test(run.out.slice(seen)));
      await until("a write", () => zk.setData("/count", `${member.id}`).then(() => true, () => false));
      expect(run.out.slice(seen)).not.toContain("restart zk");
      member.start();
    }
    const { code, out } = await run.ended;
    expect([code, out.split("\n").at(-2)]).toEqual([0, "All servers serve."]);
  }));

test("status --all fails for a member that is down and not named; plain status succeeds", () =>
  withEnsemble(alike("zoon"), {}, async (ensemble) => {
    const leader = await startLedBy(ensemble, 3, [2, 3]);
    const status = (...flags: string[]) =>
      runZoon(["status", "--timeout", "30s", "-s", leader.address, ...flags]);
    expect((await status()).code).toBe(0);
    const { code, out } = await status("--all", "--json");
    expect([code, JSON.parse(out).allServe]).toEqual([1, false]);
    await ensemble.start(1, 2, 3);
    await until("the leader to count all", async () => (await status("--all")).code === 0);
  }));
