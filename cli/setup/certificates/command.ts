import { Command } from "@commander-js/extra-typings";
import {
  argument,
  type FlagRows,
  type FlagValues,
  repeated,
  text,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Creates a certificate authority in DIR (ca.pem, ca.key), and for each host and client a file with
its key and certificate, such as zk1.example.pem. Append a host's other names and addresses with
commas; localhost is always included. Existing files are kept, so run the command again to add a
server. The files are PEM, which Apache's servers and clients accept, too. To use your own
authority, put it into DIR as ca.pem and ca.key first.

--renew replaces the certificates of the given hosts and clients, or all in DIR. --revoke adds a
certificate to the list DIR/revoked.pem, which servers read if zoo.cfg names it as ssl.crl.location.

Examples:
  $ zoon certificates certs zk1.example,10.0.0.1 zk2.example,10.0.0.2 zk3.example,10.0.0.3
  $ zoon certificates certs --client billing --client admin
  $ zoon certificates certs --renew
  $ zoon certificates certs --revoke billing`;

const flagRows = {
  client: { value: repeated(text("name")), about: "name of a client; may be repeated (default: client)" },
  days: { value: wholeNumber(1, 3650), about: "days until a new certificate expires (default: 365)" },
  renew: { about: "replace existing certificates" },
  revoke: {
    value: repeated(text("name")),
    about: "revoke the certificate of a client or host; may be repeated",
  },
} satisfies FlagRows;

export type CertificateFlags = FlagValues<typeof flagRows>;

/** `zoon certificates`: makes certificates for servers and clients. */
export function defineCertificatesCommand() {
  return withFlags(new Command("certificates"), flagRows)
    .description("Create TLS certificates for servers and clients.")
    .addArgument(argument("<dir>", "file", "directory of the certificates"))
    .argument("[hosts...]", "host names or addresses of the servers")
    .addHelpText("after", more)
    .action(async (directory, hosts, flags) => {
      const { runCertificates } = await import("./run.ts");
      process.exitCode = await runCertificates(directory, hosts, flags);
    });
}
