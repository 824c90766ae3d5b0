/**
 * Mutants that nobody chose: each place in the code gets each change that fits it. Bugs that are picked by
 * hand are those that the author of the tests has thought of, too.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../../cli/command_table.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { type CodeChange, findChanges } from "./code_changes.ts";
import { findFlagReads } from "./flag_reads.ts";
import { testsByPath } from "./tests_by_path.ts";

export interface Mutant extends CodeChange {
  /** `FILE:LINE CHANGE`. */
  readonly bug: string;
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
  readonly lastLine: number;
  /** The kind, its detail, and the text of the lines, with the changed part between « and ». */
  readonly change: string;
  /** See `Mutation`. */
  readonly noticedBy: readonly string[];
}

/** @returns All mutants of the paths in `testsByPath`. */
export async function listMutants(root: string): Promise<Mutant[]> {
  const left = new Set([...new Bun.Glob("{src,cli}/**/*.ts").scanSync(root)].sort());
  const commands = Object.values((await loadCommands()).groups).flat();
  const files = Object.entries(testsByPath).flatMap(([path, tests]) =>
    [...left].filter((file) => file.startsWith(path) && left.delete(file)).flatMap((file) =>
      tests === null ? [] : [{ file, tests, source: readFileSync(join(root, file), "utf8") }]
    )
  );
  const changes = await findChanges(files.map(({ source }) => source));
  return files.flatMap(({ file, tests, source }, at) => {
    const noticedBy = [...findOwnTest(root, file).filter((own) => !tests.includes(own)), ...tests];
    const ofFlags = readsFlags.test(file) ? ignoreFlags(source, findDefaults(commands, file)) : [];
    return makeMutants(file, source, [...changes[at], ...ofFlags], noticedBy);
  });
}

/** Elsewhere `flags` are those of the protocol or of a process. */
const readsFlags = /^cli\/(?!lib\/checks\/)/;

/** @returns The defaults that the command of this file gives its flags. Those of cli/lib/ serve many. */
function findDefaults(commands: readonly CommandUnknownOpts[], file: string): Record<string, unknown> {
  const names = file.startsWith("cli/lib/") ? ["server", "lock"] : file.split(/\/(?:run_)?|\./);
  const collect = (all: readonly CommandUnknownOpts[]): CommandUnknownOpts["options"] =>
    all.filter((each) => names.includes(each.name())).flatMap((each) => [
      ...each.options,
      ...collect(each.commands),
    ]);
  // The commands inside the shell have flags of their own.
  if (file.startsWith("cli/shell/") && file !== "cli/shell/command.ts") return {};
  return Object.fromEntries(collect(commands).map((flag) => [flag.attributeName(), flag.defaultValue]));
}

/** @returns The unit test with the name of the file, if there is one. */
function findOwnTest(root: string, file: string): string[] {
  const name = file.replace(/^src\//, "").replace(/\.ts$/, "_test.ts");
  return [`test/unit/${name}`].filter((test) => existsSync(join(root, test)));
}

export function makeMutants(
  file: string,
  source: string,
  changes: readonly CodeChange[],
  noticedBy: readonly string[],
): Mutant[] {
  const lineStarts = [...source.matchAll(/^/gm)].map(({ index }) => index);
  return changes.map((each) => {
    const { kind, detail, start, end } = each;
    const [line, lastLine] = [start, end].map((at) => lineStarts.findLastIndex((first) => first <= at) + 1);
    const [before, after] = [
      source.slice(lineStarts[line - 1], start),
      source.slice(end, lineStarts[lastLine]),
    ];
    const text = `${before}«${source.slice(start, end)}»${after}`.replace(/\s+/g, " ").trim();
    const change = `${kind}${detail ? ` ${detail}` : ""}: ${text}`;
    return { ...each, bug: `${file}:${line} ${change}`, file, line, lastLine, change, noticedBy };
  });
}

/** @returns For each place that reads a flag, a change that reads the value without the flag. */
export function ignoreFlags(source: string, defaults: Readonly<Record<string, unknown>>): CodeChange[] {
  return findFlagReads(source).map(({ start, end, name, fallback, isShorthand }) => {
    const key = isShorthand ? `${source.slice(start, end)}: ` : "";
    const absent = fallback ?? JSON.stringify(defaults[name]);
    const wrap = (number: number) => [`${key}readMutatedFlag(${number}, `, `, ${absent})`] as const;
    return { kind: "ignored", detail: name, start, end, wrap };
  });
}

/**
 * @param mutants Those of one file, by their numbers. If they start together, the outer is first.
 * @returns Its source with all of them, each behind its switch.
 */
export function addSwitches(source: string, mutants: readonly (readonly [number, CodeChange])[]): string {
  const [openings, closings] = [new Map<number, string>(), new Map<number, string>()];
  for (const [number, { start, end, operator, wrap }] of mutants) {
    if (operator !== undefined) {
      source = `${source.slice(0, operator.start)},`.padEnd(operator.end) + source.slice(operator.end);
    }
    const [opening, closing] = wrap(number);
    openings.set(start, (openings.get(start) ?? "") + opening);
    closings.set(end, closing + (closings.get(end) ?? ""));
  }
  return source.replace(/(?:)/g, (_, at: number) => (closings.get(at) ?? "") + (openings.get(at) ?? ""));
}

/** @returns Those on lines that differ from the commit, also in files that git does not know yet. */
export function keepChanged(mutants: readonly Mutant[], root: string, commit: string): Mutant[] {
  const git = (...args: string[]) => runProcessSync(["git", ...args], { mustSucceed: true, cwd: root }).out;
  const untracked = git("ls-files", "--others", "--exclude-standard").split("\n");
  return [...Map.groupBy(mutants, ({ file }) => file)].flatMap(([file, ofFile]) => {
    if (untracked.includes(file)) return ofFile;
    const hunks = [...git("diff", "--unified=0", commit, "--", file).matchAll(/^@@ \S+ \+(\d+),?(\d*)/gm)]
      .map(([, first, count]) => ({ first: Number(first), count: Number(count || 1) }));
    return ofFile.filter(({ line, lastLine }) =>
      hunks.some(({ first, count }) => lastLine >= first && line < first + count)
    );
  });
}

/**
 * Lines move, so a mutant is found by its text. Of several equal ones the nearest is taken.
 *
 * @param output Of an earlier run.
 * @returns The mutants that nothing noticed then, as far as their lines still exist.
 */
export function keepUnnoticed(mutants: readonly Mutant[], output: string): Mutant[] {
  const byText = Map.groupBy(mutants, ({ file, change }) => `${file} ${change}`);
  return [...output.matchAll(/^UNNOTICED (\S+):(\d+) (.*)$/gm)].flatMap(([, file, line, change]) => {
    const distance = (mutant: Mutant) => Math.abs(mutant.line - Number(line));
    return (byText.get(`${file} ${change}`) ?? [])
      .sort((one, other) => distance(one) - distance(other)).slice(0, 1);
  });
}
