/** Which other users of the machine can read a server's files. */
import { describe, expect, test } from "bun:test";
import { chmodSync, chownSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

const modeOf = (...parts: string[]) => statSync(join(...parts)).mode & 0o777;
const [usual, withoutOthers] = [0o777 & ~process.umask(), 0o770 & ~process.umask()];

describe.skipIf(process.platform === "win32")("other users", () => {
  test("have no access to a new version-2, and keep that to the directories around it", async () => {
    const [dataDir, logDir] = [join(makeTempPath(), "data"), makeTempPath()];
    await (await startServer({ cfg: null, dataDir, flags: ["--data-log-dir", logDir] })).stop();
    expect([dataDir, logDir].map((each) => modeOf(each, "version-2"))).toEqual([
      withoutOthers,
      withoutOthers,
    ]);
    expect([modeOf(dataDir), modeOf(dataDir, ".."), modeOf(logDir)]).toEqual([usual, usual, usual]);
    expect(modeOf(dataDir, "version-2/snapshot.0")).toBe(usual & 0o666);
  });

  test("have none after a restore or zkServer-initialize.sh", async () => {
    const [source, backup, restored, initialized] = Array.from({ length: 4 }, () => makeTempPath());
    const server = await startServer({ cfg: null, dataDir: source });
    await runZoon(["shell", "-s", server.address, "create", "/a"]);
    await server.stop();
    expect((await runZoon(["backup", "save", source, backup])).code).toBe(0);
    expect((await runZoon(["backup", "restore", backup, restored])).code).toBe(0);
    const zooCfg = join(makeTempDir(), "zoo.cfg");
    writeFileSync(zooCfg, `dataDir=${initialized}\nclientPort=2181\n`);
    expect((await runZoon(["--as-script", "zkServer-initialize.sh", "--configfile", zooCfg])).code).toBe(0);
    for (const dataDir of [restored, initialized]) {
      expect([modeOf(dataDir), modeOf(dataDir, "version-2")]).toEqual([usual, withoutOthers]);
    }
  });

  test.each([0o700, 0o775])(
    "get the mode %d of an existing version-2, also for its old files",
    async (mode) => {
      const [dataDir, backup] = [makeTempDir(), makeTempPath()];
      mkdirSync(join(dataDir, "version-2"));
      chmodSync(join(dataDir, "version-2"), mode);
      const server = await startServer({ cfg: null, dataDir });
      await runZoon(["shell", "-s", server.address, "create", "/a"]);
      await server.stop();
      expect((await runZoon(["backup", "save", dataDir, backup])).code).toBe(0);
      expect((await runZoon(["backup", "restore", "--move-old", backup, dataDir])).code).toBe(0);
      const directories = readdirSync(dataDir).filter((name) => name.startsWith("version-2"));
      expect(directories.map((name) => modeOf(dataDir, name))).toEqual([mode, mode]);
    },
  );

  test.each([0o600, 0o664])("get the mode %d of zoo.cfg, also after a reconfiguration", async (mode) => {
    const dataDir = makeTempDir();
    const zooCfg = join(dataDir, "zoo.cfg");
    const [quorum, election, client] = [await freePort(), await freePort(), await freePort()];
    const member = `server.1=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;
    const lines = ["initLimit=10", "syncLimit=5", "reconfigEnabled=true", "standaloneEnabled=false", member];
    writeFileSync(zooCfg, `dataDir=${dataDir}\n${lines.join("\n")}\n`);
    writeFileSync(join(dataDir, "myid"), "1");
    chmodSync(zooCfg, mode);
    // Only root can choose another group.
    const group = process.getuid!() === 0 ? 4 : statSync(zooCfg).gid;
    chownSync(zooCfg, process.getuid!(), group);
    const server = await startServer({ words: [zooCfg] });
    await until("a new zoo.cfg", () => readFileSync(zooCfg, "utf8").includes("dynamicConfigFile"));
    await server.stop();
    expect([modeOf(zooCfg), modeOf(`${zooCfg}.bak`), statSync(zooCfg).gid]).toEqual([mode, mode, group]);
  });
});
