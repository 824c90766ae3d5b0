import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  argument,
  type FlagRows,
  type FlagValues,
  milliseconds,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Given addresses, it asks the running servers, Zoon's or Apache's, and prints the order in which to
replace them. Given a zoo.cfg or its directory, it checks the configuration, the TLS files and the
-D flags in Apache's zkServer.sh, and loads the data as this version would; given a data directory,
it only loads the data. It changes nothing.

Exit code: 0 the upgrade can start, 1 correct the printed problems first, 2 wrong usage.

Examples:
  $ zoon upgrade-check zk1:2181,zk2:2181,zk3:2181
  $ zoon upgrade-check /etc/zookeeper/conf`;

const flagRows = {
  timeout: {
    value: milliseconds(600_000),
    default: "5000",
    about: "timeout for each answer, in ms or with a unit such as 5s",
  },
  json: { about: "print one JSON object" },
} satisfies FlagRows;

export type UpgradeCheckFlags = FlagValues<typeof flagRows>;

/** `zoon upgrade-check`: whether this version can replace the running servers. */
export function defineUpgradeCheckCommand() {
  return withFlags(withTlsFlags(new Command("upgrade-check")), flagRows)
    .description("Check that this version can replace the running servers.")
    .addArgument(
      argument(
        "<servers_or_path>",
        "file",
        "host:port,host:port…, or a zoo.cfg, its directory or a data directory",
      ),
    )
    .addHelpText("after", more)
    .action(async (target, flags) => {
      const { runUpgradeCheck } = await import("./run.ts");
      process.exitCode = await runUpgradeCheck(target, flags);
    });
}
