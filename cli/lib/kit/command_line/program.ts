import {
  Command,
  CommanderError,
  type CommandUnknownOpts,
  Help,
  type Option,
} from "@commander-js/extra-typings";
import { isTerminal } from "../../../../src/io/process/is_terminal.ts";
import { CliError, ExitCode, wrongUsage } from "../errors.ts";
import { describeFileSystemError } from "../files/file_reason.ts";
import {
  inheritParentFlags,
  refuseDash,
  refuseEmptyValues,
  warnOfFlagValues,
  warnOfRepeats,
} from "./flag_checks.ts";
import { hostAdvice } from "./flag_guesses.ts";
import { explainUnknownFlags } from "./flag_hints.ts";
import { writeErr, writeOut } from "../output.ts";
import { getProgramName } from "../self.ts";
import { formatVersion } from "../version.ts";
import { fitText, getHelpWidth } from "../text/wrap_text.ts";

const more = `
The manual:
  zoon help guide        lists the pages, from tutorial to config keys
  zoon help environment  lists variables; see also exit-codes, json

Examples:
  $ zoon ensemble -- zoon shell
  $ zoon server --data-dir /var/lib/zoon
  $ zoon shell ls /`;

/** Formats the text that `zoon` prints without arguments. It fits a terminal of 80 × 24. */
function formatShortUsage(program: CommandUnknownOpts): string {
  const zoon = getProgramName();
  const main = program.commands.filter((each) => each.helpGroup() === program.commands[0].helpGroup());
  return `Usage: zoon <command> [options]

${program.description()}

Main commands:
${main.map((command) => `  ${command.name().padEnd(10)}${command.description()}`).join("\n")}

Try it: start three servers, and a shell in which you can kill them.
  $ ${zoon} ensemble -- zoon shell

More:
  zoon --help        lists all commands: locks, monitoring, backups, TLS
  zoon help COMMAND  explains one command
  zoon help guide    lists the pages of the manual
`;
}

/** The flags that say where and how to connect. */
const connectingFlag = /^--(?:server|tls|ca|cert|key|auth|auth-file|jaas|client-configuration)$/;

/** Lists the flags for connecting last, under a heading of their own. */
function groupItems<T extends object>(all: T[], visible: T[], getGroup: (item: T) => string) {
  const flagOf = (item: T) => (item as Partial<Option>).long ?? "";
  // A command without --ca is not a client, and its --tls means something else.
  const isClient = all.some((item) => flagOf(item) === "--ca");
  const last = visible.filter((item) => isClient && connectingFlag.test(flagOf(item)))
    .sort((one, other) => Number(flagOf(other) === "--server") - Number(flagOf(one) === "--server"));
  const [first, shown] = [all, visible].map((items) => items.filter((item) => !last.includes(item)));
  const groups = Help.prototype.groupItems.call(null, first as never, shown as never, getGroup as never);
  return (groups as Map<string, T[]>).set("Connecting:", last);
}

const helpAbout = "Print the help of a command.";

/**
 * Builds the program from its commands. All of them inherit its settings, such as the handling of errors.
 *
 * @param groups Commands by the heading that they have in the help.
 * @param hidden Commands that the help does not list.
 */
export function buildProgram(
  groups: Readonly<Record<string, readonly CommandUnknownOpts[]>>,
  hidden: readonly CommandUnknownOpts[],
): CommandUnknownOpts {
  const version = formatVersion();
  const program = new Command("zoon")
    .description("Apache ZooKeeper's job done by one executable.")
    .version(version, "--version", "print the version")
    .helpOption("-h, --help", "print help for zoon or for a command")
    // Flags after a command belong to it. In `zoon shell ls -R`, `-R` belongs to `ls`.
    .enablePositionalOptions()
    // Commander's own message only counts excess arguments; refuseExcessArguments() names them.
    .allowExcessArguments()
    .hook("preAction", (_program, command) => {
      refuseExcessArguments(command);
      inheritParentFlags(command);
      refuseDash(command);
      refuseEmptyValues(command);
    })
    .showHelpAfterError("(-h prints the help)")
    .exitOverride()
    .configureOutput({
      // Commander would ask `process.stdout`, which makes a pipe non-blocking for all who write to it.
      getOutHelpWidth: getHelpWidth,
      getErrHelpWidth: () => getHelpWidth("stderr"),
      getOutHasColors: () => false,
      getErrHasColors: () => false,
      // The version stays on one line, for scripts that read it.
      writeOut: (text) => writeOut(text === `${version}\n` ? text : fitText(text, getHelpWidth())),
      // An error stays on one line in a pipe, so that a log or grep has all of it.
      writeErr: (text) =>
        writeErr(
          text.startsWith("error:") && !isTerminal(2) ? text : fitText(text, getHelpWidth("stderr")),
        ),
    })
    // By default, Commander does not wrap the help of options on a narrow terminal.
    .configureHelp({ minWidthToWrap: 20, groupItems, subcommandTerm })
    .addHelpText("after", more);
  explainUnknownFlags(program);
  for (const [heading, commands] of Object.entries(groups)) {
    program.commandsGroup(heading);
    for (const command of commands) {
      inheritSettings(command, program);
      program.addCommand(command);
    }
  }
  // Added after the other commands, so that it is listed in the last group.
  program.helpCommand("help [command...]", helpAbout);
  for (const command of hidden) {
    inheritSettings(command, program);
    program.addCommand(command, { hidden: true });
  }
  return program;
}

/** Lists the many commands of `zoon` without their arguments, which would take half of each line. */
function subcommandTerm(command: CommandUnknownOpts): string {
  return command.parent?.parent ? Help.prototype.subcommandTerm(command) : command.name();
}

/**
 * Turns `help backup save` into `backup save --help`. Commander's own `help` ignores the second name, and
 * prints the help of all commands for an unknown one.
 */
function withHelpFlag(program: CommandUnknownOpts, words: readonly string[]): readonly string[] {
  const [first, ...names] = words;
  if (first !== "help" || names.length === 0) return words;
  const known: string[] = [];
  let command: CommandUnknownOpts | undefined = program;
  for (const name of names) {
    command = command.commands.find((each) => each.name() === name);
    if (command === undefined) break;
    known.push(name);
  }
  return known.length === 0 ? names : [...known, "--help"];
}

/** Refuses `zoon shell -h HOST set /a 1`, which would print the help and exit with 0. @throws {CliError} */
function refuseHelpWithValue(words: readonly string[], command: CommandUnknownOpts): void {
  const value = words.find((word, at) => words[at - 1] === "-h" && !word.startsWith("-"));
  if (value === undefined || words.includes("--help")) return;
  // `zoon -h shell` and `zoon ensemble -h kill` are valid requests for help.
  if (value === words.at(-1) && command.commands.some((each) => each.name() === value)) return;
  const hasServer = command.options.some(({ short }) => short === "-s");
  const advice = hasServer ? `To name a server, write -s ${value}` : hostAdvice;
  throw wrongUsage(`nothing was done, since -h asks for help and takes no value. ${advice}`);
}

/** Refuses arguments that a command does not take. */
function refuseExcessArguments(command: CommandUnknownOpts): void {
  const { args, registeredArguments, commands } = command;
  if (registeredArguments.at(-1)?.variadic === true) return;
  const excess = args.slice(registeredArguments.length);
  if (excess.length === 0) return;
  const shown = command.createHelp().visibleCommands(command).filter((each) => commands.includes(each));
  const names = shown.length === 0 ? "" : `; its commands are ${shown.map((each) => each.name()).join(", ")}`;
  command.error(`error: ${command.name()} does not take "${excess.join(" ")}"${names}`);
}

function inheritSettings(command: CommandUnknownOpts, parent: CommandUnknownOpts): void {
  command.copyInheritedSettings(parent);
  warnOfRepeats(command);
  explainUnknownFlags(command);
  if (command.commands.length > 0) command.helpCommand("help [command]", helpAbout);
  for (const child of command.commands) inheritSettings(child, command);
}

/**
 * @returns A message about a file that the system refused, which is no bug of Zoon; undefined for any other
 *   error.
 */
function describeUnusableFile(error: unknown): string | undefined {
  const reason = describeFileSystemError(error);
  if (reason === undefined) return undefined;
  // Errors from calls on a file descriptor do not include the path.
  const { path = "" } = error as { readonly path?: string };
  return `cannot use ${path === "" ? "a file" : path}: ${reason}`;
}

/**
 * Runs the program.
 *
 * @param complain Prints a message on stderr.
 * @returns The exit code of a failure; undefined if there was none: then `process.exitCode` counts, which an
 *   action may have set.
 */
export async function runProgram(
  program: CommandUnknownOpts,
  words: readonly string[],
  complain: (message: string) => void,
): Promise<ExitCode | undefined> {
  if (words.length === 0) {
    program.configureOutput().writeErr!(formatShortUsage(program));
    return ExitCode.usage;
  }
  program.addHelpText("beforeAll", ({ command }) => {
    refuseHelpWithValue(words, command);
    return "";
  });
  warnOfFlagValues(program, words);
  try {
    await program.parseAsync(withHelpFlag(program, words), { from: "user" });
    return undefined;
  } catch (error) {
    // Commander has already printed its message or the help.
    if (error instanceof CommanderError) return error.exitCode === 0 ? ExitCode.done : ExitCode.usage;
    if (error instanceof CliError) {
      complain(error.message);
      return error.exitCode;
    }
    // The client is loaded late, since many commands do not need it.
    const { ZkError } = await import("../../../../src/client/errors.ts");
    const problem = error instanceof ZkError ? error.message : describeUnusableFile(error);
    const details = error instanceof Error ? error.stack ?? error.message : String(error);
    complain(problem ?? `this is a bug in zoon: ${details}`);
    return ExitCode.failed;
  }
}
