import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  directory,
  type FlagRows,
  type FlagValues,
  hosts,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
It makes certificates in DIR, and says for each step which lines of zoo.cfg to change and which
server to restart. It waits for each restart, and checks that the server is back before it names
the next. It changes nothing on the servers itself. Clients are served throughout.

  1  each server accepts TLS connections from clients and from other servers
  2  the servers connect to each other by TLS
  3  the ports without TLS are closed; before that, move all clients to the TLS port

At the end it tries each port of each member without a certificate. Exit code 0 means that none
answers.

To use the certificates of your own authority, put ca.pem, client.pem and a HOST.pem for each server
into DIR, or name the first two with --ca and --cert. It then checks them, and creates none.

Name the servers as their server.N lines do, since the certificates are made for these names.
Ctrl-C stops it between two servers. Run it again to continue: it detects the completed steps.
On Apache's servers it cannot see whether step 2 is done. If it is, continue with --step 3.

Examples:
  $ zoon secure certs -s zk1:2181,zk2:2181,zk3:2181
  $ zoon secure certs -s zk1:2181,zk2:2181,zk3:2181 --step 3`;

const flagRows = {
  server: { short: "s", value: hosts, about: "all servers: host:port,host:port…" },
  "secure-port": { value: wholeNumber(1, 65_535, "port"), default: "2281", about: "client port for TLS" },
  path: {
    value: directory,
    default: "/etc/zookeeper",
    about: "where the certificates will be stored on the servers",
  },
  step: { value: wholeNumber(1, 3), about: "begin with this step" },
} satisfies FlagRows;

export type SecureFlags = FlagValues<typeof flagRows>;

/** `zoon secure`: guides an operator while a running ensemble changes to TLS. */
export function defineSecureCommand() {
  return withFlags(withTlsFlags(new Command("secure")), flagRows)
    .description("Switch a running ensemble to TLS without downtime.")
    .addArgument(argument("<dir>", "file", "directory of the certificates"))
    .addHelpText("after", more)
    .action(async (directory, flags) => {
      const { runSecure } = await import("./run.ts");
      process.exitCode = await runSecure(directory, flags);
    });
}
