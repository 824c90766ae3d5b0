import { Command } from "@commander-js/extra-typings";
import { createWholeNumberParser } from "../../lib/kit/command_line/flags.ts";
import {
  argument,
  file,
  type FlagRows,
  type FlagValues,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Replaces ZooKeeper's zkSnapShotToolkit.sh and zkSnapshotRecursiveSummaryToolkit.sh, with the same
output. It changes nothing. A snapshot is written while the server accepts writes, so it may reflect
only some of the latest txns; the txn log has them all.

Exit code: 0 done, 1 the snapshot is damaged, 2 wrong usage.

Examples:
  $ zoon snapshot /var/lib/zookeeper/version-2/snapshot.1a2
  $ zoon snapshot --data snapshot.1a2 | grep -A 11 '^/app$'
  $ zoon snapshot --sizes snapshot.1a2 / 2`;

const compareMore = `
Replaces ZooKeeper's zkSnapshotComparer.sh, with the same output: for each level of the tree, the
znodes with subtrees that differ in size by more than --bytes or --nodes. "zoon diff" shows each
changed znode, data included.

Exit code: 0 done, 1 a snapshot is damaged, 2 wrong usage.

Example:
  $ zoon snapshot compare -l snapshot.1a2 -r snapshot.2b0 -b 1000 -n 10`;

const threshold = wholeNumber(0, 0x7fff_ffff, "count");

const compareFlagRows = {
  left: { short: "l", value: file, isRequired: true, about: "the left snapshot" },
  right: { short: "r", value: file, isRequired: true, about: "the right snapshot" },
  bytes: {
    short: "b",
    value: threshold,
    isRequired: true,
    about: "show differences of more than this many bytes",
  },
  nodes: {
    short: "n",
    value: threshold,
    isRequired: true,
    about: "show differences of more than this many znodes",
  },
  debug: { short: "d", about: "also print each comparison" },
  interactive: { short: "i", about: "ask which level or subtree to print" },
} satisfies FlagRows;

export type CompareFlags = FlagValues<typeof compareFlagRows>;

function defineCompareCommand() {
  return withFlags(new Command("compare"), compareFlagRows)
    .description("Compare the sizes of the subtrees of two snapshots.")
    .addHelpText("after", compareMore)
    .action(async (flags) => {
      const { compareSnapshots } = await import("./compare.ts");
      process.exitCode = await compareSnapshots(flags);
    });
}

const flagRows = {
  data: { short: "d", about: "print the data too, as base64" },
  json: { about: "print one JSON array with names and sizes" },
  sizes: { about: "print the count and size of each znode's descendants" },
} satisfies FlagRows;

export type SnapshotFlags = FlagValues<typeof flagRows>;

/** `zoon snapshot`: shows the contents of a snapshot file. */
export function defineSnapshotCommand() {
  return withFlags(new Command("snapshot"), flagRows)
    .description("Print the znodes or subtree sizes of a snapshot file.")
    .addArgument(argument("<file>", "file", "a snapshot.<zxid>, compressed or not"))
    .addArgument(
      argument("[path]", "text", "with --sizes: the znode to start from", { mayBeEmpty: true }).default("/"),
    )
    .argument(
      "[depth]",
      "with --sizes: levels below the path; 0 for all",
      createWholeNumberParser(0, 1_000_000),
      0,
    )
    .addCommand(defineCompareCommand())
    .addHelpText("after", more)
    .action(async (file, path, depth, flags) => {
      const { runSnapshot } = await import("./run.ts");
      process.exitCode = runSnapshot(file, path, depth, flags);
    });
}
