/**
 * A load from a stock client that runs while servers are stopped and started, and the check that no
 * acknowledged write is lost.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { type ApacheVersion, apacheVersions, ensureApache } from "./apache_install.ts";
import { type RunningProcess, startProcess } from "../kit/processes/process.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { javaProgram, pythonProgram } from "./client_programs.ts";
import type { TreeDump } from "./tree_dump.ts";

/** A line of the journal; `python/ensemble_load.py` says what each kind holds. */
export interface JournalLine {
  kind: "session" | "state" | "created" | "set" | "deleted" | "unknown" | "violation";
  client: string;
  /** Milliseconds since 1970. */
  t: number;
  session?: string;
  state?: string;
  path?: string;
  data?: string;
  version?: number;
  zxid?: number;
  op?: string;
  what?: string;
}

/** Figures of a load that has ended. */
export interface LoadFigures {
  sessions: number;
  acknowledged: number;
  /** Requests whose connection ended before an answer came. */
  unknown: number;
  /** Times that a client lost its connection. */
  reconnects: number;
  /** Longest time without an acknowledged write, of any client, in ms. */
  longestGapMs: number;
}

/** Whose client the load is: Debian's kazoo, or Apache's own of either release. */
export type StockClient = "kazoo" | `java-${ApacheVersion}`;

/** Names of all {@linkcode StockClient}s, for flags. */
export const stockClients: readonly StockClient[] = [
  "kazoo",
  ...apacheVersions.map((each) => `java-${each}` as const),
];

function buildCommand(client: StockClient, flags: readonly string[]): string[] {
  if (client === "kazoo") return [...pythonProgram("ensemble_load.py"), ...flags];
  const { classpath } = ensureApache(client.slice("java-".length) as ApacheVersion);
  const quiet = ["-Xmx128m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"];
  return javaProgram("EnsembleLoad", classpath).toSpliced(1, 0, ...quiet, ...flags);
}

/** The longest wait for the load, ms. */
const waitMaxMs = 180_000;

/** A running load. */
export class StockLoad implements Disposable {
  readonly #journal = makeTempPath("journal");
  readonly #process: RunningProcess;
  /** How much of the journal has been counted, in bytes, and what it held. */
  #countedBytes = 0;
  #acknowledged = 0;

  private constructor(command: readonly string[]) {
    writeFileSync(this.#journal, "");
    this.#process = startProcess([...command, this.#journal], { keepsInputOpen: true });
  }

  /**
   * Starts a load and waits until all its clients have written.
   *
   * @param flags For the JVM, or for ensemble_load.py.
   */
  static async start(
    connectString: string,
    client: StockClient = "kazoo",
    flags: readonly string[] = [],
  ): Promise<StockLoad> {
    const load = new StockLoad([...buildCommand(client, flags), connectString]);
    await load.#until("the load to be ready", () => load.#process.out.includes("ready\n"));
    return load;
  }

  /** Waits until no request is in flight. None is sent until {@linkcode resume}. */
  pause(): Promise<void> {
    return this.#command("pause", "quiet");
  }

  resume(): void {
    this.#process.child.stdin!.write("resume\n");
  }

  /** Waits until `count` more writes have been acknowledged. */
  async progress(count: number): Promise<void> {
    const goal = await this.#countWrites() + count;
    await this.#until(`${count} more writes`, async () => await this.#countWrites() >= goal);
  }

  /** The journal so far. */
  lines(): JournalLine[] {
    return parseJournal(readFileSync(this.#journal, "utf8"));
  }

  /** Lets every client check its znodes and watches, closes the sessions and returns the whole journal. */
  async finish(): Promise<JournalLine[]> {
    await this.#command("finish", "done");
    return this.lines();
  }

  [Symbol.dispose](): void {
    this.#process.signal("SIGKILL");
  }

  /** Reads what the journal has gained. @returns The number of all acknowledged writes. */
  async #countWrites(): Promise<number> {
    const gained = Buffer.from(await Bun.file(this.#journal).slice(this.#countedBytes).arrayBuffer());
    const whole = gained.subarray(0, gained.lastIndexOf("\n") + 1);
    this.#countedBytes += whole.length;
    return this.#acknowledged += parseJournal(whole.toString()).filter(isAcknowledged).length;
  }

  async #command(word: string, answer: string): Promise<void> {
    const { out, child } = this.#process;
    child.stdin!.write(`${word}\n`);
    await this.#until(`the load to ${word}`, () => this.#process.out.includes(`${answer}\n`, out.length));
  }

  async #until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    await this.#process.until(what, isDone, waitMaxMs).catch((error: Error) => {
      error.message += `\nThe end of its journal:\n${readFileSync(this.#journal, "utf8").slice(-2000)}`;
      throw error;
    });
  }
}

/** Leaves out a last line that is not complete yet. */
function parseJournal(text: string): JournalLine[] {
  return text.split("\n").slice(0, -1).map((line) => JSON.parse(line) as JournalLine);
}

function isAcknowledged(line: JournalLine): boolean {
  return line.kind === "created" || line.kind === "set" || line.kind === "deleted";
}

/** Counts and times of a journal. */
export function figuresOf(journal: JournalLine[]): LoadFigures {
  const times = journal.filter(isAcknowledged).map((line) => line.t).sort((a, b) => a - b);
  return {
    sessions: journal.filter((line) => line.kind === "session").length,
    acknowledged: times.length,
    unknown: journal.filter((line) => line.kind === "unknown").length,
    reconnects: journal.filter((line) => line.kind === "state" && line.state === "SUSPENDED").length,
    longestGapMs: times.reduce((longest, t, i) => i === 0 ? 0 : Math.max(longest, t - times[i - 1]), 0),
  };
}

/**
 * Compares a tree with the replies that a load got. No request may be in flight.
 *
 * @returns The faults, in words.
 */
export function brokenPromises(journal: JournalLine[], tree: TreeDump): string[] {
  const broken = journal.filter((line) => line.kind === "violation")
    .map((line) => `${line.client}: ${line.what}`);
  const textAt = (path: string) => Buffer.from(tree[path]?.data ?? "", "hex").toString("utf8");

  const deleted = new Set<string>(), perhapsDeleted = new Set<string>();
  const perhapsCreated = new Set<string>(), created = new Map<string, string>();
  const counters = new Map<string, number>();
  for (const line of journal) {
    if (line.kind === "deleted") deleted.add(line.path!);
    else if (line.kind === "unknown" && line.op === "delete") perhapsDeleted.add(line.path!);
    else if (line.kind === "unknown" && line.op === "create") perhapsCreated.add(line.data!);
    else if (line.kind === "set") counters.set(line.path!, line.version!);
    else if (line.kind === "created") {
      if (created.has(line.path!)) broken.push(`${line.path} was acknowledged twice`);
      created.set(line.path!, line.data!);
    }
  }
  for (const line of journal.filter((one) => one.kind === "created")) {
    const path = line.path!;
    if (deleted.has(path)) {
      if (path in tree) broken.push(`${path} was deleted and is there`);
    } else if (!(path in tree)) {
      if (!perhapsDeleted.has(path)) broken.push(`${path} was acknowledged and is not there`);
    } else {
      if (textAt(path) !== line.data) broken.push(`${path} holds ${textAt(path)}, not ${line.data}`);
      if (tree[path].stat.czxid !== String(line.zxid)) {
        broken.push(`${path} was acknowledged with czxid ${line.zxid} and has ${tree[path].stat.czxid}`);
      }
    }
  }
  for (const [path, version] of counters) {
    if (Number(tree[path]?.stat.version ?? -1) < version) {
      broken.push(`${path} was acknowledged in version ${version} and is in ${tree[path]?.stat.version}`);
    }
  }
  const twice = new Map<string, string>();
  for (const path of Object.keys(tree).filter((one) => /^\/load\/w\d+\/(item|burst\/b)-/.test(one))) {
    const data = textAt(path);
    if (!created.has(path) && !perhapsCreated.has(data)) {
      broken.push(`${path} exists, and no client created it`);
    }
    const other = twice.get(data);
    if (other !== undefined) broken.push(`${data} stands in ${other} and in ${path}`);
    twice.set(data, path);
  }
  return broken;
}
