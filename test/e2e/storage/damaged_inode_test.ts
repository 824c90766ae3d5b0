/** The server and the commands on a real ext4, in which a file's inode is damaged. */
import { beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../mod.ts";
import { unshare } from "../../kit/processes/namespaces.ts";
import { runProcess, runProcessSync } from "../../kit/processes/process.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { runZoon, zoonBinary } from "../../kit/processes/zoon.ts";

const home = makeTempDir();
const [original, image, dataDir, cfg, backup] = ["original", "image", "data", "zoo.cfg", "backup.gz"].map((
  name,
) => join(home, name));
for (const directory of [original, dataDir]) mkdirSync(directory);
writeFileSync(cfg, `dataDir=${dataDir}\nclientPort=1\nadmin.enableServer=false\n`);

/** Runs a command with the image at `dataDir`. The mount ends with the command. */
const mounted = [
  ...unshare("--mount"),
  "sh",
  "-c",
  'mount -o loop "$0" "$1" && shift && exec "$@"',
  image,
  dataDir,
];
const makeImage = () =>
  runProcessSync(["mkfs.ext4", "-qF", "-O", "metadata_csum", "-d", original, image, "16M"]).code === 0;
const canMount = makeImage() && runProcessSync([...mounted, "debugfs", "-V"]).code === 0;
const run = (...words: string[]) => runProcess([...mounted, zoonBinary, ...words]);

describe.skipIf(!canMount)("a damaged inode of ext4", () => {
  let snapshots: string[] = [];

  beforeAll(async () => {
    const server = await startServer({ dataDir: original, cfg: { snapCount: "4", preAllocSize: "4" } });
    {
      await using zk = await connect(server.address);
      for (let count = 0; snapshots.length < 6; count++) {
        await zk.create(`/n${count}`);
        snapshots = listByZxid(nodeDisk, join(original, "version-2"), "snapshot").map(({ name }) => name);
      }
    }
    await server.stop();
    snapshots = listByZxid(nodeDisk, join(original, "version-2"), "snapshot").map(({ name }) => name);
    await runZoon(["backup", "save", original, backup], { mustSucceed: true });
  });

  /** @param change A field of the inode and its new value, for `debugfs`. */
  function damage(change: string, ...names: string[]): void {
    expect(makeImage()).toBe(true);
    for (const name of names) {
      runProcessSync(["debugfs", "-w", "-R", `sif /version-2/${name} ${change}`, image]);
    }
  }

  describe.each([["EBADMSG", "checksum 1"], ["EUCLEAN", "mode 0"]])("with %s", (code, change) => {
    test("in the newest snapshot and a history file loses nothing", async () => {
      damage(change, snapshots.at(-1)!, ".zoon.epochs");
      const saved = join(home, `${code}.gz`);
      expect((await run("backup", "save", cfg, saved)).code).toBe(0);
      expect((await runZoon(["diff", backup, saved])).code).toBe(0);
      expect((await run("backup", "repair", cfg)).out).toContain("is intact");
      const { out } = await run("doctor", cfg);
      expect(out).toContain(code);
      expect(out).toContain("fsck");
      await using server = await startServer({ dataDir, cfg: null, zoon: [...mounted, zoonBinary] });
      expect((await runZoon(["diff", backup, server.address])).code).toBe(0);
      expect((await server.stop()).err).toContain(code);
    });

    test("in an old snapshot does not stop a purge or a restore", async () => {
      damage(change, snapshots[0]);
      const purged = await run("purge", dataDir);
      expect(purged.code).toBe(1);
      expect(purged.err).toMatch(new RegExp(`${snapshots[0]}: .*fsck.*${code}`));
      expect(purged.out).toContain(snapshots[1]);
      expect((await run("backup", "restore", backup, cfg, "--move-old")).code).toBe(0);
      expect((await run("diff", backup, dataDir)).code).toBe(0);
    });
  });
});
