import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { formatCount, formatDuration, nounFor } from "../kit/text/quantities.ts";
import { wrapText } from "../kit/text/wrap_text.ts";
import { showText } from "../kit/text/show.ts";
import type { Paint, Style } from "../kit/text/style.ts";
import { type Finding, groupByRemedy } from "./finding.ts";
import type { ServerEvidence } from "./server_evidence.ts";
import { findUrgentFaults } from "./server_findings.ts";
import type { MonitorReport } from "./server_report.ts";
import { type Cell, type Column, formatTableLines } from "../kit/text/table.ts";
import {
  explainServerProblem,
  findLeaders,
  formatProblem,
  isServingLearner,
  readMonitorReport,
  type ServerProblem,
  stateOf,
} from "./server_status.ts";
import { parseWaiting } from "./waiting.ts";

const columns: readonly Column[] = [
  { title: "server" },
  { title: "state" },
  { title: "zxid", expendable: 1 },
  { title: "latency min/avg/max ms", expendable: 4 },
  { title: "connections", right: true, expendable: 3 },
  { title: "outstanding", right: true, expendable: 6 },
  { title: "znodes", right: true, expendable: 2 },
  { title: "uptime", right: true, expendable: 7 },
  { title: "version", expendable: 5 },
];

const stateStyles: Readonly<Record<string, Style>> = {
  leader: "green",
  standalone: "green",
  "read-only": "yellow",
  looking: "yellow",
  unknown: "yellow",
  unreachable: "red",
};

/**
 * @param voters Their client addresses, if a zoo.cfg lists them.
 * @returns The table, the problems of single servers, and a sentence about the leader.
 */
export function formatStatus(
  servers: readonly ServerEvidence[],
  paint: Paint,
  width: number,
  voters?: readonly string[],
): string {
  const lines = formatTableLines(columns, servers.map(formatRow), { width, paint });
  const [leader] = findLeaders(servers);
  const problems = servers.flatMap((each) => {
    const problem = explainServerProblem(each, servers, leader);
    return problem === null ? [] : [{ ...problem, where: each.server }];
  });
  if (problems.length > 0) lines.push("");
  const say = (text: string, style: Style | null) =>
    lines.push(...wrapText(text, width).map((line) => style === null ? line : paint(style, line)));
  for (const group of groupByRemedy(problems)) for (const text of formatGroup(group)) say(text, null);
  lines.push("");
  const { text, style } = describeLeadership(servers, voters);
  say(text, style);
  for (const group of groupByRemedy(findUrgentFaults(servers))) {
    const style = group.some(({ severity }) => severity === "error") ? "red" : "yellow";
    for (const text of formatGroup(group)) say(`${text}.`, style);
  }
  const silent = servers.filter((each) => each.report !== undefined && readMonitorReport(each) === null);
  if (silent.length > 0) {
    const names = silent.map(({ server }) => server).join(", ");
    say(
      `Add mntr to the 4lw.commands.whitelist of ${names} to see disk, port and data tree problems.`,
      null,
    );
  }
  return lines.map((line) => `${line}\n`).join("");
}

/** @returns A paragraph for each problem. A remedy that several of them share gets a paragraph of its own. */
function formatGroup(group: readonly (ServerProblem & Pick<Finding, "where">)[]): string[] {
  const [first] = group;
  if (group.length === 1) return [showText(`${first.where}: ${formatProblem(first)}`)];
  const servers = new Set(group.flatMap(({ where }) => where.split(", ")));
  const remedy = `Next, for ${[...servers].join(", ")}: ${first.advice}`;
  return [...group.map(({ where, seen }) => `${where}: ${seen}`), remedy].map(showText);
}

function formatRow(status: ServerEvidence): Cell[] {
  const state = stateOf(status);
  const style = stateStyles[state];
  const first: Cell[] = [status.server, style === undefined ? state : { text: state, style }];
  const { report } = status;
  if (report === undefined) return [...first, ...columns.slice(first.length).map(() => "")];
  const { min, avg, max } = report.latencyMs;
  const uptimeMs = readMonitorReport(status)?.uptimeMs;
  return [
    ...first,
    report.zxid,
    `${min}/${Number(avg.toFixed(2))}/${max}`,
    String(report.connections),
    String(report.outstanding),
    String(report.znodes),
    uptimeMs === undefined ? "" : formatDuration(uptimeMs),
    showText(report.version),
  ];
}

/** @returns A sentence about the leader, with a style if something is wrong. */
function describeLeadership(
  servers: readonly ServerEvidence[],
  voters?: readonly string[],
): { text: string; style: Style | null } {
  const leaders = findLeaders(servers);
  const { server } = servers[0], monitor = readMonitorReport(servers[0]);
  if (servers.length === 1 && monitor?.mirror !== undefined) {
    const { mirror, mirrorBehindTxns: count } = monitor;
    const behind = count === undefined ? "" : `, ${count} ${nounFor(count, "txn")} behind`;
    return { text: `${server} is a copy made by zoon mirror. ${showText(mirror)}${behind}.`, style: null };
  }
  if (leaders.length === 0) return { text: explainNoLeader(servers, voters), style: "red" };
  if (leaders.length > 1) {
    const names = leaders.map(({ server }) => server).join(" and ");
    const why = "they belong to different ensembles, or one of them was leader until a moment ago";
    return { text: `${names} each claim to be the leader: ${why}.`, style: "red" };
  }
  const [leader] = leaders;
  if (leader.report?.mode === "standalone") {
    return servers.length === 1 ? { text: `${leader.server} serves, standalone.`, style: null } : {
      text: `${leader.server} is standalone: it is not in an ensemble with the others.`,
      style: "yellow",
    };
  }
  const learners = describeLearners(readMonitorReport(leader));
  // The leader counts a learner as synced if it applies txns, even if its disk has fallen behind.
  const isOneBehind = servers.some((each) => hasFallenBehind(each.sickness)) ||
    readMonitorReport(leader)?.followerFaults?.some((fault) => "lateAckMs" in fault);
  const inStep = isOneBehind || countsDisconnectedLearner(leader, servers) ? "" : " in step";
  return {
    text: `${leader.server} leads${learners === null ? "" : `, with ${learners}${inStep}`}.`,
    style: null,
  };
}

/**
 * True if the leader still counts a learner that has lost its connection. The leader notices only after
 * `syncLimit`; the learner notices sooner.
 */
function countsDisconnectedLearner(leader: ServerEvidence, servers: readonly ServerEvidence[]): boolean {
  const monitor = readMonitorReport(leader);
  const states = servers.map(stateOf);
  const learners = states.filter((state) => state === "follower" || state === "observer").length;
  return states.includes("looking") &&
    (monitor?.syncedFollowers ?? 0) + (monitor?.syncedObservers ?? 0) > learners;
}

/** True if the server refuses this client, or the word `srvr`. Such a server runs, and may lead. */
function hidesItsState({ wrongAnswer, refused }: ServerEvidence): boolean {
  return wrongAnswer === "closed" || wrongAnswer === "tls" || refused.includes("srvr");
}

/** @returns Why no leader is seen. In most cases too few servers are running. */
function explainNoLeader(servers: readonly ServerEvidence[], listed?: readonly string[]): string {
  if (servers.every(isServingLearner)) {
    const role = servers[0].report?.mode === "follower" ? "a follower" : "an observer";
    const state = servers.length === 1
      ? `${servers[0].server} is ${role}`
      : "These servers all follow a leader";
    return `${state}: name the others with -s to see the leader.`;
  }
  // A learner serves only while it has a leader.
  const learner = servers.find(isServingLearner);
  if (learner !== undefined) {
    return `There is a leader, since ${learner.server} serves. That leader gave no answer, or was not named.`;
  }
  const refusing = servers.filter(hidesItsState).map(({ server }) => server);
  if (refusing.length > 0) {
    return `Cannot tell whether there is a leader: the state of ${refusing.join(" and ")} is not known.`;
  }
  const running = servers.filter(({ problem }) => problem === undefined);
  const nameOthers = "Name the others with -s to see which are missing.";
  if (servers.length === 1) {
    return running.length === 0
      ? "No leader: the server does not answer."
      : `No leader: this server has no quorum. ${nameOthers}`;
  }
  const voters = countVoters(servers, running, listed);
  const { up, all } = voters ?? { up: running.length, all: servers.length };
  const noun = all === servers.length && up === running.length ? "server" : "voter";
  const count = `No leader: ${up} of ${formatCount(all, noun)} ${up === 1 ? "runs" : "run"}`;
  const needed = Math.floor(all / 2) + 1;
  if (voters !== undefined && up < needed) {
    const others = servers.length < all ? ` ${nameOthers}` : "";
    return `${count}, and ${needed} ${needed === 1 ? "is" : "are"} needed.${others}`;
  }
  if (up >= needed && running.some(({ report, figures }) => !report && parseWaiting(figures))) {
    return `${count}; see the next steps above.`;
  }
  return voters === undefined
    ? `${count}. An election needs a quorum of the voters; observers do not count.`
    : `${count}, which is enough; an election may still be in progress.`;
}

/**
 * Counts the running voters and all voters.
 * @returns Undefined if neither the running servers nor the zoo.cfg show which servers are voters.
 */
function countVoters(
  servers: readonly ServerEvidence[],
  running: readonly ServerEvidence[],
  listed: readonly string[] = [],
): { up: number; all: number } | undefined {
  const voterCounts = running.map(({ figures }) => Number(figures?.get("voters")));
  if (running.length > 0 && running.every(({ report }, at) => !report && voterCounts[at] > 0)) {
    return {
      up: running.filter(({ figures }) => figures?.get("is_voter") === "1").length,
      all: voterCounts[0],
    };
  }
  const isListed = ({ server }: ServerEvidence) => listed.includes(server);
  return listed.length > 0 && servers.filter(isListed).length === listed.length
    ? { up: running.filter(isListed).length, all: listed.length }
    : undefined;
}

/** @returns Text such as `2 followers and 1 observer`; null if the leader does not report its learners. */
function describeLearners(monitor: MonitorReport | null): string | null {
  if (monitor?.syncedFollowers === undefined) return null;
  const { syncedFollowers, syncedNonVotingFollowers = 0, syncedObservers = 0 } = monitor;
  const voteless = syncedNonVotingFollowers === 0
    ? ""
    : ` (${syncedNonVotingFollowers} of them without a vote)`;
  const observers = syncedObservers === 0 ? "" : ` and ${formatCount(syncedObservers, "observer")}`;
  return formatCount(syncedFollowers, "follower") + voteless + observers;
}
