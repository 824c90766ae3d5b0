/** Decides for `zoon status --all` whether every server serves, so that the next one may be stopped. */
import { formatCount } from "../kit/text/quantities.ts";
import type { ServerEvidence } from "./server_evidence.ts";
import { findLeaders, isServingLearner, readMonitorReport, stateOf } from "./server_status.ts";

/**
 * @param members The `server.N` lines of the leader's `conf`; undefined if the leader does not tell.
 * @returns What shows that a server does not serve, or leaves that open; null if all are seen to serve.
 */
export function explainNotAllServing(
  servers: readonly ServerEvidence[],
  members: readonly string[] = [],
): string | null {
  const leaders = findLeaders(servers);
  const others = servers.filter((each) => !leaders.includes(each) && !isServingLearner(each));
  if (others.length > 0) return others.map((each) => `${each.server} is ${stateOf(each)}`).join(", ");
  if (leaders.length !== 1) {
    return `${leaders.length === 0 ? "none" : "more than one"} of these servers leads`;
  }
  const [leader] = leaders;
  if (stateOf(leader) === "standalone") return servers.length === 1 ? null : `${leader.server} is standalone`;

  const countNamed = (state: string) => servers.filter((each) => stateOf(each) === state).length;
  const {
    syncedFollowers = countNamed("follower"),
    syncedNonVotingFollowers = 0,
    syncedObservers = 0,
  } = readMonitorReport(leader) ?? {};
  const observers = members.filter((line) => /:observer\b/.test(line)).length;
  const counts = [
    [
      "voter",
      1 + syncedFollowers - syncedNonVotingFollowers,
      members.length - observers || Number(leader.figures?.get("quorum_size")),
    ],
    // An observer of Apache may follow another server than the leader.
    ["observer", Math.max(syncedObservers, countNamed("observer")), observers],
  ] as const;
  for (const [noun, seen, all] of counts) {
    if (seen < all) {
      return `only ${seen} of ${formatCount(all, noun)} can be seen to serve. Name all members with -s`;
    }
  }
  return null;
}
