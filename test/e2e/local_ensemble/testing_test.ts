/** `zoon/testing`: tests start servers, break them, and leave nothing behind. */
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { Mutex } from "../../../recipes.ts";
import { startEnsemble } from "../../../testing.ts";
import { runProcessSync, startProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";

const root = join(import.meta.dir, "../../..");

function srvr(address: string): Promise<string> {
  const [host, port] = address.split(":");
  return fourLetterWord({ host, port: Number(port) }, "srvr");
}

test("a leader that is cut off is replaced, and follows once it is healed", async () => {
  await using ensemble = await startEnsemble({ servers: 3, config: { holdClientsMs: 60_000 } });
  const leader = await ensemble.leader();
  await leader.cut();
  const next = await ensemble.leader();
  expect(next.id).not.toBe(leader.id);
  await using zk = await connect(ensemble.connectionString);
  await zk.create("/b", "written without it");
  await leader.heal();
  await using direct = await connect(leader.address);
  await direct.sync();
  expect((await direct.getData("/b")).text).toBe("written without it");
});

test("a cut also holds clients, and outlasts a restart", async () => {
  await using ensemble = await startEnsemble({ servers: 1 });
  const [server] = ensemble.servers;
  await server.kill();
  await server.cut();
  await server.start();
  const connecting = connect(server.address, { sessionTimeoutMs: 60_000, onAttemptFailed() {} });
  expect(await Promise.race([connecting, Bun.sleep(1_000).then(() => "nothing yet")])).toBe("nothing yet");
  await server.heal();
  await using zk = await connecting;
  expect(await zk.exists("/")).not.toBeNull();
});

test("an order that changes nothing is no error, and a start waits only with a quorum", async () => {
  await using ensemble = await startEnsemble({ servers: 3 });
  const [first, second] = ensemble.servers;
  for (const order of ["start", "resume", "heal", "fastDisk", "pause", "pause", "start"] as const) {
    await first[order]();
  }
  for (const server of ensemble.servers) await server.kill();
  for (const order of ["kill", "pause", "resume", "fastDisk"] as const) await first[order]();
  expect((await first.slowDisk().catch((error) => error)).message).toBe("server 1 is down: start() it first");
  await first.start();
  await second.start();
  await using zk = await connect(second.address);
  // With client ports in it, Curator would leave the addresses that can be cut.
  expect((await zk.getData("/zookeeper/config")).text).toMatch(/^server\.1=[^;]*$/);
  await ensemble.stop();
  expect((await first.kill().catch((error) => error)).message).toStartWith("the ensemble has ended");
});

test("orders take effect in the order of the calls, also if nobody waits for them", async () => {
  await using ensemble = await startEnsemble({ servers: 1 });
  const [server] = ensemble.servers;
  await server.kill();
  await Promise.allSettled([server.start(), server.kill()]);
  expect((await server.slowDisk().catch((error) => error)).message).toBe(
    "server 1 is down: start() it first",
  );
});

test("a start waits for a quorum that has a resumed server", async () => {
  await using ensemble = await startEnsemble({ servers: 3 });
  const [first, second, third] = ensemble.servers;
  await Promise.all([second.kill(), third.kill(), first.pause()]);
  await Promise.all([first.resume(), second.start()]);
  expect(await srvr(second.address)).toMatch(/^Mode: (leader|follower)$/m);
});

test("a server gets no request and no setting that the test has not given it", async () => {
  const config = { maxClientCnxns: 1, "zookeeper.znode.container.checkIntervalMs": 50 };
  await using ensemble = await startEnsemble({ servers: 1, config });
  const [server] = ensemble.servers;
  expect(await srvr(server.address)).toContain("Received: 1\n");
  await using zk = await connect(server.address);
  await server.start();
  await zk.create("/c", "", { mode: "container" });
  await zk.create("/c/child", "");
  await zk.delete("/c/child");
  await until("the container is removed", async () => await zk.exists("/c") === null, 30_000);
  expect(server.log()).not.toMatch(/Only one server|ignores these keys/);
});

test("a paused server does not reply until it is resumed", async () => {
  await using ensemble = await startEnsemble({ servers: 1 });
  const [server] = ensemble.servers;
  await using zk = await connect(server.address);
  await server.pause();
  const answer = zk.exists("/");
  const first = await Promise.race([answer, new Promise((done) => setTimeout(done, 100, "nothing yet"))]);
  expect(first).toBe("nothing yet");
  await server.resume();
  expect(await answer).not.toBeNull();
});

test("a lock outlives the freeze of its server", async () => {
  await using ensemble = await startEnsemble({ servers: 3, config: { holdClientsMs: 60_000 } });
  await using zk = await connect(ensemble.connectionString);
  const lock = await new Mutex(zk, "/lock").acquire();
  const frozen = ensemble.servers.find(({ address }) => address === zk.server)!;
  await frozen.pause();
  expect(await zk.sync().catch((error) => error.message)).toContain("but another server is answering");
  await zk.sync();
  expect([zk.server === frozen.address, lock.held]).toEqual([false, true]);
  await lock.release();
});

test("a write waits for a slow disk, and reads go on", async () => {
  await using ensemble = await startEnsemble({ servers: 1, config: { forceSync: "yes" } });
  const [server] = ensemble.servers;
  await using writer = await connect(server.address);
  await using reader = await connect(server.address);
  await server.slowDisk(3_600_000);
  const written = writer.create("/a");
  expect(await Promise.race([written, Bun.sleep(200).then(() => "nothing yet")])).toBe("nothing yet");
  expect(await reader.exists("/a")).toBeNull();
  await server.fastDisk();
  expect((await written).path).toBe("/a");
});

test("a slow disk is refused where writes do not wait for the disk", async () => {
  await using ensemble = await startEnsemble({ servers: 1 });
  const [server] = ensemble.servers;
  expect((await server.slowDisk().catch((error) => error)).message).toContain('forceSync: "yes"');
  expect(await server.slowDisk(-1).catch((error) => error)).toBeInstanceOf(RangeError);
});

test("servers that cannot start say why, and a wrong number is refused", async () => {
  const failure = await startEnsemble({ servers: 1, config: { tickTime: "soon" } }).catch((error) => error);
  expect(failure.message).toContain("server 1 did not start");
  expect(failure.message).toContain("tickTime");
  expect(await startEnsemble({ servers: 0 }).catch((error) => error)).toBeInstanceOf(RangeError);
  const own = await startEnsemble({ config: { clientPort: 2181 } }).catch((error) => error);
  expect(own.message).toBe('"clientPort" is set by startEnsemble() itself');
});

test("nothing is left when the test's process is killed, not even a paused server", async () => {
  const directory = makeTempDir();
  // Not even what was left of an earlier run whose helper process was killed.
  const leftover = join(directory, `zoon-testing-${await findEndedPid()}-abc`);
  mkdirSync(leftover);
  utimesSync(leftover, 0, 0);
  const program = `
    import { startEnsemble } from "./testing.ts";
    const { servers } = await startEnsemble({ servers: 3 });
    await servers[0].pause();
    console.log("paused");
    setInterval(() => {}, 1000);`;
  const child = startProcess([process.execPath, "-e", program], { cwd: root, env: { TMPDIR: directory } });
  await child.printed("paused");
  expect(readdirSync(directory).length).toBe(2);
  expect(processes().includes(directory)).toBe(true);
  child.signal("SIGKILL");
  await until(
    "the servers and their directories to go",
    () => readdirSync(directory).length === 0 && !processes().includes(directory),
  );
});

test("the servers outlive a test that times out, and end with the test process", async () => {
  const directory = makeTempDir();
  const file = join(directory, "slow.test.ts");
  writeFileSync(
    file,
    `import { beforeAll, test } from "bun:test";
    import { connect } from ${JSON.stringify(join(root, "mod.ts"))};
    import { startEnsemble } from ${JSON.stringify(join(root, "testing.ts"))};
    let ensemble;
    beforeAll(async () => void (ensemble = await startEnsemble({ servers: 1 })), 30_000);
    test("slow", () => new Promise(() => {}), 10);
    test("next", async () => {
      await ensemble.leader();
      await (await connect(ensemble.connectionString)).close();
    }, 20_000);`,
  );
  const env = { TMPDIR: directory };
  const { err } = runProcessSync([process.execPath, "test", file], { cwd: directory, env });
  expect(err).toMatch(/timed out[^]* 1 pass\n 1 fail/);
  const hasServers = () => readdirSync(directory).some((name) => name.startsWith("zoon-testing-"));
  await until(
    "the servers and their directories to go",
    () => !hasServers() && !processes().includes(directory),
  );
});

async function findEndedPid(): Promise<number> {
  const child = startProcess(["true"]);
  await child.ended;
  return child.pid;
}

/** The command lines of all processes. */
function processes(): string {
  return runProcessSync(["ps", "-A", "-o", "args"]).out;
}
