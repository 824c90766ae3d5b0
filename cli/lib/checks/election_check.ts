import { formatDuration } from "../kit/text/quantities.ts";
import type { Finding } from "../status/finding.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

/** The time window in which `zk_recent_elections` counts elections. */
const recentMs = 5 * 60_000;
/** Report this many recent elections, or more. A rolling restart causes fewer. */
const recentElectionsMin = 6;
/** Threshold for servers that report only their total number of elections since startup. */
const countedElectionsMin = 10;

export function checkElections(servers: readonly ServerEvidence[]): Finding[] {
  const elections = findFrequentElections(servers);
  return elections.length > 0 ? elections : servers.flatMap(findFrequentRejoins);
}

/** Finds a learner that loses its leader again and again. */
function findFrequentRejoins({ server, figures }: ServerEvidence): Finding[] {
  if (figures === undefined || figures.get("server_state") === "leader") return [];
  const recent = figures.get("recent_looking_count");
  const count = Number(recent ?? figures.get("looking_count"));
  // Apache's `uptime` restarts whenever the server joins a leader.
  const isFrequent = recent === undefined
    ? count >= countedElectionsMin && Number(figures.get("uptime")) <= recentMs
    : count >= recentElectionsMin;
  return !isFrequent ? [] : [{
    severity: "warning",
    where: server,
    seen: `it often loses its leader: it has looked for one ${count} times ` +
      (recent === undefined ? "since its start" : "in the last five minutes"),
    advice: "its log and the leader's say why each connection ended. Look for pauses of its machine, " +
      "a slow or full disk, and dropped packets",
  }];
}

/** Finds an ensemble that elects a leader again and again. */
function findFrequentElections(servers: readonly ServerEvidence[]): Finding[] {
  const readTimes = (name: string) => servers.flatMap(({ figures }) => figures?.get(name) ?? []).map(Number);
  // Apache also counts a follower's attempts to rejoin a leader that has stayed, so the leader's age decides.
  const leaderTimes = readTimes("leader_uptime");
  // Apache's `uptime` restarts at each election.
  const times = leaderTimes.length > 0 ? leaderTimes : readTimes("uptime");
  const quietMs = Math.min(...times);
  const troubled = servers.flatMap(({ server, figures }) => {
    const recent = figures?.get("recent_elections");
    if (recent !== undefined) {
      const count = Number(recent);
      return count >= recentElectionsMin ? [{ server, count, when: "in the last five minutes" }] : [];
    }
    const count = Number(figures?.get("looking_count"));
    if (!(count >= countedElectionsMin) || (times.length > 0 && quietMs > recentMs)) return [];
    const last = times.length === 0 ? "" : `, the last one ${formatDuration(quietMs)} ago`;
    return [{ server, count, when: `since the start${last}` }];
  });
  if (troubled.length === 0) return [];
  const { count, when } = troubled.reduce((most, each) => each.count > most.count ? each : most);
  return [{
    severity: "warning",
    where: troubled.map(({ server }) => server).join(", "),
    seen: `elections are frequent: ${count} ${when}`,
    advice: "the logs say why each leadership ended. Look for a machine that pauses or drops packets " +
      "(Zoon: raise silentLeaderMs; Apache: syncLimit), or for a blocked quorum port",
  }];
}
