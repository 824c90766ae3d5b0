/**
 * `zoon bench` as a process against Zoon servers: what it counts, and its clean-up. A run ends after `--ops`
 * or by a signal, as one of fixed length may fail on a slow machine. Rates, latencies and verdicts are
 * tested in virtual time, in unit/cli/bench/.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "bun:test";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import { listChildPids } from "../../../../src/io/process/system_file.ts";
import { type RunningProcess, startProcess } from "../../../kit/processes/process.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { WireSession } from "../../../wire/session.ts";
import { patientFlags, runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

let server: RunningServer;
let hosts = "";

beforeAll(async () => {
  server = await startServer({ cfg: null });
  hosts = `${server.host}:${server.port}`;
  const session = await WireSession.open(server);
  await session.create("/app", { data: "" });
  await session.close();
});
afterAll(async () => {
  await server.stop();
});

function bench(...words: string[]) {
  return runZoon(`bench --warmup 100ms ${words.join(" ")}`);
}

async function childrenOf(path: string, of = server): Promise<readonly (string | null)[]> {
  const session = await WireSession.open(of);
  const { body } = await session.getChildren(path);
  await session.close();
  return (body.children ?? []).toSorted();
}

/** Waits until a run with `--ticks` has had errors, and successes in a later second. */
function awaitRecovery(run: RunningProcess) {
  return run.until("a recovery", () => /"errors":[1-9].*\n[^]*"done":[1-9]/.test(run.out));
}

/** Stops a run with `--ticks --json`. */
async function stopRun(run: RunningProcess): Promise<JsonReport> {
  expect((await run.stop("SIGINT")).code).toBe(130);
  return JSON.parse(run.out.trim().split("\n").at(-1)!);
}

const everything = "get,exists,children,set,create,delete,create-ephemeral,multi,sync";

describe("zoon bench", () => {
  test("measures every operation of a mix below a chroot, with several processes, and leaves nothing", async () => {
    const { code, out, err } = await bench(
      `-s ${hosts}/app --mix ${everything} --workers 2 --connections 6 --in-flight 4 --keys 250 --depth 3 --distribution zipf --value-size 0-200 --seed 7 --ops 900 --json`,
    );
    expect({ code, err }).toEqual({ code: 0, err: "" });
    const report = JSON.parse(out);
    expect(report.parameters).toMatchObject({
      keys: 250,
      depth: 3,
      workers: 2,
      seed: 7,
      valueBytes: [0, 200],
    });
    expect(report.machine.cores).toBeGreaterThan(0);
    expect(report.clusters[0].servers[0]).toMatchObject({ server: hosts, mode: "standalone" });
    const [{ operations, lostConnections }] = report.results;
    expect(operations.map(({ operation }: { operation: string }) => operation)).toEqual(
      everything.split(","),
    );
    for (const { count, errors, p50Ms, p999Ms, maxMs } of operations) {
      expect(count).toBeGreaterThan(0);
      expect(errors).toEqual({});
      expect(p50Ms).toBeLessThanOrEqual(p999Ms);
      expect(p999Ms).toBeLessThanOrEqual(maxMs);
    }
    expect(lostConnections).toBe(0);
    expect(await childrenOf("/app")).toEqual([]);
    expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
  });

  test("prints a table, a histogram and the rate over time, and stops after --ops", async () => {
    const { code, out } = await bench("-s", hosts, "--ops", "500", "--connections", "5", "--mix", "set");
    expect(code).toBe(0);
    expect(out).toStartWith(`${hosts}: set=1; 5 connections, 1 in flight each; closed loop;`);
    expect(out).toMatch(/^operation +ops\/s +p50 ms +p90 ms +p99 ms +p99\.9 ms +max ms +errors$/m);
    expect(out).toMatch(/^set +[0-9,.]+ .* -$/m);
    expect(out).toMatch(/^ +<= .* [█▏▎▍▌▋▊▉]+ .*%$/m);
    expect(out).toMatch(/^rate {2}[▁▂▃▄▅▆▇█]+ /m);
    expect(out).not.toContain("\x1b");
    const { out: csv } = await bench("-s", hosts, "--ops", "333", "--workers", "2", "--mix", "get", "--csv");
    expect(csv.split("\n")[1]).toStartWith(`${hosts},1,get,333,`);
  });

  test("sends each request of an open loop, and reports each second", async () => {
    const { code, out } = await bench(`-s ${hosts} --rate 200 --ops 260 --connections 4 --ticks --json`);
    expect(code).toBe(0);
    const lines = out.trim().split("\n").map((line) => JSON.parse(line));
    const report = lines.pop();
    expect(report.event).toBe("report");
    expect(lines.map(({ event, second }) => [event, second]).slice(0, 2)).toEqual([["tick", 1], ["tick", 2]]);
    expect(lines[0]).toMatchObject({ cluster: hosts, second: 1 });
    expect(report.results[0].all).toMatchObject({ count: 260, failed: 0 });
  });

  for (const workers of ["1", "3"]) {
    test(`measures how long it takes to tell all watchers, with ${workers} workers`, async () => {
      const { code, out } = await bench(
        `-s ${hosts} --mix watch --connections 20 --ops 10 --workers ${workers} --json`,
      );
      expect(code).toBe(0);
      expect(JSON.parse(out).results[0].operations).toMatchObject([{
        operation: "watch",
        count: 10,
        errors: {},
      }]);
    });
  }

  test("measures how fast sessions are opened", async () => {
    const { code, out } = await bench(`-s ${hosts} --mix connect --connections 3 --ops 10 --json`);
    expect(code).toBe(0);
    expect(JSON.parse(out).results[0].operations).toMatchObject([{ operation: "connect", count: 10 }]);
  });

  for (const workers of ["1", "2"]) {
    const title = `after %s to its group it prints what it measured and cleans up, with ${workers} workers`;
    test.each(["SIGINT", "SIGTERM"] as const)(title, async (signal) => {
      const run = startZoon(
        `bench -s ${hosts} --mix get --warmup 0 --duration 60s --ticks --workers ${workers}`,
        { ownGroup: true },
      );
      await run.line(/"done":[1-9]/);
      expect((await childrenOf("/")).filter((name) => name!.startsWith("zoon-bench-"))).toHaveLength(1);
      expect(await run.stop(signal)).toMatchObject({ code: 130 });
      expect(run.err).toMatch(/^get +[0-9,.]+ /m);
      expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
    });
  }

  test.skipIf(process.platform !== "linux").each(["get", "watch"])(
    "a worker that dies under --mix %s ends the run, which cleans up",
    async (mix) => {
      const run = startZoon(`bench -s ${hosts} --mix ${mix} --warmup 0 --duration 60s --ticks --workers 3`);
      await run.line(/"event":"tick"/);
      process.kill(listChildPids(run.pid)[0], "SIGKILL");
      expect((await run.ended).code).toBe(1);
      expect(run.err).toContain("a worker exited unexpectedly");
      expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
    },
  );

  test.skipIf(process.platform !== "linux").each([1, 2])(
    "under nohup %d workers survive",
    async (workers) => {
      const words = `bench -s ${hosts} --warmup 0 --rate 100 --ops 200 --ticks --json --workers ${workers}`
        .split(" ");
      const child = startProcess(["sh", "-c", 'trap "" HUP; exec "$0" "$@"', zoonBinary, ...words], {
        ownGroup: true,
      });
      child.child.stdout!.on("data", () => child.signal("SIGHUP"));
      expect(await child.ended).toMatchObject({ code: 0 });
    },
  );

  test("counts the txns that it writes, and mentions the znodes of a run that was killed", async () => {
    const session = await WireSession.open(server);
    await session.create("/app/zoon-bench-0123abcd", { data: "" });
    const { out, err } = await bench(
      `-s ${hosts}/app --warmup 0 --mix set --connections 1 --keys 5 --ops 100 --json`,
    );
    await session.delete("/app/zoon-bench-0123abcd");
    await session.close();
    expect(err).toContain(`shell -s ${hosts}/app deleteall /zoon-bench-0123abcd\n`);
    // Two directories, five keys, a session's start and end, and the sets.
    expect(JSON.parse(out).clusters).toMatchObject([{
      written: { txns: 109 },
      leftovers: ["/zoon-bench-0123abcd"],
    }]);
  });

  test("cleans up even if the reader closes its output", async () => {
    const run = startZoon(["bench", "-s", hosts, "--warmup", "0", "--duration", "60s", "--ticks"]);
    await run.line(/"event":"tick"/);
    run.child.stdout!.destroy();
    expect((await run.ended).code).toBe(130);
    expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
  });

  test("counts errors by name while a server is down, and continues the load afterwards", async () => {
    const dataDir = makeTempPath();
    const first = await startServer({ cfg: null, dataDir });
    const run = startZoon(
      `bench -s ${first.address} --warmup 0 --duration 120s --ticks --json --connections 8`,
    );
    await run.line(/"event":"tick"/);
    await first.stop("SIGKILL");
    const second = await startServer({ cfg: null, dataDir, clientPort: first.port });
    await awaitRecovery(run);
    const [{ operations, lostConnections, longestSilenceMs }] = (await stopRun(run)).results;
    expect(lostConnections).toBeGreaterThanOrEqual(8);
    expect(longestSilenceMs).toBeGreaterThan(0);
    const lost = operations.reduce(
      (sum: number, { errors }: { errors: Record<string, number> }) => sum + (errors.CONNECTIONLOSS ?? 0),
      0,
    );
    expect(lost).toBeGreaterThan(0);
    const session = await WireSession.open({ host: first.host, port: first.port });
    expect((await session.getChildren("/")).body.children).toEqual(["zookeeper"]);
    await session.close();
    await second.stop();
  });

  test("compares two ensembles in alternating rounds, each with a tree of its own", async () => {
    const other = await startServer({ cfg: null });
    const against = `${other.host}:${other.port}`;
    const words = ["-s", hosts, "--against", against, "--rounds", "2", "--ops", "100", "--mix", "get"];
    const { code, out } = await bench(...words, "--json");
    expect(code).toBe(0);
    const { results, comparison } = JSON.parse(out);
    expect(results.map(({ cluster, round }: { cluster: string; round: number }) => [cluster, round])).toEqual(
      [
        [hosts, 1],
        [against, 1],
        [against, 2],
        [hosts, 2],
      ],
    );
    expect(comparison.map(({ operation }: { operation: string }) => operation)).toEqual(["get"]);
    const { one, other: second, ratio } = comparison[0].opsPerSecond;
    for (const { min, median, max } of [one, second, ratio]) {
      expect(min).toBeGreaterThan(0);
      expect(median).toBeGreaterThanOrEqual(min);
      expect(max).toBeGreaterThanOrEqual(median);
    }
    const session = await WireSession.open(other);
    expect((await session.getChildren("/")).body.children).toEqual(["zookeeper"]);
    await session.close();
    await other.stop();
    expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
  });

  describe("with faults", () => {
    let dataDir: string;
    let ensemble: RunningProcess;
    // A new ensemble has a leader. After the faults of another test it may be in an election.
    beforeEach(async () => {
      dataDir = makeTempPath();
      ensemble = startZoon([
        "ensemble",
        "--base-port",
        "0",
        "--data-dir",
        dataDir,
        "--json",
        ...patientFlags,
      ]);
      await ensemble.line(/"ready"/);
    });
    afterEach(() => ensemble.stop());

    async function expectAllRunning(): Promise<void> {
      const { nodes } = JSON.parse(
        (await runZoon(["ensemble", "status", "--data-dir", dataDir, "--json"])).out,
      );
      expect(nodes.map(({ state }: { state: string }) => state).join()).not.toMatch(/down|paused/);
    }

    test.each([1, 2])(
      "kills the leader, starts it again, and finds the writes of %d workers",
      async (workers) => {
        const load = `--mix get,set --connections 6 --keys 10 --workers ${workers}`;
        const run = startZoon(
          `bench --data-dir ${dataDir} ${load} --fault kill:leader@1s --duration 10m --ticks --json`,
        );
        await awaitRecovery(run);
        const { events, writes, lostConnections } = (await stopRun(run)).faults!;
        expect(events).toMatchObject([{ state: "leader", problem: null }]);
        expect(events[0].writeSilenceMs).toBeGreaterThan(0);
        expect(lostConnections).toBeGreaterThan(0);
        expect(writes.missing).toBe(0);
        await expectAllRunning();
      },
    );

    test("several faults lose no write of any kind, and a stop undoes them", async () => {
      const faults = "--fault pause:1@0+300ms --fault kill:2@1s";
      const load = "--mix set,multi,create,delete,create-ephemeral --connections 6 --keys 10 --workers 2";
      const run = startZoon(`bench --data-dir ${dataDir} ${load} ${faults} --duration 10m --ticks --json`);
      await run.line(/"second":2,/);
      await awaitRecovery(run);
      const { events, writes, lostConnections } = (await stopRun(run)).faults!;
      expect(events).toMatchObject([{ node: 1, problem: null }, { node: 2, problem: null }]);
      expect(lostConnections).toBeGreaterThan(0);
      expect(writes.acknowledged).toBeGreaterThan(0);
      expect(writes.missing).toBe(0);
      await expectAllRunning();
    });
  });

  test("check prints a line for each limit, and leaves nothing", async () => {
    const run = startZoon(["bench", "check", "-s", hosts, "--duration", "1s"]);
    expect((await run.ended).out.match(/^(PASS|FAIL)\b/gm)).toHaveLength(8);
    expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
  });

  test("says why it cannot start, exits with 1, and creates no chroot", async () => {
    const missing = await bench("-s", `${hosts}/nowhere`, "--duration", "1s");
    expect(missing).toEqual({
      code: 1,
      out: "",
      err:
        `zoon: cannot create a znode for the run on ${hosts}/nowhere: the chroot /nowhere does not exist\n`,
    });
    expect(await childrenOf("/")).toEqual(["app", "zookeeper"]);
    const nobody = await bench("-s", "127.0.0.1:1", "--duration", "1s");
    expect(nobody.code).toBe(1);
    expect(nobody.err).toContain("Cannot connect to ZooKeeper:\n  127.0.0.1:1: connection refused");
  });
});

describe("-s with servers that are not one ensemble", () => {
  let other: RunningServer;
  let both = "";
  beforeAll(async () => {
    other = await startServer({ cfg: null });
    both = `${hosts},${other.host}:${other.port}`;
  });
  afterAll(async () => {
    await other.stop();
  });
  const listRoots = () => Promise.all([server, other].map((each) => childrenOf("/", each)));
  const untouched = [["app", "zookeeper"], ["zookeeper"]];

  // Each session picks its server at random, and each value of the list has a znode of its own.
  test("suggests --against once, and leaves nothing on either server", async () => {
    const { code, err } = await bench(
      `-s ${both} --keys 1,2,3,4,5,6 --connections 2 --rate 1k --ops 20 --rounds 1`,
    );
    expect(err).toMatch(/^zoon: these servers are not one ensemble: .* --against\n$/);
    expect([code, await listRoots()]).toEqual([0, untouched]);
  });

  test("leaves nothing after Ctrl-C", async () => {
    const run = startZoon(`bench -s ${both} --keys 1,2,3,4,5,6 --duration 600s --ticks --json`.split(" "));
    await run.line(/"event":"tick"/);
    await stopRun(run);
    expect(await listRoots()).toEqual(untouched);
  });
});
