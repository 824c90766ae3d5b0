/** The flags of `zoon bench`. `flags.ts` reads their values. */
import { maskIfSecret } from "../../src/config/config_error.ts";
import { wrapText } from "../lib/kit/text/wrap_text.ts";
import { ensembleDirWithoutFlag } from "../lib/connect/which_server/default_directories.ts";
import { withTlsFlags } from "../lib/connect/tls_flags.ts";
import { basePortMax, observersMax } from "../lib/local_ensemble/ensemble_limits.ts";
import { CommandWithHints, explainMisplacedLists } from "./first_guesses.ts";
import {
  createCountParser,
  type List,
  listOf,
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
import type { SavedRun } from "./saved_run.ts";
import { formatCount, groupDigits } from "../lib/kit/text/quantities.ts";
import {
  choice,
  directory,
  duration,
  file,
  type FlagRow,
  type FlagValues,
  hosts,
  setting,
  wholeNumber,
  withFlags,
} from "../lib/kit/command_line/flag_rows.ts";

/** How a flag that takes a list names the variants of a run. */
export interface ListRow {
  /** @returns The flag's value in a load, as CSV prints it. */
  read(load: SavedRun["parameters"]): string | number;
  /** @returns The value in words, such as `5 servers`. */
  describe(value: string): string;
  /** @returns The noun that these words need if they stand alone. */
  noun?(load: SavedRun["parameters"]): string;
  /** True if the words cannot be the subject of "do more sets". That is then "servers with …". */
  readonly isCondition?: true;
  /** True if the value counts what the flag names, as in `5 servers`. */
  readonly isCount?: true;
}

export type BenchFlagRows = Readonly<Record<string, FlagRow & { readonly list?: ListRow }>>;

const count = (
  max: number,
  min?: number,
) => ({ name: "n", kind: "number", read: createCountParser(max, min) } as const);

const serverRows = {
  server: { short: "s", value: hosts, about: "servers to benchmark: host:port,host:port…/chroot" },
} satisfies BenchFlagRows;

const questionRows = {
  goal: {
    value: { name: "limits", kind: "text", repeats: true, read: parseGoalFlag },
    about: "find the highest rate that meets these limits, such as 'p99<5ms'; with --rate, only check them",
  },
  against: {
    value: hosts,
    about: "also benchmark these servers (B), in alternating rounds, and report whether they differ",
  },
  rounds: {
    value: wholeNumber(1, 1000),
    about:
      "times to run each load (default: 1; up to 10 within --duration for a list; 3 to 30 with --against)",
  },
  "fail-if-slower": {
    value: { name: "percent", kind: "text", read: parsePercentFlag },
    about:
      "exit with code 1 if a variant is this much slower than the first (such as 10%), or 3 if inconclusive",
  },
  fault: {
    value: { name: "fault", kind: "text", repeats: true, read: parseFaultFlag },
    about:
      "kill, stop, pause, cut or slow a server, as in pause:leader@3s+2s, or 'run:COMMAND@3s'; may be repeated",
  },
  "kill-leader": { about: "kill the leader halfway through the run" },
} satisfies BenchFlagRows;

const localServerRows = {
  servers: {
    value: listOf({ name: "n", kind: "number", read: parseServerCount }),
    conflicts: ["server"],
    about:
      "start a temporary ensemble of this size; a sum such as 3+2 makes sites, with the leader in the first",
    list: {
      read: ({ ensemble }) => ensemble!.sites?.join("+") ?? ensemble!.servers,
      describe: (size) => size === "1" ? "1 server" : `${size} servers`,
      isCount: true,
    },
  },
  observers: {
    value: listOf(wholeNumber(0, observersMax)),
    about: "add non-voting servers (default: 0)",
    list: {
      read: ({ ensemble }) => ensemble?.observers ?? 0,
      describe: (n) => formatCount(+n, "observer"),
      isCount: true,
    },
  },
  "fsync-delay": {
    value: listOf({ name: "time", kind: "time", read: parseFsyncDelay }),
    about: "add this delay to each fsync, such as 2ms",
    list: {
      read: ({ ensemble }) => ensemble?.fsyncDelayMs ?? 0,
      describe: (ms) => ms === "0" ? "normal fsyncs" : `fsyncs ${ms} ms slower`,
      isCondition: true,
    },
  },
  "network-delay": {
    value: listOf({ name: "time", kind: "time", read: parseNetworkDelay }),
    about: "add this round trip between the sites, or else between all servers, such as 2ms",
    list: {
      read: ({ ensemble }) => ensemble?.networkDelayMs ?? 0,
      describe: (ms) => `${ms} ms apart`,
      noun: ({ ensemble }) => ensemble?.sites ? "sites" : "servers",
    },
  },
  set: { value: setting, about: "set a zoo.cfg key; may be repeated" },
  vary: {
    value: { name: "key=values", kind: "text", isList: true, read: parseVaryFlag },
    about: "compare values of a zoo.cfg key, such as forceSync=yes,no",
  },
  "base-port": {
    value: wholeNumber(0, basePortMax, "port"),
    about: "first client port; the ensembles of a list follow each other (default: free ports)",
  },
  "data-dir": {
    value: directory,
    about:
      `directory for the servers' files or, without --servers, of a running ensemble (default: ${ensembleDirWithoutFlag})`,
  },
} satisfies BenchFlagRows;

const loadRows = {
  mix: {
    value: { name: "parts", kind: "text", read: parseMixFlag },
    conflicts: ["read-ratio"],
    about: `weights of operations (default: get=10,set=1): ${operationNames.join(", ")}`,
  },
  "read-ratio": {
    value: { name: "part", kind: "text", read: parseFraction },
    about: "run only gets and sets, with this fraction of gets (0 to 1)",
  },
  "value-size": {
    value: listOf({ name: "bytes", kind: "number", read: parseSizeRange }),
    about: "znode data size, or a range of sizes (default: 100)",
    list: {
      read: ({ valueBytes }) => [...new Set(valueBytes)].join("-"),
      describe: (sizes) => {
        const [min, max] = sizes.split("-").map(Number);
        return `values of ${max ? `${groupDigits(min)} to ` : ""}${formatCount(max ?? min, "byte")}`;
      },
      isCondition: true,
    },
  },
  keys: {
    value: listOf(count(keyCountMax)),
    about: "number of znodes to read and write (default: 1000)",
    list: {
      read: ({ keys }) => keys,
      describe: (n) => formatCount(+n, "key"),
      isCondition: true,
      isCount: true,
    },
  },
  distribution: {
    value: choice("name", ["uniform", "zipf"]),
    about: "how znodes are chosen (default: uniform)",
  },
  depth: { value: wholeNumber(1, 50), about: "levels of parent znodes above the keys (default: 1)" },
  connections: {
    value: listOf(count(connectionsMax)),
    about: "total sessions across all servers (default: 50)",
    list: {
      read: ({ connections }) => connections,
      describe: (n) => formatCount(+n, "connection"),
      isCount: true,
    },
  },
  watches: {
    value: listOf(count(keyCountMax, 0)),
    about: "keys that each connection caches, and reads again after their watch fires (default: 0)",
    list: {
      read: ({ watches = 0 }) => watches,
      describe: (n) => `${formatCount(+n, "watch", "watches")} per connection`,
      isCondition: true,
    },
  },
  "in-flight": {
    value: listOf(count(inFlightMax)),
    about: "requests in flight per connection (default: 1; automatic with --goal)",
    list: {
      read: ({ inFlight }) => inFlight,
      describe: (n) => `${formatCount(+n, "request")} in flight`,
      isCondition: true,
    },
  },
  rate: {
    value: listOf(count(rateMax)),
    about: "requests per second on a fixed schedule (default: closed loop)",
    list: {
      read: ({ rate }) => rate!,
      describe: (n) => `${formatCount(+n, "request")} per second`,
      isCondition: true,
    },
  },
  duration: {
    value: duration,
    about: "how long to measure (default: 10s; 3s for a round of --against or a step of --goal)",
  },
  ops: {
    value: count(1e12),
    conflicts: ["duration"],
    about: "measure this many requests, not a fixed time",
  },
  warmup: {
    value: duration,
    about: "how long to run the load before measuring (default: 1s; 500ms in a --goal search)",
  },
  workers: { value: wholeNumber(1, workersMax), about: "processes that generate the load (default: 1)" },
  "session-timeout": { value: duration, about: "session timeout to request (default: 10s)" },
  seed: { value: wholeNumber(0, 2 ** 32 - 1), about: "seed of the random choices (default: random)" },
} satisfies BenchFlagRows;

const outputRows = {
  json: { conflicts: ["csv", "markdown"], about: "print one JSON object" },
  csv: { about: "print one CSV row per operation" },
  markdown: { conflicts: ["csv"], about: "print the report in Markdown" },
  html: { value: file, about: "also write a self-contained HTML page with charts" },
  ticks: { about: "print a JSON object each second on stdout; a text report then goes to stderr" },
} satisfies BenchFlagRows;

/** Their defaults are set in `question.ts`, because some depend on other flags. */
export const benchFlagRows = {
  ...serverRows,
  ...questionRows,
  ...localServerRows,
  ...loadRows,
  ...outputRows,
};

export type BenchFlags = FlagValues<typeof benchFlagRows>;

/** @returns The lists that were given, in the order of their rows. */
export function findLists(flags: BenchFlags): { flag: string; labels: readonly string[] }[] {
  return Object.entries<BenchFlagRows[string]>(benchFlagRows).flatMap(([flag, { value }]) => {
    if (!value?.isList) return [];
    const { vary } = flags;
    const given = flag === "vary"
      ? vary?.values.map((each) => maskIfSecret(vary.key, each))
      : flags[flag.replace(/-(.)/, (_, letter) => letter.toUpperCase()) as "keys"];
    const labels = (given as List<unknown> | undefined)?.typed ?? given?.map(String) ?? [];
    return labels.length > 1 ? { flag, labels } : [];
  });
}

/** @returns True if the variants of this list share their servers. */
export function hasOneEnsemble(list = ""): boolean {
  return Object.hasOwn(loadRows, list);
}

/** @returns The heading of a group of flags in the help, which names those that take a list. */
function formatHeading(title: string, example: string, rows: BenchFlagRows): string {
  const flags = Object.keys(rows).filter((flag) => rows[flag].list).map((flag) => `--${flag}`);
  const names = new Intl.ListFormat("en-GB", { type: "disjunction" }).format(flags);
  return wrapText(`${title} (to compare values, give a list such as ${example} to ${names}):`, 78).join("\n");
}

export function defineFlags() {
  const command = withFlags(withTlsFlags(new CommandWithHints("bench")), serverRows)
    .description("Benchmark any ZooKeeper server.")
    .usage("[options] | <command>");
  const withQuestions = withFlags(command.optionsGroup("Questions:"), questionRows);
  const withServers = withFlags(
    withQuestions.optionsGroup(formatHeading("Local servers", "3,5", localServerRows)),
    localServerRows,
  );
  const withLoad = withFlags(withServers.optionsGroup(formatHeading("Load", "1,10,1k", loadRows)), loadRows);
  return explainMisplacedLists(withFlags(withLoad.optionsGroup("Output:"), outputRows));
}
