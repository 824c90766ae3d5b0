/**
 * Mutants that nobody chose: a condition is negated, or a statement is dropped. Bugs that are picked by hand
 * are those that the author of the tests has thought of, too.
 */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runProcessSync } from "../kit/process.ts";
import type { Mutation } from "./mutation.ts";

const simulator = ["seeds", "all", "operator"];
const ofClients = [
  ...["serving", "server", "workers", "replication"].map((folder) => `test/unit/${folder}/`),
  "standalone",
  "seeds",
];

const ioTests = (...names: string[]) => names.map((name) => `test/unit/io/${name}_test.ts`);

/**
 * The paths that get mutants, in the order in which they run, and the tests that may notice a change there,
 * the quickest first. A file belongs to the first entry that its path begins with. Its own unit test runs
 * first, unless the entry names it.
 */
const testsByPath: Readonly<Record<string, readonly string[]>> = {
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
  "cli/lib/subtrees/": [
    "test/unit/cli/lib/subtrees/",
    "test/unit/cli/shell/",
    "test/e2e/plan_properties_test.ts",
    "test/e2e/import_test.ts",
    "test/e2e/shell_subtree_test.ts",
    "test/e2e/copy_kinds_test.ts",
    "test/e2e/look_back_test.ts",
  ],
  "cli/data/backup/": ["test/unit/cli/data/backup/", "test/e2e/backup_test.ts", "test/e2e/recovery_test.ts"],
  "cli/data/mirror/": ["test/unit/cli/data/mirror/", "test/e2e/recovery_test.ts"],
  "cli/data/recover_quorum/": ["test/e2e/recover_quorum_test.ts", "test/e2e/recovery_test.ts"],
};

export interface Mutant extends Mutation {
  /** Counted from 1. */
  readonly line: number;
  /** `negated: ` or `dropped: `, and the text of the line. */
  readonly change: string;
}

/** @returns All mutants of the paths above. The `bug` of each is `FILE:LINE CHANGE`. */
export function listMutants(root: string): Mutant[] {
  const files = new Set([...new Bun.Glob("{src,cli}/**/*.ts").scanSync(root)].sort());
  return Object.entries(testsByPath).flatMap(([path, tests]) =>
    [...files].filter((file) => file.startsWith(path) && files.delete(file)).flatMap((file) => {
      const noticedBy = [...findOwnTest(root, file).filter((own) => !tests.includes(own)), ...tests];
      return mutateLines(file, readFileSync(join(root, file), "utf8"), noticedBy);
    })
  );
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
  return lines.flatMap((text, at) => {
    if (/^[a-z}]/.test(text)) isInClass = /^(export )?(abstract )?class /.test(text);
    const negated = negateCondition(text);
    // Without the declaration of a field the file may not even load, which every test would notice.
    const isField = isInClass && /^ {2}\S/.test(text);
    const isDropped = statement.test(text) && !isField && !onlyReports.test(text) &&
      beforeStatement.test(lines[at - 1]);
    if (negated === null && !isDropped) return [];
    const change = `${negated === null ? "dropped" : "negated"}: ${text.trim()}`;
    // With all the text before it, the line occurs once.
    const before = lines.slice(0, at).join("\n");
    const [from, to] = [`${before}\n${text}`, `${before}\n${negated ?? ""}`];
    return [{ bug: `${file}:${at + 1} ${change}`, file, line: at + 1, change, from, to, noticedBy }];
  });
}

/** @returns Null unless the line begins with an `if`, and has its whole condition. */
function negateCondition(line: string): string | null {
  const start = /^\s*(?:(?:\} )?else )?if \(/.exec(line)?.[0].length;
  if (start === undefined) return null;
  for (let at = start, depth = 1; at < line.length; at++) {
    if (line[at] === "(") depth++;
    if (line[at] === ")" && --depth === 0) {
      return `${line.slice(0, start)}!(${line.slice(start, at)})${line.slice(at)}`;
    }
  }
  return null;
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
