import { Option } from "@commander-js/extra-typings";
import { createClientCommand, serversHelp } from "../lib/connect/client_flags.ts";
import { collect, createWholeNumberParser } from "../lib/kit/command_line/flags.ts";
import { runningDataDirHelp } from "../lib/local_ensemble/server_actions.ts";

const more = `
Prints the console's URL and serves the page until Ctrl-C. The page loads nothing from other sites. The console sends requests to
the servers only while a page is open.

By default it listens on 127.0.0.1 and is read-only. With --write the page can create, edit and delete znodes, and kill, pause, cut off
and start the servers of a local ensemble.

If the console has a login or a client certificate, it makes a password for the page and prints it, unless --login or
--password-file is given.

Any other address needs --login or --password-file. With --login ZNODE, people sign in as a ZooKeeper user (scheme digest). Users who
can read ZNODE are admitted, and ACLs limit what they can see and change. Passwords then cross the network, so add --https (see zoon certificates).

${serversHelp}

Exit code: 0 stopped, 1 failed, 2 wrong usage.

Examples:
  $ zoon console
  $ zoon console --write --port 8080
  $ zoon console -s zk1:2181,zk2:2181,zk3:2181`;

/** `zoon console`: a web interface for inspecting an ensemble. */
export function defineConsoleCommand() {
  return createClientCommand("console")
    .description("Show znodes, servers and locks in the browser.")
    .option("--port <port>", "port to listen on; 0 picks a free port", createWholeNumberParser(0, 65535), 0)
    .option("--host <address>", "address to listen on", "127.0.0.1")
    .option("--host-name <name>", "another host name that browsers may use; may be repeated", collect)
    .option("--https <file>", "serve the page over HTTPS, with the key and certificate in this file")
    .option("--password-file <file>", "require the password stored in this file")
    .option("--login <znode>", "require login as a ZooKeeper user who can read this znode; ACLs apply")
    .option("--write", "let the page change znodes and local servers")
    .option("--data-dir <dir>", runningDataDirHelp)
    .option(
      "--log-dir <dir>",
      "a local server's data directory or zoo.cfg, used to show who changed a znode",
    )
    .addOption(new Option("--socket <path>").hideHelp())
    .addOption(new Option("--words <path>").hideHelp())
    .addOption(new Option("--snapshot-dir <dir>").hideHelp())
    .addOption(new Option("--print-deleted <path>").hideHelp())
    .addOption(new Option("--at <zxid>").argParser(Number).hideHelp())
    .addHelpText("after", more)
    .action(async (flags) => {
      // With --print-deleted, this is the subprocess of a console: it prints a deleted subtree and exits.
      const { printDeleted: path, logDir: logs, snapshotDir: snapshots = logs } = flags;
      if (path !== undefined && logs !== undefined && snapshots !== undefined) {
        const { printDeletedSubtree } = await import("./deleted_subtree.ts");
        return printDeletedSubtree(path, flags.at, { logs, snapshots });
      }
      const { runConsole } = await import("./run.ts");
      process.exitCode = await runConsole(flags);
    });
}
