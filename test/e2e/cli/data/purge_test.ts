import { describe, expect, test } from "bun:test";
import { cpSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../../mod.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

const list = (dataDir: string, kind: string) =>
  readdirSync(join(dataDir, "version-2")).filter((name) => name.startsWith(`${kind}.`))
    .sort((one, other) => parseInt(one.split(".")[1], 16) - parseInt(other.split(".")[1], 16));

describe("purge", () => {
  async function makeData() {
    const dataDir = makeTempDir();
    await using server = await startServer({
      dataDir,
      cfg: { snapCount: "2", "autopurge.purgeInterval": "0" },
    });
    const zk = await connect(server.address);
    await until(
      "six snapshots",
      async () => (await zk.setData("/", "x"), list(dataDir, "snapshot").length >= 6),
    );
    await zk.close();
    await server.stop();
    return dataDir;
  }

  test("without a flag obeys the installed zoo.cfg if that names the directory, and each flag decides alone", async () => {
    const original = await makeData();
    const all = list(original, "snapshot").length;
    const countKept = async (setting: string, flags: string[] = [], isNamed = true) => {
      const [dataDir, zooCfg] = [makeTempDir(), join(makeTempDir(), "zoo.cfg")];
      cpSync(join(original, "version-2"), join(dataDir, "version-2"), { recursive: true });
      writeFileSync(zooCfg, `dataDir=${isNamed ? dataDir : original}\nclientPort=1\n${setting}\n`);
      await runZoon(["purge", ...isNamed && flags.length === 0 ? [] : [dataDir], ...flags], {
        env: { ZOOCFG: zooCfg },
        mustSucceed: true,
      });
      return list(dataDir, "snapshot").length;
    };
    const days = "autopurge.snapRetainDays=7";
    expect(await countKept(days)).toBe(all);
    expect(await countKept(days, ["--"])).toBe(all);
    expect(await countKept("autopurge.snapRetainCount=5\nautopurge.purgeInterval=0")).toBe(5);
    expect(await countKept(days, [], false)).toBe(3);
    expect(await countKept(days, ["-n", "4"])).toBe(4);
    expect(await countKept("autopurge.snapRetainCount=5", ["--older-than", "now"])).toBe(3);
  });
});
