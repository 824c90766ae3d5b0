import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import {
  duration,
  type FlagRows,
  type FlagValues,
  hosts,
  milliseconds,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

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

const flagRows = {
  server: { short: "s", value: hosts, about: "servers to watch: host:port,host:port…" },
  interval: { short: "i", value: duration, default: "2s", about: "time between measurements" },
  count: { short: "n", value: wholeNumber(1, 1_000_000_000), about: "exit after this many measurements" },
  timeout: {
    value: milliseconds(600_000),
    default: "2000",
    about: "timeout for each answer, in ms or with a unit such as 5s",
  },
  json: { about: "print one JSON object per interval" },
} satisfies FlagRows;

export type TopFlags = FlagValues<typeof flagRows>;

/** `zoon top`: live load of an ensemble. */
export function defineTopCommand() {
  return withFlags(withTlsFlags(new Command("top")), flagRows)
    .description("Show live request rates, latencies and the busiest clients.")
    .addHelpText("after", more)
    .action(async (flags) => {
      const { runTop } = await import("./run.ts");
      process.exitCode = await runTop(flags);
    });
}
