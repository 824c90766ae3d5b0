import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { dataDirFlag, timesHelp } from "../../lib/server_data/look_back/past_flags.ts";
import { planFlagRows } from "../../lib/subtrees/plans/plan_flags.ts";
import { argument, type FlagRows, type FlagValues, text } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
It finds the last deletion of the znode in the txn logs, also a deleteall that stopped halfway. Each
znode comes back with the data and ACL that it had when it was removed. Ephemeral znodes are left
out, as they belonged to a session. The same command can continue after a failure.

A znode that exists gets its old data and ACL only if it is open and has never had data, like the
parents that libraries make. Other data is never overwritten: the command restores the rest, names
what is not back, and fails.

Sequence counters are restored, so "create -s" continues with the next number. If a counter is too
high for that, a warning names the znode.

--at uses the state at another time, and also restores what is missing below a znode that exists.
${timesHelp}

${serversHelp}
It reads the data directory of one of those servers. If it finds none on this machine, use
--data-dir.

Exit code: 0 all is back, 1 not all is back or it was never deleted, 2 wrong usage.

Examples:
  $ zoon undelete /app --data-dir /var/lib/zookeeper --dry-run
  $ zoon undelete /app -s zk1:2181,zk2:2181 --data-dir /var/lib/zookeeper
  $ zoon undelete /app/config --to /app/config-old --at "yesterday 14:00"`;

const flagRows = {
  to: { value: text("path", "znode"), about: "restore it to another path; the parent must exist" },
  at: {
    value: text("time|zxid"),
    about: "use the state at this time (default: each znode as it was when it was deleted)",
  },
  "data-dir": dataDirFlag,
  "dry-run": { about: "only print the planned changes and the plan's id" },
  ...planFlagRows,
  json: { about: "print one JSON object for each znode" },
} satisfies FlagRows;

export type UndeleteFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon undelete`: puts a deleted znode back. */
export function defineUndeleteCommand() {
  return createClientCommand("undelete", flagRows)
    .description("Restore a deleted znode and its subtree.")
    .addArgument(argument("<path>", "znode", "path of the deleted znode"))
    .addHelpText("after", more)
    .action(async (path, flags) => {
      const { runUndelete } = await import("./run.ts");
      process.exitCode = await runUndelete(path, flags);
    });
}
