/**
 * `zoon server --workers`: one server with several processes, as clients and operators see it. A session's id
 * tells in which process it started: they assign ids in turn.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { listChildPids, readProcessStat } from "../../../src/io/process/system_file.ts";
import { readyPattern, type RunningServer, startServer, waitForWorkers } from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { createFlags } from "../../wire/codes.ts";
import type { Target } from "../../wire/connection.ts";
import { WireSession } from "../../wire/session.ts";
import { alike, createEnsemble, type Ensemble } from "../../kit/processes/ensemble.ts";

const processesMax = 64n;
const ephemeral = { flags: createFlags.ephemeral };
const words = ["--four-letter-words", "*"];

/** @returns The process in which a session started; 0 is the main one. */
const processOf = (session: WireSession) => Number(session.id % processesMax);

const isRunning = (pid: number) => (readProcessStat(pid)[0] ?? "Z") !== "Z";

/** Starts a server whose workers all have clients. */
async function startWorkers(
  count: number,
  dataDir: string,
  flags: string[] = [],
  env = {},
): Promise<RunningServer> {
  const server = await startServer({
    env,
    cfg: null,
    dataDir,
    flags: ["--workers", String(count), ...words, ...flags],
  });
  await waitForWorkers(server, count - 1);
  return server;
}

/** Sessions of each process, by its number. */
async function sessionsOfAll(target: Target, count: number, timeoutMs = 30_000): Promise<WireSession[]> {
  const found: WireSession[] = [];
  return await until(`a session with each of ${count} processes`, async () => {
    const session = await WireSession.tryOpen(target, { timeoutMs }).catch(() => null);
    if (session === null || session.id === 0n) return undefined;
    if (found[processOf(session)] === undefined) found[processOf(session)] = session;
    else await session.close();
    for (let index = 0; index < count; index++) if (found[index] === undefined) return undefined;
    return found;
  });
}

/** Resumes the session, in the process that the system chooses. */
function moved(session: WireSession, lastZxidSeen: bigint): (target: Target) => Promise<WireSession> {
  return (target) =>
    until("the session to be taken up", async () => {
      const again = await WireSession.tryOpen(target, { ...session.ticket, lastZxidSeen }).catch(() => null);
      // A process that lags behind closes the connection without a reply.
      return again !== null && again.id === session.id ? again : undefined;
    });
}

describe.skipIf(process.platform !== "linux")("a server of three processes", () => {
  let server: RunningServer;
  beforeAll(async () => {
    server = await startWorkers(3, makeTempPath(), [
      "--tick-time",
      "1000",
      "--set",
      "maxSessionTimeout=60000",
    ]);
  });
  afterAll(async () => {
    expect(await server?.stop()).toMatchObject({ code: 0 });
  });

  test("a worker that is killed under load is started again, its sessions continue in other processes, and no write is lost", async () => {
    const sessions = await sessionsOfAll(server, 3);
    const acknowledged: string[] = [];
    let replaced = false;
    const loads = sessions.map(async (session, index) => {
      await session.create(`/mine-${index}`, ephemeral);
      for (let count = 0; !replaced; count++) {
        const path = `/k-${index}-${count}`;
        const { lost } = await session.create(path).catch(() => ({ lost: true }));
        if (lost) return;
        acknowledged.push(path);
      }
    });
    await until("some writes", () => acknowledged.length > 300 || undefined);
    const [pid] = listChildPids(server.pid);
    const before = server.err.split("A worker serves").length;
    process.kill(pid, "SIGKILL");
    await until(
      "a worker in its place",
      () => server.err.split("A worker serves").length > before || undefined,
    );
    replaced = true;
    await Promise.all(loads);
    expect(server.err).toContain("A worker has exited and is being restarted worker=");
    for (const [index, session] of sessions.entries()) {
      await session.vanish();
      const again = await moved(session, 0n)(server);
      await again.sync("/");
      expect((await again.exists(`/mine-${index}`)).name).toBe("OK");
      const { body } = await again.getChildren("/");
      const there = new Set(body.children);
      expect(acknowledged.filter((path) => !there.has(path.slice(1)))).toEqual([]);
      await again.close();
    }
  });

  test("a frozen worker is detected and replaced", async () => {
    const [pid] = listChildPids(server.pid);
    process.kill(pid, "SIGSTOP");
    await until("its end", () => isRunning(pid) ? undefined : true);
    await until("another one", () => listChildPids(server.pid).length === 2 || undefined);
    await sessionsOfAll(server, 3).then((sessions) =>
      Promise.all(sessions.map((session) => session.close()))
    );
  });
});

describe.skipIf(process.platform !== "linux")("a server of two processes", () => {
  test("names its missing socket, and a restarted worker serves once the socket can be made again", async () => {
    const TMPDIR = makeTempDir();
    const server = await startWorkers(2, makeTempPath(), [], { TMPDIR });
    const [first] = readdirSync(TMPDIR);
    rmSync(TMPDIR, { recursive: true });
    process.kill(listChildPids(server.pid)[0], "SIGKILL");
    await until(
      "the restart",
      () => server.err.includes("is being restarted") && listChildPids(server.pid).length === 1,
    );
    await until("the error", () => server.err.includes("The workers' socket is missing"));
    expect(server.err).toContain(`${first}/workers`);
    mkdirSync(TMPDIR);
    await waitForWorkers(server, 2);
    expect(await server.stop()).toMatchObject({ code: 0 });
    expect(readdirSync(TMPDIR)).toEqual([]);
  });

  test("leaves no process and no socket when it is killed, and starts again on its data and port", async () => {
    const dataDir = makeTempPath();
    // Directory of the private socket between the processes.
    const ownTmpdir = makeTempDir();
    const env = { TMPDIR: ownTmpdir };
    let server = await startWorkers(2, dataDir, [], env);
    const { port } = server;
    expect(readdirSync(ownTmpdir)).toHaveLength(1);
    for (let round = 0; round < 3; round++) {
      const workers = listChildPids(server.pid);
      const sessions = await sessionsOfAll(server, 2);
      const acknowledged: string[] = [];
      const loads = sessions.map(async (session) => {
        for (let count = 0;; count++) {
          const path = `/r${round}-${processOf(session)}-${count}`;
          const { lost } = await session.create(path).catch(() => ({ lost: true }));
          if (lost) return;
          acknowledged.push(path);
        }
      });
      await until("some writes", () => acknowledged.length > 300 || undefined);
      await server.stop("SIGKILL");
      await Promise.all(loads);
      await until("the workers to end", () => !workers.some(isRunning));
      server = await startWorkers(2, dataDir, ["--client-port", String(port)], env);
      const again = await sessionsOfAll(server, 2);
      for (const session of again) {
        const there = new Set((await session.getChildren("/")).body.children);
        expect(acknowledged.filter((path) => !there.has(path.slice(1)))).toEqual([]);
        await session.close();
      }
    }
    const workers = listChildPids(server.pid);
    expect(workers).toHaveLength(1);
    expect(await server.stop()).toMatchObject({ code: 0 });
    for (const pid of workers) expect(isRunning(pid)).toBe(false);
    expect(readdirSync(ownTmpdir)).toEqual([]);
  });

  test("does not share its port with another server", async () => {
    const server = await startWorkers(2, makeTempPath());
    const other = startZoon([
      "server",
      "--client-port",
      String(server.port),
      "--data-dir",
      makeTempPath(),
      "--workers",
      "2",
    ]);
    expect((await other.ended).code).toBe(1);
    expect(other.err).toMatch(/cannot listen on 127\.0\.0\.1:\d+: process \d+ .*uses it/);
    await server.stop();
  });

  test("server-worker cannot be started by hand", async () => {
    const run = startZoon(["server-worker"]);
    expect((await run.ended).code).toBe(2);
    expect(run.err).toContain('is started by "zoon server --workers N" only');
    expect(readyPattern.test(run.out)).toBe(false);
  });
});

describe.skipIf(process.platform !== "linux")("three servers of two processes", () => {
  let ensemble: Ensemble;
  beforeAll(async () => {
    ensemble = await createEnsemble(alike("zoon"), { flags: ["--workers", "2"] });
    await ensemble.start();
  });
  afterAll(() => ensemble?.destroy());

  test("when the leader is killed, its clients continue on other servers and its workers end", async () => {
    const leader = await ensemble.settled();
    const workers = listChildPids(leader.pid!);
    expect(workers).toHaveLength(1);
    const [, session] = await sessionsOfAll(leader, 2);
    await session.create("/survivor", ephemeral);
    await leader.kill();
    const again = await moved(session, 0n)(ensemble.running[0]);
    await again.sync("/");
    expect((await again.exists("/survivor")).name).toBe("OK");
    await until("its workers to end", () => workers.some(isRunning) ? undefined : true);
    await ensemble.start();
    await until("a worker of it", async () => {
      const sessions = await sessionsOfAll(leader, 2);
      for (const each of sessions) await each.close();
      return true;
    });
    await again.close();
  });

  test("a worker serves again after an election, although its server's socket was removed", async () => {
    const leader = await ensemble.settled();
    const follower = ensemble.running.find((each) => each !== leader)!;
    await follower.stop();
    const own = process.env.TMPDIR = makeTempDir();
    await ensemble.start();
    for (const each of await sessionsOfAll(follower, 2)) await each.close();
    const workers = listChildPids(follower.pid!);
    rmSync(join(own, readdirSync(own)[0]), { recursive: true });
    await leader.kill();
    await ensemble.settled();
    for (const each of await sessionsOfAll(follower, 2)) await each.close();
    expect(listChildPids(follower.pid!)).toEqual(workers);
  });
});

test("SIGQUIT, SIGUSR1 and SIGUSR2 stop neither a server nor its workers, and each is logged once", async () => {
  const server = await startWorkers(2, makeTempPath());
  const sessions = await sessionsOfAll(server, 2);
  const processes = [...listChildPids(server.pid), server.pid];
  for (const signal of ["SIGQUIT", "SIGUSR1", "SIGUSR2"]) {
    for (const pid of processes) process.kill(pid, signal);
    await server.until(`${signal} in the log`, () => server.err.includes(signal));
    for (const session of sessions) expect((await session.create(`/${signal}${session.id}`)).name).toBe("OK");
  }
  const { code, err } = await server.stop();
  expect(code).toBe(0);
  expect(err.match(/SIG(?:QUIT|USR\d).*/g)).toEqual([
    expect.stringMatching(/^SIGQUIT is ignored: .*no JVM.*zoon status/),
    expect.stringMatching(/^SIGUSR1 is ignored/),
    expect.stringMatching(/^SIGUSR2 is ignored/),
  ]);
});
