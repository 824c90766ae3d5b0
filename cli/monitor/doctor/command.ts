import { Command } from "@commander-js/extra-typings";
import { createMillisecondsParser } from "../../lib/kit/command_line/flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";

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
  $ zoon doctor --json | jq '.findings[].advice'`;

/** `zoon doctor`: what is wrong with a configuration or an ensemble. */
export function defineDoctorCommand() {
  return withTlsFlags(new Command("doctor"))
    .description("Check a zoo.cfg or an ensemble for common problems.")
    .argument("[zoo_cfg]", "configuration to examine, with its directories")
    .option("-s, --server <hosts>", "servers to examine: host:port,host:port…")
    .option("--log <file>", "log of a Zoon or Apache server, to search for signs of trouble")
    .option(
      "--timeout <time>",
      "timeout for each answer, in ms or with a unit such as 5s (default: 2s for a server's first answer, then 5s)",
      createMillisecondsParser(600_000),
    )
    .option("--json", "print one JSON object")
    .addHelpText("after", more)
    .action(async (zooCfg, flags) => {
      const { runDoctor } = await import("./run.ts");
      process.exitCode = await runDoctor({ ...flags, zooCfg });
    });
}
