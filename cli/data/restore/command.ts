import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { planFlagRows } from "../../lib/subtrees/plans/plan_flags.ts";
import { argument, type FlagRows, type FlagValues, text } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
It compares the backup with the ensemble and sends the difference as ordinary writes: they are
replicated and logged, fire watches and need permission. Data and ACLs become those of the backup.
Ephemeral znodes are left alone. If another client changes a znode meanwhile, it stops there; run
the same command again to continue.

Znodes that are not in the backup are kept, unless --delete is given. "zoon diff" shows them.

If a whole ensemble has lost its data, use "zoon backup restore" instead.

${serversHelp}

Exit code: 0 done, 1 failed, 2 wrong usage.

Examples:
  $ zoon diff backup.gz zk1:2181 /app
  $ zoon restore backup.gz --path /app --dry-run
  $ zoon restore backup.gz --path /app -s zk1:2181,zk2:2181
  $ zoon restore backup.gz --path /app --to /app-of-monday`;

const flagRows = {
  path: { value: text("path"), isRequired: true, about: "the znode to restore, with its subtree" },
  to: { value: text("path", "znode"), about: "destination path (default: the original path)" },
  "dry-run": { about: "only print the differences, the planned changes and the plan's id" },
  ...planFlagRows,
  missing: { about: "only create what is missing, and leave what exists as it is" },
  delete: {
    about:
      "also delete znodes that are not in the backup; as a safeguard, it refuses to empty the whole subtree",
  },
  json: { about: "print one JSON object for each difference" },
} satisfies FlagRows;

export type RestoreFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon restore`: puts a subtree of a backup into a running ensemble. */
export function defineRestoreCommand() {
  return createClientCommand("restore", flagRows)
    .description("Restore a subtree from a backup into a running ensemble.")
    .addArgument(argument("<file>", "file", "a backup that zoon backup save wrote, or another snapshot file"))
    .addHelpText("after", more)
    .action(async (file, flags) => {
      const { runRestore } = await import("./run.ts");
      process.exitCode = await runRestore(file, flags);
    });
}
