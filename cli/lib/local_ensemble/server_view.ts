import { z } from "zod";

export const localServerState = z.enum([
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
]);

export type LocalServerState = z.infer<typeof localServerState>;

/** The shape of {@link LocalServerView}, which the launcher sends to other terminals. */
export const localServerView = z.object({
  id: z.number(),
  role: z.enum(["participant", "observer"]),
  state: localServerState,
  /** Why the server is down; null while it runs. */
  reason: z.string().nullable(),
  pid: z.number().nullable(),
  /** Address for clients, `host:port`. */
  client: z.string(),
  quorumPort: z.number(),
  electionPort: z.number(),
  /** The last known zxid, in hexadecimal with `0x`. */
  zxid: z.string().nullable(),
  connections: z.number().nullable(),
  rssBytes: z.number().nullable(),
  /** True while the server is cut off from the other servers. */
  isCut: z.boolean().default(false),
  /** The delay that a slow disk adds to each fsync; 0 if the disk is not slow. */
  fsyncDelayMs: z.number().default(0),
  log: z.string(),
});

/** The state and statistics of a server. */
export type LocalServerView = Readonly<z.infer<typeof localServerView>>;

/** States in which a server serves clients. */
const serving: ReadonlySet<LocalServerState> = new Set([
  "leader",
  "follower",
  "observer",
  "standalone",
  "read-only",
]);

export function isServing(state: LocalServerState): boolean {
  return serving.has(state);
}

/** @returns True if a server in this state orders writes: it is the leader, or standalone. */
export function isLeading(state: LocalServerState): boolean {
  return state === "leader" || state === "standalone";
}

/**
 * @returns The id of the leader; undefined if there is none. One that was just deposed may not know it yet,
 *   and has an older zxid.
 */
export function findLeaderId(servers: readonly LocalServerView[]): number | undefined {
  return servers.filter(({ state }) => isLeading(state)).sort((a, b) => Number(b.zxid) - Number(a.zxid))[0]
    ?.id;
}

/**
 * @returns True if the servers have finished reacting to their faults: no faulty server leads, and the
 *   healthy ones serve under a leader unless they are no quorum.
 */
export function hasSettled(servers: readonly LocalServerView[]): boolean {
  const healthy = servers.filter(({ state, isCut }) => state !== "down" && state !== "paused" && !isCut);
  const leaders = servers.filter(({ state }) => isLeading(state));
  const countVoters = (some: readonly LocalServerView[]) =>
    some.filter(({ role }) => role === "participant").length;
  if (countVoters(healthy) * 2 <= countVoters(servers)) return leaders.length === 0;
  return leaders.length === 1 && healthy.includes(leaders[0]) &&
    healthy.every(({ state }) => isServing(state) && state !== "read-only");
}

/** The reasons for a server to be down that are not a failure of its server. */
export const plainEnds = {
  killed: "killed",
  stopped: "stopped",
  stoppedByOther: "stopped, but not by this launcher",
};
