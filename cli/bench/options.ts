/** The flags of `zoon bench`. `flags.ts` reads their values. */
import { Option } from "@commander-js/extra-typings";
import { collect, createWholeNumberParser, parseDurationFlag } from "../lib/kit/command_line/flags.ts";
import { ensembleDirWithoutFlag } from "../lib/connect/which_server/default_directories.ts";
import { withTlsFlags } from "../lib/connect/tls_flags.ts";
import { basePortMax, observersMax } from "../lib/local_ensemble/ensemble_limits.ts";
import { CommandWithHints } from "./first_guesses.ts";
import {
  createCountParser,
  createListParser,
  parseFaultFlag,
  parseFraction,
  parseFsyncDelay,
  parseGoalFlag,
  parseMixFlag,
  parseNetworkDelay,
  parsePercentFlag,
  parseServerCount,
  parseSizeRange,
  parseVaryFlag,
  rateMax,
} from "./flags.ts";
import { connectionsMax, inFlightMax, keyCountMax, workersMax } from "./load/layout.ts";
import { operationNames } from "./load/operations.ts";

export const serverOption = () =>
  new Option("-s, --server <hosts>", "servers to benchmark: host:port,host:port…/chroot");
export const serversOption = () =>
  new Option("--servers <n>", "start a temporary ensemble of this size, and benchmark it").argParser(
    createListParser(parseServerCount),
  ).conflicts("server");
export const jsonOption = () => new Option("--json", "print one JSON object").conflicts(["csv", "markdown"]);
export const markdownOption = () => new Option("--markdown", "print the report in Markdown").conflicts("csv");
export const htmlOption = () =>
  new Option("--html <file>", "also write a self-contained HTML page with charts");
export const slowerOption = () =>
  new Option(
    "--fail-if-slower <percent>",
    "exit with code 1 if a variant is this much slower than the first (such as 10%), or 3 if inconclusive",
  )
    .argParser(parsePercentFlag);

export type BenchFlags = Readonly<ReturnType<ReturnType<typeof defineFlags>["opts"]>>;

/** Defines the flags. Their defaults are set in `question.ts`, because some depend on other flags. */
export function defineFlags() {
  return withTlsFlags(new CommandWithHints("bench"))
    .description("Benchmark any ZooKeeper server.")
    .usage("[options] | <command>")
    .addOption(serverOption())
    .optionsGroup("Questions:")
    .option(
      "--goal <limits>",
      "find the highest rate that meets these limits, such as 'p99<5ms'; with --rate, only check them",
      parseGoalFlag,
    )
    .option(
      "--against <hosts>",
      "also benchmark these servers (B), in alternating rounds, and report whether they differ",
    )
    .option(
      "--rounds <n>",
      "times to run each load (default: 1; up to 10 within --duration for a list; 3 to 30 with --against)",
      createWholeNumberParser(1, 1000),
    )
    .addOption(slowerOption())
    .option(
      "--fault <fault>",
      "kill, stop, pause, cut or slow a server, as in pause:leader@3s+2s, or 'run:COMMAND@3s'; may be repeated",
      parseFaultFlag,
    )
    .option("--kill-leader", "kill the leader halfway through the run")
    .optionsGroup(
      "Local servers (to compare values, give a list such as 3,5 to --servers,\n--observers, --fsync-delay or --network-delay):",
    )
    .addOption(serversOption())
    .option(
      "--observers <n>",
      "add non-voting servers (default: 0)",
      createListParser(createWholeNumberParser(0, observersMax)),
    )
    .option(
      "--fsync-delay <time>",
      "add this delay to each fsync, such as 2ms",
      createListParser(parseFsyncDelay),
    )
    .option(
      "--network-delay <time>",
      "add this round trip between the servers, such as 2ms",
      createListParser(parseNetworkDelay),
    )
    .option("--set <key=value>", "set a zoo.cfg key; may be repeated", collect)
    .option("--vary <key=values>", "compare values of a zoo.cfg key, such as forceSync=yes,no", parseVaryFlag)
    .option(
      "--base-port <port>",
      "first client port (default: free ports)",
      createWholeNumberParser(0, basePortMax),
    )
    .option(
      "--data-dir <dir>",
      `directory for the servers' files or, without --servers, of a running ensemble (default: ${ensembleDirWithoutFlag})`,
    )
    .optionsGroup(
      "Load (to compare values, give a list such as 1,10,1k to --value-size, --keys,\n--connections, --in-flight or --rate):",
    )
    .addOption(
      new Option(
        "--mix <parts>",
        `weights of operations (default: get=10,set=1): ${operationNames.join(", ")}`,
      ).argParser(parseMixFlag)
        .conflicts("readRatio"),
    )
    .option(
      "--read-ratio <part>",
      "run only gets and sets, with this fraction of gets (0 to 1)",
      parseFraction,
    )
    .option(
      "--value-size <bytes>",
      "znode data size, or a range of sizes (default: 100)",
      createListParser(parseSizeRange),
    )
    .option(
      "--keys <n>",
      "number of znodes to read and write (default: 1000)",
      createListParser(createCountParser(keyCountMax)),
    )
    .addOption(
      new Option("--distribution <name>", "how znodes are chosen (default: uniform)").choices(
        ["uniform", "zipf"] as const,
      ),
    )
    .option(
      "--depth <n>",
      "levels of parent znodes above the keys (default: 1)",
      createWholeNumberParser(1, 50),
    )
    .option(
      "--connections <n>",
      "total sessions across all servers (default: 50)",
      createListParser(createCountParser(connectionsMax)),
    )
    .option(
      "--in-flight <n>",
      "requests in flight per connection (default: 1; automatic with --goal)",
      createListParser(createCountParser(inFlightMax)),
    )
    .option(
      "--rate <n>",
      "requests per second on a fixed schedule (default: closed loop)",
      createListParser(createCountParser(rateMax)),
    )
    .option(
      "--duration <time>",
      "how long to measure (default: 10s; 3s for a round of --against or a step of --goal)",
      parseDurationFlag,
    )
    .addOption(
      new Option("--ops <n>", "measure this many requests, not a fixed time").argParser(
        createCountParser(1e12),
      )
        .conflicts(
          "duration",
        ),
    )
    .option(
      "--warmup <time>",
      "how long to run the load before measuring (default: 1s; 500ms in a --goal search)",
      parseDurationFlag,
    )
    .option(
      "--workers <n>",
      "processes that generate the load (default: 1)",
      createWholeNumberParser(1, workersMax),
    )
    .option("--session-timeout <time>", "session timeout to request (default: 10s)", parseDurationFlag)
    .option(
      "--seed <n>",
      "seed of the random choices (default: random)",
      createWholeNumberParser(0, 2 ** 32 - 1),
    )
    .optionsGroup("Output:")
    .addOption(jsonOption())
    .option("--csv", "print one CSV row per operation")
    .addOption(markdownOption())
    .addOption(htmlOption())
    .option("--ticks", "print a JSON object each second on stdout; a text report then goes to stderr");
}
