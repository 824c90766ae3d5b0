/** Each flag of `zoon bench` has a row that fails if the flag is ignored, in each place that reads it. */
import { describe, expect, test } from "bun:test";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Command } from "@commander-js/extra-typings";
import { defineFlags } from "../../../../cli/bench/options.ts";
import { readQuestion } from "../../../../cli/bench/question.ts";
import { withTlsFlags } from "../../../../cli/lib/connect/tls_flags.ts";
import { expectFailure, failure } from "../../../kit/failure.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { toPattern } from "../../../kit/text_pattern.ts";
import { runModelled, serverA } from "./_modelled_run.ts";

const ask = (words: string) =>
  readQuestion(defineFlags().exitOverride().parse(words.split(" "), { from: "user" }).opts());

test.each<[string, object]>([
  ["--mix sync", { mix: [{ operation: "sync" }] }],
  ["--read-ratio 0.25", { mix: [{ operation: "get", weight: 0.25 }, { operation: "set", weight: 0.75 }] }],
  ["--value-size 7-9", { valueBytesMin: 7, valueBytesMax: 9 }],
  ["--keys 7 --distribution zipf --depth 3", { keyCount: 7, distribution: "zipf", depth: 3 }],
  ["--connections 7 --in-flight 3 --workers 2", { connections: 7, inFlight: 3, workers: 2 }],
  ["--watches 7", { watches: 7 }],
  ["--rate 7 --duration 2s --warmup 3s", { rate: 7, durationMs: 2000, warmUpMs: 3000 }],
  ["--ops 7 --session-timeout 3s --seed 5", { ops: 7, sessionTimeoutMs: 3000, seed: 5 }],
  ["--goal p99<5ms", { durationMs: 3000, warmUpMs: 500 }],
  ["--goal p99<5ms --rate 4000 --connections 10", { durationMs: 10_000, inFlight: 100 }],
  ["--fault kill:leader@20s", { durationMs: 25_000 }],
  ["--against b:1", { durationMs: 3000 }],
  ["--against b:1 --rounds 2", { durationMs: 10_000 }],
  [
    "--servers 5 --observers 2 --fsync-delay 3ms --set a=1",
    { ensemble: { servers: 5, observers: 2, fsyncDelayMs: 3, set: ["a=1"] } },
  ],
  ["--servers 3 --network-delay 2ms", { ensemble: { networkDelayMs: 2 } }],
  ["--servers 3 --network-delay 500ms --set syncLimit=2", { ensemble: { networkDelayMs: 500 } }],
  ["--servers 1 --set a=1 --vary b=2,3", { ensemble: { set: ["a=1", "b=2"] } }],
])("the load of %s", (words, load) => {
  expect(ask(words).variants[0].load).toMatchObject(load);
});

test.each<[string, object]>([
  ...["servers", "observers", "connections", "watches", "in-flight", "value-size", "keys", "rate"]
    .map((
      list,
    ): [string, object] => [`--servers 3 --${list} 1,3`, {
      list,
      variants: [{ label: "1" }, { label: "3" }],
    }]),
  ["--servers 3 --fsync-delay 1ms,3ms", {
    list: "fsync-delay",
    variants: [{ label: "1ms" }, { label: "3ms" }],
  }],
  ["--servers 3 --network-delay 0,2ms", {
    list: "network-delay",
    variants: [{ label: "0" }, { label: "2ms" }],
  }],
  ["--servers 1 --network-delay 2ms", { remarks: [expect.stringContaining("no effect on one server")] }],
  ["--servers 1,3 --network-delay 2ms", { remarks: [] }],
  ["--servers 1 --observers 1 --network-delay 2ms", { remarks: [] }],
  ["--servers 3 --vary snapCount=1,500", {
    list: "snapCount",
    remarks: [expect.stringMatching(/^snapCount=1,500 is/)],
  }],
  ["--goal p99<5ms", { figure: "highestRate", goal: { conditions: [{ limitMs: 5 }] } }],
  ...[
    "--watches 1k",
    "--watches 0 --mix lock",
    "--watches 1k --connections 20001 --workers 2",
    "--watches 0,1 --mix multi --goal refresh:max<1s",
    "--watches 1 --mix sync --keys 7 --depth 2 --value-size 7",
  ]
    .map((words): [string, object] => [words, { remarks: [] }]),
  ["--rate 7", { figure: "p50Ms" }],
  ["--kill-leader", { figure: "pauseMs", faults: [{ action: "kill", atMs: 5000 }] }],
  ["--fault pause:1@2s", { figure: "pauseMs", faults: [{ action: "pause", atMs: 2000 }] }],
  ["--rounds 4", { rounds: { count: 4 } }],
  ["--keys 1,2 --rounds 4", { rounds: { count: 4, isDivided: false } }],
  ["--keys 1,2 --fail-if-slower 10%", { slowerMax: 0.1, rounds: { isDivided: true, mayGrow: true } }],
  [
    "--against b:1",
    {
      source: "against",
      variants: [{}, { against: "b:1" }],
      rounds: { count: 3, isDivided: false, mayGrow: true },
    },
  ],
])("the question of %s", (words, question) => {
  expect(ask(words)).toMatchObject(question);
});

test.each([
  ["--fault kill:1@1s --kill-leader", "--fault and --kill-leader cannot be combined"],
  ["--keys 1,2 --against b:1", "a list of --keys and --against cannot be combined"],
  ["--kill-leader --ops 7", "--kill-leader needs a --duration, not --ops"],
  ["--fail-if-slower 10%", "--fail-if-slower needs something to compare"],
  ["--servers 3 --set a=1 --vary a=2,3", "--set and --vary both name a:"],
  ["--servers 3 --set peerType=observer", "peerType does not create observers here"],
  ["--servers 3 --vary peerType=participant,observer", "peerType does not create observers here"],
  ...[
    "--observers 1",
    "--fsync-delay 1ms",
    "--network-delay 1ms",
    "--set a=1",
    "--vary a=1,2",
    "--base-port 3000",
  ]
    .map((words) => [words, `${words.split(" ")[0]} applies only to servers that the bench starts`]),
  [
    "--servers 3 --network-delay 0,31ms --set tickTime=10",
    "tickTime × syncLimit is 60 ms. Raise it to 62 ms",
  ],
  ["--servers 3 --network-delay 251ms --vary initLimit=20,1", "tickTime × initLimit is 500 ms"],
  ["--data-dir d -s a:1", "--data-dir and --server both select the servers"],
  ...["--rate 7", "--goal p99<5ms", "--fault kill:1@1s", "--kill-leader"]
    .map((
      words,
    ) => [`--mix connect ${words}`, `--mix connect cannot be combined with ${words.split(" ")[0]}`]),
  ["--watches 1001", "--watches 1001 needs as many keys, but there are 1000: raise --keys"],
  ["--watches 10 --keys 10,9", "--watches 10 needs as many keys, but there are 9"],
  ["--watches 1k --connections 20001", "watches that one process of the bench holds: add --workers"],
  ...["watch", "connect", "lock", "herd-lock"]
    .map((mix) => [`--watches 0,1 --mix ${mix}`, `--mix ${mix} cannot be combined with --watches`]),
  ...["--watches 0", "--watches 1 --mix get,create"]
    .map((words) => [`${words} --goal refresh:max<1s`, "--goal refresh:max<1s needs refreshes"]),
  ["--goal create:p99<5ms", "--mix has no create operation"],
  ["--fault kill:1@3s --duration 3s", "is after the end of the run"],
])("%s is refused", (words, problem) => {
  expect(() => ask(words)).toThrow(problem);
});

describe("a run", () => {
  const bench = (words: string) => runModelled(`-s ${serverA} --duration 1s ${words}`);
  const list = "zoon: --keys 1,500 is a list of 1 and 500. For one value, write 1500.\n";
  const search = "--goal p50<5ms --duration 200ms";

  test.each([
    ["--json", '{"event":"report",…}\n', ""],
    ["--markdown", "…| get …", ""],
    ["--csv", "…,get,…", "zoon: …"],
    ["--ticks", '{"event":"tick",…}\n', "…0 errors.\n"],
    ["--ticks --json", '{"event":"tick",…}\n{"event":"report",…}\n', ""],
    ["--keys 1,500 --json", '{"event":"report",…}\n', list],
    [search, "…", "…/s  p50 …  met\n…"],
    [`${search} --json`, '{"event":"report",…}\n', ""],
  ])("with %s prints its form of the report", async (words, out, err) => {
    const printed = await bench(words);
    expect([printed.out, printed.err]).toEqual(
      [out, err].map((text) => expect.stringMatching(toPattern(text))),
    );
  });

  test.each([
    ["--mix watch --in-flight 8", "1 in flight each; closed loop; values of 100 bytes; 1 s"],
    ["--mix connect", "1 in flight each; closed loop; 1 s"],
    ["--connections 10,50 --rate 1k --goal p99<5ms", "25 or 5 in flight on each connection"],
  ])("with %s names the load that ran", async (words, load) => {
    expect((await bench(words)).out).toContain(load);
  });

  test("with --csv gives a remark once", async () => {
    expect((await bench("--keys 1,500 --csv")).err.split(list)).toHaveLength(2);
  });

  test("with --goal keeps to --in-flight", async () => {
    const { plans } = await bench(`${search} --in-flight 7`);
    expect(new Set(plans.map(({ inFlight }) => inFlight))).toEqual(new Set([7]));
  });

  test.each(["new", "existing"])("with --html writes the page to a file that is %s", async (state) => {
    const file = makeTempPath("page.html");
    if (state === "existing") writeFileSync(file, "an earlier page");
    await bench(`--html ${file}`);
    expect(readFileSync(file, "utf8")).toMatch(/^<!doctype html>/i);
  });

  test("with --html names a file that can no longer be written at the end", async () => {
    const file = makeTempPath("page.html");
    const block = () => (mkdirSync(file), {});
    await expectFailure(
      runModelled(`-s ${serverA} --duration 1s --html ${file}`, block),
      `cannot write ${file}`,
    );
  });

  test("does not begin if the file of --html cannot be written", async () => {
    for (
      const [file, reason] of [
        [makeTempDir(), "name a file"],
        ["", "name a file"],
        [makeTempPath("none/page.html"), ""],
      ]
    ) {
      expect(await failure(bench(`--html ${file}`))).toMatchObject({
        exitCode: 2,
        message: expect.stringContaining(`--html: cannot write ${file}: ${reason}`),
      });
    }
  });

  test("names the flag of a fault that has no local ensemble", async () => {
    await expectFailure(bench("--kill-leader"), "--kill-leader needs a local ensemble");
  });

  test("of check has the size of --load, and one size of ensemble", async () => {
    const { out, plans } = await runModelled(`check -s ${serverA} --duration 200ms --load m --json`);
    expect([JSON.parse(out).parameters.rate, plans[0].rate, plans[0].durationMs]).toEqual([
      11_000,
      11_000,
      200,
    ]);
    await expectFailure(runModelled("check --servers 1,3"), "check takes one value of --servers");
  });
});

test("each flag has a row, except those that all client commands share", () => {
  const rows = readFileSync(import.meta.path, "utf8");
  const shared = withTlsFlags(new Command()).options.map(({ long }) => long);
  const own = defineFlags().options.map(({ long }) => long!).filter((flag) => !shared.includes(flag));
  expect(own.filter((flag) => !new RegExp(`${flag}(?![\\w-])`).test(rows))).toEqual([]);
});
