/** `zoon ensemble -- COMMAND` and `zoon bench --servers`. */
import { expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import {
  findConnectionProblem,
  nothingListensThere,
} from "../../../../cli/lib/connect/connection_problem.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until, untilMaxMs } from "../../../kit/wait.ts";
import { patientFlags, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { awaitSignal, finishStart } from "../started_command.ts";

/** Runs zoon in an empty directory, which is its TMPDIR, too. */
function start(words: string, ...more: string[]) {
  const cwd = makeTempDir();
  const run = startZoon([...words.split(" "), ...more], { cwd, env: { TMPDIR: cwd, ZOON: zoonBinary } });
  return Object.assign(run, { files: () => readdirSync(cwd) });
}

const brief = "--warmup 100ms --connections 3 --keys 10 --rate 100 --mix set --json";

test("the command has the output and the exit code, and can kill the leader from any directory", async () => {
  const script = 'cd / && "$ZOON" ensemble kill leader && "$ZOON" shell ls / && exit 7';
  const run = start("ensemble -- sh -c", script);
  expect((await run.ended).code).toBe(7);
  expect(run.out).toMatch(/^server \d is killed\n\[zookeeper\]\n$/);
  expect(run.files()).toEqual([]);
});

test.each(["SIGINT", "SIGKILL"] as const)("%s leaves no server and no file", async (signal) => {
  const run = start("ensemble 1 -- sh -c", `${awaitSignal}; echo $ZOON_SERVER; exec sleep 9999`);
  await finishStart(run);
  const [, host, port] = await run.line(/^(.+):(\d+)$/);
  await run.stop(signal);
  // A killed process cannot wait for its launcher, which stops the servers and then removes the files.
  if (signal === "SIGKILL") await until("the files to be removed", () => run.files().length === 0);
  expect(run.files()).toEqual([]);
  expect(await findConnectionProblem(host, Number(port), untilMaxMs)).toBe(nothingListensThere);
});

test("a server that cannot start has its log shown, and the command does not run", async () => {
  const run = start("ensemble 1 --set dataLogDir=/dev/null/log -- echo ran");
  expect([(await run.ended).code, run.out, run.files()]).toEqual([125, "", []]);
  expect(run.err).toMatch(/log 1: .*\/dev\/null/);
});

test.each([
  ["ensemble 1 --set forcesync=no -- echo ran", "Did you mean forceSync?"],
  ["bench --servers 1 --set forceSync=yes,no", "forceSync must be yes or no"],
])("a setting that the servers would ignore is refused: %s", async (words, advice) => {
  const run = start(words);
  expect([(await run.ended).code, run.out, run.files()]).toEqual([2, "", []]);
  expect(run.err).toContain(advice);
});

test("a directory that was named stays", async () => {
  const run = start("ensemble 1 --data-dir kept -- no-such-command");
  expect([(await run.ended).code, run.files()]).toEqual([127, ["kept"]]);
});

test("the bench starts servers for each size, with the keys and the disk that were asked for", async () => {
  const run = start(
    `bench --servers 1,2 --fsync-delay 20ms --set tickTime=700 --ops 30 ${brief}`,
    ...patientFlags,
  );
  await run.ended;
  const { clusters, results }: JsonReport = JSON.parse(run.out);
  const ticks = clusters.map(({ servers }) => servers.map(({ configuration }) => configuration?.tickTime));
  expect(ticks).toEqual([["700"], ["700", "700"]]);
  expect(results.map(({ clusterIndex, all }) => [clusterIndex, all.p50Ms! >= 20])).toEqual([
    [0, true],
    [1, true],
  ]);
  for (const { fsyncMs } of results) expect(fsyncMs).toBeGreaterThanOrEqual(20);
  expect(run.files()).toEqual([]);
});

test("the bench puts its servers apart, and each form of the report says so", async () => {
  const apart =
    `bench --servers 2 --network-delay 80ms --mix set --connections 2 --keys 2 --warmup 0 --ops 4`;
  const runs = ["", "--markdown", "--csv", "--json"].map((form) =>
    start(`${apart} ${form}`.trim(), ...patientFlags)
  );
  await Promise.all(runs.map(({ ended }) => ended));
  const [text, markdown, csv, json] = runs.map(({ out }) => out);
  expect(JSON.parse(json).parameters.ensemble.networkDelayMs).toBe(80);
  for (const form of [text, markdown]) expect(form).toContain("2 local servers, 80 ms apart");
  // The servers' addresses are one quoted cell, with a comma.
  const [titles, cells] = csv.replace(/".*?"/g, "").split("\n").map((line) => line.split(","));
  expect(cells[titles.indexOf("network_delay")]).toBe("80");
  expect(Number(cells[titles.indexOf("p50_ms")])).toBeGreaterThanOrEqual(80);
});

test("the bench compares ensembles with and without observers", async () => {
  const run = start(`bench --servers 1 --observers 0,1 --ops 30 ${brief}`, ...patientFlags);
  await run.ended;
  const { clusters, variants }: JsonReport = JSON.parse(run.out);
  expect(variants.map(({ name }) => name)).toEqual(["0 observers", "1 observer"]);
  expect(clusters[1].servers.map(({ mode }) => mode)).toEqual(["leader", "observer"]);
});

test("each value of --vary gets its servers, and each round its fault", async () => {
  const fault = "--fault kill:1@100ms+100ms --goal max<20s --rounds 2 --duration 1s";
  const run = start(`bench --servers 3 --vary tickTime=600,700 ${fault} ${brief}`, ...patientFlags);
  await run.ended;
  const { clusters, results, variants }: JsonReport = JSON.parse(run.out);
  expect(clusters.map(({ servers }) => servers[0].configuration?.tickTime)).toEqual(["600", "700"]);
  expect(variants.map(({ name, rounds }) => [name, rounds.length])).toEqual([
    ["tickTime=600", 2],
    ["tickTime=700", 2],
  ]);
  for (const { faults, goal } of results) {
    expect(faults!.events).toMatchObject([{ action: "kill", node: 1 }]);
    expect([faults!.writes.missing, goal!.lines.at(-1)!.text]).toEqual([0, "No session was lost"]);
  }
});

test.if(existsSync("/dev/shm"))(
  "a fault hits the bench's own servers, and files in memory cause a warning",
  async () => {
    const run = start(
      "bench --servers 3 --data-dir /dev/shm --fault kill:leader@500ms --duration 2s --rate 100",
      ...patientFlags,
    );
    await run.ended;
    expect(run.out).toMatch(/^during /m);
    expect(run.out).toContain("the leader, was killed");
    expect(run.out).toContain("/dev/shm is in memory");
  },
);
