/** The rules for doubtful values, tried on every flag and argument of every command. No command runs. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../../../../../cli/command_table.ts";
import { splitLine } from "../../../../../cli/shell/words/words.ts";
import { collectPrinted } from "../../../../kit/printed.ts";
import { pickCases, slowTest } from "../../../../kit/runner/quick_run.ts";
import { run } from "../../_run.ts";

function listCommands(commands: readonly CommandUnknownOpts[]): CommandUnknownOpts[] {
  return commands.flatMap((command) => [command, ...listCommands(command.commands)]);
}

/** @param line Its words are separated by single spaces, so a word may be empty. */
async function parse(line: string | readonly string[]) {
  const words = typeof line === "string" ? line.split(" ") : line;
  const { groups, hidden } = await loadCommands(words[0]);
  const commands = [...Object.values(groups).flat(), ...hidden];
  for (const command of listCommands(commands)) {
    command.action(() => {});
    for (const option of command.options) option.mandatory = false;
  }
  using printed = collectPrinted();
  const { err, exitCode = 0 } = await run(commands, words);
  return { exitCode, err: printed.err + err };
}

const commands = listCommands(Object.values((await loadCommands()).groups).flat());
const nameOf = (command: CommandUnknownOpts) => `${command.parent?.name() ?? ""} ${command.name()}`.trim();
const flags = commands.flatMap((command) =>
  command.options.filter(({ required }) => required).map((option) => ({
    start: `${nameOf(command)}${
      " x".repeat(command.registeredArguments.filter((each) => each.required).length)
    }`,
    flag: option.long!,
    option,
  }))
);

slowTest("each flag is named if its value is empty or ends with a CR, unless it is data", async () => {
  expect(flags.length).toBeGreaterThan(200);
  for (
    const { start, flag, option } of flags.filter(({ option }) => !/<text>/.test(option.flags))
  ) {
    for (const value of ["", "x\r"]) {
      const { err } = await parse(`${start} ${flag} ${value}`);
      expect(err.replace(`${option.flags}' argument`, `${flag} is refused`), start)
        .toMatch(new RegExp(`${flag} (is empty|ends with a carriage return|is refused)`));
    }
  }
});

test("each empty argument is named", async () => {
  for (const command of commands) {
    const all = command.registeredArguments.filter((each) => each.name() !== "command" && !each.parseArg);
    for (const empty of all) {
      const { err } = await parse(
        `${nameOf(command)} ${all.map((each) => each === empty ? "" : "x").join(" ")}`,
      );
      expect(err).toContain(`the argument <${empty.name()}> is empty`);
    }
  }
});

test("each flag that takes any text warns if it swallows a flag", async () => {
  for (const { start, flag } of pickCases(flags.filter(({ option }) => option.parseArg === undefined))) {
    expect((await parse(`${start} ${flag} ${flag}`)).err).toContain(
      `${flag} is read as the value of ${flag}`,
    );
    expect((await parse(`${start} ${flag}=${flag}`)).err).not.toContain("warning");
  }
});

test("each duration warns of a number that looks like the other unit", async () => {
  const times = flags.filter(({ option }) => option.flags.endsWith("<time>"))
    .map((each) => ({ ...each, unitMs: each.option.parseArg?.("1", undefined as unknown) }))
    .filter(({ unitMs }) => typeof unitMs === "number");
  expect(times.length).toBeGreaterThan(20);
  for (const { start, flag, unitMs } of pickCases(times)) {
    const [usual, odd] = unitMs === 1 ? ["5000", "5"] : ["5", "5000"];
    expect((await parse(`${start} ${flag} ${odd}`)).err).toEndWith(`write ${odd}s or ${odd}ms\n`);
    for (const value of [usual, `${odd}s`, `${odd}ms`]) {
      expect(await parse(`${start} ${flag} ${value}`)).toEqual({ exitCode: 0, err: "" });
    }
  }
});

test.each([
  ["bench --against ", 2, "--against is empty"],
  ["bench -s  check", 2, "--server is empty"],
  ["backup save -s  file", 2, "--server is empty"],
  ["backup save -s , file", 2, "--server is empty"],
  ["backup save -s zk1 ", 2, "<file> is empty"],
  ["mirror zk1 ", 2, "<directory> is empty"],
  ["mirror --promote ", 2, "<directory> is empty"],
  ["mirror zk1 copy --client-address=", 2, "--client-address is empty"],
  ["purge logs ", 2, "<directories> is empty"],
  ["mirror --promote copy --members ", 0, "warning: --members is empty"],
  ["snapshot file ", 0, "warning: the argument <path> is empty"],
  ["at  ls", 0, "warning: the argument <time> is empty"],
  ["zk-server ", 0, "warning: the argument <action> is empty"],
  ["zk-server start ", 0, "warning: the argument <zoo_cfg> is empty"],
  ["shell -s  --check", 0, "warning: --server is empty"],
  ["backup save data file\r", 0, "<file> ends with a carriage return"],
  ["ensemble --data-dir --tls", 0, "write --data-dir=--tls"],
  ["lock /a --data -- true", 0, "-- is read as the value of --data"],
  ["lock /a --data --auth=digest:u:p", 0, "write --data=--auth=…\n"],
  ["lock /a --session-timeout 30000", 0, "--session-timeout 30000 is read as 500 min"],
  ["lock /a --session-timeout 5.000ms", 0, "write 5ms or 5000ms"],
  ["top -i 500", 0, "--interval 500 is read as 500 s"],
  ["bench --rate 100,10.000", 0, "--rate 10.000 is read as 10; write 10 or 10000"],
  ["bench --value-size 0-1.000", 0, "write 1 or 1000"],
  ["bench --fault kill:1@3000", 0, "write 3000s or 3000ms"],
])("%j has exit code %d, and says %j", async (line, exitCode, message) => {
  expect(await parse(line)).toEqual({ exitCode, err: expect.stringContaining(message) });
});

test.each([
  "lock /a --data  -- echo ",
  "lock /a --data --other -w 3600 --hold 300",
  "lock /a -w 0",
  "shell set /a ",
  "bench --rate 1.500k --duration 1.500 --fsync-delay 0,2",
  "ensemble --tick-time 50",
  "complete --bash  -- ",
])("%j gets no warning", async (line) => {
  expect(await parse(line)).toEqual({ exitCode: 0, err: "" });
});

slowTest("no example of the manual or of the help gets a warning", async () => {
  const root = join(import.meta.dir, "../../../../..");
  const files = globSync(["README.md", "docs/{guide,reference}/*.md", "cli/**/command.ts"], { cwd: root });
  const examples = files.flatMap((file) =>
    readFileSync(join(root, file), "utf8").match(/(?<=^(?: +\$ )?zoon )[^|&`\n]+/gm) ?? []
  );
  expect(examples.length).toBeGreaterThan(200);
  for (const example of examples) {
    const { err } = await parse(splitLine(example).words.map(({ text }) => text));
    expect(err, example).not.toMatch(/warning|is empty/);
  }
});
