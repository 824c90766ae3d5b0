import { z } from "zod";
import { isLeading, localServerStates, servesWrites } from "../../../src/local_ensemble/server_state.ts";

/** The shape of {@link LocalServerView}, which the launcher sends to other terminals. */
export const localServerView = z.object({
  id: z.number(),
  role: z.enum(["participant", "observer"]),
  state: z.enum(localServerStates),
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
    healthy.every(({ state }) => servesWrites(state));
}

/** The reasons for a server to be down that are not a failure of its server. */
export const plainEnds = {
  killed: "killed",
  stopped: "stopped",
  stoppedByOther: "stopped, but not by this launcher",
};
