/**
 * The real disk under faults, which the simulator's disk cannot show: `src/io/disk/node_disk.ts` and
 * `src/io/disk/txn_log_thread.ts`. A new server writes its log in the runtime's pool, and a busy one on
 * the log's thread. After each fault the server is killed, and must come back with exactly its acknowledged
 * writes.
 */
import { beforeAll, describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../../kit/processes/process.ts";
import { listLoggedProblems, readyPattern, startServer } from "../../kit/processes/server.ts";
import { makeTempPath } from "../../kit/processes/temporary.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { WireSession } from "../../wire/session.ts";

/** In the order of disk_faults.c. */
const faults = ["none", "watch thread", "failed fsync", "no thread"] as const;
const library = `${makeTempPath()}.so`;
/** SystemError of KeeperException. */
const systemError = -1;

async function startFaultyServer(writer: "pool" | "thread") {
  const [dataDir, faultFile] = [makeTempPath(), makeTempPath()];
  writeFileSync(faultFile, Int32Array.of(0, 0));
  const run = startZoon(
    ["server", "--client-port", "0", "--data-dir", dataDir, "--set", "preAllocSize=1024"],
    {
      env: { LD_PRELOAD: library, FAULT_FILE: faultFile },
    },
  );
  const [, , host, port] = await run.line(readyPattern);
  const session = await WireSession.open({ host, port: Number(port) }, { timeoutMs: 40_000 });
  const acknowledged: string[] = [];
  let sent = 0;
  const server = {
    run,
    session,
    setFault(fault: typeof faults[number]) {
      writeFileSync(faultFile, Int32Array.of(faults.indexOf(fault), 0), { flag: "r+" });
    },
    countStrikes: () => readFileSync(faultFile).readInt32LE(4),
    async write() {
      const name = `n${sent++}`;
      const reply = await session.create(`/${name}`, { data: name.repeat(50) });
      if (!reply.lost && reply.err === 0) acknowledged.push(name);
      return reply;
    },
    async writeMany(count: number) {
      for (let done = 0; done < count; done++) expect((await server.write()).name).toBe("OK");
    },
    /** Lets the log grow by this many bytes. The kernel cuts a longer write short, and fails the next. */
    limitLog(bytes: number | "unlimited") {
      const directory = join(dataDir, "version-2");
      const log = readFileSync(join(directory, readdirSync(directory).find((name) => /^log\./.test(name))!));
      const limit = bytes === "unlimited" ? bytes : log.findLastIndex((byte) => byte !== 0) + 1 + bytes;
      runProcessSync(["prlimit", "--pid", String(run.pid), `--fsize=${limit}:`], { mustSucceed: true });
    },
    async expectAcknowledgedAfterRestart() {
      await run.stop("SIGKILL");
      const again = await startServer({ cfg: null, dataDir });
      const reader = await WireSession.open(again);
      const { children } = (await reader.getChildren("/")).body;
      expect(children.toSorted()).toEqual([...acknowledged, "zookeeper"].toSorted());
      expect(listLoggedProblems(again.log())).toEqual([]);
      await again.stop("SIGKILL");
    },
  };
  server.setFault("watch thread");
  do await server.writeMany(5); while (writer === "thread" && server.countStrikes() === 0);
  server.setFault("none");
  return server;
}

describe.skipIf(process.platform !== "linux" || Bun.which("cc") === null)("on a real disk", () => {
  beforeAll(() => {
    runProcessSync(
      ["cc", "-std=gnu23", "-shared", "-fPIC", "-o", library, join(import.meta.dir, "disk_faults.c"), "-ldl"],
      { mustSucceed: true },
    );
  });

  for (const writer of ["pool", "thread"] as const) {
    test(`a write that fails halfway is refused, and the server goes on: ${writer}`, async () => {
      const server = await startFaultyServer(writer);
      server.limitLog(150);
      expect((await server.write()).err).toBe(systemError);
      expect((await server.session.exists("/n0")).name).toBe("OK");
      server.limitLog("unlimited");
      await server.writeMany(3);
      await server.expectAcknowledgedAfterRestart();
    });

    test(`a failed fsync stops the server without a reply: ${writer}`, async () => {
      const server = await startFaultyServer(writer);
      server.setFault("failed fsync");
      expect((await server.write()).lost).toBe(true);
      expect((await server.run.ended).code).toBeGreaterThan(0);
      expect(server.run.out + server.run.err).toContain("The txn log could not be fsynced");
      await server.expectAcknowledgedAfterRestart();
    });
  }

  test("a server goes on if the log's thread cannot start", async () => {
    const server = await startFaultyServer("pool");
    server.setFault("no thread");
    await server.writeMany(120);
    expect(server.countStrikes()).toBeGreaterThan(0);
    server.setFault("watch thread");
    await server.writeMany(20);
    expect(server.countStrikes()).toBe(0);
    await server.expectAcknowledgedAfterRestart();
  });
});
