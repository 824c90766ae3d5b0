/**
 * `zoon bench` as a process: each kind of question gets its answer. Whether the answer's figures are right is
 * tested in virtual time, in unit/cli/bench/.
 */
import { describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";

/** Starts a server that does this number of requests per second, and stores nothing. @returns Its address. */
async function startMock(capacity: number): Promise<string> {
  const mock = startProcess([
    process.execPath,
    join(import.meta.dir, "../../../wire/canned_server.ts"),
    String(capacity),
  ]);
  return `127.0.0.1:${(await mock.line(/\d+/))[0]}`;
}

const brief = "--warmup 100ms --connections 4 --keys 10";

async function bench(words: string, more: string[] = [], env: Record<string, string> = {}) {
  const run = startZoon(["bench", ...words.split(" "), ...more], { env });
  const { code } = await run.ended;
  return { code, out: run.out, err: run.err, report: () => JSON.parse(run.out) as JsonReport };
}

describe.concurrent("servers", () => {
  test("servers that received no load are named", async () => {
    const { code, out } = await bench(`-s ${await startMock(500)},127.0.0.1:1 ${brief} --ops 40`);
    expect(out).toMatch(
      /^server +127.0.0.1:\d+: .*100 % of the load; reads p50 .*\nserver +127.0.0.1:1: .*no request succeeded$/m,
    );
    expect(out).toContain("127.0.0.1:1 received no load: connection refused");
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
  // On a busy machine a pause can hide the capacity, so true_figures_test.ts checks that in virtual time.
  test("a search for a goal prints the curve, and answers with the highest rate that met it", async () => {
    const { code, out, err } = await bench(
      `-s ${await startMock(1500)} ${brief} --goal p50<60s --duration 500ms`,
    );
    const [, rate] = /^The servers meet p50<60s up to ([\d,.]+) requests per second\./m.exec(out) ?? [];
    expect(rate, out).toBe(out.match(/[\d,.]+(?= +met )/g)!.at(-1)!);
    expect(code).toBe(0);
    expect(err).toMatch(/^ +1,000\/s +p50 .* +(met|missed)$/m);
    expect(out).toMatch(/^ *rate +goal +ops\/s +p50 ms/m);
  });

  test("with a rate the goal sets the exit code", async () => {
    const { code, out } = await bench(
      `-s ${await startMock(100)} ${brief} --goal p99<5ms --rate 400 --duration 500ms`,
    );
    expect(out).toMatch(
      /^FAIL {2}Throughput is [\d.]+\/s, and must be at least 380\/s\nFAIL {2}The 99th percentile is /m,
    );
    expect(code).toBe(1);
  });

  test("a list makes a series, and later steps and rounds create znodes of their own", async () => {
    const server = await startServer({ cfg: null });
    const words = `-s ${server.host}:${server.port} --warmup 0 --connections 2 --ops 50 --mix set,create`;
    const page = `${makeTempPath()}.html`;
    const { code, out } = await bench(`${words} --value-size 10,1k --markdown --html ${page}`);
    expect(out).toMatch(/^\| value-size \| 10 \| 1k \|\n.*\n\| \*\*ops\/s\*\*( \| \*\*[\d,.]+\*\*){2} \|$/m);
    expect(out).toContain("fsync: unknown: add mntr to the servers' 4lw.commands.whitelist");
    expect(readFileSync(page, "utf8")).toContain("create p99 ms");
    expect(code).toBe(0);
    const { results } = (await bench(`${words} --rounds 2 --json`)).report();
    expect(results.map(({ all }) => [all.count, all.failed])).toEqual([[50, 0], [50, 0]]);
    await server.stop();
  });

  test("compare fails a saved run that is slower, and passes one that is faster", async () => {
    const fast = join(import.meta.dir, "../../../unit/cli/bench/saved_by_41516712.json");
    const slow = makeTempPath();
    const slowDown = (key: string, value: number & number[]) =>
      key === "opsPerSecond" ? value / 10 : key === "ratesPerSecond" ? value.map((rate) => rate / 10) : value;
    writeFileSync(slow, JSON.stringify(JSON.parse(readFileSync(fast, "utf8"), slowDown)));
    const { code, out } = await bench("compare --fail-if-slower 10%", [fast, slow]);
    expect([code, out.trim().split("\n").at(-1)]).toEqual([1, "FAIL  B is more than 10 % slower than A"]);
    expect((await bench("compare --fail-if-slower 10%", [slow, fast])).code).toBe(0);
  });

  test("a run that is saved now can be compared", async () => {
    const saved = makeTempPath();
    writeFileSync(saved, (await bench(`-s ${await startMock(500)} ${brief} --ops 100 --json`)).out);
    expect(await bench("compare", [saved, saved])).toMatchObject({ code: 0, err: "" });
  });

  test("a value of a list that cannot work is refused before the first round", async () => {
    const server = await startServer({ cfg: null });
    const words = `-s ${server.host}:${server.port} ${brief} --value-size 1,2m,2 --duration 60s --ticks`;
    const { code, out, err } = await bench(words);
    expect([code, out]).toEqual([1, ""]);
    expect(err).toStartWith("zoon: values of 2,097,152 bytes: cannot prepare");
    await server.stop();
  });

  test.each(["lock", "herd-lock"])("--mix %s hands the lock over, to one holder at a time", async (mix) => {
    const server = await startServer({ cfg: null });
    const words = `-s ${server.address} --warmup 0 --connections 10 --ops 60 --json --mix ${mix}`;
    const [{ all, problem }] = (await bench(words)).report().results;
    expect([all.count, all.failed, problem]).toEqual([60, 0, null]);
    await server.stop();
  });

  test("a server that gives the lock to everybody fails", async () => {
    const { code, out } = await bench(`-s ${await startMock(500)} ${brief} --mix herd-lock`);
    expect([code, out.trim().split("\n").at(-1)]).toEqual([
      1,
      "FAIL  The run is not complete: two connections held the lock at the same time",
    ]);
  });

  test("writes that a server acknowledges and forgets are reported as missing", async () => {
    const words = `bench -s ${await startMock(500)} ${brief} --mix set,create,delete --duration 10m --ticks`;
    const run = startZoon([...words.split(" "), "--fault", "run:echo hit; exit 3@0"]);
    await run.until("the fault and a write", () => run.err.includes("hit\n") && /"done":[1-9]/.test(run.out));
    const { err } = await run.stop("SIGINT");
    expect(err).toContain("--fault run:echo hit; exit 3@0 failed: the command ended with exit code 3.");
    expect(err).toMatch(/^MISSING: at least ([\d,]+) of \1 acknowledged writes, on 127.0.0.1:\d+\.$/m);
  });
});
