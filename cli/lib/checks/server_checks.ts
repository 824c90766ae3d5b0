import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { isWildcard } from "../../../src/quorum/membership.ts";
import { findDigestMismatches } from "../servers/digest_findings.ts";
import type { Finding } from "../servers/finding.ts";
import type { ServerEvidence } from "../servers/server_evidence.ts";
import { findFollowerFaults, findNearLimits, findServerFaults } from "../servers/server_findings.ts";
import { checkBalance } from "./balance_check.ts";
import { checkElections } from "./election_check.ts";
import { replaceOwnWildcards } from "./own_wildcards.ts";

/** A check that compares the servers of an ensemble with each other. */
type EnsembleCheck = (servers: readonly ServerEvidence[]) => Finding[];

/** @returns All findings about the running servers. */
export function checkServers(servers: readonly ServerEvidence[]): Finding[] {
  return [...checkHealth(servers), ...findNearLimits(servers), ...checkBalance(servers)];
}

/**
 * @returns What is wrong with the servers themselves, apart from their clients' data and where the clients
 *   are.
 */
export function checkHealth(servers: readonly ServerEvidence[]): Finding[] {
  const named = replaceOwnWildcards(servers);
  return [...findServerFaults(servers), ...ensembleChecks.flatMap((check) => check(named))];
}

const ensembleChecks: readonly EnsembleCheck[] = [
  checkElections,
  findFollowerFaults,
  (servers) => {
    const leader = servers.find(({ figures }) => figures?.get("server_state") === "leader");
    const lines = leader?.members?.length ? `: ${leader.members.join(" ")}` : "";
    return servers.filter(({ problem, isServing, figures, sickness }) =>
      problem === undefined && !isServing && !figures?.has("waiting_next") && !hasFallenBehind(sickness)
    ).map((
      { server },
    ) => ({
      severity: "error",
      where: server,
      ...(leader === undefined
        ? {
          seen: "runs, but has no quorum and serves no clients",
          advice:
            "its log says why. Start the other servers, and check that they reach each other on the ports of their server lines",
        }
        : {
          seen: `runs, but does not follow ${leader.server}, the leader`,
          advice: `its log says why. Its zoo.cfg must have the leader's list of servers${lines}`,
        }),
    }));
  },
  (servers) => {
    const lists = new Map<string, string[]>();
    for (const { server, members } of servers) {
      if (members === undefined || members.length === 0) continue;
      const list = members.join("\n");
      lists.set(list, [...lists.get(list) ?? [], server]);
    }
    if (lists.size < 2) return [];
    return [{
      severity: "error",
      where: [...lists.values()].map((group) => group.join(" and ")).join(" | "),
      seen: "their lists of servers differ",
      advice:
        "put the same list in every zoo.cfg, or change it with reconfig; restart the servers one at a time",
    }];
  },
  (servers) => {
    const byId = new Map<string, string[]>();
    for (const { server, conf, members = [] } of servers) {
      const id = conf?.get("serverId");
      if (id !== undefined && members.length > 0) byId.set(id, [...byId.get(id) ?? [], server]);
    }
    return [...byId].filter(([, group]) => group.length > 1).map(([id, group]) => ({
      severity: "error" as const,
      where: group.join(", "),
      seen: `they share the id ${id}`,
      advice: "give each its own number in the file myid (in containers: ZOO_MY_ID)",
    }));
  },
  (servers) => {
    const { members = [], conf } = servers.find((server) => (server.members?.length ?? 0) > 0) ?? {};
    const groups = [...conf ?? []].filter(([key]) => key.startsWith("group.")).map((pair) => pair.join("="));
    return checkMembers([...members, ...groups], servers[0]?.server ?? "");
  },
  (servers) => {
    const leaders = servers.filter((server) => server.figures?.get("server_state") === "leader");
    if (leaders.length < 2) return [];
    return [{
      severity: "error",
      where: leaders.map((server) => server.server).join(", "),
      seen: "there is more than one leader: these servers do not form a single ensemble",
      advice: "check that each zoo.cfg has the same server lines",
    }];
  },
  findDigestMismatches,
];

/**
 * Checks the list of an ensemble's servers: `server.N=host:port:port…` lines, and any groups and weights.
 *
 * @param where What the findings are about.
 */
export function checkMembers(members: readonly string[], where: string): Finding[] {
  const voters = members.filter((line) => line.startsWith("server.") && !/:observer\b/.test(line));
  const findings: Finding[] = [];
  // With groups, the number of voters does not tell how many may fail.
  const hasGroups = members.some((line) => line.startsWith("group."));
  if (!hasGroups && voters.length > 0 && voters.length % 2 === 0) {
    findings.push({
      severity: "warning",
      where,
      seen: `${voters.length} servers vote: they tolerate no more failures than ${voters.length - 1} would`,
      advice: voters.length === 2 ? "add a third server" : "add a voter, or turn one voter into an observer",
    });
  }
  const hosts = Map.groupBy(voters, (line) => parseMemberHost(line));
  for (const [host, lines] of hosts) {
    if (lines.length < 2 || isWildcard(host)) continue;
    findings.push({
      severity: "warning",
      where,
      seen: `${lines.length} voters are on ${host}: if it fails, the quorum may be lost`,
      advice: "run each voter on a separate machine",
    });
  }
  return findings;
}

function parseMemberHost(line: string): string {
  const address = line.slice(line.indexOf("=") + 1).trim();
  return /^\[([^\]]+)\]/.exec(address)?.[1] ?? address.slice(0, address.indexOf(":"));
}
