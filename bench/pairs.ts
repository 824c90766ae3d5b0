/** Two Zoon servers that differ in one thing, loaded in turns: a small difference shows only that way. */
import { cpuMsOf, localProcessesOf } from "../cli/bench/machine.ts";
import type { Result } from "../cli/bench/result.ts";
import { medianOf } from "../cli/bench/statistics.ts";
import { connect } from "../mod.ts";
import { against, hostsOf, load, type Target } from "./load.ts";
import { numberText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import { memoryMb, startServer } from "./servers.ts";
import { cpuUsOf, ratioTable, type Row } from "./ratio_table.ts";

const rounds = 7;
const watchers = 100;
const watchesEach = 1000;

/** @returns In Markdown, what requests cost while other znodes are watched. */
export async function watchesText(rig: Rig): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const watched = stack.use(await startServer(rig, "zoon"));
  const plain = stack.use(await startServer(rig, "zoon"));
  for (let session = 0; session < watchers; session++) {
    stack.use(await connect(hostsOf(plain)));
    const client = stack.use(await connect(hostsOf(watched)));
    const paths = Array.from({ length: watchesEach }, (_, at) => `/w-${session}-${at}`);
    await Promise.all(paths.map((path) => client.exists(path, { watch() {} })));
  }
  await Bun.sleep(rig.quick ? 1000 : 4000);
  const rows: Row[] = [{ measure: "memory, MB", values: [watched, plain].map(({ pid }) => [memoryMb(pid)]) }];
  for (const mix of ["set", "create,delete"]) {
    const sides = await against(rig, [watched, plain], `--mix ${mix} --in-flight 8`, rounds);
    rows.push({ measure: `${mix.replace(",", " and ")}, CPU µs/request`, values: sides.map(cpuUsOf) });
  }
  return `${watchers} other sessions hold ${numberText(watchers * watchesEach)} watches, each of ` +
    `another path, and none fires; 50 connections, 8 in flight. Medians of ${rounds} alternating rounds.\n\n` +
    ratioTable("without", rows, "with watches");
}

const workerLoads = {
  "lists of 100 children, 32 in flight": "--mix children --in-flight 32 --keys 100k",
  "gets, 32 in flight": "--mix get --in-flight 32",
  "sets, 32 in flight": "--mix set --in-flight 32",
};

/** @returns In Markdown, what a second process gains. */
export async function workersText(rig: Rig): Promise<string> {
  await using two = await startServer(rig, "zoon", { flags: ["--workers", "2"] });
  await using one = await startServer(rig, "zoon", { flags: [] });
  const rates = (side: readonly Result[]) => side.map(({ all }) => all.opsPerSecond);
  const rows: Row[] = [];
  for (const [name, flags] of Object.entries(workerLoads)) {
    const sides = await against(rig, [two, one], flags, rounds);
    rows.push({ measure: `${name}, /s`, values: sides.map(rates) });
    rows.push({ measure: `${name}, CPU µs/request`, values: sides.map(cpuUsOf) });
  }
  const [main, worker] = await readCostsUs(rig, two);
  return [
    "`zoon server --workers 2` compared with one process; 50 connections. Servers and generator share " +
    `the cores. Medians of ${rounds} alternating rounds.`,
    ratioTable("one process", rows, "two processes"),
    `A get that the worker serves takes it ${
      numberText(worker)
    } µs of CPU time. Meanwhile the main process ` +
    `uses ${main.toFixed(3)} µs for each, including all that it does when idle.`,
  ].join("\n\n");
}

/** @returns CPU time of the main process and of the worker for a get that the worker serves. */
async function readCostsUs(rig: Rig, target: Target): Promise<number[]> {
  const pids = (await localProcessesOf(target.servers))!;
  const usedMs = () => pids.map((pid) => cpuMsOf(pid).all);
  const gets = rig.quick ? 100_000 : 2_000_000;
  const found: number[][] = [];
  // The kernel chooses the process of a connection. The one that works more has got it.
  while (found.length < 3) {
    const before = usedMs();
    await load(
      rig.binary,
      target,
      `--mix get --keys 1 --connections 1 --in-flight 256 --warmup 0 --ops ${gets}`,
    );
    const [main, worker] = usedMs().map((ms, at) => (ms - before[at]) * 1000 / gets);
    if (worker > main) found.push([main, worker]);
  }
  return pids.map((_, at) => medianOf(found.map((costs) => costs[at])));
}
