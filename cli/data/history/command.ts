import { Command } from "@commander-js/extra-typings";
import { createDataDirOption, timesHelp } from "../../lib/server_data/look_back/past_flags.ts";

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

/** `zoon history`: who changed or deleted a znode, and when. */
export function defineHistoryCommand() {
  return new Command("history")
    .description("Show who changed or deleted a znode, and when.")
    .argument("<path>", "path of the znode, which need not exist any more")
    .addOption(createDataDirOption())
    .option("--below", "also show changes to the znode's descendants")
    .option("--since <time>", "show only changes since this time")
    .option("--json", "print one JSON object for each change")
    .addHelpText("after", more)
    .action(async (path, flags) => {
      const { runHistory } = await import("./run.ts");
      process.exitCode = await runHistory(path, flags);
    });
}
