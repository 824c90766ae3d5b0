/** Starts a real server, Zoon's or Apache's. Both read a generated zoo.cfg, so a test can run on either. */
import { mkdirSync, writeFileSync } from "node:fs";
import { machine } from "node:os";
import { join } from "node:path";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { type ApacheVersion, ensureApache, quickJvmFlags } from "../../interop/apache_install.ts";
import { type RunningProcess, startProcess } from "./process.ts";
import { makeTempDir } from "./temporary.ts";
import { until } from "../wait.ts";
import { patientMs, zoonBinary } from "./zoon.ts";

export type Flavor = "zoon" | `apache-${ApacheVersion}`;

export function apacheVersionOf(flavor: Exclude<Flavor, "zoon">): ApacheVersion {
  return flavor.slice("apache-".length) as ApacheVersion;
}

export interface ServerOptions {
  /** Default: "zoon". Apache is installed on demand. */
  readonly flavor?: Flavor;
  /**
   * Keys of zoo.cfg, added to {@linkcode defaultCfg}; an empty value removes a key. With null, Zoon gets no
   * zoo.cfg, and its port and directory as flags.
   */
  readonly cfg?: Readonly<Record<string, string>> | null;
  /** System properties for Apache, keys of zoo.cfg for Zoon. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Default: a temporary directory. */
  readonly dataDir?: string;
  /** Default: a free port of 127.0.0.1. */
  readonly clientPort?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** How long to wait until it serves (default: 60 s). 0 does not wait. */
  readonly readyTimeoutMs?: number;
  /** More flags of `zoon server`. */
  readonly flags?: readonly string[];
  /** All arguments of `zoon server`, in place of those that the options above would make. */
  readonly words?: readonly string[];
  /** The command that runs Zoon (default: the compiled executable). */
  readonly zoon?: readonly string[];
  /** Apache gets this heap, and runs at full speed. By default it is small and starts quickly. */
  readonly heapMb?: number;
}

export interface RunningServer extends RunningProcess {
  readonly flavor: Flavor;
  readonly host: string;
  readonly port: number;
  /** `host:port`. */
  readonly address: string;
  readonly dataDir: string;
  /** @returns Stdout and stderr so far. */
  log(): string;
}

/** The line that Zoon prints when it serves: `ready MODE HOST:PORT data DIR in N ms`. */
export const readyPattern = /^ready (\S+) (\S+):(\d+) data (.+) in (\d+) ms$/;

const defaultCfg = {
  tickTime: "2000",
  clientPortAddress: "127.0.0.1",
  maxClientCnxns: "0",
  "4lw.commands.whitelist": "*",
  "admin.enableServer": "false",
  silentLeaderMs: patientMs,
};

/** @throws {Error} With the server's log, if the server ends or does not serve in time. */
export async function startServer(options: ServerOptions = {}): Promise<RunningServer> {
  const { flavor = "zoon", words, readyTimeoutMs } = options;
  const cwd = makeTempDir();
  const usesCfg = options.cfg !== null && words === undefined;
  let host = "127.0.0.1";
  let port = options.clientPort ?? (usesCfg ? await freePort() : 0);
  let dataDir = options.dataDir ?? cwd;
  const args = usesCfg
    ? [writeZooCfg(dataDir, port, options)]
    : ["--client-port", String(port), "--data-dir", dataDir, "--set", `silentLeaderMs=${patientMs}`];
  const command = flavor === "zoon"
    ? [...options.zoon ?? [zoonBinary], "server", ...words ?? args, ...options.flags ?? []]
    : buildApacheCommand(flavor, args[0], options);
  const server = startProcess(command, { cwd, env: options.env, output: "files" });
  try {
    if (!usesCfg) {
      const ready = await server.line(readyPattern, readyTimeoutMs);
      [host, port, dataDir] = [ready[2], Number(ready[3]), ready[4]];
    } else if (readyTimeoutMs !== 0) {
      await (flavor === "zoon"
        ? server.line(/^ready |^\{"event":"ready"/, readyTimeoutMs)
        : waitForApache(server, { host, port }, readyTimeoutMs));
    }
  } catch (error) {
    await server.kill();
    throw error;
  }
  const log = () => server.out + server.err;
  return Object.assign(server, { flavor, host, port, address: `${host}:${port}`, dataDir, log });
}

/** Waits until `count` workers have begun to serve. A worker that replaces another counts, too. */
export async function waitForWorkers(server: RunningProcess, count: number): Promise<void> {
  await until(`${count} workers`, () => server.err.split("A worker serves").length > count);
}

/** @returns The warnings and errors of Zoon's log, without those that any busy machine can cause. */
export function listLoggedProblems(log: string): string[] {
  const slowness = /The process was paused|Slow fsync|a write or an fsync in/;
  return log.split("\n").filter((line) => /\b(WARN|ERROR)\b/.test(line) && !slowness.test(line));
}

/** @returns The text of a zoo.cfg. Keys with an empty value are left out. */
export function formatZooCfg(entries: Readonly<Record<string, string>>): string {
  return Object.entries(entries).filter(([, value]) => value !== "")
    .map(([key, value]) => `${key}=${value}\n`).join("");
}

/** @returns The command line of Apache's server, which is installed on demand. */
export function buildApacheCommand(
  flavor: Exclude<Flavor, "zoon">,
  cfgFile: string,
  { properties, heapMb }: Pick<ServerOptions, "properties" | "heapMb">,
  isQuickStart = heapMb === undefined,
): string[] {
  const { classpath } = ensureApache(apacheVersionOf(flavor));
  const defines = Object.entries({
    "java.net.preferIPv4Stack": "true",
    // Without it, the digests of paths depend on the locale (DigestCalculator).
    "file.encoding": "UTF-8",
    // Debian's snappy has its library there, and only Debian's own Java looks there by itself.
    "java.library.path": `/usr/lib/${machine()}-linux-gnu/jni`,
    // JMX is of no use here and slows the start.
    "zookeeper.jmx.log4j.disable": "true",
    "org.slf4j.simpleLogger.showDateTime": "true",
    ...properties,
  }).map(([name, value]) => `-D${name}=${value}`);
  return [
    "java",
    `-Xmx${heapMb ?? 256}m`,
    ...isQuickStart ? quickJvmFlags : ["-XX:+UseSerialGC"],
    ...defines,
    "-cp",
    classpath,
    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
    cfgFile,
  ];
}

/** @returns The path of the file. */
function writeZooCfg(
  dataDir: string,
  port: number,
  { flavor = "zoon", cfg, properties }: ServerOptions,
): string {
  mkdirSync(dataDir, { recursive: true });
  const file = join(dataDir, "zoo.cfg");
  const entries = { ...defaultCfg, dataDir, clientPort: String(port), ...cfg };
  writeFileSync(file, formatZooCfg(flavor === "zoon" ? { ...entries, ...properties } : entries));
  return file;
}

async function waitForApache(
  server: RunningProcess,
  target: { host: string; port: number },
  maxMs?: number,
): Promise<void> {
  let serves = false;
  await server.until("Apache to serve", async () => {
    // Apache never answers a word that arrives while it starts, so the next word does not wait.
    const answered = fourLetterWord(target, "srvr", 2000)
      .then((answer) => serves ||= answer.includes("Mode:"), () => {});
    await Promise.race([answered, Bun.sleep(100)]);
    return serves;
  }, maxMs);
}
