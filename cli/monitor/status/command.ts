import { Command } from "@commander-js/extra-typings";
import { createMillisecondsParser } from "../../lib/kit/command_line/flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";

const more = `
It sends the four-letter words srvr and mntr to each server, Zoon's or Apache's. Without -s it asks
the servers in ZOON_SERVER, your running "zoon ensemble", the members
in the installed zoo.cfg, or else 127.0.0.1:2181. If it connects by TLS, it also tries each port of
each member without a certificate, and names those that answer.

Exit code: 0 exactly one leader or standalone server is serving; 1 otherwise; 2 wrong usage.

Examples:
  $ zoon status
  $ zoon status zoo.cfg
  $ zoon status -s zk1:2181,zk2:2181,zk3:2181
  $ zoon status --json | jq .leader`;

/** `zoon status`: shows state and load of the servers. */
export function defineStatusCommand() {
  return withTlsFlags(new Command("status"))
    .description("Show the leader and each server's load.")
    .argument("[zoo_cfg]", "configuration that lists the servers to ask")
    .option("-s, --server <hosts>", "servers to ask: host:port,host:port…")
    .option(
      "--timeout <time>",
      "timeout for each server, in ms or with a unit such as 5s",
      createMillisecondsParser(600_000),
      2_000,
    )
    .option("--json", "print one JSON object")
    .addHelpText("after", more)
    .action(async (zooCfg, flags) => {
      const { runStatus } = await import("./run.ts");
      process.exitCode = await runStatus({ ...flags, zooCfg });
    });
}
