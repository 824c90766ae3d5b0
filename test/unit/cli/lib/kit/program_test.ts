import { describe, expect, test } from "bun:test";
import { Command, type CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../../../../../cli/command_table.ts";
import { CliError, ExitCode } from "../../../../../cli/lib/kit/errors.ts";
import { defineBenchCommand } from "../../../../../cli/bench/command.ts";
import { defineEnsembleCommand } from "../../../../../cli/ensemble/command.ts";
import { defineServerCommand } from "../../../../../cli/server/command.ts";
import { defineShellCommand } from "../../../../../cli/shell/command.ts";
import { defineStatusCommand } from "../../../../../cli/monitor/status/command.ts";
import { defineCompletionCommand } from "../../../../../cli/setup/completion/command.ts";
import { buildProgram } from "../../../../../cli/lib/kit/command_line/program.ts";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { zoonVersion } from "../../../../../src/admin/version.ts";
import { run } from "../../_run.ts";

const commands = () => [
  defineServerCommand(),
  defineEnsembleCommand(),
  defineShellCommand(),
  defineStatusCommand(),
  defineCompletionCommand(),
];

/** @returns The help of each command that is not hidden, by the words that call the command. */
async function readAllHelp(): Promise<Map<string, string>> {
  const texts = new Map<string, string>();
  const read = (command: CommandUnknownOpts, call: string) => {
    let help = "";
    command.configureOutput({ writeOut: (text) => help += text }).outputHelp();
    texts.set(call, help);
    const visible = command.createHelp().visibleCommands(command);
    for (const child of command.commands) if (visible.includes(child)) read(child, `${call} ${child.name()}`);
  };
  const { groups } = await loadCommands("--help");
  buildProgram(groups, []);
  for (const command of Object.values(groups).flat()) read(command, command.name());
  expect([...texts.keys()]).toContain("ensemble kill");
  return texts;
}

describe("zoon", () => {
  test("--version prints one line that begins with name and version", async () => {
    const { out, exitCode } = await run(commands(), ["--version"]);
    expect(out).toStartWith(`zoon ${zoonVersion} (speaks ZooKeeper `);
    expect(out.trimEnd()).not.toContain("\n");
    expect(exitCode).toBe(0);
  });

  test("-h lists every command and ends with an example", async () => {
    const all = Object.values((await loadCommands("--help")).groups).flat();
    const { out, exitCode } = await run(all, ["-h"]);
    for (const command of all) expect(out).toContain(`\n  ${command.name()} `);
    expect(out).toMatch(/Examples:\n {2}\$ zoon /);
    expect(exitCode).toBe(0);
  });

  test("-h of each command, and of each of its own commands, has an example", async () => {
    for (const [name, help] of await readAllHelp()) {
      expect(help).toMatch(new RegExp(`Examples?:\\n(?:.+\\n)*? {2}\\$ .*zoon ${name}`));
    }
  });

  test("the help tells what each argument of a command is", async () => {
    const { groups } = await loadCommands("--help");
    const all = Object.values(groups).flat().flatMap((command) => [command, ...command.commands]);
    const described = all.flatMap((command) => command.registeredArguments);
    expect(described.length).toBeGreaterThan(20);
    expect(described.filter((each) => each.description === "" || /^(words|args)$/.test(each.name()))).toEqual(
      [],
    );
  });

  test("no example has a #, which starts no comment in zsh", async () => {
    const { groups, hidden } = await loadCommands("--help");
    const withChildren = (
      command: CommandUnknownOpts,
    ): CommandUnknownOpts[] => [command, ...command.commands.flatMap(withChildren)];
    let help = "";
    for (const command of withChildren(buildProgram(groups, hidden))) {
      command.configureOutput({ writeOut: (text) => help += text }).outputHelp();
    }
    const examples = [...help.match(/^ +\$ .*/gm)!, ...commandTable.flatMap(({ examples }) => examples)];
    expect(examples.length).toBeGreaterThan(200);
    expect(examples.filter((example) => example.includes("#"))).toEqual([]);
  });

  test("-h describes each command in one line", async () => {
    const { groups } = await loadCommands("--help");
    const { out } = await run(Object.values(groups).flat(), ["-h"]);
    expect(out.match(/^ {3,}\S.*/gm)).toBeNull();
  });

  test("help prints the same as -h of a command, also of a command's own one", async () => {
    for (const words of [["status"], ["ensemble", "kill"]]) {
      expect(await run(commands(), ["help", ...words])).toEqual(await run(commands(), [...words, "-h"]));
    }
  });

  test("the flags for connecting come last", async () => {
    for (const name of ["bench", "shell", "status"]) {
      const { out } = await run([...commands(), defineBenchCommand()], [name, "-h"]);
      const flags = out.match(/^ {2}(?:-\w, )?--[\w-]+/gm)!.map((flag) => flag.trim());
      const connecting = flags.slice(flags.indexOf("-s, --server") + 1);
      expect(connecting.slice(0, 4)).toEqual(["--tls", "--ca", "--cert", "--key"]);
      expect(connecting).not.toContain("--json");
    }
  });

  test("help of an unknown command suggests the nearest one", async () => {
    const { err, exitCode } = await run(commands(), ["help", "serer"]);
    expect(err).toContain("unknown command 'serer'\n(Did you mean server?)");
    expect(exitCode).toBe(2);
  });

  test("-h tells defaults in words", async () => {
    const texts = await readAllHelp();
    for (const name of ["bench", "shell", "status"]) expect(texts.get(name)).toMatch(/\(default:\s/);
    for (const help of texts.values()) expect(help).not.toMatch(/default:\s+[{[]|unless told/);
  });

  test("suggests the nearest command for an unknown one", async () => {
    const { err, out, exitCode } = await run(commands(), ["serer"]);
    expect(err).toContain("unknown command 'serer'\n(Did you mean server?)");
    expect(out).toBe("");
    expect(exitCode).toBe(ExitCode.usage);
  });

  test("names extra arguments, and the subcommands of a command", async () => {
    for (
      const [words, message] of [
        [["status", "-s", "127.0.0.1:1", "zoo.cfg", "a", "b"], /^error: status does not take "a b"$/m],
        [["server", "zoo.cfg", "x"], /^error: server does not take "x"$/m],
        [["bench", "chek"], /^error: bench does not take "chek"; its commands are check, compare$/m],
      ] as const
    ) {
      const { err, out, exitCode } = await run([...commands(), defineBenchCommand()], words);
      expect(err).toMatch(message);
      expect(out).toBe("");
      expect(exitCode).toBe(ExitCode.usage);
    }
  });

  test.each([
    ["up", /run: .* ensemble\n/],
    ["up 5 --tls", /run: .* ensemble 5 --tls\n/],
    ["run -- ./test.sh", /run: .* ensemble -- .\/test.sh\n/],
    ["teardown", /Its commands are status, .*down/],
    ["./test.sh", /put -- before it/],
    ["printenv", /put -- before it/],
  ])("answers the guess ensemble %s with what works", async (words, advice) => {
    expect((await run(commands(), ["ensemble", ...words.split(" ")])).err).toMatch(advice);
  });

  test("suggests the nearest flag for an unknown one", async () => {
    const { err, exitCode } = await run(commands(), ["server", "--client-prt", "1"]);
    expect(err).toContain("(Did you mean --client-port?)");
    expect(exitCode).toBe(ExitCode.usage);
  });

  test("without a command, with too many words or a wrong choice, is wrong usage", async () => {
    for (
      const words of [
        [],
        ["server", "a", "b"],
        ["server", "--log-level", "loud"],
        ["server", "--id"],
        ["completion"],
      ]
    ) {
      const { err, exitCode } = await run(commands(), words);
      expect(err).not.toBe("");
      expect(exitCode).toBe(ExitCode.usage);
    }
  });
});

describe("a command that fails", () => {
  const failing = (error: Error) =>
    new Command("fail").action(() => {
      throw error;
    });

  test("tells its message and gives its exit code", async () => {
    const { err, exitCode } = await run(
      [failing(new CliError(ExitCode.failed, "the port is busy"))],
      ["fail"],
    );
    expect(err).toBe("the port is busy\n");
    expect(exitCode).toBe(1);
  });

  test("because of a bug shows the stack", async () => {
    const { err, exitCode } = await run([failing(new TypeError("x is undefined"))], ["fail"]);
    expect(err).toStartWith("this is a bug in zoon: TypeError: x is undefined\n");
    expect(err).toContain("program_test.ts");
    expect(exitCode).toBe(1);
  });

  test("that does not fail leaves the exit code alone", async () => {
    const { exitCode } = await run([new Command("fine").action(() => {})], ["fine"]);
    expect(exitCode).toBeUndefined();
  });
});
