#!/usr/bin/env bun
/**
 * Copies a few figures from the tables of docs/performance.md into the table of README.md, and their version
 * and machine into its caption. The `bench:` commands do that with `--write`, and a test checks that the two
 * pages agree.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { withSection } from "../test/kit/doc_section.ts";
import { root } from "../packaging/repository.ts";
import { numberText, tableText } from "./markdown.ts";

export const readmeFile: string = join(root, "README.md");

/** The unit of a figure, and the words for a figure of Zoon that is above or below Apache's. */
const rate = { unit: "", above: "more", below: "fewer" };
const size = { unit: " MB", above: "more", below: "less" };
const time = { unit: " ms", above: "slower", below: "faster" };

/**
 * Title in the README, row in docs/performance.md, Zoon's column there, and the kind of the figures. Apache's
 * figure and the ratio are in the next two columns.
 */
const headlines = [
  ["reads per second, 48 pipelined clients", "get, 48 clients, pipelined", 1, rate],
  ["writes per second, 48 pipelined clients", "set, 48 clients, pipelined", 1, rate],
  ["writes per second, 48 clients", "set, 48 clients", 1, rate],
  ["writes per second, 48 clients, slow disk", "set, 48 clients", 4, rate],
  ["writes per second, 1 client", "set, 1 client", 1, rate],
  ["time of a write at a follower, servers 2 ms apart", "a write at a follower, ms", 1, time],
  [
    "time from a write until a watcher has read it, p99, 2,000 clients",
    "from a set to a watcher's read, p99, ms",
    1,
    time,
  ],
  ["memory of a server with a million znodes", "memory with 1,000,000 znodes of 100 bytes, MB", 1, size],
  ["time to start three servers", "three servers: start to ready, ms", 1, time],
  [
    "time without writes after `kill -9` of the leader",
    "leader killed to the next acknowledged write, median, ms",
    1,
    time,
  ],
  ["time to run one `get` with `zoon shell` or `zkCli.sh`", "shell: one get, ms", 1, time],
] as const;

/** @param cell Zoon's figure divided by Apache's, such as "0.04× (0.03 to 0.05)". @returns "25× faster". */
function describeRatio(cell: string, { above, below }: typeof rate): string {
  if (cell.startsWith("tie")) return "tie";
  const ratio = parseFloat(cell.replaceAll(",", ""));
  return ratio >= 1 ? `${numberText(ratio)}× ${above}` : `${numberText(1 / ratio)}× ${below}`;
}

/**
 * @param performance The text of docs/performance.md. Its first run counts: that of `bench:apache`.
 * @returns The table and its caption.
 * @throws {Error} The page lacks a measure, or does not say how it was measured.
 */
export function formatHeadline(performance: string): string {
  const rows = performance.split("\n").map((line) => line.split("|").slice(1).map((cell) => cell.trim()));
  const figures = headlines.map(([title, measure, column, kind]) => {
    const row = rows.find(([name]) => name === measure);
    if (row === undefined) throw new Error(`docs/performance.md has no row "${measure}"`);
    const [zoon, apache, ratio] = row.slice(column);
    return [title, zoon + kind.unit, apache + kind.unit, describeRatio(ratio, kind)];
  });
  const run = /(\d+ cores \(.*\)), .*\nZoon \S+ on .*Apache ZooKeeper (\d+\.\d+)/.exec(performance);
  if (run === null) throw new Error("docs/performance.md does not name the machine and the versions");
  const [, machine, apache] = run;
  // One table can be measured alone, with a later release.
  const releases = new Set(headlines.map(([, measure]) => {
    const above = performance.slice(0, performance.indexOf(`| ${measure} `));
    return above.match(/(?<=^Zoon )\S+(?= on )/gm)?.at(-1);
  }));
  const zoon = `Zoon ${[...releases].sort().join(" and ")}`;
  const cores = machine.replace(/\((R|TM)\)| Processor/g, "");
  const hasTie = figures.some((row) => row.includes("tie"));
  const tie = hasTie ? "\nA _tie_ means that neither was clearly ahead in every round." : "";
  return `<!-- deno-fmt-ignore -->
${tableText(["", "Zoon", `Apache ${apache}`, "ratio"], figures)}

Each ratio is the median of several rounds, so it can differ from the quotient of the figures shown.${tie}

Measured with ${zoon} on ${cores}. For reads and writes per second, three servers and all clients share those cores.
A _pipelined_ client keeps 32 requests in flight. The other clients wait for each reply. On the _slow disk_, each fsync takes 2 ms longer.
[Performance](docs/performance.md) describes the method, and shows how much each ratio varies.`;
}

/** @returns README.md as it should be, with the figures that docs/performance.md has now. */
export function readmeWithHeadline(): string {
  const headline = formatHeadline(readFileSync(join(root, "docs", "performance.md"), "utf8"));
  return withSection(readFileSync(readmeFile, "utf8"), "bench:headline", headline);
}

if (import.meta.main) writeFileSync(readmeFile, readmeWithHeadline());
