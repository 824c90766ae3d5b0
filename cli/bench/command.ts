import { Command, Option } from "@commander-js/extra-typings";
import { withTlsFlags } from "../lib/kit/connect/tls_flags.ts";
import { durationMs } from "../lib/kit/flags.ts";
import { CommandWithHints } from "./first_guesses.ts";
import { checkRates } from "./flags.ts";
import { operationNames } from "./load/operations.ts";
import {
  defineFlags,
  htmlOption,
  jsonOption,
  markdownOption,
  serverOption,
  serversOption,
  slowerOption,
} from "./options.ts";

const more = `
Operations: ${operationNames.join(", ")}.
  children          lists a directory of up to 100 znodes
  delete            deletes what create made; if nothing is left it creates a znode first, which is not counted
  create-ephemeral  keeps 100 znodes per connection; each further one deletes the oldest, which is not counted
  multi             checks one znode and sets two
  watch             changes one znode that all connections watch, until each has its event; cannot be mixed
  connect           opens and closes sessions on all connections; cannot be mixed
  lock              hands one fair lock from connection to connection; cannot be mixed
  herd-lock         the same with the naive lock, where all watch one znode; cannot be mixed

Without --rate each connection sends its next request when it has a reply (closed loop). With --rate each connection
has a fixed schedule, and latencies count from the scheduled time. A request that could not be sent (NOTSENT) or got no
reply (NOTANSWERED, CONNECTIONLOSS) is an error, and the time that it waited counts as a latency.

One of --servers, --fsync-delay, --connections, --in-flight, --value-size, --keys and --rate may be a list: 1,10,1k.
Its values take turns in rounds, and each is compared with the first. The rounds share --duration, unless --rounds is given.
Durations are 500ms, 10s, 2m or a number of seconds; sizes are 100, 4k or 0-4k.

A goal limits any percentile, max, mean or deviation, of all requests or of some: 'p99<5ms,set:max<1s'. It also demands
95 % of the rate and no errors. Without --rate the search takes steps of 3 s, and ends within 90 s.

A fault is kill, stop, pause, cut or slow, of the leader, a follower, an observer or a node's id in a local ensemble. It
lasts until the end of the run, or as long as it says: kill:follower@3s+2s. slow adds 2 s to each fsync, or as much as it
says: slow=300ms:leader@3s. 'run:COMMAND@3s' runs a shell command.

Without -s or --servers the bench loads the servers in ZOON_SERVER, else the ensemble that runs in ./zoon-ensemble, else
the installed server or 127.0.0.1:2181. It works below a znode of its own, /zoon-bench-<random>, and deletes that at the
end, also after Ctrl-C and errors. Each session sends the credentials in ZOON_AUTH, such as digest:user:password, or
those of the JAAS file that ZOON_JAAS names.

Exit code: 0 measured; 1 failed, the servers stopped answering, a goal is missed, a variant is too slow, writes are missing, or two held the lock;
2 wrong usage; 3 --fail-if-slower cannot tell; 130 stopped by Ctrl-C (prints what was measured until then).

Examples:
  $ zoon bench --servers 1,3,5 --html size.html
  $ zoon bench --servers 3 --fsync-delay 0,2ms,10ms
  $ zoon bench --servers 3 --vary forceSync=yes,no
  $ zoon bench -s zk1:2181,zk2:2181/app --mix get=4,set=1 --connections 100 --duration 30s
  $ zoon bench --goal 'p99<5ms'
  $ zoon bench --connections 1,10,50 --html bench.html
  $ zoon bench -s apache1:2181 --against zoon1:2181 --mix set
  $ zoon bench compare before.json after.json --fail-if-slower 10%
  $ zoon bench --servers 3,5 --fault kill:leader@3s --rounds 5
  $ zoon bench --mix lock --connections 2,10,50`;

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
The load is ten reads to one write of 1000 znodes of 256 bytes, over 50 connections on a fixed schedule: 1100 requests
per second for s, 11000 for m, 55000 for l. The goal is 'read:p99<=50ms,write:p99<=100ms,max<=500ms,deviation<=100ms'
at 90 % of the rate. Each line shows what was measured and the limit.

Exit code: 0 if every line says PASS, else 1.

Example:
  $ zoon bench check -s zk1:2181,zk2:2181,zk3:2181 --load m`;

function defineCheck() {
  const loads = Object.keys(checkRates) as (keyof typeof checkRates)[];
  return withTlsFlags(new CommandWithHints("check"))
    .description("Test servers with a fixed load: PASS or FAIL, line by line.")
    .addOption(serverOption())
    .addOption(serversOption())
    .addOption(new Option("--load <size>", "size of the load").choices(loads).default("s" as const))
    .addOption(
      new Option("--duration <time>", "how long to measure, after 1 s of warm-up").argParser(durationMs)
        .default(30_000, "30s"),
    )
    .addOption(jsonOption())
    .addOption(markdownOption())
    .addOption(htmlOption())
    .addHelpText("after", checkMore)
    .action(async (flags) => {
      const { runCheck } = await import("./run_check.ts");
      process.exitCode = await runCheck(flags);
    });
}

const compareMore = `
Both files are the output of zoon bench --json, for the same load. The verdict is on the rate, or on the median latency if
the load has a --rate. Runs at different times are less certain than zoon bench --against, which takes turns.

Exit code: 0 compared; 1 a run is not complete, or --fail-if-slower says FAIL; 2 a file cannot be read or the loads
differ; 3 --fail-if-slower cannot tell, as the noise allows both answers.

Example:
  $ zoon bench compare before.json after.json --fail-if-slower 10%`;

function defineCompare() {
  return new CommandWithHints("compare")
    .description("Say whether two saved runs differ.")
    .argument("<before>", "the base, A")
    .argument("<after>", "the run that is judged, B")
    .addOption(slowerOption())
    .addOption(jsonOption())
    .addOption(markdownOption())
    .addOption(htmlOption())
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
