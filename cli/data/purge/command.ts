import { Command } from "@commander-js/extra-typings";
import {
  argument,
  type FlagRows,
  type FlagValues,
  text,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Replaces ZooKeeper's zkCleanup.sh. The server may be running. Only snapshots and txn logs are
removed, no other files.

With --older-than 7d, "zoon at" can still show every state of the last 7 days. The newest snapshots
(--keep) stay, however old they are.

With neither flag, it obeys autopurge.snapRetainCount and autopurge.snapRetainDays, if the installed
zoo.cfg names the directory. Else it keeps 3 snapshots.

Exit code: 0 done, 1 failed, 2 wrong usage.

Examples:
  $ zoon purge /var/lib/zookeeper --dry-run
  $ zoon purge /var/log/zookeeper /var/lib/zookeeper -n 5
  $ zoon purge /var/lib/zookeeper --older-than 7d`;

const flagRows = {
  keep: {
    short: "n",
    value: wholeNumber(3, 1_000_000, "count"),
    about: "number of snapshots to keep, at least 3",
  },
  "older-than": { value: text("time"), about: "keep enough files to cover this period, such as 7d" },
  "dry-run": { about: "only print what would be removed" },
} satisfies FlagRows;

export type PurgeFlags = FlagValues<typeof flagRows>;

/** `zoon purge`: removes old snapshots and txn logs. */
export function definePurgeCommand() {
  return withFlags(new Command("purge"), flagRows)
    .description("Delete old snapshots and txn logs.")
    .addArgument(
      argument("[directories...]", "file", "dataDir; or dataLogDir and dataDir (default: those in zoo.cfg)"),
    )
    .addHelpText("after", more)
    .action(async (directories, flags) => {
      const { runPurge } = await import("./run.ts");
      process.exitCode = await runPurge(directories, flags);
    });
}
