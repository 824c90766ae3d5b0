import { Command } from "@commander-js/extra-typings";
import { credentialsVariable } from "../../lib/connect/client_flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  file,
  type FlagRows,
  type FlagValues,
  hosts,
  repeated,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
A backup is one file: a ZooKeeper snapshot that holds the tree at exactly one zxid, so it needs no
txn log. It is compressed if its name ends in .gz. Apache's servers read it, too.

Examples:
  $ zoon backup save /var/lib/zookeeper /backup/$(date +%F).gz
  $ zoon backup status /backup/2026-12-21.gz
  $ zoon backup restore /backup/2026-12-21.gz /var/lib/zookeeper`;

/** `zoon backup`: saves the data of an ensemble in a file, and starts a new ensemble from it. */
export function defineBackupCommand() {
  return new Command("backup")
    .description("Save, check or restore a backup of a whole ensemble.")
    .addCommand(defineSave())
    .addCommand(defineStatus())
    .addCommand(defineRestore())
    .addCommand(defineRepair())
    .addHelpText("after", more);
}

const saveMore = `
Given a directory, it reads the files of a server on this machine, Zoon's or Apache's, running or
not. If the server has a dataLogDir, name its zoo.cfg instead. With -s it asks running servers over
HTTP, which needs admin.enableServer=true in their zoo.cfg and the super user's password. An Apache
server gives an exact snapshot over HTTP only while nobody writes; reading its directory has no such
limit.

A server that is stopped or has no leader may have old data, and so may an observer with
syncEnabled=false. It is refused if another member of its zoo.cfg serves clients, and with
--require-serving always. --at now saves its data anyway.

The file gets its final name only once it is complete. It is compressed if the name ends in .gz.

Credentials can also come from the variable ${credentialsVariable}, which keeps them out of the
output of ps.

Exit code: 0 saved, 1 failed, 2 wrong usage.

Examples:
  $ zoon backup save /var/lib/zookeeper backup.gz
  $ zoon backup save /etc/zookeeper/conf/zoo.cfg backup.gz
  $ zoon backup save --at "2h ago" /var/lib/zookeeper before-the-accident.gz
  $ zoon backup save -s zk1:8080,zk2:8080 --auth-file super.txt backup.gz`;

const saveFlagRows = {
  at: { value: text("moment"), about: 'save an earlier state: a zxid, or a time such as "2h ago"' },
  server: {
    short: "s",
    value: hosts,
    conflicts: ["at"],
    about: "HTTP ports of running servers: host:port,host:port…",
  },
  "require-serving": {
    conflicts: ["server", "at"],
    about: "fail unless the server is serving clients (for cron jobs)",
  },
  auth: {
    value: repeated(text("credentials")),
    about: "with -s: super user credentials, as digest:super:password",
  },
  "auth-file": { value: file, about: "with -s: read the credentials from this file" },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

export type SaveFlags = FlagValues<typeof saveFlagRows>;

function defineSave() {
  return withFlags(withTlsFlags(new Command("save")), saveFlagRows)
    .description("Save the data of a server in a new file.")
    .usage("[options] <directory> <file>\n       zoon backup save [options] -s <hosts> <file>")
    .addArgument(
      argument("[directory]", "file", "data directory of a server, or its zoo.cfg (not with -s)", {
        isOmittedFirst: true,
      }),
    )
    .addArgument(argument("[file]", "file", "file to write"))
    .addHelpText("after", saveMore)
    .action(async (directory, file, flags) => {
      const words = [directory, file].filter((word) => word !== undefined);
      const { saveBackup } = await import("./save.ts");
      process.exitCode = await saveBackup(words, flags);
    });
}

const statusMore = `
It reads the whole file and verifies its checksums and its digest.

Exit code: 0 it can be restored, 1 it cannot, 2 wrong usage.

Example:
  $ zoon backup status backup.gz`;

const statusFlagRows = {
  json: { about: "print one JSON object" },
} satisfies FlagRows;

function defineStatus() {
  return withFlags(new Command("status"), statusFlagRows)
    .description("Check a backup, and show its contents.")
    .addArgument(argument("<file>", "file", "a backup, or another snapshot file"))
    .addHelpText("after", statusMore)
    .action(async (file, flags) => {
      const { showBackup } = await import("./status.ts");
      process.exitCode = showBackup(file, flags);
    });
}

const restoreMore = `
Stop all servers of the old ensemble first, and restore the same file for each server of the new
one. The new ensemble starts in a new epoch and without sessions: clients of the old one learn that
their session has expired. If only one server of a running ensemble lost its data, do not restore:
remove its version-2 directory and start it, and it copies the data from the leader.

Exit code: 0 restored, 1 failed, 2 wrong usage.

Examples:
  $ zoon backup restore backup.gz /var/lib/zookeeper
  $ zoon backup restore --move-old backup.gz /etc/zookeeper/conf/zoo.cfg`;

const restoreFlagRows = {
  "move-old": { about: "move existing data to a sibling directory instead of failing" },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

export type RestoreFlags = FlagValues<typeof restoreFlagRows>;

function defineRestore() {
  return withFlags(new Command("restore"), restoreFlagRows)
    .description("Create the data of a new ensemble from a backup.")
    .addArgument(argument("<file>", "file", "a backup"))
    .addArgument(argument("<servers...>", "file", "data directory or zoo.cfg of each server on this machine"))
    .addHelpText("after", restoreMore)
    .action(async (file, targets, flags) => {
      const { restoreBackup } = await import("./restore.ts");
      process.exitCode = await restoreBackup(file, targets, flags);
    });
}

const repairMore = `
For a server that does not start because its snapshots or txn logs are damaged or missing. It builds
new data from everything that is intact, including txns after the damaged part. The old files are
moved to a sibling directory. Txns that cannot be read are lost; if there is a backup, "zoon diff"
shows what differs. The new data begins in a new epoch and without sessions, as after a restore.

A member of an ensemble needs no repair: start it, and it takes the data of the leader. Repair one
only if "zoon status" advises it, that is, if no member with intact data has all of its txns.

Exit code: 0 repaired, or nothing to repair; 1 failed; 2 wrong usage.

Example:
  $ zoon backup repair /etc/zookeeper/conf/zoo.cfg`;

const repairFlagRows = {
  json: { about: "print one JSON object" },
} satisfies FlagRows;

function defineRepair() {
  return withFlags(new Command("repair"), repairFlagRows)
    .description("Rebuild a damaged data directory from its readable parts.")
    .addArgument(argument("<server>", "file", "data directory or zoo.cfg of a stopped server"))
    .addHelpText("after", repairMore)
    .action(async (server, flags) => {
      const { repairData } = await import("./repair.ts");
      process.exitCode = await repairData(server, flags);
    });
}
