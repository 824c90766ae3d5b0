import { Command, Option } from "@commander-js/extra-typings";
import {
  createMillisecondsParser,
  createWholeNumberParser,
  parseDurationFlag,
} from "../../lib/kit/command_line/flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";

const more = `
It sends the four-letter words srvr, mntr, cons and dirs to each server, Zoon's or Apache's. Zoon's
servers also get traf, which tells who sends which requests for which paths. Without -s it asks the
servers in ZOON_SERVER, your running "zoon ensemble", the members in the installed zoo.cfg, or else
127.0.0.1:2181. Press q or Ctrl-C to quit.

If stdout is not a terminal, it measures one interval, prints the result and exits. With --json it
prints one object per interval.

Examples:
  $ zoon top -s zk1:2181,zk2:2181,zk3:2181
  $ zoon top --json --interval 10s | jq .writesPerSecond`;

/** `zoon top`: live load of an ensemble. */
export function defineTopCommand() {
  return withTlsFlags(new Command("top"))
    .description("Show live request rates, latencies and the busiest clients.")
    .option("-s, --server <hosts>", "servers to watch: host:port,host:port…")
    .addOption(
      new Option("-i, --interval <time>", "time between measurements").argParser(parseDurationFlag)
        .default(
          2_000,
          "2s",
        ),
    )
    .option("-n, --count <n>", "exit after this many measurements", createWholeNumberParser(1, 1_000_000_000))
    .option(
      "--timeout <time>",
      "timeout for each answer, in ms or with a unit such as 5s",
      createMillisecondsParser(600_000),
      2_000,
    )
    .option("--json", "print one JSON object per interval")
    .addHelpText("after", more)
    .action(async (flags) => {
      const { runTop } = await import("./run.ts");
      process.exitCode = await runTop(flags);
    });
}
