import { Command, Option } from "@commander-js/extra-typings";
import { credentialsVariable } from "../../lib/connect/client_flags.ts";
import { withValueRules } from "../../lib/kit/command_line/flag_checks.ts";
import { collect } from "../../lib/kit/command_line/flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";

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

function defineSave() {
  return withTlsFlags(withValueRules(new Command("save"), { mayOmitFirstArgument: true }))
    .description("Save the data of a server in a new file.")
    .usage("[options] <directory> <file>\n       zoon backup save [options] -s <hosts> <file>")
    .argument("[directory]", "data directory of a server, or its zoo.cfg (not with -s)")
    .argument("[file]", "file to write")
    .option("--at <moment>", 'save an earlier state: a zxid, or a time such as "2h ago"')
    .addOption(
      new Option("-s, --server <hosts>", "HTTP ports of running servers: host:port,host:port…")
        .conflicts("at"),
    )
    .addOption(
      new Option("--require-serving", "fail unless the server is serving clients (for cron jobs)").conflicts([
        "server",
        "at",
      ]),
    )
    .option("--auth <credentials>", "with -s: super user credentials, as digest:super:password", collect)
    .option("--auth-file <file>", "with -s: read the credentials from this file")
    .option("--json", "print one JSON object")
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

function defineStatus() {
  return new Command("status")
    .description("Check a backup, and show its contents.")
    .argument("<file>", "a backup, or another snapshot file")
    .option("--json", "print one JSON object")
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

function defineRestore() {
  return new Command("restore")
    .description("Create the data of a new ensemble from a backup.")
    .argument("<file>", "a backup")
    .argument("<servers...>", "data directory or zoo.cfg of each server on this machine")
    .option("--move-old", "move existing data to a sibling directory instead of failing")
    .option("--json", "print one JSON object")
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

function defineRepair() {
  return new Command("repair")
    .description("Rebuild a damaged data directory from its readable parts.")
    .argument("<server>", "data directory or zoo.cfg of a stopped server")
    .option("--json", "print one JSON object")
    .addHelpText("after", repairMore)
    .action(async (server, flags) => {
      const { repairData } = await import("./repair.ts");
      process.exitCode = await repairData(server, flags);
    });
}
