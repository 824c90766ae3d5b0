import { Option } from "@commander-js/extra-typings";
import { createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { createWholeNumberParser, parseDurationFlag } from "../../lib/kit/command_line/flags.ts";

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

/** `zoon lock`: runs a command while it holds a lock. */
export function defineLockCommand() {
  return createClientCommand("lock")
    .description("Run a command while holding a lock.")
    .usage("[options] <path> [-- <command...>]")
    .argument("<path>", "znode of the lock; it is created if it is missing")
    .argument("[command...]", "command to run")
    .option(
      "-w, --timeout <time>",
      "how long to wait for the lock and for servers (default: forever)",
      parseDurationFlag,
    )
    .option("-n, --try", "do not wait")
    .addOption(new Option("--shared", "take a shared (read) lock").conflicts("holders"))
    .option(
      "--holders <n>",
      "allow up to n holders at a time; all must use the same n",
      createWholeNumberParser(1, 1_000_000),
    )
    .option("--data <text>", "text that tells others who holds the lock")
    .addOption(
      new Option("--layout <name>", "client library whose lock znode layout to use").choices(
        ["curator", "kazoo"] as const,
      )
        .default("curator" as const),
    )
    .option(
      "--grace <time>",
      "time from TERM to KILL if the lock is lost (default and maximum: session timeout / 5)",
      parseDurationFlag,
    )
    .option(
      "--hold <time>",
      "keep the lock for at least this time, even if the command ends sooner",
      parseDurationFlag,
    )
    .option("--strict", "give the lock up as soon as the connection is lost")
    .option(
      "-E, --conflict-exit-code <n>",
      "exit code if the lock is not free in time (default: 124)",
      createWholeNumberParser(0, 255),
    )
    .option("--json", "if no command is given, print the acquired lock as JSON")
    .option("-q, --quiet", "print nothing if the lock is not free in time")
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runLock } = await import("./run.ts");
      process.exitCode = await runLock(path, command, flags);
    });
}
