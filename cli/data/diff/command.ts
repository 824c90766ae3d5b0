import { Command } from "@commander-js/extra-typings";
import { credentialFlagRows } from "../../lib/connect/client_flags.ts";
import { dataDirFlag, timesHelp } from "../../lib/server_data/look_back/past_flags.ts";
import { planFlagRows } from "../../lib/subtrees/plans/plan_flags.ts";
import { withTlsFlags } from "../../lib/connect/tls_flags.ts";
import { argument, type FlagRows, type FlagValues, withFlags } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Each side is one of these:
  a time or zxid     the state in --data-dir at that moment; "now" is the newest state on disk
  a directory        the newest state in the data directory of a server
  a file             a snapshot, or a backup from "zoon backup"
  an export          JSON or a directory from "zoon shell export"
  host:port,…        a running ensemble, as a client sees it

A znode has changed if its data, its ACL or its kind differ. Versions and times count only with
--stats. With a running ensemble, /zookeeper is compared only if the path names it. If a znode is
not world-readable, the text output shows only sizes.

An export is compared with the subtree at PATH (default: the path in the JSON), ignoring ephemeral
znodes. For an exported directory, ACLs and names that begin with a dot are ignored too.

${timesHelp}

Exit code, as for the Unix command diff: 0 no difference, 1 differences, 2 failed or wrong usage.

Examples:
  $ zoon diff 2h now /app --data-dir /var/lib/zookeeper
  $ zoon diff backup.gz zk1:2181,zk2:2181 /app
  $ zoon diff app.json zk1:2181 /app
  $ zoon diff --stats zk1.gz zk2.gz
  $ zoon diff --json 0x1a3 0x2b0 | jq -r .path`;

const flagRows = {
  "data-dir": { ...dataDirFlag, about: `for times and zxids: ${dataDirFlag.about}` },
  ...credentialFlagRows,
  stats: { about: "also compare versions, zxids, times and owners, as the digest does; not for exports" },
  "show-data": planFlagRows["show-data"],
  json: { about: "print one JSON object for each difference, with all data in base64" },
} satisfies FlagRows;

export type DiffFlags = FlagValues<typeof flagRows>;

/** `zoon diff`: what changed between two states. */
export function defineDiffCommand() {
  return withFlags(withTlsFlags(new Command("diff")), flagRows)
    .description(
      "Compare the znodes of two ensembles, files or times.",
    )
    .addArgument(
      argument("<before>", "file", "a time, zxid, data directory, snapshot, backup, export or host:port"),
    )
    .addArgument(argument("<after>", "file", "the state to compare it with, in any of the same forms"))
    .argument("[path]", "compare this znode and its subtree (default: /)")
    .addHelpText("after", more)
    .action(async (before, after, path, flags) => {
      const { runDiff } = await import("./run.ts");
      process.exitCode = await runDiff(before, after, path, flags);
    });
}
