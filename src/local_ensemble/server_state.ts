/** The states in which `zoon ensemble` sees its servers. */

export const localServerStates = [
  /** The process is running, but is not listening for clients yet. */
  "starting",
  /** The server is looking for a leader or catching up with one, and serves no clients. */
  "looking",
  "leader",
  "follower",
  "observer",
  "standalone",
  "read-only",
  /** The server accepts connections, but does not answer. */
  "silent",
  /** The process is frozen (SIGSTOP). */
  "paused",
  /** There is no process. */
  "down",
] as const;

export type LocalServerState = typeof localServerStates[number];

export interface ServerWithState {
  readonly id: number;
  readonly state: LocalServerState;
  readonly zxid: string | null;
}

/** @returns True if a server in this state orders writes: it is the leader, or standalone. */
export function isLeading(state: LocalServerState): boolean {
  return state === "leader" || state === "standalone";
}

/** @returns True if a server in this state takes writes from its clients. */
export function servesWrites(state: LocalServerState): boolean {
  return isLeading(state) || state === "follower" || state === "observer";
}

export function isServing(state: LocalServerState): boolean {
  return servesWrites(state) || state === "read-only";
}

/**
 * @returns The id of the leader; undefined if there is none. One that was just deposed may not know it yet,
 *   and has an older zxid.
 */
export function findLeaderId(servers: readonly ServerWithState[]): number | undefined {
  return servers.filter(({ state }) => isLeading(state)).sort((a, b) => Number(b.zxid) - Number(a.zxid))[0]
    ?.id;
}
