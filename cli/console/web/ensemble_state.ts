/** Tracks the servers' state in the page, and describes that state in words. */
import type { EnsembleView, ServerAction, ServerView } from "../ensemble_messages.ts";

const samplesMax = 180;
const probesMax = 720;

export const nothingKnown: EnsembleView = { servers: [], quorum: null, probes: [], happenings: [] };

/** @returns The new state, including the earlier samples. */
export function applyUpdate(before: EnsembleView, next: EnsembleView): EnsembleView {
  const samplesOf = new Map(before.servers.map(({ server, samples }) => [server, samples]));
  const firstMs = next.probes[0]?.atMs ?? Infinity;
  return {
    ...next,
    servers: next.servers.map((server) => {
      const old = samplesOf.get(server.server) ?? [];
      const lastMs = old.at(-1)?.atMs ?? 0;
      const fresh = server.samples.filter(({ atMs }) => atMs > lastMs);
      return { ...server, samples: [...old, ...fresh].slice(-samplesMax) };
    }),
    probes: [
      ...before.probes.filter(({ atMs, result }) => atMs < firstMs && result !== "waiting"),
      ...next.probes,
    ].slice(-probesMax),
  };
}

const serving: ReadonlySet<string> = new Set(["leader", "follower", "observer", "standalone", "read-only"]);

export function isServing({ state }: ServerView): boolean {
  return serving.has(state);
}

/**
 * @returns Whether the newest request that needs a quorum was answered. A quorum may exist that the page does
 *   not see.
 */
export function areClientsServed({ probes }: EnsembleView): boolean {
  return probes.at(-1)?.result === "answered";
}

interface Summary {
  readonly text: string;
  readonly tone: string;
}

/** @returns A short summary of the ensemble's state. */
export function summarizeEnsemble(ensemble: EnsembleView): Summary {
  const roles = summarizeRoles(ensemble);
  const differs = ensemble.servers.some(({ mismatch }) => mismatch);
  return differs ? { text: `${roles.text} · digest mismatch`, tone: "bad" } : roles;
}

function summarizeRoles(ensemble: EnsembleView): Summary {
  const { servers } = ensemble;
  if (servers.length === 0 || servers.some(({ state }) => state === "not asked yet")) {
    return { text: "…", tone: "" };
  }
  const leader = servers.find(({ state }) => state === "leader" || state === "standalone");
  const up = servers.filter(isServing).length;
  if (leader === undefined) {
    if (servers.every(({ state }) => state === "unreachable")) {
      return { text: "No server answers", tone: "bad" };
    }
    const rest = `${up} of ${servers.length} serving`;
    return areClientsServed(ensemble)
      ? { text: `Leader unknown · ${rest}`, tone: "warn" }
      : { text: `No leader · ${rest}`, tone: "bad" };
  }
  const isWell = up === servers.length && !servers.some(({ sickness }) => sickness);
  const tone = isWell ? "good" : "warn";
  if (leader.state === "standalone") return { text: `${leader.server} is standalone`, tone };
  return { text: `${formatServerName(leader)} leads · ${up} of ${servers.length} serving`, tone };
}

/** @returns A description of the quorum's current state. */
export function describeQuorum(ensemble: EnsembleView): string {
  const { servers, quorum } = ensemble;
  if (quorum === null) return "";
  const { voters, needed } = quorum;
  const together = countActiveVoters(servers);
  if (voters === 1) return "There is only one voter. Three voters would survive the loss of one.";
  const rule = `A quorum needs ${needed} of ${voters} voters`;
  const spare = together - needed;
  if (spare < 0) {
    return areClientsServed(ensemble)
      ? `${rule}. There is a quorum, but the console cannot reach all of its servers. Name them with -s.`
      : `${rule} that can reach each other. There is no quorum, so no clients are served.`;
  }
  return `${rule}. ${together} are active: ${["no", "one"][spare] ?? spare} more may fail.`;
}

/**
 * @returns The times at which a new epoch was first seen. A leader that only stood still for a while keeps
 *   its epoch, and one that is elected again between two samples gets a new one.
 */
export function findEpochStarts(servers: readonly Pick<ServerView, "samples">[]): number[] {
  const all = servers.flatMap(({ samples }) => samples).toSorted((one, other) => one.atMs - other.atMs);
  // The epoch in a server's first sample began before sampling did, so it is not marked.
  let newest = Math.max(-1, ...servers.map(({ samples }) => samples[0]?.epoch ?? -1));
  const times: number[] = [];
  for (const { atMs, state, epoch } of all) {
    if (epoch === null || epoch <= newest || state === "standalone") continue;
    if (newest >= 0 || all.some((before) => before.atMs < atMs && before.state === "looking")) {
      times.push(atMs);
    }
    newest = epoch;
  }
  return times;
}

/** @returns The number of servers that are leading or following. Observers have a separate state. */
export function countActiveVoters(servers: readonly ServerView[]): number {
  return servers.filter(({ state }) => state === "leader" || state === "follower").length;
}

export function formatServerName({ server, localId }: ServerView): string {
  return localId === null ? server : `Server ${localId}`;
}

/** @returns The name of a CSS class. */
export function chooseStateTone(state: string): string {
  if (state === "leader" || state === "standalone") return "lead";
  if (serving.has(state)) return state === "read-only" ? "warn" : "good";
  return ["looking", "paused", "starting", "unknown"].includes(state) ? "warn" : "bad";
}

/** @returns The actions that are currently available for a server of the local ensemble. */
export function listActions({ state, isCut }: ServerView): readonly ServerAction[] {
  if (state === "down") return ["start"];
  return state === "paused" ? ["resume", "kill"] : ["kill", "pause", isCut ? "heal" : "cut"];
}

export const actionHelp: Readonly<Record<ServerAction, readonly [name: string, help: string]>> = {
  kill: ["Kill", "Kill the server's process (SIGKILL). Its data is kept."],
  pause: ["Pause", "Freeze the server's process (SIGSTOP): connections stay open, but get no replies."],
  resume: ["Resume", "Let the frozen process continue."],
  start: ["Start", "Restart the server with its existing data."],
  cut: ["Cut off", "Isolate the server from the other servers. Clients can still reach it."],
  heal: ["Connect", "Reconnect the server to the other servers."],
};
