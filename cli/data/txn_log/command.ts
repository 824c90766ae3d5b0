import { Command } from "@commander-js/extra-typings";
import {
  argument,
  type FlagRows,
  type FlagValues,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Replaces ZooKeeper's zkTxnLogToolkit.sh, with the same flags and output. The server may be running.
FILE is never changed: --recover and --chop write a copy beside it. A server reads the copy only
after you rename it to log.<zxid>.

Exit code: 0 done, 1 failed, 2 wrong usage.

Examples:
  $ zoon txn-log /var/lib/zookeeper/version-2/log.1 | grep 'delete /app'
  $ zoon txn-log --recover --yes log.1
  $ zoon txn-log --chop --zxid 0x1a2 log.1`;

const flagRows = {
  dump: { short: "d", about: "print every txn (default)" },
  recover: { short: "r", about: "write FILE.fixed: all txns that can be read, with correct checksums" },
  yes: { short: "y", about: "with --recover: do not ask for confirmation" },
  verbose: { short: "v", about: "with --recover: print all txns, not only damaged ones" },
  chop: { short: "c", about: "write FILE.chopped<zxid>, without the txns after --zxid" },
  zxid: { short: "z", value: text("zxid"), about: "the last txn to keep, such as 419 or 0x1a3" },
} satisfies FlagRows;

export type TxnLogFlags = FlagValues<typeof flagRows>;

/** `zoon txn-log`: shows, repairs or shortens a txn log file. */
export function defineTxnLogCommand() {
  return withFlags(new Command("txn-log"), flagRows)
    .description("Print or repair a txn log file.")
    .addArgument(argument("<file>", "file", "a log.<zxid>"))
    .addHelpText("after", more)
    .action(async (file, flags) => {
      const { runTxnLog } = await import("./run.ts");
      process.exitCode = runTxnLog(file, flags);
    });
}
