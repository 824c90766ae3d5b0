/**
 * A command has other code for a transaction than for a line alone. So the same lines, run alone, tell what a
 * transaction must do. Commands and flags come from the command table.
 */
import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import type { ShellCommand } from "../../../../../cli/shell/session/shell_command.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { describeZnodes } from "../../../../kit/serving/pipeline.ts";
import { countCases, pickCases } from "../../../../kit/runner/quick_run.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { entryFor, ImportServer, saveJson } from "../../lib/subtrees/imports.ts";
import { shellOn } from "../shell_on.ts";

/**
 * The differences that docs/guide/scripts.md promises:
 * - A transaction that fails writes nothing.
 * - All its changes have one zxid.
 * - With `--json`, `begin` and `commit` have results of their own.
 * - It refuses these flags. `--exit-code` and `--show-data` need `--dry-run`.
 */
const refused: Readonly<Record<string, readonly string[]>> = {
  create: ["parents", "if-missing"],
  set: ["parents", "if-different"],
  delete: ["if-exists"],
  import: ["acls", "dry-run", "exit-code", "show-data"],
};

/** The flags without which a flag is a mistake. */
const needs: Readonly<Record<string, readonly string[]>> = {
  "import if-different": ["force"],
  "import delete": ["force"],
  "import acls": ["force"],
  "import exit-code": ["dry-run"],
  "import show-data": ["dry-run"],
};

const [mine, readOnly] = [entryFor("me:x"), `world:anyone:r,${entryFor("other:x")}`];
const directory = makeTempDir();
const dataFile = join(directory, "data");
writeFileSync(dataFile, "RmlsZQ==");
mkdirSync(join(directory, "tree"));
writeFileSync(join(directory, "tree", "c"), "from a file");
const sources = [
  saveJson({ "/s": ["old"], "/s/c": ["new"] }),
  saveJson({ "/s": ["new", mine], "/s/b": ["old"], "/s/b/d": ["new", mine] }),
  `${directory}/tree/`,
];
const paths = ["/a", "/a", "/a/b", "/a/b", "/a/c", "/a/c/d", "/n", "/closed"];

/**
 * The values of flags and operands, by their names in the help. With the first of each, every flag changes
 * what its command does to /a, /a/b or /n.
 */
const values: Readonly<Record<string, readonly string[]>> = {
  data: ["bmV3", "b2xk", '""'],
  acl: [mine, readOnly, "auth::cdrw"],
  version: ["2", "0", "0", "1", "1"],
  ttl: ["1h", "5000"],
  "--file": [dataFile],
  file: sources,
  // PLAN stands for the id of the line's own dry run.
  id: ["0123456789ab", "PLAN", "PLAN"],
};

type Choices = Pick<Chance, "pick" | "happens">;
const firstChoices: Choices = { pick: (items) => items[0], happens: (probability) => probability > 0.5 };

const steps = commandTable.filter(({ inTransaction }) => typeof inTransaction === "object");
const listFlags = ({ flags }: ShellCommand) => Object.keys(flags ?? {});
const isRefused = ({ name }: ShellCommand, flag = "") => refused[name]?.includes(flag) === true;

/** @param flag The line has this flag. If a transaction accepts it, the line may have others, too. */
function makeLine(chance: Choices, makePath: () => string, command: ShellCommand, flag?: string): string {
  const make = (name: string) => {
    if (name === "path") return makePath();
    if (name in values) return chance.pick(values[name]);
    throw new Error(`${command.name} takes a ${name}: add it to the values of this test`);
  };
  const chosen = listFlags(command).filter((each) =>
    each === flag ||
    (![flag, each].some((one) => isRefused(command, one)) && chance.happens(each === "force" ? 0.7 : 0.1))
  );
  const flags = new Set(chosen.flatMap((each) => [each, ...needs[`${command.name} ${each}`] ?? []]));
  const flagWords = [...flags].map((each) => {
    const { value } = command.flags![each];
    return value === undefined
      ? `--${each}`
      : `--${each} ${make(`--${each}` in values ? `--${each}` : value)}`;
  });
  const operands = command.operands
    .filter(({ kind }) => kind !== "data" || !flags.has("file"))
    .filter(({ name, optional }) =>
      !optional || ["data", "file"].includes(name) || chance.happens(flag === undefined ? 0.6 : 0.3)
    );
  return [command.name, ...flagWords, ...operands.map(({ name }) => make(name))].join(" ");
}

/** A server, and one session for all lines. */
async function openSide() {
  const server = new ImportServer();
  const client = await server.connect({ logins: ["me:x"] });
  return {
    /** Runs lines up to the first that fails. */
    async run(lines: readonly string[], json = false) {
      const { run, seen } = shellOn(client, { json });
      let code = 0;
      for (const line of lines) code ||= await run(line);
      return { code, ...seen };
    },
    /** @returns A znode and all below it, without zxids. */
    read: (root: string) =>
      Object.entries(describeZnodes(server.tree)).filter(([path]) => `${path}/`.startsWith(`${root}/`))
        .map(([path, znode]) => ({ path, ...znode, czxid: 0, mzxid: 0, pzxid: 0 }))
        .sort((one, other) => one.path.localeCompare(other.path)),
  };
}

const plant = (root: string) => [
  "begin",
  ...[`create ${root}`, `create ${root}/a first ${mine}`, `set ${root}/a old`, `create ${root}/a/b old`],
  ...[`create ${root}/closed old ${readOnly}`, "commit"],
];

const [alone, inside] = [await openSide(), await openSide()];
const hideDifferences = (out: string) =>
  out.replaceAll(/(zxid"?(?: = |:))"?\w+"?/gi, "$1").replaceAll(/^\{"(?:begun|committed)".*\n/gm, "");
let roots = 0;

/** @returns The exit code of the lines alone. */
async function compare(json: boolean, makeLines: (root: string) => string[]): Promise<number> {
  const root = `/t${roots++}`;
  for (const side of [alone, inside]) expect((await side.run(plant(root))).code).toBe(0);
  const before = inside.read(root);
  const lines = makeLines(root);
  const [expected, found] = await Promise.all([alone, inside].map(async (side) => {
    const own = [...lines];
    if (own[0].includes("PLAN")) {
      const { out } = await side.run([own[0].replace("--plan PLAN", "--dry-run")], true);
      own[0] = own[0].replace("PLAN", /"plan":"(\w+)"/.exec(out)?.[1] ?? "0123456789ab");
    }
    return side.run(side === alone ? own : ["begin", ...own, "commit"], json);
  }));
  const where = `${lines.join("\n")}\nAlone: ${expected.err}\nIn a transaction: ${found.err}`;
  // A mistake in a line stops a transaction before an earlier line can fail.
  if (lines.length === 1) expect(found.code, where).toBe(expected.code);
  else expect(found.code === 0, where).toBe(expected.code === 0);
  expect(inside.read(root), where).toEqual(expected.code === 0 ? alone.read(root) : before);
  if (expected.code === 0) expect(hideDifferences(found.out), where).toBe(hideDifferences(expected.out));
  for (const side of [alone, inside]) await side.run([`deleteall ${root}`]);
  return expected.code;
}

const uses = steps.flatMap((command) =>
  [undefined, ...listFlags(command)].map((flag) => ({
    command,
    flag,
    title: flag === undefined ? command.name : `${command.name} --${flag}`,
  }))
);

test.each(pickCases(uses.filter(({ command, flag }) => !isRefused(command, flag))))(
  "$title does the same in a transaction as alone",
  async ({ command, flag, title }) => {
    for (const path of ["/a", "/a/b", "/n"]) {
      await compare(false, (root) => [makeLine(firstChoices, () => root + path, command, flag)]);
    }
    for (let seed = 1; seed <= countCases(20); seed++) {
      const chance = new Chance(Bun.hash.crc32(`${title} ${seed}`));
      await compare(
        chance.happens(0.5),
        (root) => [makeLine(chance, () => root + chance.pick(paths), command, flag)],
      );
    }
  },
);

test.each(uses.filter(({ command, flag }) => isRefused(command, flag)))(
  "$title is refused in a transaction",
  async ({ command, flag }) => {
    const { code, err } = await inside.run([
      "begin",
      makeLine(firstChoices, () => "/a", command, flag),
      "commit",
    ]);
    expect([code, err]).toEqual([2, expect.stringContaining("cannot be used between begin and commit")]);
  },
);

/** These end the transaction, or show its `begin`. */
const special = ["commit", "rollback", "quit", "history"];

test.each(
  commandTable.filter(({ name, inTransaction }) => inTransaction === "runs" && !special.includes(name)),
)(
  "$name runs at once in a transaction, as it does alone",
  async (command) => {
    const lines = [undefined, ...listFlags(command)].map((flag) =>
      `${command.name} ${flag ? `--${flag}` : ""}`
    );
    const around = (root: string, line: string) => [line, `set ${root}/a new`];
    for (const line of lines) expect(await compare(false, (root) => around(root, line))).toBe(0);
  },
);

test("several lines do the same in a transaction as one after another", async () => {
  for (let seed = 1; seed <= countCases(150); seed++) {
    const chance = new Chance(seed);
    const makeLines = (root: string) =>
      Array.from(
        { length: chance.whole(2, 3) },
        () => makeLine(chance, () => root + chance.pick(paths), chance.pick(steps)),
      );
    await compare(chance.happens(0.5), makeLines);
  }
});
