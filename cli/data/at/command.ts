import { Command } from "@commander-js/extra-typings";
import { dataDirFlag, timesHelp } from "../../lib/server_data/look_back/past_flags.ts";
import { argument, type FlagRows, withFlags } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Runs the read-only commands of "zoon shell" with their flags: ls, get, stat, exists, tree, find, du,
export, getAcl and getAllChildrenNumber. It reads the snapshots and txn logs of a server, Zoon's or
Apache's, running or not, and changes nothing. It can go back as far as the oldest remaining
snapshot; for an earlier time, the error names that limit.

${timesHelp} A zxid looks like 0x1a3. "now" is the newest state on the disk.

Exit code: 0 done, 1 failed, 2 wrong usage.

Examples:
  $ zoon at 2h ago ls /app --data-dir /var/lib/zookeeper
  $ zoon at 2026-12-21T08:00:00Z get -s /app/config
  $ zoon at 0x1a3 export /app app.json`;

const flagRows = {
  "data-dir": dataDirFlag,
} satisfies FlagRows;

/** `zoon at`: reads the tree as it was at an earlier time or zxid. */
export function defineAtCommand() {
  return withFlags(new Command("at"), flagRows)
    .description("Read znodes as they were at an earlier time or zxid.")
    .usage("[options] <time|zxid> <command> <path>")
    .addArgument(argument("<time>", "text", "a time or zxid", { mayBeEmpty: true }))
    .addArgument(argument("[command...]", "data", "a shell command with its path and flags"))
    // Unknown options belong to the shell's command.
    .allowUnknownOption()
    .addHelpText("after", more)
    .action(async (time, command, flags) => {
      const { runAt } = await import("./run.ts");
      process.exitCode = await runAt([time, ...command], flags);
    });
}
