import { Option } from "@commander-js/extra-typings";
import { createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { createWholeNumberParser, parseDurationFlag } from "../../lib/kit/command_line/flags.ts";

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

/** `zoon barrier`: lets programs on several machines wait for each other. */
export function defineBarrierCommand() {
  return createClientCommand("barrier")
    .description("Wait until a znode is deleted, or N programs have arrived.")
    .usage("[options] <path> [-- <command...>]")
    .argument("<path>", "znode of the barrier")
    .argument("[command...]", "with --count: command to run once all have arrived")
    .addOption(new Option("--set", "create the barrier").conflicts(["remove", "count"]))
    .addOption(new Option("--remove", "remove the barrier").conflicts("count"))
    .option(
      "--count <n>",
      "wait until n programs have reached the barrier",
      createWholeNumberParser(1, 1_000_000),
    )
    .option("-w, --timeout <time>", "how long to wait (default: forever)", parseDurationFlag)
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runBarrier } = await import("./run.ts");
      process.exitCode = await runBarrier(path, command, flags);
    });
}
