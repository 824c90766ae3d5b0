import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { findDigestMismatches } from "../status/digest_findings.ts";
import type { Finding } from "../status/finding.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";
import { findFollowerFaults, findNearLimits, findServerFaults } from "../status/server_findings.ts";
import { checkBalance } from "./balance_check.ts";
import { checkElections } from "./election_check.ts";
import { checkRunningMembers, normalizeVotes } from "./member_checks.ts";
import { normalizeLine, replaceOwnWildcards } from "./member_spelling.ts";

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
  (servers) =>
    findDifference(servers, ({ members }) => members?.map(normalizeLine).join("\n"), {
      seen: "their lists of servers differ",
      advice:
        "put the same list in every zoo.cfg, or change it with reconfig; restart the servers one at a time",
    }) ?? findDifference(servers, normalizeVotes, {
      seen: "their group.N or weight.N lines differ, so two sets of servers may each count as a quorum",
      advice: "put the leader's lines into every zoo.cfg, and restart those that differ, one at a time",
    }) ?? [],
  (servers) => {
    const withIds = servers.filter(({ conf, members }) => conf?.has("serverId") && members?.length);
    const byId = Map.groupBy(withIds, ({ conf }) => conf!.get("serverId"));
    return [...byId].filter(([, group]) => group.length > 1).map(([id, group]) => ({
      severity: "error" as const,
      where: group.map(({ server }) => server).join(", "),
      seen: `they share the id ${id}`,
      advice: "give each its own number in the file myid (in containers: ZOO_MY_ID)",
    }));
  },
  checkRunningMembers,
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

/** @param read Servers for which it returns no text are left out. @returns Undefined if the others agree. */
function findDifference(
  servers: readonly ServerEvidence[],
  read: (server: ServerEvidence) => string | undefined,
  texts: Pick<Finding, "seen" | "advice">,
): Finding[] | undefined {
  const sides = [...Map.groupBy(servers.filter(read), read).values()];
  const where = sides.map((side) => side.map(({ server }) => server).join(" and ")).join(" | ");
  return sides.length < 2 ? undefined : [{ severity: "error", where, ...texts }];
}
