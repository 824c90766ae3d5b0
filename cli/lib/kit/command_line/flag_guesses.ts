/**
 * The flags that people try because they know them from other tools: etcdctl and etcd's benchmark,
 * redis-benchmark, pgbench, wrk, keeper-bench, flock, and the other commands of Zoon. They stay refused, and
 * `flag_hints.ts` says what to write.
 */
import { getProgramName } from "../self.ts";
import { quoteForShell } from "../text/shell_word.ts";

export interface Guess {
  /**
   * What the user needs: a flag such as `--rate`, an argument such as `<n>`, or a command such as `ensemble`.
   * The guess applies to each command that has or is one of these.
   */
  readonly meant: readonly string[];
  /** The flags that people try, with spaces between them. A `*` stands for a value in the same word. */
  readonly tried: string;
  /** The only commands that the guess applies to, if the flag that is meant has another meaning elsewhere. */
  readonly only?: readonly string[];
  /**
   * The hint (default: the name of the flag).
   * @param rest The value of the tried flag, and the words after it.
   */
  readonly advise?: (rest: readonly string[], command: string) => string;
}

export const hostAdvice = "To name the server for a client command, use -s HOST:PORT";

const hostFlags =
  "-h* -H --host --hosts --hostname --address --addr --endpoint --endpoints --url --connect " +
  "--connect-string --zookeeper --zk --bootstrap-server";

/** @param usual The values that the hint may repeat. */
function adviseArgument(placeholder: string, usual = /^[^-]/): Guess["advise"] {
  return ([value = ""], command) => {
    const argument = usual.test(value) ? quoteForShell(value) : placeholder;
    return `Write it without a flag: ${getProgramName()} ${command} ${argument}`;
  };
}

/** @param words The words after `-c`: a whole line, as for bash or psql, or a command and its words. */
function adviseShellCommand([first = "COMMAND", ...rest]: readonly string[]): string {
  const line = [first, ...rest.map(quoteForShell)].join(" ");
  // Do not echo a password: the message may end up in a log.
  if (/addauth|digest/i.test(line) || /[;\n]/.test(line)) {
    return "Pass a command without a flag: zoon shell COMMAND. For several commands, use a file with one per line: zoon shell -f FILE";
  }
  return `Pass the command without a flag and without quotes: zoon shell ${line}`;
}

const flag = (meant: string, tried: string, only?: readonly string[]): Guess => ({
  meant: [meant],
  tried,
  only,
});

/** If a tried flag has several rows, the first counts if it has advice. Else the hint names each flag. */
export const guesses: readonly Guess[] = [
  flag("--port", "-p"),
  flag("--secure-port", "--port"),

  // Connecting
  {
    meant: ["console"],
    tried: "-h* -H --address --addr --bind --listen",
    advise: () => `${hostAdvice}. For the address to listen on, use --host`,
  },
  { meant: ["--server"], tried: `${hostFlags} -p --port`, advise: () => hostAdvice },
  {
    meant: ["zoon"],
    tried: `${hostFlags} -p --port -s --server`,
    advise: () => `${hostAdvice} after the command`,
  },
  {
    meant: ["<servers_or_path>", "mirror"],
    tried: `${hostFlags} -s --server --servers`,
    advise: adviseArgument("HOST:PORT"),
  },
  flag("--tls", "--ssl --secure"),
  flag("--ca", "--cacert --cafile --ca-cert --ca-file"),
  flag("--cert", "--certificate --cert-file --client-cert"),
  flag("--key", "--key-file --client-key"),
  flag("--auth", "-u -U --user --username --password --pass --digest"),

  // Many commands
  flag("--version", "-v -V"),
  flag("--json", "--format --output-format --write-out"),
  flag("--set", "-D* --override", ["server", "ensemble", "bench"]),
  flag("--dry-run", "-n --check --simulate --noop"),
  flag("--yes", "--force"),
  flag("--timeout", "--wait", ["lock", "elect", "barrier"]),
  flag("--timeout", "--command-timeout --dial-timeout", [
    "status",
    "top",
    "health",
    "doctor",
    "upgrade-check",
  ]),
  flag("--try", "--nb --nonblock --nonblocking"),
  flag("--recursive", "-R --recurse"),
  flag("--renew", "--force --renewal"),
  {
    meant: ["<zoo_cfg>", "<zoo.cfg>"],
    tried: "-c -f --config --config-file --conf --cfg --zoo-cfg --file",
    advise: adviseArgument("ZOO_CFG"),
  },
  { meant: ["<file>"], tried: "--file", advise: adviseArgument("FILE") },
  {
    meant: ["lock", "elect", "barrier", "watch", "ensemble"],
    tried: "-c --command --cmd --exec",
    advise: () => "To run a program, put -- before it",
  },

  // zoon server
  flag("--client-port", "-p --port"),
  flag("--client-address", "-h* -H --host --bind --listen --listen-client-urls"),
  flag("--log-level", "-v --verbose --debug"),
  flag("--max-client-cnxns", "--max-clients --maxclients --max-connections"),
  flag("--snap-count", "--snapshot-count"),
  flag("--workers", "-j --threads --jobs --processes"),
  {
    meant: ["server"],
    tried: "-d --detach --daemon --daemonize --background",
    advise: () => `To run it in the background: ${getProgramName()} server &`,
  },

  // zoon ensemble
  {
    meant: ["<n>"],
    tried: "-n -s --servers --server --nodes --size --count --replicas --members --voters",
    advise: adviseArgument("N", /^\d+$/),
  },
  {
    meant: ["ensemble"],
    tried: "-d --detach --daemon --daemonize --background",
    advise: () =>
      `To run it in the background: ${getProgramName()} ensemble &. To run it for one command, put that after --`,
  },
  flag("--base-port", "-p --client-port"),
  flag("--fresh", "--clean --refresh --reset --wipe"),

  // zoon shell
  { meant: ["shell"], tried: "-c -e --cmd --command --execute --eval", advise: adviseShellCommand },
  { meant: ["shell"], tried: "--session-timeout", advise: () => "Did you mean --timeout?" },
  flag("--file", "--script"),
  flag("--check", "-n --dry-run"),
  flag("--keep-going", "--force", ["shell"]),
  flag("--keep-going", "--continue-on-error"),
  flag("--pipeline", "--pipe"),

  // zoon bench
  flag("--servers", "--nodes --replicas --members --voters"),
  flag("--rate", "-R --qps --rps --tps --throughput --speed"),
  flag("--load", "-R --rate --qps --rps --tps"),
  flag("--ops", "-n -i --op --total --requests --count --iterations --transactions --operations"),
  flag("--duration", "-d -T --time --timelimit --seconds"),
  flag("--connections", "-c --clients --conns --sessions --concurrency"),
  flag("--in-flight", "-P --pipeline --pipeline-depth"),
  flag("--read-ratio", "--reads --ratio"),
  flag("--mix", "--writes --write-ratio --tests --workload --select-only"),
  flag("--value-size", "-d --val-size --data-size --payload --bytes"),
  flag("--keys", "-r --znodes --keyspace --key-space-size --scale"),
  flag("--goal", "--latency-limit"),
  flag("--ticks", "--progress"),
];
