import { isLeading, servesWrites } from "../../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "./control_protocol.ts";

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
