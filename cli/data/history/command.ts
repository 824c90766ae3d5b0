import { Command } from "@commander-js/extra-typings";
import { dataDirFlag, timesHelp } from "../../lib/server_data/look_back/past_flags.ts";
import { type FlagRows, type FlagValues, text, withFlags } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
It reads the txn logs of a server, Zoon's or Apache's, running or not. They go back to the oldest
snapshot that was not purged. Each change is shown with the resulting data and the session that made
it; the logs do not have the client's address.

${timesHelp}

Exit code: 0 changes found, 1 none, 2 wrong usage.

Examples:
  $ zoon history /app/config --data-dir /var/lib/zookeeper
  $ zoon history /app --below --since 2h
  $ zoon history /app/config --json | jq -r .session`;

const flagRows = {
  "data-dir": dataDirFlag,
  below: { about: "also show changes to the znode's descendants" },
  since: { value: text("time"), about: "show only changes since this time" },
  json: { about: "print one JSON object for each change, with the data in base64" },
} satisfies FlagRows;

export type HistoryFlags = FlagValues<typeof flagRows>;

/** `zoon history`: who changed or deleted a znode, and when. */
export function defineHistoryCommand() {
  return withFlags(new Command("history"), flagRows)
    .description("Show who changed or deleted a znode, and when.")
    .argument("<path>", "path of the znode, which need not exist any more")
    .addHelpText("after", more)
    .action(async (path, flags) => {
      const { runHistory } = await import("./run.ts");
      process.exitCode = await runHistory(path, flags);
    });
}
