/** Checks an ensemble's list of members: its `server.N` lines, and any groups and weights. */
import { isMemberKey, parseMemberLines } from "../../../src/quorum/member_lines.ts";
import {
  isWildcard,
  makeQuorum,
  type Membership,
  normalizeHost,
  votersOf,
  weightOf,
} from "../../../src/quorum/membership.ts";
import type { Finding } from "../status/finding.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

const thirdServerAdvice = "add a third server";

/** Runs a check on the list of the first server that has told its list. */
export function checkRunningMembers(servers: readonly ServerEvidence[], check = checkMembers): Finding[] {
  const membership = readMembership(servers.find((server) => (server.members?.length ?? 0) > 0));
  return membership === undefined ? [] : check(membership, servers[0].server);
}

function readMembership({ members = [], conf = new Map() }: Partial<ServerEvidence> = {}) {
  const votes = [...conf].filter(([key]) => isMemberKey(key) && !key.startsWith("server."));
  const lines = [...members.map((line) => line.split("=")), ...votes].map(([key, value]) => ({ key, value }));
  const { membership, problems } = parseMemberLines(lines, { version: 0, multiAddress: true });
  return problems.length > 0 || votersOf(membership).length === 0 ? undefined : membership;
}

/** @returns Each voter's weight and the first voter of its group, in a form that can be compared. */
export function normalizeVotes(server: ServerEvidence): string | undefined {
  const membership = readMembership(server);
  if (membership === undefined) return undefined;
  const ids = votersOf(membership).map(({ id }) => id);
  const groups = ids.map((id) => membership.groups?.get(id));
  return ids.map((id, at) => `${weightOf(membership, id)} in ${groups.indexOf(groups[at])}`).join();
}

/** Finds members that may have started without their `server.N` lines. They may be unrelated servers, too. */
export function findStandaloneServers(servers: readonly ServerEvidence[]): Finding[] {
  // Only a leader reports its followers.
  const leader = servers.find(({ figures }) =>
    Number(figures?.get("synced_followers")) < Number(figures?.get("quorum_size")) - 1
  );
  return servers.filter(({ report }) => servers.length > 1 && report?.mode === "standalone").map((each) => ({
    severity: leader === undefined ? "note" : "error",
    where: each.server,
    seen: "runs standalone, and serves a tree of its own" +
      (leader === undefined ? "" : `, while ${leader.server}, the leader, misses a voter`),
    advice:
      "if it should be a member, stop it, put the server.N lines into its zoo.cfg, move its version-2 " +
      "directories away, and start it. If all ran standalone, keep the data of one, and start that one first",
  }));
}

/** @param where What the findings are about. */
export function checkMembers(membership: Membership, where: string): Finding[] {
  const voters = votersOf(membership);
  // With groups, the number of voters does not tell how many may fail.
  const findings: Finding[] = membership.groups === undefined && voters.length % 2 === 0
    ? [{
      severity: "warning",
      where,
      seen: `${voters.length} servers vote: they tolerate no more failures than ${voters.length - 1} would`,
      advice: voters.length === 2 ? thirdServerAdvice : "add a voter, or turn one voter into an observer",
    }]
    : checkNeededVoters(membership, where);
  const hosts = voters.map(({ addresses }) => addresses[0].host).filter((host) => !isWildcard(host));
  for (const same of Map.groupBy(hosts, normalizeHost).values()) {
    if (same.length < 2) continue;
    findings.push({
      severity: "warning",
      where,
      seen: `${same.length} voters are on ${same[0]}: if it fails, the quorum may be lost`,
      advice: "run each voter on a separate machine",
    });
  }
  return findings;
}

/** Names each voter without which the other voters are no quorum. */
export function checkNeededVoters(membership: Membership, where: string): Finding[] {
  const quorum = makeQuorum(membership);
  const { voters } = quorum;
  const needed = voters.filter((id) => !quorum.contains(new Set(voters.filter((other) => other !== id))));
  if (voters.length === 1 || needed.length === 0) return [];
  return [{
    severity: "warning",
    where,
    seen: `there is no quorum without ${needed.map((id) => `server ${id}`).join(" or ")}: ` +
      `while ${needed.length === 1 ? "it" : "one of them"} is down or restarts, the ensemble does not serve`,
    // Servers with the old and the new lines could form two quorums, so the change must not be rolled out.
    advice: voters.length === 2
      ? thirdServerAdvice
      : "remove the group.N and weight.N lines, or choose them so that any one voter may fail. " +
        "Stop all servers before you change those lines",
  }];
}
