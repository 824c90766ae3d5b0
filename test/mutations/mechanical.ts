/**
 * Mutants that nobody chose: a condition is negated, a statement is dropped, or a flag is ignored. Bugs that
 * are picked by hand are those that the author of the tests has thought of, too.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../../cli/command_table.ts";
import { runProcessSync } from "../kit/process.ts";
import { findFlagReads } from "./flag_reads.ts";

const simulator = ["seeds", "all", "operator"];
const ofClients = [
  ...["serving", "server", "workers", "replication"].map((folder) => `test/unit/${folder}/`),
  "standalone",
  "seeds",
];

const ioTests = (...names: string[]) => names.map((name) => `test/unit/io/${name}_test.ts`);
const e2e = (...names: string[]) => names.map((name) => `test/e2e/${name}_test.ts`);
const unit = (...folders: string[]) => folders.map((folder) => `test/unit/${folder}/`);
const ofRequests = unit("pipeline", "tree", "serving");
const flagTables = e2e("client_flags", "data_flags", "server_flags");
const ofShell = e2e("shell_subtree", "shell_slips", "shell", "shell_script", "import", "plan_properties");
const ofData = e2e("offline_tools", "look_back", "backup");
const ofCoordinate = e2e("shell_watch", "shell_recipes", "command_safety");
const ofEnsemble = e2e("ensemble", "ensemble_tls", "temporary_ensemble");

/**
 * The paths that get mutants, in the order in which they run, and the tests that may notice a change there,
 * the quickest first. A file belongs to the first entry that its path begins with. Its own unit test runs
 * first, unless the entry names it. Null means no mutants.
 */
const testsByPath: Readonly<Record<string, readonly string[] | null>> = {
  "src/storage/": ["test/unit/storage/", ...simulator, "test/e2e/backup_test.ts"],
  "src/consensus/": ["test/unit/consensus/", "test/unit/replication/", ...simulator],
  "src/replication/": ["test/unit/replication/", ...simulator, "test/unit/serving/"],
  "src/server/": ["test/unit/server/", "test/unit/workers/", ...simulator, "test/unit/serving/"],
  "src/serving/": ofClients,
  "src/session/": ["test/unit/session/", ...ofClients],
  "src/watch/": ["test/unit/watch/", ...ofClients],
  // The simulator replaces src/io, so it notices nothing there.
  "src/io/log_thread": ioTests("node_disk"),
  "src/io/node_disk": ioTests("disk_calls", "node_disk", "garbage"),
  "src/io/drive_flush": [],
  "src/io/network/send_queue": ioTests("bun_network"),
  "src/io/network/bun_socket": ioTests("bun_network"),
  "src/io/network/bun_network": ioTests("bun_network_failures", "bun_network", "peer_tls"),
  "src/io/network/node_network": ioTests("node_dial", "node_network", "node_network_tls", "trust_anchors"),
  "src/io/log_sink": ioTests("thread_pool"),
  "src/io/system_lock": [],
  "src/io/network/cuttable_network": [],
  "src/io/tls/": ioTests("trust_anchors", "tls_clients", "tls_gate", "peer_tls"),
  "src/io/network/http": [...ioTests("http_listener"), "test/e2e/http_test.ts", "test/e2e/https_test.ts"],
  "src/io/workers/": ["test/e2e/workers_test.ts"],
  "src/io/gssapi": ["test/unit/protocol/sasl/gssapi_test.ts"],
  "src/io/": ["test/unit/io/", "test/e2e/binary_test.ts"],
  "src/pipeline/": [...ofRequests, "test/conformance/", "standalone"],
  "src/tree/": [...ofRequests, ...unit("storage"), "test/conformance/", "standalone"],
  "src/client/": unit("client", "recipes", "cli/shell", "cli/lib/subtrees"),
  // With a mutant, these might send signals to processes that no test has started.
  "cli/ensemble/leftovers": null,
  "cli/ensemble/process_table": null,
  "cli/lib/kit/process/": null,
  "cli/shell/prompt/": [...unit("cli/shell"), ...e2e("shell_tty")],
  "cli/shell/": [
    ...unit("cli/shell"),
    ...e2e("client_flags", "server_flags"),
    ...ofShell,
    ...e2e("one_terminal", "zk_scripts"),
  ],
  "cli/bench/": [
    ...unit("cli/bench"),
    ...e2e("server_flags", "bench_questions", "bench", "temporary_ensemble"),
  ],
  "cli/ensemble/": [...unit("cli/ensemble"), ...e2e("server_flags"), ...ofEnsemble],
  "cli/coordinate/": [...unit("cli/coordinate"), ...e2e("client_flags"), ...ofCoordinate],
  "cli/lib/subtrees/": [
    ...unit("cli/lib/subtrees", "cli/shell"),
    ...e2e("data_flags", "copy_kinds"),
    ...ofShell,
    ...ofData,
  ],
  "cli/lib/servers/": [
    ...unit("cli/lib/servers", "cli/server", "cli/monitor"),
    ...e2e("server_flags", "workers"),
    ...ofEnsemble,
  ],
  "cli/lib/": [
    ...unit("cli/lib", "cli/shell", "cli/server"),
    ...flagTables,
    ...ofData,
    ...e2e("doctor", "target"),
  ],
  "cli/data/mirror/": [...unit("cli/data"), ...e2e("server_flags", "recovery")],
  "cli/data/recover_quorum/": [...unit("cli/data"), ...e2e("data_flags", "recover_quorum", "recovery")],
  "cli/data/": [...unit("cli/data"), ...e2e("data_flags"), ...ofData, ...e2e("import", "recovery")],
};

export const kinds = ["negated", "dropped", "ignored"] as const;

export interface Mutant {
  /** `FILE:LINE CHANGE`. */
  readonly bug: string;
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
  readonly kind: typeof kinds[number];
  /** The kind, the flag if it is about one, and the text of the line. */
  readonly change: string;
  /** See `Mutation`. */
  readonly noticedBy: readonly string[];
  /** The part of the source that it changes. */
  readonly start: number;
  readonly end: number;
  /** @returns What goes before and after that part, so that `number` switches the mutant on. */
  wrap(number: number): readonly [string, string];
}

/** @returns All mutants of the paths above. */
export async function listMutants(root: string): Promise<Mutant[]> {
  const files = new Set([...new Bun.Glob("{src,cli}/**/*.ts").scanSync(root)].sort());
  const commands = Object.values((await loadCommands()).groups).flat();
  return Object.entries(testsByPath).flatMap(([path, tests]) =>
    [...files].filter((file) => file.startsWith(path) && files.delete(file)).flatMap((file) => {
      if (tests === null) return [];
      const noticedBy = [...findOwnTest(root, file).filter((own) => !tests.includes(own)), ...tests];
      const source = readFileSync(join(root, file), "utf8");
      return [
        ...mutateLines(file, source, noticedBy),
        ...readsFlags.test(file) ? ignoreFlags(file, source, noticedBy, findDefaults(commands, file)) : [],
      ];
    })
  );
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

/** @returns The unit test with the name of the file, if there is one. `test/unit/io/` has no subfolders. */
function findOwnTest(root: string, file: string): string[] {
  const name = file.replace(/^src\/io\/.*\//, "io/").replace(/^src\//, "").replace(/\.ts$/, "_test.ts");
  return [`test/unit/${name}`].filter((test) => existsSync(join(root, test)));
}

/** A call or an assignment on one line. */
const statement =
  /^\s+(?!(?:return|throw|const|let|assert|super|break|continue)\b)[\w.#?!]+(?:\(.*\)| [-+|&?]*= .*|\+\+|--);$/;
/** Statements that only log or count change no result. */
const onlyReports = /logger|\blog\.(?:debug|info|warn|error)|trace|metrics/;
/** What a line ends with if the next one begins a statement. */
const beforeStatement = /[;{}]$|^\s*\/\/|^$/;

export function mutateLines(file: string, source: string, noticedBy: readonly string[]): Mutant[] {
  const lines = source.split("\n");
  let isInClass = false;
  let nextStart = 0;
  return lines.flatMap((text, at): Mutant[] => {
    const lineStart = nextStart;
    nextStart += text.length + 1;
    if (/^[a-z}]/.test(text)) isInClass = /^(export )?(abstract )?class /.test(text);
    const condition = findCondition(text);
    // Without the declaration of a field the file may not even load, which every test would notice.
    const isField = isInClass && /^ {2}\S/.test(text);
    const isDropped = statement.test(text) && !isField && !onlyReports.test(text) &&
      beforeStatement.test(lines[at - 1]);
    if (condition === null && !isDropped) return [];
    const kind = condition === null ? "dropped" : "negated";
    const [start, end] = (condition ?? [text.search(/\S/), text.length]).map((each) => lineStart + each);
    const wrap = (number: number) =>
      condition === null
        ? [`if (!isMutantOn(${number})) `, ""] as const
        : [`isMutantOn(${number}) === !(`, ")"] as const;
    const [line, change] = [at + 1, `${kind}: ${text.trim()}`];
    return [{ bug: `${file}:${line} ${change}`, file, line, kind, change, noticedBy, start, end, wrap }];
  });
}

/** @returns Its start and end; null unless the line begins with an `if`, and has its whole condition. */
function findCondition(line: string): [number, number] | null {
  const start = /^\s*(?:(?:\} )?else )?if \(/.exec(line)?.[0].length;
  if (start === undefined) return null;
  for (let at = start, depth = 1; at < line.length; at++) {
    if (line[at] === "(") depth++;
    if (line[at] === ")" && --depth === 0) return [start, at];
  }
  return null;
}

/** @returns For each place that reads a flag, a mutant that reads the value without the flag. */
export function ignoreFlags(
  file: string,
  source: string,
  noticedBy: readonly string[],
  defaults: Readonly<Record<string, unknown>>,
): Mutant[] {
  const lines = source.split("\n");
  return findFlagReads(source).map(({ start, end, name, fallback, isShorthand }) => {
    const before = source.slice(0, start).split("\n");
    const [line, column] = [before.length, before.at(-1)!.trimStart().length + 1];
    const change = `ignored ${name} at ${column}: ${lines[line - 1].trim()}`;
    const key = isShorthand ? `${source.slice(start, end)}: ` : "";
    const absent = fallback ?? JSON.stringify(defaults[name]);
    const wrap = (number: number) => [`${key}readMutatedFlag(${number}, `, `, ${absent})`] as const;
    return {
      bug: `${file}:${line} ${change}`,
      file,
      line,
      kind: "ignored",
      change,
      noticedBy,
      start,
      end,
      wrap,
    };
  });
}

/**
 * @param mutants Those of one file, by their numbers. If they start together, the outer is first.
 * @returns Its source with all of them, each behind its switch.
 */
export function addSwitches(source: string, mutants: readonly (readonly [number, Mutant])[]): string {
  const [openings, closings] = [new Map<number, string>(), new Map<number, string>()];
  for (const [number, { start, end, wrap }] of mutants) {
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
    return ofFile.filter(({ line }) =>
      hunks.some(({ first, count }) => line >= first && line < first + count)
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
  return [...output.matchAll(/^UNNOTICED (\S+):(\d+) (.*)$/gm)].flatMap(([, file, line, change]) => {
    const distance = (mutant: Mutant) => Math.abs(mutant.line - Number(line));
    return mutants.filter((mutant) => mutant.file === file && mutant.change === change)
      .sort((one, other) => distance(one) - distance(other)).slice(0, 1);
  });
}
