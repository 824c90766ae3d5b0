/** Other programs replace the executable of a running server, and clean or fill its /tmp. */
import { describe, expect, test } from "bun:test";
import { closeSync, copyFileSync, mkdirSync, openSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../mod.ts";
import { listChildPids } from "../../../src/io/process/system_file.ts";
import { enterNamespace, unshare } from "../../kit/processes/namespaces.ts";
import { runProcess, runProcessSync } from "../../kit/processes/process.ts";
import {
  type RunningServer,
  type ServerOptions,
  startServer,
  waitForWorkers,
} from "../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { TerminalRun } from "../../kit/processes/terminal.ts";
import { writeKeyStore } from "../../kit/tls/tls_crowd.ts";
import { until } from "../../kit/wait.ts";
import { startZoon, zoonBinary } from "../../kit/processes/zoon.ts";

const isLinux = process.platform === "linux";

/** Puts a new file at the path, as dpkg does. */
function install(path = makeTempPath("zoon")): string {
  copyFileSync(zoonBinary, `${path}.new`);
  renameSync(`${path}.new`, path);
  return path;
}

async function startWithConsole(options: ServerOptions) {
  const server = await startServer({ cfg: null, ...options, flags: ["--console", "0"] });
  const url = await until("the console", () => /Console open address=(http:\S+)\//.exec(server.err)?.[1]);
  return { server, url };
}

/** @returns The status of a request on a new connection; 0 if there is no answer. */
const visit = (url: string) =>
  fetch(`${url}/api/znode?path=/`, { keepalive: false }).then(({ status }) => status, () => 0);

const logs = (server: RunningServer, pattern: RegExp) => until(`${pattern}`, () => pattern.test(server.err));

function killWorker({ pid }: RunningServer): void {
  process.kill(listChildPids(pid)[0], "SIGKILL");
}

async function expectCleanStop(server: RunningServer): Promise<void> {
  await using zk = await connect(server.address);
  await zk.create("/served");
  await zk.close();
  expect((await server.stop()).code).toBe(0);
}

describe.skipIf(!isLinux)("the executable", () => {
  test("is replaced, and later removed for a while: only a visit without it fails", async () => {
    const zoon = install();
    const { server, url } = await startWithConsole({ zoon: [zoon] });
    rmSync(zoon);
    expect(await visit(url)).toBe(0);
    await logs(server, /The console cannot be started reason=.*ENOENT/);
    install(zoon);
    expect(await visit(url)).toBe(200);
    await expectCleanStop(server);
  });

  test("is replaced while zoon lock waits at a terminal: the command runs", async () => {
    const [zoon, server] = [install(), await startServer({ cfg: null })];
    const lock = ["lock", "-s", server.address, "/lock", "--"];
    const holder = startZoon([...lock, "sh", "-c", "echo held; exec sleep 600"]);
    await holder.line(/held/);
    await using zk = await connect(server.address);
    const held = await zk.getAllChildrenNumber("/lock");
    const waiter = new TerminalRun(["setsid", "--ctty", "--wait", zoon, ...lock, "echo", "has run"], {
      columns: 200,
    });
    await until("the second contender", async () => await zk.getAllChildrenNumber("/lock") > held);
    install(zoon);
    await holder.stop();
    expect(await waiter.ended).toEqual({ code: 0 });
    await waiter.line("has run");
  });

  test.each([
    ["it is being written", /ETXTBSY/, (zoon: string) => {
      const file = openSync(install(zoon), "r+");
      return () => closeSync(file);
    }],
    ["no descriptor is free", /EMFILE/, (_zoon: string, pid: number) => {
      const limit = (count: number) =>
        runProcessSync(["prlimit", `--pid=${pid}`, `--nofile=${count}:`], { mustSucceed: true });
      limit(3);
      return () => limit(1024);
    }],
  ])("cannot start a worker while %s: the server tries again", async (_name, reason, hinder) => {
    const zoon = install();
    const server = await startServer({ cfg: null, zoon: [zoon], flags: ["--workers", "2"] });
    await waitForWorkers(server, 1);
    const allow = hinder(zoon, server.pid);
    killWorker(server);
    await logs(server, reason);
    allow();
    await waitForWorkers(server, 2);
    await expectCleanStop(server);
  });
});

test.skipIf(!isLinux)("a worker that restarts while the key store is missing is started again", async () => {
  const store = writeKeyStore(makeTempPath(), "P-256");
  const cfg = {
    "client.portUnification": "true",
    "ssl.keyStore.location": store,
    "ssl.trustStore.location": store,
  };
  const server = await startServer({ cfg, flags: ["--workers", "2"] });
  await waitForWorkers(server, 1);
  renameSync(store, `${store}.old`);
  killWorker(server);
  await logs(server, /A worker is stopping because it cannot continue .*there is no such file/);
  renameSync(`${store}.old`, store);
  await waitForWorkers(server, 2);
  await expectCleanStop(server);
});

describe.skipIf(process.platform === "win32")("the directory for temporary files", () => {
  test("is missing: only that visit fails, and the log says why", async () => {
    const TMPDIR = makeTempPath("t");
    const { server, url } = await startWithConsole({ env: { TMPDIR } });
    expect(await visit(url)).toBe(0);
    await logs(server, /The console cannot be started reason=.*ENOENT.*check that it can create files there/);
    mkdirSync(TMPDIR);
    expect(await visit(url)).toBe(200);
    await expectCleanStop(server);
    expect(readdirSync(TMPDIR)).toEqual([]);
  });

  test("is missing: a local ensemble says so, and goes on", async () => {
    const TMPDIR = makeTempDir();
    const words = ["ensemble", "1", "--data-dir", makeTempPath(), "--base-port", "0"];
    const ensemble = startZoon(words, { env: { TMPDIR } });
    const [, url] = await ensemble.line(/(http:\/\/127\.0\.0\.1:\d+)\//);
    rmSync(TMPDIR, { recursive: true });
    expect(await visit(url)).toBe(0);
    await ensemble.line(/the console cannot be started: ENOENT/);
    expect((await ensemble.stop()).code).toBe(0);
  });

  test("is emptied while the console is open: old and new connections get answers", async () => {
    const TMPDIR = makeTempDir();
    const { server, url } = await startWithConsole({ env: { TMPDIR }, cfg: {} });
    const askServer = async () => await (await fetch(`${url}/api/watchers?path=/`)).json();
    expect(await askServer()).toMatchObject({ problem: null });
    for (const name of readdirSync(TMPDIR)) rmSync(join(TMPDIR, name), { recursive: true });
    expect(await askServer()).toMatchObject({ problem: null });
    expect(await Promise.all([visit(url), visit(url)])).toEqual([200, 200]);
    // A cleaner that goes by age may leave the directory.
    const [directory, ...others] = readdirSync(TMPDIR);
    rmSync(join(TMPDIR, directory, "console"));
    expect([await visit(url), others]).toEqual([200, []]);
    await expectCleanStop(server);
  });

  const canMount = isLinux &&
    runProcessSync([...unshare("--mount"), "mount", "-t", "tmpfs", "none", makeTempDir()]).code === 0;

  test.skipIf(!canMount)("is full, or turns read-only: only visits fail", async () => {
    const TMPDIR = makeTempDir();
    const zoon = [
      ...unshare("--mount"),
      "sh",
      "-c",
      'mount -t tmpfs none "$TMPDIR" && exec "$@"',
      "sh",
      zoonBinary,
    ];
    const { server, url } = await startWithConsole({ env: { TMPDIR }, zoon });
    const remount = (options: string) =>
      runProcess([...enterNamespace(server.pid, "--mount"), "mount", "-o", `remount,${options}`, TMPDIR], {
        mustSucceed: true,
      });
    // There is no room for the directory, for the first socket, and for the second.
    for (const inodes of [1, 2, 3]) {
      await remount(`nr_inodes=${inodes}`);
      const before = server.err.length;
      expect(await visit(url)).toBe(0);
      await until(
        "the reason",
        () => /WARN +The console .*(?:ENOSPC|[Nn]o space)/.test(server.err.slice(before)),
      );
    }
    await remount("nr_inodes=100");
    expect(await visit(url)).toBe(200);
    await remount("bind,ro");
    await expectCleanStop(server);
  });
});
