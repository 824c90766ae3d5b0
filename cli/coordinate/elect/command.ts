import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import {
  argument,
  duration,
  type FlagRows,
  type FlagValues,
  text,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
The command runs without a shell, and has a fencing token in ZOON_LEADER_TOKEN. If the leadership
is lost, the command is stopped, and runs again when this candidate is elected again.

${serversHelp}

Exit code: that of the command; 128 plus the signal's number after a signal; 123 leadership lost
(--once); 124 not elected in time; 125 zoon failed; 126 the command cannot be run, 127 it was not
found; 2 wrong usage.

Examples:
  $ zoon elect /leaders/cron --id "$(hostname)" -- ./scheduler
  $ zoon elect /leaders/cron --observe`;

const flagRows = {
  id: { value: text("text", "data"), about: "name of this candidate, for others to see" },
  observe: { about: "only print the current leader and each change of leader" },
  once: { about: "exit if leadership is lost" },
  timeout: { short: "w", value: duration, about: "how long to wait to be elected (default: forever)" },
  grace: {
    value: duration,
    about: "time from TERM to KILL if leadership is lost (default and maximum: session timeout / 5)",
  },
  strict: { about: "resign as soon as the connection is lost" },
  json: { about: "print JSON, one object per line" },
} satisfies FlagRows;

export type ElectFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon elect`: runs a command on one machine at a time. */
export function defineElectCommand() {
  return createClientCommand("elect", flagRows)
    .description("Join a leader election, and run a command while leading.")
    .usage("[options] <path> [-- <command...>]")
    .addArgument(argument("<path>", "znode", "znode of the election; it is created if it is missing"))
    .addArgument(argument("[command...]", "data", "command to run while leading"))
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runElect } = await import("./run.ts");
      process.exitCode = await runElect(path, command, flags);
    });
}
