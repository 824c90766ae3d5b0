import { Command } from "@commander-js/extra-typings";
import { withValueRules } from "../../lib/kit/command_line/flag_checks.ts";
import { createWholeNumberParser } from "../../lib/kit/command_line/flags.ts";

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

function defineCompareCommand() {
  const threshold = createWholeNumberParser(0, 0x7fff_ffff);
  return new Command("compare")
    .description("Compare the sizes of the subtrees of two snapshots.")
    .requiredOption("-l, --left <file>", "the left snapshot")
    .requiredOption("-r, --right <file>", "the right snapshot")
    .requiredOption("-b, --bytes <count>", "show differences of more than this many bytes", threshold)
    .requiredOption("-n, --nodes <count>", "show differences of more than this many znodes", threshold)
    .option("-d, --debug", "also print each comparison")
    .option("-i, --interactive", "ask which level or subtree to print")
    .addHelpText("after", compareMore)
    .action(async (flags) => {
      const { compareSnapshots } = await import("./compare.ts");
      process.exitCode = await compareSnapshots(flags);
    });
}

/** `zoon snapshot`: shows the contents of a snapshot file. */
export function defineSnapshotCommand() {
  return withValueRules(new Command("snapshot"), { mayBeEmpty: ["path"] })
    .description("Print the znodes or subtree sizes of a snapshot file.")
    .argument("<file>", "a snapshot.<zxid>, compressed or not")
    .argument("[path]", "with --sizes: the znode to start from", "/")
    .argument(
      "[depth]",
      "with --sizes: levels below the path; 0 for all",
      createWholeNumberParser(0, 1_000_000),
      0,
    )
    .option("-d, --data", "print the data too, as base64")
    .option("--json", "print one JSON array with names and sizes")
    .option("--sizes", "print the count and size of each znode's descendants")
    .addCommand(defineCompareCommand())
    .addHelpText("after", more)
    .action(async (file, path, depth, flags) => {
      const { runSnapshot } = await import("./run.ts");
      process.exitCode = runSnapshot(file, path, depth, flags);
    });
}
