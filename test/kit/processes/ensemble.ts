/**
 * Ensembles of real servers for tests and benchmarks. Each member is Zoon's or Apache's, and may continue as
 * the other.
 */
import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "../../../src/base/log.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import {
  LocalEnsemble,
  type LocalEnsembleOptions,
  type ServerPlan,
} from "../../../src/local_ensemble/local_ensemble.ts";
import {
  type Cfg,
  LocalServer,
  type Mode,
  type ServerPlace,
} from "../../../src/local_ensemble/local_server.ts";
import { epochOf } from "../../../src/protocol/zxid.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { onCleanUp } from "../runner/clean_up.ts";
import { buildApacheCommand, type Flavor } from "./server.ts";
import { makeTempDir } from "./temporary.ts";
import { until, untilMaxMs } from "../wait.ts";
import { reportToWatchdog } from "../runner/watchdog.ts";
import { patientMs, zoonBinary } from "./zoon.ts";
import { superCfg } from "../../interop/tree_dump.ts";

/** Environment variable with the path of another Zoon than `dist/zoon`. */
export const binaryVariable = "ZOON_INTEROP_BINARY";

/**
 * Sessions can be short, but no server gives up a peer that is only slow. So the leader changes only when a
 * test ends it. A test that pauses or cuts off a server sets shorter limits.
 */
export const testCfg = {
  tickTime: "500",
  initLimit: "20",
  syncLimit: "60",
  silentLeaderMs: patientMs,
  preAllocSize: "64",
  maxSessionTimeout: "3600000",
  extendedTypesEnabled: "true",
  ...superCfg,
};

/** Clients keep their connections through an election for as long as their session timeouts allow. */
export const holdingCfg = { holdClientsMs: "60000" };

/** @returns The limits of Apache's sample zoo.cfg. */
export function sampleCfg(tickMs = 2000): Cfg {
  return { tickTime: String(tickMs), initLimit: "10", syncLimit: "5" };
}

/** Zoon reads these keys from zoo.cfg. Apache's server needs them as system properties. */
const systemProperty = /^(file|java|zookeeper|znode)\./;
const apacheLogLevels = {
  // A leader logs how it synchronizes a learner.
  "org.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler": "debug",
  // A line for each `srvr` would fill the end of the log, which a failed test prints.
  "org.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn": "warn",
  "org.slf4j.simpleLogger.log.org.apache.zookeeper.server.NettyServerCnxn": "warn",
};
/** A server that has not ended this long after SIGTERM is killed, ms. */
const stopMsMax = untilMaxMs;
/** How often {@linkcode startLedBy} lets the servers elect. */
const electionsMax = 10;

/** A flavor alone makes a voter. */
export type MemberSpec = Flavor | { readonly flavor: Flavor; readonly isObserver: boolean };

/** Options of {@linkcode createEnsemble}. */
export interface EnsembleOptions extends LocalEnsembleOptions {
  /** The keys that `cfg` adds to (default: {@linkcode testCfg}). */
  readonly base?: Cfg;
  /** Zoon's executable. */
  readonly binary?: string;
  /** More flags of `zoon server`. */
  readonly flags?: readonly string[];
  /** Apache's servers get this heap, and run at full speed. By default they are small and start quickly. */
  readonly heapMb?: number;
  /** Called if a server ends by itself, or not at SIGTERM. */
  readonly onDeath?: (what: string) => void;
}

/** One server of an ensemble, running or not. */
export class Member extends LocalServer {
  /** A session that does not ping must outlast its test. */
  readonly sessionTimeoutMs = 3_600_000;
  /** What it runs from its next start on. */
  flavor: Flavor;
  binary: string;
  readonly #options: EnsembleOptions;
  #dropFromWatchdog: (() => void) | undefined;

  constructor(place: ServerPlace, flavor: Flavor, options: EnsembleOptions) {
    super(place, {
      command: () => this.#command(),
      hasInput: options.flags?.includes("--faults-by-stdin"),
      onEnd: (how, sent) => {
        this.#dropFromWatchdog?.();
        if (sent === undefined) this.#died(how);
      },
    });
    this.flavor = flavor;
    this.binary = options.binary ?? process.env[binaryVariable] ?? zoonBinary;
    this.#options = options;
  }

  /**
   * Apache 3.8.0 sleeps through a commit now and then until it is asked again (CommitProcessor.run). At any
   * other server, pings would hide a stall.
   */
  get pingEveryMs(): number | undefined {
    return this.flavor === "apache-3.8" ? 200 : undefined;
  }

  override get label(): string {
    return `${this.id} (${this.flavor})`;
  }

  /** Where its txn logs, snapshots and epochs are. */
  get versionDir(): string {
    return join(this.dataDir, "version-2");
  }

  override start(): void {
    if (!this.isRunning) this.#finishEpochChange();
    super.start();
    if (this.pid !== undefined) this.#dropFromWatchdog = reportToWatchdog(this.pid);
  }

  kill(): Promise<void> {
    return this.end();
  }

  override async stop(graceMs = stopMsMax): Promise<boolean> {
    const isInTime = await super.stop(graceMs);
    if (!isInTime) this.#died(`does not end within ${graceMs} ms of SIGTERM`);
    return isInTime;
  }

  /** The default wait is long, because "" must not mean that the machine is busy. */
  override word(word: string, timeoutMs = 20_000): Promise<string> {
    return super.word(word, timeoutMs);
  }

  /** Waits until it serves. @param mode As what (default: anything). */
  serves(mode?: Mode): Promise<Mode> {
    return until(`server ${this.label} to serve as ${mode ?? "anything"}`, async () => {
      const now = await this.mode();
      if (!this.isRunning) throw new Error(`Server ${this.label} has ended`);
      return mode === undefined || now === mode ? now : undefined;
    });
  }

  /** Waits until it does not serve. */
  ceases(): Promise<true> {
    return until(`server ${this.label} to stop serving`, async () => await this.mode() ? undefined : true);
  }

  /** Waits until its log since the last start has a match. */
  logs(pattern: RegExp): Promise<RegExpExecArray> {
    return until(`server ${this.label} to log ${pattern}`, () => pattern.exec(this.log()) ?? undefined);
  }

  /** @returns A value of `mntr`; undefined if there is no such line. */
  async metric(name: string): Promise<string | undefined> {
    return new RegExp(`^zk_${name}\t(.*)$`, "m").exec(await this.word("mntr"))?.[1];
  }

  #died(how: string): void {
    this.#options.onDeath?.(`server ${this.id} ${how}`);
  }

  /** Apache 3.10 does not start if it was killed before it had renamed the snapshot of its leader. */
  #removeUnfinishedSnapshots(): void {
    for (const path of globSync("version-2/snapshot.*.tmp", { cwd: this.dataDir })) {
      rmSync(join(this.dataDir, path));
    }
  }

  /**
   * Apache 3.9 and 3.10 do not start if they were killed after they had logged txns of their leader's epoch,
   * and before they had written that epoch. Their logs have all earlier txns, so no data changes.
   */
  #finishEpochChange(): void {
    if (this.flavor !== "apache-3.9" && this.flavor !== "apache-3.10") return;
    const log = this.log();
    if (log.lastIndexOf("Learner received NEWLEADER") <= log.lastIndexOf("Set the current epoch")) return;
    const [directory, file] = [this.versionDir, join(this.versionDir, "currentEpoch")];
    if (!existsSync(file)) return;
    const fromZxid = listByZxid(nodeDisk, directory, "log").at(-1)?.zxid ?? 0;
    using reader = new LogReader({ disk: nodeDisk, directory, fromZxid, logger: silentLogger });
    let epoch = 0;
    while (reader.next()) epoch = epochOf(reader.zxid);
    if (epoch > parseInt(readFileSync(file, "utf8"))) writeFileSync(file, String(epoch));
  }

  #command(): string[] {
    const { flags = [], heapMb } = this.#options;
    if (this.flavor === "zoon") return [this.binary, "server", this.zooCfg, ...flags];
    this.#removeUnfinishedSnapshots();
    const quickJvm = heapMb === undefined;
    const properties = {
      ...Object.fromEntries(Object.entries(this.cfg).filter(([key]) => systemProperty.test(key))),
      ...quickJvm && apacheLogLevels,
    };
    return buildApacheCommand(this.flavor, this.zooCfg, { properties, heapMb: heapMb ?? 128 }, quickJvm);
  }
}

/** An ensemble of {@linkcode Member}s. */
export type Ensemble = LocalEnsemble<Member>;

/** @returns What makes a member. */
export function planOf(spec: MemberSpec, options: EnsembleOptions = {}): ServerPlan<Member> {
  const { flavor, isObserver } = typeof spec === "string" ? { flavor: spec, isObserver: false } : spec;
  return { isObserver, make: (place) => new Member(place, flavor, options) };
}

/** @returns Servers of one flavor. The last `observers` of them have no vote. */
export function alike(flavor: Flavor, size = 3, observers = 0): MemberSpec[] {
  return Array.from({ length: size }, (_, index) => ({ flavor, isObserver: index >= size - observers }));
}

/** Prepares servers with the ids 1, 2 and so on. Starts none of them. */
export async function createEnsemble(
  specs: readonly MemberSpec[],
  options: EnsembleOptions = {},
): Promise<Ensemble> {
  const cfg = { "admin.enableServer": "false", ...options.base ?? testCfg, ...options.cfg };
  const plans = specs.map((spec) => planOf(spec, options));
  const ensemble = await LocalEnsemble.create(plans, {
    ...options,
    cfg,
    settleMaxMs: untilMaxMs,
    dir: options.dir ?? makeTempDir(),
  });
  onCleanUp(() => void ensemble.destroy());
  return ensemble;
}

/** Prepares servers for `use`, and kills them afterwards. A failure prints the ends of their logs. */
export async function withEnsemble<T>(
  specs: readonly MemberSpec[],
  options: EnsembleOptions,
  use: (ensemble: Ensemble) => Promise<T>,
): Promise<T> {
  await using ensemble = await createEnsemble(specs, options);
  try {
    return await use(ensemble);
  } catch (error) {
    console.error(await ensemble.describe());
    throw error;
  }
}

/**
 * Starts the members that do not run, and goes on until a certain one leads.
 *
 * That member first starts with just enough others for a quorum, so nobody wins without its vote. If another
 * wins all the same, or leads already, all are killed and start again.
 *
 * @param leaderId With equal txns the highest id wins, so enough of `ids` must be lower.
 * @param ids The members that run afterwards (default: all).
 * @returns The leader.
 */
export async function startLedBy(ensemble: Ensemble, leaderId: number, ids = ensemble.ids): Promise<Member> {
  const wanted = ensemble.member(leaderId);
  const voters = ensemble.members.filter(({ isObserver }) => !isObserver).map(({ id }) => id);
  const electors = voters.filter((id) => id !== leaderId && ids.includes(id)).slice(0, voters.length >> 1);
  for (let election = 0; election < electionsMax; election++) {
    if (await ensemble.start(leaderId, ...electors) === wanted && await ensemble.start(...ids) === wanted) {
      return wanted;
    }
    await Promise.all(ensemble.running.map((member) => member.kill()));
  }
  throw new Error(`Server ${wanted.label} has lost ${electionsMax} elections\n${await ensemble.describe()}`);
}

/** What a server logs when it looks for a leader. */
export const isLooking = /LOOKING|looking for a leader/;

/** What a server logs if it cannot read its files. It then serves from older files or the leader's data. */
export const hasUnusableFiles = /damaged|cannot be (?:trusted|used)|lost the history|forgotten an epoch/;
