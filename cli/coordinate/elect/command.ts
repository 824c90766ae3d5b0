import { createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { parseDurationFlag } from "../../lib/kit/command_line/flags.ts";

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

/** `zoon elect`: runs a command on one machine at a time. */
export function defineElectCommand() {
  return createClientCommand("elect")
    .description("Join a leader election, and run a command while leading.")
    .usage("[options] <path> [-- <command...>]")
    .argument("<path>", "znode of the election; it is created if it is missing")
    .argument("[command...]", "command to run while leading")
    .option("--id <text>", "name of this candidate, for others to see")
    .option("--observe", "only print the current leader and each change of leader")
    .option("--once", "exit if leadership is lost")
    .option("-w, --timeout <time>", "how long to wait to be elected (default: forever)", parseDurationFlag)
    .option(
      "--grace <time>",
      "time from TERM to KILL if leadership is lost (default and maximum: session timeout / 5)",
      parseDurationFlag,
    )
    .option("--strict", "resign as soon as the connection is lost")
    .option("--json", "print JSON, one object per line")
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runElect } = await import("./run.ts");
      process.exitCode = await runElect(path, command, flags);
    });
}
