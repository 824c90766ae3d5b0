/** Two Zoon servers that differ in one thing, loaded in turns: a small difference shows only that way. */
import { connect } from "../mod.ts";
import { against, hostsOf } from "./load.ts";
import { numberText, tableText } from "./markdown.ts";
import type { Rig } from "./rig.ts";
import { memoryMb, startServer } from "./servers.ts";
import { cpuUsOf, rateRow, ratioCells, ratioTable, type Row } from "./ratio_table.ts";

const rounds = 5;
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
    ratioTable("without", rows, { own: "with watches" });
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
  const rows = [];
  for (const [name, flags] of Object.entries(workerLoads)) {
    const sides = await against(rig, [two, one], flags, rounds);
    const compared = [rateRow(name, sides), { measure: name, values: sides.map(cpuUsOf) }];
    rows.push([name, ...compared.map((row) => ratioCells(row)[2])]);
  }
  return tableText(["two processes compared with one", "rate", "CPU time per request"], rows);
}
