/**
 * Mutants that nobody chose: a condition is negated, or a statement is dropped. Who writes the tests also
 * thinks of the put-back bugs.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Chance } from "../kit/chance.ts";
import type { Mutation } from "./mutation.ts";

const simulator = ["seeds", "all", "operator"];

/** The rooms, and what may notice a change there: the quickest first. */
const rooms: Readonly<Record<string, readonly string[]>> = {
  "src/storage": ["test/unit/storage", ...simulator, "test/e2e/backup_test.ts"],
  "src/consensus": ["test/unit/consensus", "test/unit/replication", ...simulator],
  "src/replication": ["test/unit/replication", ...simulator, "test/unit/serving"],
  "src/server": ["test/unit/server", "test/unit/workers", ...simulator, "test/unit/serving"],
  "cli/data/backup": ["test/unit/cli/data/backup", "test/e2e/backup_test.ts", "test/e2e/recovery_test.ts"],
  "cli/data/mirror": ["test/unit/cli/data/mirror", "test/e2e/recovery_test.ts"],
  "cli/data/recover_quorum": ["test/e2e/recover_quorum_test.ts", "test/e2e/recovery_test.ts"],
};

const condition = /^(\s*(?:\} else )?if )\((.+?)\)( \{| (?:return|throw|continue|break|this\.)\b.*)$/;
/** A call or an assignment on one line. Those that only log, count or assert change no result. */
const statement =
  /^\s+(?!return|throw|const|let|assert|super|break|continue)[\w.#?!]+(?:\(.*\)| [-+|&?]*= .*|\+\+|--);$/;
const onlyTells = /logger|\blog\.(?:debug|info|warn|error)|trace|metrics/;

/**
 * @returns That many mutants of the rooms above. The same seed gives the same ones while the sources stay the
 *   same.
 */
export function drawMutants(root: string, count: number, seed: number): Mutation[] {
  const all = Object.entries(rooms).flatMap(([room, noticedBy]) =>
    readdirSync(join(root, room), { recursive: true, encoding: "utf8" }).filter((name) =>
      name.endsWith(".ts")
    ).sort().flatMap((name) => {
      const file = `${room}/${name}`;
      return mutantsOf(readFileSync(join(root, file), "utf8")).map(({ what, ...change }) => ({
        bug: `${file}:${what}`,
        file,
        ...change,
        noticedBy,
      }));
    })
  );
  return new Chance(seed).shuffled(all).slice(0, count);
}

/** Each has all the text before its line, so that it occurs once. */
export function mutantsOf(source: string): { what: string; from: string; to: string }[] {
  const lines = source.split("\n");
  return lines.flatMap((line, at) => {
    const [, keyword, test, rest] = condition.exec(line) ?? [];
    const isBalanced = test !== undefined && test.split("(").length === test.split(")").length;
    if (
      !isBalanced &&
      (!statement.test(line) || onlyTells.test(line) || !/[;{}]$|^\s*\/\/|^$/.test(lines[at - 1]))
    ) return [];
    const before = lines.slice(0, at).join("\n");
    const changed = isBalanced ? `${keyword}(!(${test}))${rest}` : "";
    const what = `${at + 1} ${isBalanced ? "negated" : "dropped"}: ${line.trim()}`;
    return [{ what, from: `${before}\n${line}`, to: `${before}\n${changed}` }];
  });
}
