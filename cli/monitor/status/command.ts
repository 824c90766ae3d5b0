import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  type FlagRows,
  type FlagValues,
  hosts,
  milliseconds,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
It sends the four-letter words srvr and mntr to each server, Zoon's or Apache's. Without -s it asks
the servers in ZOON_SERVER, your running "zoon ensemble", the members
in the installed zoo.cfg, or else 127.0.0.1:2181. If it connects by TLS, it also tries each port of
each member without a certificate, and names those that answer.

Exit code: 0 exactly one leader or standalone server is serving; 1 otherwise; 2 wrong usage.
With --all, each named server must serve, too, and so must each member that the leader's mntr or conf
tells of. Wait for that before you stop the next server.

Examples:
  $ zoon status
  $ zoon status zoo.cfg
  $ zoon status -s zk1:2181,zk2:2181,zk3:2181
  $ until zoon status --all -s zk1,zk2,zk3; do sleep 1; done
  $ zoon status --json | jq .leader`;

const flagRows = {
  server: { short: "s", value: hosts, about: "servers to ask: host:port,host:port…" },
  timeout: {
    value: milliseconds(600_000),
    default: "2000",
    about: "timeout for each server, in ms or with a unit such as 5s",
  },
  all: { about: "exit with 0 only if every server serves" },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

export type StatusFlags = FlagValues<typeof flagRows> & { readonly zooCfg?: string };

/** `zoon status`: shows state and load of the servers. */
export function defineStatusCommand() {
  return withFlags(withTlsFlags(new Command("status")), flagRows)
    .description("Show the leader and each server's load.")
    .addArgument(argument("[zoo_cfg]", "file", "configuration that lists the servers to ask"))
    .addHelpText("after", more)
    .action(async (zooCfg, flags) => {
      const { runStatus } = await import("./run.ts");
      process.exitCode = await runStatus({ ...flags, zooCfg });
    });
}
