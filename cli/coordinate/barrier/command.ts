import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import {
  argument,
  duration,
  type FlagRows,
  type FlagValues,
  wholeNumber,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Without --count it waits until the barrier is removed, and returns at once if there is none. --set
creates the barrier, --remove removes it.

With --count N it waits until N programs have arrived. Given a command, it then runs it, without a
shell, and waits until the commands of all N have ended.

${serversHelp}

Exit code: 0 done, or that of the command; 128 plus the signal's number after a signal; 124 timed
out; 125 zoon failed; 126 the command cannot be run, 127 it was not found; 2 wrong usage.

Examples:
  $ zoon barrier /migration --set && ./migrate && zoon barrier /migration --remove
  $ zoon barrier /migration --timeout 10m && ./start
  $ zoon barrier /steps/7 --count 5 -- ./step7`;

const flagRows = {
  set: { conflicts: ["remove", "count"], about: "create the barrier" },
  remove: { conflicts: ["count"], about: "remove the barrier" },
  count: { value: wholeNumber(1, 1_000_000), about: "wait until n programs have reached the barrier" },
  timeout: { short: "w", value: duration, about: "how long to wait (default: forever)" },
} satisfies FlagRows;

export type BarrierFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon barrier`: lets programs on several machines wait for each other. */
export function defineBarrierCommand() {
  return createClientCommand("barrier", flagRows)
    .description("Wait until a znode is deleted, or N programs have arrived.")
    .usage("[options] <path> [-- <command...>]")
    .addArgument(argument("<path>", "znode", "znode of the barrier"))
    .addArgument(argument("[command...]", "data", "with --count: command to run once all have arrived"))
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runBarrier } = await import("./run.ts");
      process.exitCode = await runBarrier(path, command, flags);
    });
}
