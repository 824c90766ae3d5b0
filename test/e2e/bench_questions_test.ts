/**
 * `zoon bench` as a process: its figures when servers misbehave, and its answers. The tests wait much and
 * work little.
 */
import { afterAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Report } from "../../cli/bench/report/report.ts";
import { type RunningProcess, startProcess } from "../kit/process.ts";
import { startServer } from "../kit/server.ts";
import { makeTempPath } from "../kit/temporary.ts";
import { startZoon } from "../kit/zoon.ts";

const mockAt = new Map<string, RunningProcess>();
afterAll(() => mockAt.forEach((mock) => mock.kill()));

/** Starts a server that does this number of requests a second, and stores nothing. @returns Its address. */
async function startMock(capacity: number): Promise<string> {
  const mock = startProcess([
    process.execPath,
    join(import.meta.dir, "../wire/canned_server.ts"),
    String(capacity),
  ]);
  const address = `127.0.0.1:${(await mock.line(/\d+/))[0]}`;
  mockAt.set(address, mock);
  return address;
}

const brief = "--warmup 100ms --connections 4 --keys 10";

async function bench(words: string, more: string[] = [], env: Record<string, string> = {}) {
  const run = startZoon(["bench", ...words.split(" "), ...more], { env });
  const { code } = await run.ended;
  return { code, out: run.out, err: run.err, report: () => JSON.parse(run.out) as Report };
}

describe.concurrent("true figures", () => {
  test.each(["--mix get", "--mix set --rate 200", "--mix watch --workers 2", "--mix connect"])(
    "requests to a server that hangs count with their wait: %s",
    async (flags) => {
      const server = await startServer({ cfg: null });
      const run = startZoon(
        `bench -s ${server.host}:${server.port} ${brief} ${flags} --duration 3s --ticks --json`,
      );
      await run.line(/"event":"tick"/);
      server.signal("SIGSTOP");
      const { input } = await run.line(/"event":"report"/);
      server.signal("SIGCONT");
      const [{ all, operations, ratesPerSecond, remarks, problem }] = (JSON.parse(input) as Report).results;
      expect(operations[0].errors.NOTANSWERED).toBeGreaterThan(0);
      expect(all.maxMs).toBeGreaterThan(2000);
      expect([ratesPerSecond.length, ratesPerSecond.at(-1)]).toEqual([15, 0]);
      expect(remarks.join()).toContain("No request succeeded for");
      expect(problem).not.toBeNull();
      expect((await run.ended).code).toBe(1);
      await server.stop();
    },
  );

  test("a rate that is too high shows the rate that was reached, and each request that was due", async () => {
    const { code, report } = await bench(
      `-s ${await startMock(500)} ${brief} --mix set --rate 50k --duration 1s --json`,
    );
    const [{ all, remarks }] = report().results;
    expect(code).toBe(0);
    expect(all.opsPerSecond).toBeWithin(1, 550);
    expect(all.count + all.failed).toBeWithin(50_000, 50_005);
    expect(all.p50Ms).toBeGreaterThan(400);
    expect(remarks.join()).toMatch(/asked for 50,000\/s, and \d+\/s succeeded/);
  });

  test("the requests of a server that hangs wait for it, and do not go to the other one", async () => {
    const servers = [await startMock(Infinity), await startMock(Infinity)];
    const hanging = mockAt.get(servers[1])!;
    const fault = `run:kill -STOP ${hanging.pid}; sleep 1.5; kill -CONT ${hanging.pid}@100ms`;
    const words =
      `-s ${servers.join()} --warmup 0 --connections 4 --mix sync --rate 400 --duration 2s --json`;
    const { report } = await bench(words, ["--fault", fault]);
    const { results: [{ all, servers: served }], faults } = report();
    expect(served[0].count).toBeLessThanOrEqual(400);
    expect(all.p90Ms).toBeGreaterThan(500);
    expect(faults!.events[0].longestWaitMs).toBeGreaterThan(1000);
  });

  test("servers that took no load are named", async () => {
    const { code, out } = await bench(`-s ${await startMock(500)},127.0.0.1:1 ${brief} --duration 300ms`);
    expect(out).toMatch(
      /^server +127.0.0.1:\d+: .*100 % of the load\nserver +127.0.0.1:1: .*no request succeeded$/m,
    );
    expect(out).toContain("127.0.0.1:1 took no load: connection refused");
    expect(code).toBe(0);
  });

  test("each session of a load sends the credentials of ZOON_AUTH", async () => {
    const cfg = `${makeTempPath()}.cfg`;
    writeFileSync(cfg, `dataDir=${makeTempPath()}\nenforce.auth.enabled=true\nenforce.auth.schemes=digest\n`);
    const server = await startServer({ words: [cfg, "--client-port", "0"] });
    for (
      const mix of [
        "get,exists,children,set,create,delete,create-ephemeral,multi,sync --workers 2",
        "watch",
        "connect",
      ]
    ) {
      const words = `-s 127.0.0.1:${server.port} ${brief} --ops 100 --json --mix ${mix}`;
      const { code, report } = await bench(words, [], { ZOON_AUTH: "digest:user:secret" });
      expect([mix, code, report().results[0].all]).toMatchObject([mix, 0, { count: 100, failed: 0 }]);
    }
    await server.stop();
  });
});

describe.concurrent("questions", () => {
  test("a goal finds a rate that a server of known capacity can do, and prints the curve", async () => {
    const { code, out, err } = await bench(
      `-s ${await startMock(1500)} ${brief} --goal p50<200ms --duration 500ms`,
    );
    const [, rate] = /^The servers meet p50<200ms up to ([\d,]+) requests a second\./m.exec(out)!;
    expect(Number(rate.replace(",", ""))).toBeLessThan(1650);
    expect(err).toMatch(/^ +1,000\/s +p50 .* ms +p99 .* ms +(met|missed)$/m);
    expect(out).toMatch(/^ *rate +goal +ops\/s +p50 ms/m);
    expect(code).toBe(0);
  });

  test("with a rate the goal sets the exit code", async () => {
    const { code, out } = await bench(
      `-s ${await startMock(100)} ${brief} --goal p99<5ms --rate 400 --duration 500ms`,
    );
    expect(out).toMatch(
      /^FAIL {2}Throughput is \d+\/s, and must be at least 380\/s\nFAIL {2}The 99th percentile is /m,
    );
    expect(code).toBe(1);
  });

  test("a list makes a series, and later steps and rounds create znodes of their own", async () => {
    const server = await startServer({ cfg: null });
    const words = `-s ${server.host}:${server.port} --warmup 0 --connections 2 --ops 50 --mix set,create`;
    const page = `${makeTempPath()}.html`;
    const { code, out } = await bench(`${words} --value-size 10,1k --markdown --html ${page}`);
    expect(out).toMatch(/^\| value-size \| 10 \| 1k \|\n.*\n\| \*\*ops\/s\*\*( \| \*\*[\d,]+\*\*){2} \|$/m);
    expect(out).toContain("fsync: not known: add mntr to the servers' 4lw.commands.whitelist");
    expect(readFileSync(page, "utf8")).toContain("create p99 ms");
    expect(code).toBe(0);
    const { results } = (await bench(`${words} --rounds 2 --json`)).report();
    expect(results.map(({ all }) => [all.count, all.failed])).toEqual([[50, 0], [50, 0]]);
    await server.stop();
  });

  // Not with the other tests: on a saturated machine both servers are equally slow.
  test.serial("a slower server fails a comparison, in turns and in saved runs", async () => {
    const [fast, slow] = [await startMock(1000), await startMock(50)];
    const words = "--warmup 100ms --connections 10 --keys 1 --mix set --duration 600ms";
    const { code, out } = await bench(
      `-s ${fast} --against ${slow} --rounds 1 ${words} --fail-if-slower 10%`,
    );
    expect(out).toMatch(
      /\nA \(.*\) does [\d.]+ times \(.*\) as many sets as B \(.*\)\.\n\n(.* limited .*\n\n)?FAIL {2}B is more than 10 % slower than A\n$/,
    );
    expect(code).toBe(1);
    const files = [makeTempPath(), makeTempPath()];
    for (const [at, hosts] of [fast, slow].entries()) {
      writeFileSync(files[at], (await bench(`-s ${hosts} ${words} --json`)).out);
    }
    expect((await bench("compare --fail-if-slower 10%", files)).code).toBe(1);
    expect((await bench("compare --fail-if-slower 10%", files.toReversed())).code).toBe(0);
  });

  test("a value of a list that cannot work is refused before the first round", async () => {
    const server = await startServer({ cfg: null });
    const words = `-s ${server.host}:${server.port} ${brief} --value-size 1,2m,2 --duration 60s --ticks`;
    const { code, out, err } = await bench(words);
    expect([code, out]).toEqual([1, ""]);
    expect(err).toStartWith("zoon: --value-size 2m: cannot prepare");
    await server.stop();
  });

  test("a hand-over of the fair lock wakes one connection, and one of the naive lock wakes the herd", async () => {
    const server = await startServer({ cfg: null });
    const [fair, herd] = await Promise.all(["lock", "herd-lock"].map(async (mix) => {
      const words =
        `-s ${server.host}:${server.port} --warmup 0 --connections 10 --ops 60 --json --mix ${mix}`;
      const [{ all, watchEventsPerHandOver, problem }] = (await bench(words)).report().results;
      expect([all.count, all.failed, problem]).toEqual([60, 0, null]);
      return watchEventsPerHandOver!;
    }));
    expect(fair).toBeWithin(0.1, 1.01);
    expect(herd).toBeGreaterThan(2);
    await server.stop();
  });

  test("a server that gives the lock to everybody fails", async () => {
    const { code, out } = await bench(`-s ${await startMock(500)} ${brief} --mix herd-lock`);
    expect([code, out.trim().split("\n").at(-1)]).toEqual([
      1,
      "FAIL  The run is not complete: two connections held the lock at the same time",
    ]);
  });

  test("several faults in one run lose no write of any kind, and are undone", async () => {
    const dataDir = makeTempPath();
    const ensemble = startZoon(["ensemble", "--base-port", "0", "--data-dir", dataDir, "--json"]);
    await ensemble.line(/"ready"/);
    const faults = "--fault pause:leader@300ms+700ms --fault kill:follower@2s";
    const mix = "--mix set,multi,create,delete,create-ephemeral --rate 300";
    const { code, err, report } = await bench(
      `--data-dir ${dataDir} ${brief} ${mix} --workers 2 --duration 4s ${faults} --json`,
    );
    expect({ code, err }).toEqual({ code: 0, err: "" });
    const { events, writes, longestWaitMs } = report().faults!;
    expect(events).toMatchObject([{ state: "leader", problem: null }, { state: "follower", problem: null }]);
    expect(longestWaitMs).toBeGreaterThanOrEqual(events[0].writeSilenceMs! - 50);
    expect(writes.acknowledged).toBeGreaterThan(0);
    expect(writes.servers.map(({ missing }) => missing)).toEqual([0, 0, 0]);
    await ensemble.stop();
  });

  test("writes that a server acknowledges and forgets are reported as missing", async () => {
    const words = `-s ${await startMock(500)} ${brief} --mix set,create,delete --duration 500ms`;
    const { code, out, err } = await bench(words, ["--fault", "run:echo hit; exit 3@100ms"]);
    expect(err).toBe("hit\n");
    expect(out).toContain("--fault run:echo hit; exit 3@100ms failed: the command ended with exit code 3.");
    expect(out).toMatch(/^MISSING: at least (\d+) of \1 acknowledged writes, on 127.0.0.1:\d+\.$/m);
    expect(code).toBe(1);
  });
});
