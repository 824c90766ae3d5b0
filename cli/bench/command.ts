import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "../lib/connect/tls_flags.ts";
import { CommandWithHints } from "./first_guesses.ts";
import { checkRates } from "./flags.ts";
import { benchFlagRows, defineFlags } from "./options.ts";
import { argument, choice, duration, type FlagRows, withFlags } from "../lib/kit/command_line/flag_rows.ts";

const more = `
Examples:
  $ zoon bench -s zk1:2181,zk2:2181 --mix get=4,set=1 --connections 100
  $ zoon bench --goal 'p99<5ms'
  $ zoon bench --servers 1,3,5 --html size.html
  $ zoon bench --servers 3 --fsync-delay 0,2ms,10ms --rate 300
  $ zoon bench --servers 3+2,2+3 --network-delay 30ms --mix set
  $ zoon bench --servers 3 --vary forceSync=yes,no --mix set --rate 300
  $ zoon bench --servers 3 --fault kill:leader@3s
  $ zoon bench --servers 3 --connections 2k --keys 10k --watches 100 --rate 500
  $ zoon bench --mix lock --connections 2,10,50
  $ zoon bench -s old:2181 --against new:2181 --fail-if-slower 10%`;

/** `zoon bench`: measures servers under load. */
export function defineBenchCommand() {
  return defineFlags()
    .addHelpText("after", more)
    .action(async (flags) => {
      const { runBench } = await import("./run.ts");
      process.exitCode = await runBench(flags);
    })
    .addCommand(defineCheck())
    .addCommand(defineCompare())
    .addCommand(defineWorker(), { hidden: true });
}

const checkMore = `
Example:
  $ zoon bench check -s zk1:2181,zk2:2181,zk3:2181 --load m

Manual: zoon help guide bench`;

const loads = Object.keys(checkRates) as (keyof typeof checkRates)[];

const checkFlagRows = {
  server: benchFlagRows.server,
  servers: { ...benchFlagRows.servers, about: "start a temporary ensemble of this size, and benchmark it" },
  load: {
    value: choice("size", loads),
    default: "s",
    about: `requests per second: ${Object.values(checkRates).join(", ")}`,
  },
  duration: { value: duration, default: "30s", about: "how long to measure, after 1 s of warm-up" },
  json: benchFlagRows.json,
  markdown: benchFlagRows.markdown,
  html: benchFlagRows.html,
} satisfies FlagRows;

function defineCheck() {
  return withFlags(withTlsFlags(new CommandWithHints("check")), checkFlagRows)
    .description("Run a fixed load and print PASS or FAIL for each limit.")
    .addHelpText("after", checkMore)
    .action(async (flags) => {
      const { runCheck } = await import("./run_check.ts");
      process.exitCode = await runCheck(flags);
    });
}

const compareMore = `
Example:
  $ zoon bench --json > before.json
  $ zoon bench --json > after.json
  $ zoon bench compare before.json after.json --fail-if-slower 10%

Manual: zoon help guide bench`;

const compareFlagRows = {
  "fail-if-slower": benchFlagRows["fail-if-slower"],
  json: benchFlagRows.json,
  markdown: benchFlagRows.markdown,
  html: benchFlagRows.html,
} satisfies FlagRows;

function defineCompare() {
  return withFlags(new CommandWithHints("compare"), compareFlagRows)
    .description("Report whether two saved runs differ.")
    .addArgument(argument("<before>", "file", "the baseline run (A)"))
    .addArgument(argument("<after>", "file", "the run to evaluate (B)"))
    .addHelpText("after", compareMore)
    .action(async (before, after, flags) => {
      const { runCompare } = await import("./run_compare.ts");
      process.exitCode = runCompare([before, after], flags);
    });
}

/** One process of `--workers`. */
function defineWorker() {
  return new Command("worker").action(async () => {
    const { runWorker } = await import("./load/remote_load.ts");
    await runWorker();
  });
}
