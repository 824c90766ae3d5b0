/**
 * Ensembles of real servers for tests and benchmarks. Each member is Zoon's or Apache's, and may continue as
 * the other.
 */
import { join } from "node:path";
import {
  LocalEnsemble,
  type LocalEnsembleOptions,
  type ServerPlan,
} from "../../local_ensemble/local_ensemble.ts";
import { type Cfg, LocalServer, type Mode, type ServerPlace } from "../../local_ensemble/local_server.ts";
import { buildApacheCommand, type Flavor } from "./server.ts";
import { until } from "./wait.ts";
import { zoonBinary } from "./zoon.ts";
import { superCfg } from "../interop/tree_dump.ts";

/** Environment variable with the path of another Zoon than `dist/zoon`. */
export const binaryVariable = "ZOON_INTEROP_BINARY";

/** Short sessions, and timeouts that a busy machine with several JVMs can keep. */
export const testCfg = {
  tickTime: "500",
  initLimit: "20",
  syncLimit: "6",
  silentLeaderMs: "2000",
  preAllocSize: "64",
  maxSessionTimeout: "3600000",
  extendedTypesEnabled: "true",
  ...superCfg,
};

/** @returns The limits of Apache's sample zoo.cfg. */
export function sampleCfg(tickMs = 2000): Cfg {
  return { tickTime: String(tickMs), initLimit: "10", syncLimit: "5" };
}

/** Zoon reads these keys from zoo.cfg. Apache's server needs them as system properties. */
const systemProperty = /^(java|zookeeper|znode)\./;
/** A server that has not ended this long after SIGTERM is killed, ms. */
const stopMsMax = 15_000;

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
  /** Apache 3.8.0 sleeps through a commit now and then until it is asked again (CommitProcessor.run). */
  readonly pingEveryMs = 200;
  /** What it runs from its next start on. */
  flavor: Flavor;
  binary: string;
  readonly #options: EnsembleOptions;

  constructor(place: ServerPlace, flavor: Flavor, options: EnsembleOptions) {
    super(place, {
      command: () => this.#command(),
      hasInput: options.flags?.includes("--faults-by-stdin"),
      onEnd: (how, sent) => sent ?? this.#died(how),
    });
    this.flavor = flavor;
    this.binary = options.binary ?? process.env[binaryVariable] ?? zoonBinary;
    this.#options = options;
  }

  override get label(): string {
    return `${this.id} (${this.flavor})`;
  }

  /** Where its txn logs, snapshots and epochs are. */
  get versionDir(): string {
    return join(this.dataDir, "version-2");
  }

  kill(): Promise<void> {
    return this.end();
  }

  override async stop(graceMs = stopMsMax): Promise<boolean> {
    const isInTime = await super.stop(graceMs);
    if (!isInTime) this.#died(`does not end within ${graceMs} ms of SIGTERM`);
    return isInTime;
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

  #command(): string[] {
    const { flags = [], heapMb } = this.#options;
    if (this.flavor === "zoon") return [this.binary, "server", this.zooCfg, ...flags];
    const quickJvm = heapMb === undefined;
    const properties = {
      ...Object.fromEntries(Object.entries(this.cfg).filter(([key]) => systemProperty.test(key))),
      // Makes a leader log how it synchronizes a learner.
      ...quickJvm &&
        { "org.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler": "debug" },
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
export function createEnsemble(
  specs: readonly MemberSpec[],
  options: EnsembleOptions = {},
): Promise<Ensemble> {
  const cfg = { "admin.enableServer": "false", ...options.base ?? testCfg, ...options.cfg };
  return LocalEnsemble.create(specs.map((spec) => planOf(spec, options)), { ...options, cfg });
}

/** Starts an ensemble without data, the last member first, so that it leads. @returns That member. */
export async function startLedByLast(ensemble: Ensemble): Promise<Member> {
  const last = ensemble.members.at(-1)!;
  last.start();
  await last.logs(isLooking);
  const leader = await ensemble.start();
  if (leader !== last) throw new Error(`Server ${leader.label} leads, and not ${last.label}`);
  return last;
}

/** What a server logs when it looks for a leader. */
export const isLooking = /LOOKING|looking for a leader/;
