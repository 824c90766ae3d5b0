import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  type FlagRows,
  type FlagValues,
  hosts,
  milliseconds,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Given a zoo.cfg, it checks that file, loads the data as a server would at its next start, and checks
the disk, the memory, the ports and the other members from this machine. It changes nothing, and the
server may be running. Without a zoo.cfg it sends the four-letter words srvr, conf, mntr, cons and
hash to running servers, Zoon's or Apache's, and tries their quorum ports. Where TLS is in use, it
also tries each port of each member without a certificate. Each finding says what was seen and what
to do.

Exit code: 0 nothing found, or only notes; 1 warnings; 2 errors.

Examples:
  $ zoon doctor /etc/zookeeper/conf/zoo.cfg
  $ zoon doctor -s zk1:2181,zk2:2181,zk3:2181
  $ zoon doctor --log /var/log/zookeeper/zookeeper.log
  $ journalctl -u zoon --since today | zoon doctor --log -
  $ zoon doctor --json | jq '.findings[].advice'`;

const flagRows = {
  server: { short: "s", value: hosts, about: "servers to examine: host:port,host:port…" },
  log: {
    value: text("file", "input"),
    about: "log of a Zoon or Apache server to search for trouble; may be .gz, or - for stdin",
  },
  timeout: {
    value: milliseconds(600_000),
    about:
      "timeout for each answer, in ms or with a unit such as 5s (default: 2s for a server's first answer, then 5s)",
  },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

export type DoctorFlags = FlagValues<typeof flagRows> & { readonly zooCfg?: string };

/** `zoon doctor`: what is wrong with a configuration or an ensemble. */
export function defineDoctorCommand() {
  return withFlags(withTlsFlags(new Command("doctor")), flagRows)
    .description("Check a zoo.cfg or an ensemble for common problems.")
    .addArgument(argument("[zoo_cfg]", "file", "configuration to examine, with its directories"))
    .addHelpText("after", more)
    .action(async (zooCfg, flags) => {
      const { runDoctor } = await import("./run.ts");
      process.exitCode = await runDoctor({ ...flags, zooCfg });
    });
}
