import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  type FlagRows,
  milliseconds,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
For health probes of containers and load balancers: it needs neither a shell nor nc. Works with
Apache's servers, too. Without -s it checks the server in the installed zoo.cfg or the container's
server, or else 127.0.0.1:2181. If that server accepts only TLS, it connects with the server's own
certificate, or with ssl.client.keyStore, and checks only the dates of the server's. If the server's
has expired, or the server refuses the check's, the server is healthy, but fails --ready. With -s or a
TLS flag, both certificates must be accepted.

--ready also fails while the server's disk hangs and the others continue without it. If all disks are
slow, all servers stay ready. Without --ready a slow disk is only a warning.

Exit code: 0 healthy, 1 not, 2 wrong usage.

Examples:
  $ zoon health
  $ zoon health --ready
  $ zoon health --ready zoo.cfg
  $ zoon health -s 127.0.0.1:2182 --timeout 500ms`;

const flagRows = {
  server: { short: "s", value: text("host:port", "address"), about: "server to ask" },
  ready: { about: "healthy only if the server also serves clients" },
  timeout: {
    value: milliseconds(600_000),
    default: "2000",
    about: "timeout for the answer, in ms or with a unit such as 5s",
  },
} satisfies FlagRows;

/** `zoon health`: an exit code for probes. */
export function defineHealthCommand() {
  return withFlags(withTlsFlags(new Command("health")), flagRows)
    .description("Check one server, and exit with 0 if it is healthy.")
    .addArgument(argument("[zoo_cfg]", "file", "configuration of the server to ask"))
    .addHelpText("after", more)
    .action(async (zooCfg, { server, ready, timeout }) => {
      const { runHealth } = await import("./run.ts");
      process.exitCode = await runHealth({ server, zooCfg }, ready === true, timeout);
    });
}
