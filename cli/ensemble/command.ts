import { Command } from "@commander-js/extra-typings";
import { findClosestWord } from "../../src/base/nearest.ts";
import { fsyncDelayMs } from "../../src/local_ensemble/fsync_delay.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { createWholeNumberParser } from "../lib/kit/command_line/flags.ts";
import { ensembleDirWithoutFlag } from "../lib/connect/which_server/default_directories.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import type * as Orders from "../lib/local_ensemble/ensemble_orders.ts";
import {
  delayHelp,
  runningDataDirHelp,
  type ServerAction,
  serverActionNames,
  serverActions,
  undoneStates,
} from "../lib/local_ensemble/server_actions.ts";
import type { ServersAnswer } from "../lib/kit/servers_answer.ts";
import { basePortMax, observersMax, votersMax } from "../lib/local_ensemble/ensemble_limits.ts";
import {
  directory,
  type FlagRows,
  type FlagValues,
  milliseconds,
  setting,
  wholeNumber,
  withFlags,
} from "../lib/kit/command_line/flag_rows.ts";

const more = `
With a command after --, it starts the servers, runs the command with ZOON_SERVER set, and stops them.
It then uses free ports and a temporary directory, unless flags set them. The exit code is the
command's, or 125 if the servers did not start.

If the directory already holds an ensemble, it is restarted with its existing size. --tick-time,
--set and --base-port change its zoo.cfg files; --fresh replaces it. Ctrl-C stops all servers.

Use the commands above in another terminal, or at the prompt of "zoon shell".

Examples:
  $ zoon ensemble
  $ zoon ensemble -- zoon shell
  $ zoon ensemble -- ./test.sh
  $ zoon ensemble 5 --observers 1 --base-port 3181 --data-dir /tmp/five
  $ zoon ensemble --fresh --set snapCount=1000 --json
  $ zoon ensemble kill leader`;

/** Splits off the command after `--`, and reports other non-numeric words as misspelt commands. */
class EnsembleCommandLine extends Command {
  /** The words after `--`. */
  job: string[] | undefined;

  override parseOptions(args: string[]): { operands: string[]; unknown: string[] } {
    const dashes = args.indexOf("--");
    const own = dashes < 0 ? args : args.slice(0, dashes);
    const parsed = super.parseOptions(own);
    const [word] = parsed.operands;
    const names = [...this.commands.map((command) => command.name()), "help"];
    if (names.includes(word)) return { ...parsed, unknown: [...parsed.unknown, ...args.slice(own.length)] };
    if (dashes >= 0) this.job = args.slice(dashes + 1);
    if (this.job?.length === 0) this.error("error: a command must follow --");
    if (word === "restart") {
      const rest = args.filter((each) => each !== word).map(quoteForShell).join(" ") || "ID";
      // Once the leader is stopped, `leader` refers to another server, so the start command needs an id.
      const ids = rest.replace(/(?<=^| )leader(?= |$)/, "ID");
      const [stop, start] = [
        `${getProgramName()} ensemble stop ${rest}`,
        `${getProgramName()} ensemble start ${ids}`,
      ];
      this.error(`error: there is no restart command; use stop and start: ${stop} && ${start}`);
    }
    if (/^(?:up|run|create|new|init|launch|serve)$/.test(word)) {
      const rest = args.toSpliced(args.indexOf(word), 1).map(quoteForShell);
      const line = [getProgramName(), "ensemble", ...rest].join(" ");
      this.error(`error: there is no ${word} command; to start an ensemble, run: ${line}`);
    }
    const unknown = parsed.operands.find((each) => !/^[0-9]/.test(each));
    if (unknown !== undefined && !names.includes(unknown)) {
      const near = findClosestWord(unknown, names);
      const hint = near !== null
        ? `Did you mean ${near}?`
        : /[./]/.test(unknown) || unknown === "zoon" || Bun.which(unknown) !== null
        ? "To run a program against an ensemble, put -- before it"
        : `Its commands are ${names.join(", ")}`;
      this.error(`error: unknown command '${unknown}'\n(${hint})`);
    }
    return parsed;
  }
}

const flagRows = {
  observers: {
    value: wholeNumber(0, observersMax, "k"),
    about: "number of non-voting servers (default: 0)",
  },
  "base-port": {
    value: wholeNumber(0, basePortMax, "port"),
    about: "first client port; 0 picks free ports (default: 2181)",
  },
  "data-dir": { value: directory, about: `directory of the ensemble (default: ${ensembleDirWithoutFlag})` },
  fresh: { about: "delete the existing ensemble and its data, and create a new one" },
  tls: {
    about: "generate certificates, accept clients with and without TLS, and use TLS between the servers",
  },
  "tick-time": {
    value: { ...milliseconds(600_000), name: "ms", kind: "number" as const },
    about: "unit of all timeouts (default: 500)",
  },
  set: { value: setting, about: "set a zoo.cfg key on all servers; may be repeated" },
  json: { about: "print each event as one line of JSON" },
  "exit-with-parent": { about: "stop when the parent process ends" },
  // For `ChildEnsemble`: stop when standard input closes. With --temporary, also remove the directory.
  "exit-with-stdin": {},
  temporary: {},
  // For `zoon/testing`: take the settings and the commands from standard input.
  "for-tests": {},
  // For `zoon bench --network-delay`: added to each round trip between the servers.
  "peer-delay-ms": { value: { name: "n", kind: "number", read: Number } },
  // For `zoon bench --servers 3+2`: the number of voters in each site. There is no delay within a site.
  sites: { value: { name: "sizes", kind: "text", read: (list: string) => list.split(",").map(Number) } },
} satisfies FlagRows;

export type EnsembleFlags = FlagValues<typeof flagRows>;

/** `zoon ensemble [N]`, and the commands for a running ensemble. */
export function defineEnsembleCommand() {
  const line = new EnsembleCommandLine("ensemble");
  const commands = [
    defineEnsembleStatus(),
    ...serverActionNames.map(defineActionCommand),
    defineEnsembleDown(),
  ];
  for (const command of commands) line.addCommand(command);
  return withFlags(line, flagRows)
    .description("Run a local ensemble, and kill or pause its servers.")
    .usage("[n] [options] [-- <program...>] | <command>")
    .argument("[n]", "number of voting servers (default: 3)", parseVoterCount)
    .addHelpText("after", more)
    .action(async (n, flags) => {
      if (flags.forTests) return await (await import("./run_for_tests.ts")).runForTests(n ?? 3);
      if (line.job === undefined) return await (await import("./run.ts")).runEnsemble(n, flags);
      const { runWithEnsemble } = await import("./run_command.ts");
      process.exitCode = await runWithEnsemble(n, line.job, flags);
    });
}

const controlFlagRows = {
  "data-dir": { value: directory, about: runningDataDirHelp },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

const slowFlagRows = {
  delay: { value: milliseconds(fsyncDelayMs.max), about: delayHelp },
} satisfies FlagRows;

type OrderFlags = FlagValues<typeof controlFlagRows & typeof slowFlagRows>;

/** Defines a subcommand that acts on a running ensemble. */
function defineControlCommand(name: string, about: string, example: string, more = "") {
  return withFlags(new Command(name), controlFlagRows)
    .description(`${about}.`)
    .addHelpText("after", `${more}\nExample:\n  $ zoon ensemble ${example}`);
}

function defineEnsembleStatus() {
  return defineControlCommand(
    "status",
    "Show the state of each server",
    "status",
    "\nExit code: 0 if there is a leader, else 1.\n",
  )
    .action((flags) => runControlCommand(flags, (orders, dataDir) => orders.showEnsemble(dataDir)));
}

function defineActionCommand(action: ServerAction) {
  const { about, example } = serverActions[action];
  const state = undoneStates[action];
  const command = defineControlCommand(action, about, `${action} ${example}`);
  if (action === "slow") withFlags(command, slowFlagRows);
  return command.argument(
    (state === undefined ? "<id...>" : "[id...]") as "[id...]",
    `server ids, or "leader"${state === undefined ? "" : ` (default: all that are ${state})`}`,
  ).action((servers, flags: OrderFlags) =>
    runControlCommand(
      flags,
      (orders, dataDir) => orders.runServerAction(dataDir, action, servers, flags.delay),
    )
  );
}

function defineEnsembleDown() {
  return defineControlCommand("down", "Stop the whole ensemble", "down")
    .action((flags) => runControlCommand(flags, (orders, dataDir) => orders.stopLocalEnsemble(dataDir)));
}

async function runControlCommand(
  { dataDir, json }: OrderFlags,
  order: (orders: typeof Orders, dataDir: string) => Promise<ServersAnswer>,
): Promise<void> {
  const { printAnswer } = await import("../lib/kit/servers_answer.ts");
  const orders = await import("../lib/local_ensemble/ensemble_orders.ts");
  const ensemble = await (await import("../lib/connect/which_server/target.ts")).chooseEnsemble({ dataDir });
  process.exitCode = printAnswer(await order(orders, ensemble), json === true);
}

function parseVoterCount(text: string): number {
  try {
    return createWholeNumberParser(1, votersMax)(text);
  } catch {
    throw wrongUsage(`an ensemble has 1 to ${votersMax} voting servers, not ${text}`);
  }
}
