/** What the commands for a migration say to a young ensemble of Apache 3.4, and where their advice leads. */
import { expect, test } from "bun:test";
import { alike, withEnsemble } from "../kit/processes/ensemble.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { WireSession } from "../wire/session.ts";
import { expectSameTrees } from "./ensemble_checks.ts";

test("the advice for Apache 3.4 without a snapshot and a whitelist leads to a server of Zoon", async () => {
  const cfg = { "4lw.commands.whitelist": undefined };
  await withEnsemble(alike("apache-3.4", 2), { cfg }, async (servers) => {
    const leader = await servers.start();
    const member = servers.members.find((each) => each !== leader)!;
    const session = await WireSession.open(member);
    await session.create("/a");
    await session.close();
    const backup = makeTempPath("backup.gz");
    const advice = "set snapshot.trust.empty=true";
    for (const command of ["doctor", "upgrade-check"]) {
      expect((await runZoon([command, member.zooCfg])).out).toContain(`→ ${advice}`);
    }
    expect((await runZoon(["backup", "save", member.zooCfg, backup])).err).toContain(advice);
    const mirror = await runZoon(["mirror", servers.connectString, makeTempPath()]);
    expect([mirror.code, mirror.err]).toEqual([1, expect.stringMatching(/3\.4.*zoon backup save/)]);

    member.configure({ "snapshot.trust.empty": "true" });
    expect((await runZoon(["backup", "save", member.zooCfg, backup])).code).toBe(0);
    const running = await runZoon(["upgrade-check", servers.connectString]);
    expect([running.code, running.out]).toEqual([0, expect.not.stringContaining("snapshotSizeFactor")]);
    const files = await runZoon(["upgrade-check", member.zooCfg]);
    expect(files.code).toBe(0);
    const [line, key, words] = /(4lw\.commands\.whitelist)=(\S+)/.exec(files.out)!;
    expect(running.out).toContain(line);

    await member.stop();
    member.flavor = "zoon";
    member.configure({ [key]: words });
    await servers.start();
    expect(await member.word("ruok")).toBe("imok");
    await member.stop();
    member.configure({ "snapshot.trust.empty": undefined });
    expect((await runZoon(["upgrade-check", member.zooCfg])).code).toBe(0);
    await servers.start();
    expect(Object.keys(await expectSameTrees(servers, { digests: false }))).toContain("/a");
  });
});
