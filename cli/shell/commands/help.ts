import { wrongUsage } from "../../lib/kit/errors.ts";
import { getHelpWidth, wrapIndented } from "../../lib/kit/text/wrap_text.ts";
import { describeUnknownCommand, findCommand } from "../call/find_command.ts";
import { formatCommandHelp } from "../call/help_text.ts";
import { formatUsage } from "../call/usage_text.ts";
import { type Answer, defineCommand, families, type ShellCommand } from "../session/shell_command.ts";

/** Not in Apache's shell, which shows its table only after an unknown command. */
export const helpCommand = defineCommand({
  name: "help",
  aliases: ["?"],
  family: "shell",
  usage: "[command]",
  about: "List the commands, or explain one",
  flags: { all: { short: "a", about: "Describe every command, even on a terminal" } },
  operands: [{ name: "command", kind: "command", optional: true }],
  examples: ["help", "help create"],
  needsSession: false,
  inTransaction: "runs",
  dryRun(call, { commands }) {
    if (call.operands.length > 0 && call.pending.length === 0) requireCommand(call.text(0), commands);
  },
  run(call, shell): Answer {
    if (call.operands.length === 0) {
      return ({
        text: (shell.screen === null || call.flags.all ? formatFullHelp : formatShortHelp)(shell.commands)
          .flatMap((line) => wrapIndented(line, getHelpWidth())).join("\n"),
        json: () => (shell.commands.map(helpToJson)),
      });
    }
    const command = requireCommand(call.text(0), shell.commands);
    return ({
      text: formatCommandHelp(command),
      json: () => helpToJson(command),
    });
  },
});

/** @see Apache's ZooKeeperMain; `exit` came with 3.10 */
export const quitCommand = defineCommand({
  name: "quit",
  aliases: ["exit"],
  family: "shell",
  about: "Leave the shell",
  examples: ["quit"],
  needsSession: false,
  inTransaction: "runs",
  dryRun: "runs",
  run(_call, shell): Answer {
    shell.quit();
    return ({ text: null, json: () => ({ quit: true }) });
  },
});

function helpToJson(command: ShellCommand) {
  return { name: command.name, usage: formatUsage(command), about: command.about };
}

function requireCommand(name: string, commands: readonly ShellCommand[]): ShellCommand {
  const command = findCommand(commands, name);
  if (command === null) throw wrongUsage(describeUnknownCommand(commands, name));
  return command;
}

/** The commands that the short help describes. */
const common = ["ls", "get", "set", "create", "delete", "tree", "addWatch", "status", "ensemble", "quit"];

/** The short help. It fits an 80 × 24 terminal, including the prompts before and after it. */
function formatShortHelp(commands: readonly ShellCommand[]): string[] {
  const others = commands.filter(({ name }) => !common.includes(name));
  const row = (first: string, second: string) => `  ${first.padEnd(10)}${second}`;
  return [
    ...common.map((name) => row(name, requireCommand(name, commands).about)),
    "More commands:",
    ...Object.entries(families).map(([family, title]) =>
      row(title, others.filter((each) => each.family === family).map(({ name }) => name).join(" "))
    ),
    "",
    "help <command> shows its flags and examples. help -a describes all commands.",
  ];
}

function formatFullHelp(commands: readonly ShellCommand[]): string[] {
  const lines: string[] = [];
  for (const [family, title] of Object.entries(families)) {
    lines.push(`${title}:`);
    for (const command of commands.filter((each) => each.family === family)) {
      lines.push(`  ${command.name.padEnd(22)}${command.about}`);
    }
    lines.push("");
  }
  lines.push("help <command> shows its flags and examples; so does <command> -h.");
  lines.push("Quotes: \"two words\\n\" interprets escapes, 'two words' is literal.");
  lines.push("Variables: me = create -s /n- keeps the result; then $me, and ${me.version} from its Stat.");
  return lines;
}
