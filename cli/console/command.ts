import { type ClientFlags, createClientCommand, serversHelp } from "../lib/connect/client_flags.ts";
import { runningDataDirHelp } from "../lib/local_ensemble/server_actions.ts";
import {
  directory,
  file,
  type FlagRows,
  type FlagValues,
  port,
  repeated,
  text,
} from "../lib/kit/command_line/flag_rows.ts";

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

const flagRows = {
  port: { value: port, default: "0", about: "port to listen on; 0 picks a free port" },
  host: { value: text("address", "address"), default: "127.0.0.1", about: "address to listen on" },
  "host-name": {
    value: repeated(text("name")),
    about: "another host name that browsers may use; may be repeated",
  },
  https: { value: file, about: "serve the page over HTTPS, with the key and certificate in this file" },
  "password-file": { value: file, about: "require the password stored in this file" },
  login: {
    value: text("znode", "znode"),
    about: "require login as a ZooKeeper user who can read this znode; ACLs apply",
  },
  write: { about: "let the page change znodes and local servers" },
  "data-dir": { value: directory, about: runningDataDirHelp },
  "log-dir": {
    value: directory,
    about: "a local server's data directory or zoo.cfg, used to show who changed a znode",
  },
  // For `zoon server --console`: the Unix socket to listen on, the one on which that server answers all
  // four-letter words, and its dataDir if --log-dir holds only its txn logs.
  socket: { value: text("path") },
  words: { value: text("path") },
  "snapshot-dir": { value: directory },
  "print-deleted": {},
} satisfies FlagRows;

export type ConsoleFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon console`: a web interface for inspecting an ensemble. */
export function defineConsoleCommand() {
  return createClientCommand("console", flagRows)
    .description("Show znodes, servers and locks in the browser.")
    .addHelpText("after", more)
    .action(async (flags) => {
      // With --print-deleted, this is the subprocess of a console: it prints deleted znodes and exits.
      const { printDeleted, logDir: logs, snapshotDir: snapshots = logs } = flags;
      if (printDeleted && logs !== undefined && snapshots !== undefined) {
        const { printDeletedZnodes } = await import("./deleted_subtree.ts");
        return await printDeletedZnodes({ logs, snapshots });
      }
      const { runConsole } = await import("./run.ts");
      process.exitCode = await runConsole(flags);
    });
}
