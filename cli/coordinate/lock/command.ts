import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import {
  argument,
  choice,
  duration,
  type FlagRows,
  type FlagValues,
  text,
  wholeNumber,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
The command runs without a shell, and has a fencing token in ZOON_LOCK_TOKEN. If the lock is about
to be lost, the command is stopped before another client can get the lock.

${serversHelp}

Exit code: that of the command; 128 plus the signal's number after a signal; 123 lock lost, command
stopped; 124 timed out; 125 zoon failed; 126 the command cannot be run, 127 it was not found; 2
wrong usage.

Examples:
  $ zoon lock /locks/backup -- ./backup.sh
  $ zoon lock /locks/report --try --quiet -- ./job || echo "runs elsewhere"
  $ zoon lock /locks/cron --try --quiet --hold 50s -- ./job
  $ zoon lock /locks/reports --holders 3 --timeout 10m -- make report`;

const flagRows = {
  timeout: {
    short: "w",
    value: duration,
    about: "how long to wait for the lock and for servers (default: forever)",
  },
  try: { short: "n", about: "do not wait" },
  shared: { conflicts: ["holders"], about: "take a shared (read) lock" },
  holders: {
    value: wholeNumber(1, 1_000_000),
    about: "allow up to n holders at a time; all must use the same n",
  },
  data: { value: text("text", "data"), about: "text that tells others who holds the lock" },
  layout: {
    value: choice("name", ["curator", "kazoo"]),
    default: "curator",
    about: "client library whose lock znode layout to use",
  },
  grace: {
    value: duration,
    about: "time from TERM to KILL if the lock is lost (default and maximum: session timeout / 5)",
  },
  hold: { value: duration, about: "keep the lock for at least this time, even if the command ends sooner" },
  strict: { about: "give the lock up as soon as the connection is lost" },
  "conflict-exit-code": {
    short: "E",
    value: wholeNumber(0, 255),
    about: "exit code if the lock is not free in time (default: 124)",
  },
  json: { about: "if no command is given, print the acquired lock as JSON" },
  quiet: { short: "q", about: "print nothing if the lock is not free in time" },
} satisfies FlagRows;

export type LockFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon lock`: runs a command while it holds a lock. */
export function defineLockCommand() {
  return createClientCommand("lock", flagRows)
    .description("Run a command while holding a lock.")
    .usage("[options] <path> [-- <command...>]")
    .addArgument(argument("<path>", "znode", "znode of the lock; it is created if it is missing"))
    .addArgument(argument("[command...]", "data", "command to run"))
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runLock } = await import("./run.ts");
      process.exitCode = await runLock(path, command, flags);
    });
}
