import { Command } from "@commander-js/extra-typings";
import { collect, createWholeNumberParser } from "../../lib/kit/command_line/flags.ts";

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

/** `zoon certificates`: makes certificates for servers and clients. */
export function defineCertificatesCommand() {
  return new Command("certificates")
    .description("Create TLS certificates for servers and clients.")
    .argument("<dir>", "directory of the certificates")
    .argument("[hosts...]", "host names or addresses of the servers")
    .option("--client <name>", "name of a client; may be repeated (default: client)", collect)
    .option(
      "--days <n>",
      "days until a new certificate expires (default: 365)",
      createWholeNumberParser(1, 3650),
    )
    .option("--renew", "replace existing certificates")
    .option("--revoke <name>", "revoke the certificate of a client or host; may be repeated", collect)
    .addHelpText("after", more)
    .action(async (directory, hosts, flags) => {
      const { runCertificates } = await import("./run.ts");
      process.exitCode = await runCertificates(directory, hosts, flags);
    });
}
