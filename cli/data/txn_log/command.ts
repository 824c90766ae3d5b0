import { Command } from "@commander-js/extra-typings";

const more = `
Replaces ZooKeeper's zkTxnLogToolkit.sh, with the same flags and output. The server may be running.
FILE is never changed: --recover and --chop write a copy beside it. A server reads the copy only
after you rename it to log.<zxid>.

Exit code: 0 done, 1 failed, 2 wrong usage.

Examples:
  $ zoon txn-log /var/lib/zookeeper/version-2/log.1 | grep 'delete /app'
  $ zoon txn-log --recover --yes log.1
  $ zoon txn-log --chop --zxid 0x1a2 log.1`;

/** `zoon txn-log`: shows, repairs or shortens a txn log file. */
export function defineTxnLogCommand() {
  return new Command("txn-log")
    .description("Print or repair a txn log file.")
    .argument("<file>", "a log.<zxid>")
    .option("-d, --dump", "print every txn (default)")
    .option("-r, --recover", "write FILE.fixed: all txns that can be read, with correct checksums")
    .option("-y, --yes", "with --recover: do not ask for confirmation")
    .option("-v, --verbose", "with --recover: print all txns, not only damaged ones")
    .option("-c, --chop", "write FILE.chopped<zxid>, without the txns after --zxid")
    .option("-z, --zxid <zxid>", "the last txn to keep, such as 419 or 0x1a3")
    .addHelpText("after", more)
    .action(async (file, flags) => {
      const { runTxnLog } = await import("./run.ts");
      process.exitCode = runTxnLog(file, flags);
    });
}
