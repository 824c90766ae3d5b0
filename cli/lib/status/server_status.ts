/** The state of a server, as `status`, `health`, `top` and the console name it. */
import { describeSickness, getSicknessRemedy } from "../../../src/admin/sickness_text.ts";
import type { ServerMode, SicknessStatus } from "../../../src/admin/status_view.ts";
import { explainWaiting, type ServerEvidence } from "./server_evidence.ts";
import { type MonitorReport, parseServerMode, readMntr } from "./server_report.ts";

/** @returns `unknown` if the server is not allowed to tell its mode. */
export function stateOf(
  { problem, report, isServing, figures }: ServerEvidence,
): ServerMode | "looking" | "unknown" | "unreachable" {
  if (problem !== undefined) return "unreachable";
  if (report !== undefined) return report.mode;
  return isServing ? parseServerMode(figures?.get("server_state")) ?? "unknown" : "looking";
}

/** @returns Null if the server does not serve, or is not allowed to answer `mntr`. */
export function readMonitorReport({ report, figures }: ServerEvidence): MonitorReport | null {
  return report === undefined || figures === undefined ? null : readMntr(figures);
}

/** @returns A message with the cause of a server's sickness and the remedy. */
export function explainSickness(sickness: SicknessStatus): string {
  return `${describeSickness(sickness)}. Next: ${getSicknessRemedy(sickness)}`;
}

const frozenRemedy =
  "check the port, then look on its machine for a stopped process (state T or D in ps), a paused container, " +
  "an exhausted CPU quota or swapping";

export const closedRemedy =
  "if its log says that it refuses this address, stop the program that leaks connections, or raise " +
  "maxClientCnxns. Otherwise check that the server runs, and that this is its client port";

/** @returns What to do about a server that gives no answer; undefined if its problem already says that. */
export function findNoAnswerRemedy(
  { localRemedy, silence, wrongAnswer }: ServerEvidence,
): string | undefined {
  if (wrongAnswer === "closed") return closedRemedy;
  if (wrongAnswer === "foreign") return "check the address: name the client port of a ZooKeeper server";
  return localRemedy ?? (silence === "answer" ? frozenRemedy : undefined);
}

/** @returns Leaders and standalone servers. More than one means that there are several ensembles. */
export function findLeaders(servers: readonly ServerEvidence[]): readonly ServerEvidence[] {
  return servers.filter(({ report }) => report?.mode === "leader" || report?.mode === "standalone");
}

/** What is wrong with a server, and the next step if that is not part of the text. */
export interface ServerProblem {
  readonly seen: string;
  readonly advice?: string;
}

/** @returns {@link explainServerProblem} as one text. */
export function findServerProblem(
  server: ServerEvidence,
  all: readonly ServerEvidence[] = [],
): string | null {
  const problem = explainServerProblem(server, all);
  return problem && formatProblem(problem);
}

export function formatProblem({ seen, advice }: ServerProblem): string {
  return advice === undefined ? seen : `${seen}. Next: ${advice}`;
}

/**
 * @param all The servers that were asked. Their answers may correct the remedy.
 * @param leader Another server, which leads.
 * @returns Why a server serves nobody, or only reads, and the remedy; null if it serves.
 */
export function explainServerProblem(
  server: ServerEvidence,
  all: readonly ServerEvidence[],
  leader?: ServerEvidence,
): ServerProblem | null {
  const { problem, report, refused } = server;
  if (problem !== undefined) return { seen: problem, advice: findNoAnswerRemedy(server) };
  if (refused.includes("srvr")) {
    return { seen: "runs, but is not allowed to report its state: add srvr to its 4lw.commands.whitelist" };
  }
  const waiting = explainWaiting(server, all);
  if (report !== undefined) {
    if (!waiting || !readMonitorReport(server)) return null;
    return { seen: `serves only reads: ${waiting.seen}`, advice: waiting.next };
  }
  if (waiting !== undefined) {
    return { seen: `runs, but serves no clients: ${waiting.seen}`, advice: waiting.next };
  }
  const cause = leader === undefined
    ? "it has no quorum, or is still starting"
    : `it is not following ${leader.server} yet`;
  const hint = refused.includes("mntr")
    ? ". Zoon's servers also report the reason here, if mntr is in their 4lw.commands.whitelist"
    : "";
  return { seen: `runs, but serves no clients: ${cause}. If that lasts, its log says why${hint}` };
}

/** True for a follower or observer that serves clients, which it does only while it has a leader. */
export function isServingLearner(status: ServerEvidence): boolean {
  const mode = status.report?.mode;
  return mode === "follower" || mode === "observer";
}
