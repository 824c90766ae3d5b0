/** Checks an ensemble's list of members: its `server.N` lines, and any groups and weights. */
import { isMemberKey, parseMemberLines } from "../../../src/quorum/member_lines.ts";
import {
  isWildcard,
  makeQuorum,
  type Membership,
  normalizeHost,
  votersOf,
} from "../../../src/quorum/membership.ts";
import type { Finding } from "../servers/finding.ts";
import type { ServerEvidence } from "../servers/server_evidence.ts";

const thirdServerAdvice = "add a third server";

/** Runs a check on the list of the first server that has told its list. */
export function checkRunningMembers(servers: readonly ServerEvidence[], check = checkMembers): Finding[] {
  const { members = [], conf = [] } = servers.find((server) => (server.members?.length ?? 0) > 0) ?? {};
  const votes = [...conf].filter(([key]) => isMemberKey(key) && !key.startsWith("server."));
  const lines = [...members.map((line) => line.split("=")), ...votes].map(([key, value]) => ({ key, value }));
  const { membership, problems } = parseMemberLines(lines, { version: 0, multiAddress: true });
  return problems.length > 0 || votersOf(membership).length === 0 ? [] : check(membership, servers[0].server);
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
