import { defaults } from "../../src/config/ensemble_config.ts";
import type { Mix } from "./clients/workload.ts";
import { Chance } from "../kit/memory/chance.ts";

/** Kinds of faults, as a rate for each simulated minute. */
export const faultKinds = [
  "cut",
  "cutOneWay",
  "partition",
  "partitionOneWay",
  "isolate",
  "leaderReturns",
  "slowLink",
  "reset",
  "garbage",
  "pause",
  "clockStep",
  "kill",
  "powerCut",
  "blackout",
  "crashInCall",
  "stop",
  "failSync",
  "failWrite",
  "fullDisk",
  "reconfig",
  "clientPause",
  "noQuorum",
  "killWorker",
  "pauseWorker",
  "failHandshakes",
  "damageDisk",
  "failRead",
  "hangSync",
  "handOver",
  "busy",
  "lateWrites",
  "resetQuorumLink",
  "slowDisk",
  "crowd",
  "badMemory",
  "deleteFiles",
  "lostAck",
  "stallQuorum",
  "endHeldSession",
] as const;

/** One of {@link faultKinds}. */
export type FaultKind = (typeof faultKinds)[number];

/** Kinds that make sense in some runs only. */
const specialKinds: ReadonlySet<FaultKind> = new Set([
  "noQuorum",
  "killWorker",
  "pauseWorker",
  "failHandshakes",
  "damageDisk",
  "failRead",
  "hangSync",
  "handOver",
  "busy",
  "lateWrites",
  "resetQuorumLink",
  "slowDisk",
  "crowd",
  "badMemory",
  "deleteFiles",
  "lostAck",
  "stallQuorum",
  "endHeldSession",
]);

/** How often each kind happens in a run in which nothing fails. */
export const noFaults = Object.fromEntries(faultKinds.map((kind) => [kind, 0])) as Readonly<
  Record<FaultKind, number>
>;

/** All that the seed of a run decides. Times are virtual ms. */
export interface Parameters {
  readonly seed: number;
  readonly voters: number;
  readonly observers: number;
  /** Voters in three groups with weights instead of a plain majority. */
  readonly hierarchical: boolean;
  readonly tickMs: number;
  readonly initLimit: number;
  readonly syncLimit: number;
  readonly latencyMs: number;
  readonly jitterMs: number;
  readonly windowBytes: number;
  readonly splitChance: number;
  readonly dripChance: number;
  readonly ghostChance: number;
  readonly noNameChance: number;
  readonly turnMsMax: number;
  /** Largest error of a machine's clock, as a share. */
  readonly clockSpread: number;
  readonly syncMs: number;
  readonly slowSyncChance: number;
  /** Power cuts may lose any sectors of what was not synced, not only its end. */
  readonly sectorLoss: boolean;
  readonly snapCount: number;
  readonly preAllocKb: number;
  readonly committedTxnsKept: number;
  readonly snapshotSizeFactor: number;
  readonly purgeEveryMs: number;
  /** The size that each disk reports; 0 for none. A small one brings early snapshots and purges. */
  readonly volumeKb: number;
  readonly clients: number;
  readonly thinkMs: number;
  readonly depth: number;
  readonly sessionTicks: number;
  readonly registers: number;
  readonly names: number;
  readonly mix: Mix;
  readonly closeChance: number;
  readonly abandonChance: number;
  readonly moveChance: number;
  /** Duration of the faults. */
  readonly chaosMs: number;
  readonly faultMs: number;
  readonly faults: Readonly<Record<FaultKind, number>>;
  /** No faults, no very slow fsync, and enough zxids: leaders must keep their role. */
  readonly isCalm: boolean;
  /** The newest counter of an epoch's zxids. */
  readonly zxidCounterMax: number;
  /** Sessions are local until they create an ephemeral. */
  readonly localSessions: boolean;
  /** Servers without a leader are read-only, and some clients accept that. */
  readonly readOnlyMode: boolean;
  /** Processes beside the main one that servers have; and how many servers, the first ones. */
  readonly workers: number;
  readonly serversWithWorkers: number;
  /**
   * Steps by which servers have been made to log in to each other; every other one is a step further. 0 for
   * none.
   */
  readonly loginSteps: number;
  /** Connections between servers begin with a handshake, as with TLS. */
  readonly hasHandshakes: boolean;
  /** The last observer is no member, and is a mirror (`zoon mirror`). */
  readonly hasMirror: boolean;
  /** The key of that name; 0 for no beats. */
  readonly silentLeaderMs: number;
  /** The server that `preferredLeaders` names; 0 for none. */
  readonly preferredLeader: number;
  /** The clients rest from the healing on, until all of them have been answered. */
  readonly restsAtHealing: boolean;
  /** Keys in which a server's `zoo.cfg` differs, by its id less 1. */
  readonly ownKeys: readonly OwnKeys[];
}

type OwnKeys = Readonly<Record<string, number | string>>;

/** Changes to what the seed says. */
export type ParameterChanges = Partial<Omit<Parameters, "seed">>;

/** Draws a run's parameters from its seed; the same seed gives the same ones. */
export function drawParameters(seed: number, changes: ParameterChanges = {}): Parameters {
  const chance = new Chance(seed);
  const servers = chance.pick([3, 3, 3, 4, 5, 5, 6, 7]);
  const observers = servers > 3 ? chance.pick([0, 0, 1, 1, 2].filter((count) => servers - count >= 3)) : 0;
  const latencyMs = chance.pick([0.05, 0.2, 1, 5]);
  const jitterMs = chance.pick([0, 0.1, 1, 5]);
  // Timeouts that a healthy network cannot keep would only show that.
  const tickMs = chance.pick([50, 100, 200, 400].filter((ms) => ms >= 40 * (latencyMs + jitterMs)));
  const faults = { ...noFaults };
  // A few kinds at a time, each often or rarely: all of them together would hide what two alone bring about.
  const violence = chance.pick([0, 10, 20, 40, 80, 160]);
  for (const kind of faultKinds) {
    if (!specialKinds.has(kind) && chance.happens(0.35)) faults[kind] = violence * chance.between(0.2, 1);
  }
  const drawn = {
    seed,
    voters: servers - observers,
    observers,
    hierarchical: servers - observers >= 5 && chance.happens(0.2),
    tickMs,
    initLimit: chance.whole(4, 10),
    syncLimit: chance.whole(2, 6),
    latencyMs,
    jitterMs,
    windowBytes: chance.pick([2048, 16_384, 65_536, 262_144]),
    splitChance: chance.pick([0, 0.02, 0.3]),
    dripChance: chance.pick([0, 0, 0.05]),
    ghostChance: chance.pick([0, 0, 0.05, 0.3]),
    noNameChance: chance.pick([0, 0, 0.02, 0.2]),
    turnMsMax: chance.pick([0, 0.1, 1, 5]),
    clockSpread: chance.pick([0, 0, 0.02, 0.1]),
    syncMs: chance.pick([0.05, 0.5, 2, 8]),
    slowSyncChance: chance.pick([0, 0, 0.01, 0.05]),
    sectorLoss: chance.happens(0.2),
    snapCount: chance.pick([2, 10, 50, 300, 10_000]),
    preAllocKb: chance.pick([0, 4, 64]),
    committedTxnsKept: chance.pick([1, 5, 20, 100, 500]),
    snapshotSizeFactor: chance.pick([0.33, 0.33, -1, 1]),
    purgeEveryMs: chance.pick([0, 500, 3000]),
    clients: chance.whole(2, 6),
    thinkMs: chance.pick([5, 20, 60, 200]),
    depth: chance.whole(1, 5),
    sessionTicks: chance.whole(4, 20),
    registers: chance.whole(1, 6),
    names: chance.whole(1, 8),
    mix: drawMix(chance),
    closeChance: chance.pick([0, 0.005, 0.03]),
    abandonChance: chance.pick([0, 0.002, 0.01]),
    moveChance: chance.pick([0, 0.005, 0.03]),
    chaosMs: chance.pick([6_000, 12_000, 20_000]),
    faultMs: tickMs * chance.pick([1, 4, 12, 40]),
    faults,
  };
  // Each leadership needs some time before its zxids are used up, or followers would never find the leader.
  const leadershipMsMin = chance.pick([Infinity, Infinity, 2000, 6000]);
  const txns = Math.ceil(100 + leadershipMsMin * drawn.clients / drawn.thinkMs);
  const localSessions = chance.happens(0.25);
  const mix = { ...drawn.mix, addWatch: chance.pick([0, 0, 1, 3]) };
  const readOnlyMode = chance.happens(0.25);
  // Without it hardly any server would be without a leader for long enough.
  if (readOnlyMode) faults.noQuorum = chance.between(2, 8);
  // Sessions that one process alone knows do not go with several (`zoon server --workers`).
  const workers = localSessions ? 0 : chance.pick([0, 0, 0, 0, 1, 2]);
  if (workers > 0) {
    faults.killWorker = chance.pick([0, 10, 60]);
    faults.pauseWorker = chance.pick([0, 10, 60]);
  }
  const isCalm = chance.happens(0.05);
  const serversWithWorkers = workers === 0 ? 0 : chance.whole(1, servers);
  const loginSteps = chance.pick([0, 0, 0, 1, 2, 3]);
  const hasHandshakes = chance.happens(0.5);
  if (hasHandshakes) faults.failHandshakes = chance.pick([0, 10, 60]);
  // A member that takes a leader's data needs that leader for a while.
  if (chance.happens(0.3)) {
    faults.damageDisk = chance.pick([5, 15, 40]);
    faults.failRead = chance.pick([0, 10]);
    faults.hangSync = chance.pick([0, 10]);
    // The checker has to know which servers have the committed txns.
    faults.reconfig = 0;
  }
  // A client lists each server twice, and gives each entry an equal part of the session timeout. That must be
  // enough to open a session over the slowest links: round trips for the connection, the login and the txn,
  // and fsyncs on two disks, which may have to finish another one first.
  const roundTripMs = 2 * (1.5 * latencyMs + jitterMs + drawn.turnMsMax);
  const openingMs = (3 + loginSteps) * roundTripMs + 4 * drawn.syncMs;
  const container = chance.pick([0, 0, 3, 8]);
  const keeper = chance.pick([0, 0, 2, 6]);
  const sessionTicksMin = Math.ceil(openingMs * 2 * servers / tickMs);
  // A reconfiguration could give the mirror a vote.
  const hasMirror = observers > 0 && faults.reconfig === 0 && serversWithWorkers < servers &&
    chance.happens(0.5);
  // A healthy server must be able to keep its promise, and a few fsyncs may follow each other.
  const silentLeaderMs = Math.ceil(chance.pick([0, 1, 1, 2]) * Math.max(tickMs, 12 * drawn.syncMs));
  const preferredLeader = !isCalm && chance.happens(0.15) ? chance.whole(1, drawn.voters) : 0;
  faults.handOver = chance.pick([0, 0, 15, 60]);
  faults.busy = chance.pick([0, 0, 0, 30]);
  faults.lateWrites = chance.pick([0, 30, 150]);
  // An ordinary run holds few clients through an election. In these, many have writes in flight, and time to
  // wait.
  const holdsMuch = chance.happens(0.25);
  if (holdsMuch) faults.resetQuorumLink = chance.pick([60, 300]);
  const shortestTicks = Math.max(2, sessionTicksMin);
  const usualTicks = chance.happens(0.3) ? shortestTicks : drawn.sessionTicks;
  const ownKeys = Array.from({ length: chance.happens(0.4) ? servers : 0 }, () => ({
    silentLeaderMs: chance.pick([0, 1, 1, 2, 10]) * Math.ceil(Math.max(tickMs, 12 * drawn.syncMs)),
    syncLimit: chance.pick([2, 5, 15]),
    maxSessionTimeout: tickMs * Math.max(chance.pick([2, 20, 20]), shortestTicks),
  }));
  faults.slowDisk = chance.pick([0, 0, 15, 40]);
  const restsAtHealing = chance.happens(0.5);
  // Large values need a network that can carry them in time, and make frequent snapshots expensive.
  const fitsCrowds = drawn.windowBytes >= 16_384 && drawn.dripChance === 0 && drawn.snapCount >= 50;
  if (fitsCrowds) faults.crowd = chance.pick([0, 15, 30]);
  faults.badMemory = chance.happens(0.15) ? chance.pick([15, 60]) : 0;
  // With both, a server could lose the very files that show the other loss.
  if (faults.damageDisk === 0) faults.deleteFiles = chance.pick([0, 0, 20, 80]);
  faults.lostAck = chance.pick([0, 30, 100]);
  const volumeKb = drawn.purgeEveryMs > 0 ? chance.pick([0, 128, 1024]) : 0;
  faults.stallQuorum = chance.pick([0, 0, 2, 6]);
  // A held session that the tree lacks may also be a local one whose upgrade was lost.
  faults.endHeldSession = localSessions ? 60 : chance.pick([0, 0, 30]);
  return {
    ...drawn,
    volumeKb,
    restsAtHealing,
    depth: holdsMuch ? 5 : drawn.depth,
    sessionTicks: Math.max(holdsMuch ? 20 : usualTicks, shortestTicks),
    ownKeys: isCalm ? [] : ownKeys,
    faults: isCalm ? noFaults : faults,
    // A follower whose disk takes longer than syncLimit is dropped, as it must be.
    slowSyncChance: isCalm ? 0 : drawn.slowSyncChance,
    isCalm,
    zxidCounterMax: isCalm ? defaults.zxidCounterMax : Math.min(defaults.zxidCounterMax, txns),
    localSessions,
    mix: { ...mix, container, keeper },
    readOnlyMode,
    workers,
    serversWithWorkers,
    loginSteps,
    hasHandshakes,
    hasMirror,
    silentLeaderMs,
    preferredLeader,
    ...changes,
  };
}

function drawMix(chance: Chance): Omit<Mix, "addWatch" | "container" | "keeper"> {
  const share = () => chance.pick([0, 1, 1, 3, 8]);
  return {
    setData: 1 + share(),
    compareAndSet: 1 + share(),
    read: 1 + share(),
    watch: share(),
    create: share(),
    createEphemeral: share(),
    createSequential: chance.pick([0, 0, 1]),
    delete: share(),
    multi: chance.pick([0, 1, 3]),
    sync: chance.pick([0, 0, 1, 4]),
  };
}

/** @returns The parameters in a few lines, without those that are off. */
export function parametersText(parameters: Parameters): string {
  const { seed: _seed, faults, mix, ownKeys, ...rest } = parameters;
  const list = (values: object) =>
    Object.entries(values).filter(([, value]) => value !== 0 && value !== false).map(([name, value]) =>
      `${name}=${typeof value === "number" ? Math.round(value * 1000) / 1000 : value}`
    ).join(" ");
  const own = ownKeys.map((keys, at) => `\n  server ${at + 1}: ${list(keys)}`).join("");
  return `  ${list(rest)}${own}\n  clients do: ${list(mix)}\n  faults a minute: ${list(faults) || "none"}`;
}
