/**
 * A full disk, on a small tmpfs: writes are refused, reads are served, no acknowledged write is lost, and the
 * server recovers by itself once there is room.
 */
import { afterAll, expect, test } from "bun:test";
import { appendFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkLog } from "../../../cli/lib/checks/log_checks.ts";
import { runProcessSync } from "../../kit/processes/process.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { runZoon } from "../../kit/processes/zoon.ts";
import { WireSession } from "../../wire/session.ts";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { runShell } from "../shell_harness.ts";

const mountPoint = makeTempDir();
const whyNot = mountSmallDisk();
afterAll(() => {
  // Lazily: after a failed test a server may still have files open there.
  if (whyNot === undefined) runProcessSync(["umount", "--lazy", mountPoint]);
});

/** SystemError of KeeperException: the server failed. */
const systemError = -1;

/** Mounts 24 MiB. @returns Why that is not possible here. */
function mountSmallDisk(): string | undefined {
  if (process.platform !== "linux") return "only Linux has tmpfs";
  if (process.getuid?.() !== 0) return "mounting needs root";
  const mount = runProcessSync(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", mountPoint]);
  return mount.code === 0 ? undefined : `mount is not permitted: ${mount.err.trim()}`;
}

/** Fills the disk with one file, to the last byte. */
function fillDisk(): string {
  const ballast = join(mountPoint, "ballast");
  writeFileSync(ballast, "");
  for (let size = 1 << 20; size >= 1; size >>= 1) {
    try {
      for (;;) appendFileSync(ballast, new Uint8Array(size));
    } catch { /* No room for so much: try less. */ }
  }
  return ballast;
}

test.skipIf(whyNot !== undefined)(
  `a server with a full disk refuses writes, not reads, and recovers when there is room${
    whyNot ? ` (${whyNot})` : ""
  }`,
  async () => {
    const dataDir = join(mountPoint, "data");
    // A small preallocation, else the log has room for a long time.
    const flags = [
      "--set",
      "preAllocSize=64",
      "--four-letter-words",
      "*",
      "--set",
      "tickTime=500",
      "--set",
      "maxSessionTimeout=60000",
    ];
    const server = await startServer({ cfg: null, dataDir, flags });
    const session = await WireSession.open(server, { timeoutMs: 60_000 });
    const kept = new Map<string, string>();
    const create = async (name: string) => {
      const data = `${name} `.repeat(1000);
      const answer = await session.create(`/${name}`, { data });
      if (answer.name === "OK") kept.set(`/${name}`, data);
      return answer;
    };
    for (let i = 0; i < 20; i++) expect((await create(`before-${i}`)).name).toBe("OK");

    for (let round = 0; round < 2; round++) {
      const ballast = fillDisk();
      // The preallocated log may still have room.
      let refused = await create(`full-${round}-0`);
      for (let i = 1; refused.name === "OK" && i < 1000; i++) refused = await create(`full-${round}-${i}`);
      expect(refused.lost).toBe(false);
      expect(refused.err).toBe(systemError);

      // Several concurrent writes of different kinds: none hangs. Only those smaller than the refused one may
      // still find room.
      const [changed, deleted, made] = await Promise.all([
        session.setData("/before-0", "x".repeat(50_000)),
        session.delete(`/before-${round + 1}`),
        create(`full-${round}-more`),
      ]);
      expect([changed.err, made.err]).toEqual([systemError, systemError]);
      expect(deleted.lost).toBe(false);
      expect([0, systemError]).toContain(deleted.err);
      if (deleted.name === "OK") kept.delete(`/before-${round + 1}`);

      // A delete that found room ends the error, and this write brings it back.
      expect((await create(`full-${round}-last`)).err).toBe(systemError);

      // Reads go on, on this connection and in four-letter words, and see none of the refused.
      expect(await fourLetterWord(server, "ruok")).toBe("imok");
      expect(await fourLetterWord(server, "mntr")).toMatch(/^zk_disk_error_code\tENOSPC$/m);
      const address = `${server.host}:${server.port}`;
      const { out } = await runZoon(["status", "-s", address]);
      expect(out).toContain(`${address}: its disk is full (ENOSPC): writes fail`);
      const shell = await runShell(["-s", address, "create", "/from-the-shell", "x".repeat(50_000)]);
      expect(shell.err).toStartWith(
        "KeeperErrorCode = SystemError for /from-the-shell\nThe server could not write /from-the-shell: its disk is full or failing,",
      );
      expect((await session.exists(`/full-${round}-more`)).name).toBe("NONODE");
      for (const [path, data] of kept) expect((await session.getData(path)).body.text).toBe(data);
      const log = server.err;
      expect(log).toMatch(/full|no space|no room|make room|ENOSPC/i);
      // One line per event, not per refused write, else the log would fill its disk, too.
      expect(log.split("\n").filter((line) => /make room|ENOSPC|disk is full/i.test(line)).length)
        .toBeLessThan(20);

      rmSync(ballast);
      let attempt = 0;
      await until("a write to succeed", async () => {
        const answer = await create(`after-${round}-${attempt++}`);
        expect(answer.lost).toBe(false);
        return answer.name === "OK";
      });
      for (let i = 0; i < 20; i++) expect((await create(`room-${round}-${i}`)).name).toBe("OK");
    }

    await session.close();
    expect(await server.stop()).toMatchObject({ code: 0 });
    const log = makeTempPath();
    writeFileSync(log, server.err);
    expect(await checkLog(log)).toContainEqual(
      expect.objectContaining({ severity: "error", seen: expect.stringContaining("the disk was full") }),
    );
    const again = await startServer({ cfg: null, dataDir, flags });
    const reader = await WireSession.open(again);
    for (const [path, data] of kept) expect((await reader.getData(path)).body.text).toBe(data);
    const children = (await reader.getChildren("/")).body.children.map((name) => `/${name}`).sort();
    expect(children).toEqual([...kept.keys(), "/zookeeper"].sort());
    await reader.close();
    await again.stop();
  },
);

test.skipIf(whyNot !== undefined)(
  "a kill -9 on a full disk loses nothing, and the restart works once there is room",
  async () => {
    rmSync(join(mountPoint, "ballast"), { force: true });
    const dataDir = join(mountPoint, "killed");
    const flags = ["--set", "preAllocSize=64"];
    const server = await startServer({ cfg: null, dataDir, flags });
    const session = await WireSession.open(server, { timeoutMs: 60_000 });
    const kept: string[] = [];
    const ballast = fillDisk();
    for (let i = 0; i < 1000; i++) {
      const answer = await session.create(`/n${i}`, { data: "x".repeat(3000) });
      if (answer.name !== "OK") break;
      kept.push(`n${i}`);
    }
    await server.stop("SIGKILL");
    rmSync(ballast);
    const again = await startServer({ cfg: null, dataDir, flags });
    const reader = await WireSession.open(again);
    const children = (await reader.getChildren("/")).body.children.filter((name) => name !== "zookeeper");
    expect(children.sort()).toEqual(kept.sort());
    expect(readdirSync(join(dataDir, "version-2")).length).toBeGreaterThan(0);
    await reader.close();
    await again.stop();
  },
);

test.skipIf(whyNot !== undefined)(
  "a start without room for its snapshot says so until there is room",
  async () => {
    const dataDir = join(mountPoint, "snapshots");
    const flags = ["--set", `dataLogDir=${makeTempDir()}`, "--four-letter-words", "*"];
    const first = await startServer({ cfg: null, dataDir, flags });
    await (await WireSession.open(first)).close();
    await first.stop();
    const ballast = fillDisk();
    const server = await startServer({ cfg: null, dataDir, flags });
    const hasError = async () => (await fourLetterWord(server, "mntr")).includes("zk_disk_error\t1");
    await until("the alarm", hasError);
    const { out, code } = await runZoon(["doctor", "-s", `${server.host}:${server.port}`]);
    expect([code, out]).toEqual([2, expect.stringContaining("it cannot write a snapshot")]);
    expect(out).not.toContain("writes fail");
    const session = await WireSession.open(server);
    expect((await session.create("/works")).name).toBe("OK");
    rmSync(ballast);
    await until("the end of the alarm", async () => !await hasError());
    await session.close();
    await server.stop();
  },
);

test.skipIf(whyNot !== undefined)("a backup for which there is no room leaves no file", async () => {
  const dataDir = join(mountPoint, "data");
  const ballast = fillDisk();
  const names = readdirSync(mountPoint);
  const save = await runZoon(["backup", "save", dataDir, join(mountPoint, "monday")]);
  expect([save.code, save.err]).toEqual([1, expect.stringContaining("the disk is full (ENOSPC)")]);
  expect(readdirSync(mountPoint)).toEqual(names);
  rmSync(ballast);
});

test.skipIf(whyNot !== undefined)("with default settings, a server does not fill its volume", async () => {
  const server = await startServer({ cfg: null, dataDir: join(mountPoint, "small") });
  const session = await WireSession.open(server, { timeoutMs: 40_000 });
  const data = "x".repeat(50_000);
  await session.create("/large");
  // Four times the volume.
  for (let count = 0; count < 2000; count++) expect((await session.setData("/large", data)).name).toBe("OK");
  await server.stop();
});
