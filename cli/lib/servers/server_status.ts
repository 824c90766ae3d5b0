import type { FailedLookup } from "../../../src/admin/lookup_text.ts";
import { sicknessRemedy, sicknessText } from "../../../src/admin/sickness_text.ts";
import type { SicknessStatus } from "../../../src/admin/status_view.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { askWord, seemsFrozen } from "../kit/connect/four_letter_word.ts";
import {
  askServer,
  lookingFindingOf,
  type MonitorReport,
  readMntr,
  type ServerFinding,
  type ServerReport,
} from "./server_report.ts";
import { type Answered, waitingAmong, waitingText } from "./waiting.ts";

export interface ServerStatus {
  /** `host:port`. */
  readonly server: string;
  readonly finding: ServerFinding;
  /** Null if it does not serve or may not answer `mntr`. */
  readonly monitor: MonitorReport | null;
}

/** Asks one server. Never rejects. */
export async function statusOf(address: ServerAddress, timeoutMs: number): Promise<ServerStatus> {
  const server = formatServer(address);
  const finding = await askServer(address, timeoutMs);
  if (finding.kind === "looking") {
    return {
      server,
      finding: lookingFindingOf(finding, await askWord(address, "mntr", timeoutMs)),
      monitor: null,
    };
  }
  if (finding.kind !== "serving") return { server, finding, monitor: null };
  // One after the other: `srvr` would count a second connection as a client.
  const answer = await askWord(address, "mntr", timeoutMs);
  return { server, finding, monitor: answer.kind === "text" ? readMntr(answer.text) : null };
}

/** @returns The same servers. The advice of those that wait is corrected by what the others have answered. */
export function seenTogether(servers: readonly ServerStatus[]): ServerStatus[] {
  const answers = servers.map(answeredBy);
  return servers.map((status, at) => {
    const { finding, monitor } = status, own = answers[at].waiting;
    if (own === undefined) return status;
    const waiting = waitingAmong(own, answers);
    return finding.kind === "looking"
      ? { ...status, finding: { ...finding, waiting } }
      : { ...status, monitor: { ...monitor!, waiting } };
  });
}

function answeredBy(status: ServerStatus): Answered {
  const { server, finding, monitor } = status;
  const waiting = finding.kind === "looking" ? finding.waiting : monitor?.waiting;
  return { server, mode: reportOf(status)?.mode, waiting, sickness: sicknessOf(status) };
}

export function sicknessOf({ finding }: Pick<ServerStatus, "finding">): SicknessStatus | undefined {
  return "sickness" in finding ? finding.sickness : undefined;
}

export function failedLookupsOf({ finding }: ServerStatus): readonly FailedLookup[] | undefined {
  return "failedLookups" in finding ? finding.failedLookups : undefined;
}

/** @returns The cause and the remedy. */
export function sicknessAdvice(sickness: SicknessStatus): string {
  return `${sicknessText(sickness)}. Next: ${sicknessRemedy(sickness)}`;
}

export const frozenRemedy =
  "check the port, then look on its machine for a stopped process (state T or D in ps), a paused container, " +
  "a used-up CPU quota or swapping";

export function reportOf({ finding }: ServerStatus): ServerReport | null {
  return finding.kind === "serving" ? finding.report : null;
}

/** @returns Leaders and standalone servers. More than one means that there are several ensembles. */
export function leadersOf(servers: readonly ServerStatus[]): readonly ServerStatus[] {
  return servers.filter((each) => {
    const mode = reportOf(each)?.mode;
    return mode === "leader" || mode === "standalone";
  });
}

/**
 * @param leader Another server, which leads.
 * @returns Why a server serves nobody, or only reads, and the remedy; null if it serves.
 */
export function problemOf({ finding, monitor }: ServerStatus, leader?: ServerStatus): string | null {
  switch (finding.kind) {
    case "serving":
      return monitor?.waiting === undefined ? null : `serves only reads: ${waitingText(monitor.waiting)}`;
    case "looking":
      if (finding.waiting !== undefined) {
        return `runs, but serves no clients: ${waitingText(finding.waiting)}`;
      }
      return `runs, but serves no clients: ${
        leader === undefined
          ? "it has no quorum, or is still starting"
          : `it does not follow ${leader.server}, or not yet`
      }. If that lasts, its log says why${
        finding.isMntrForbidden
          ? ". Zoon's servers also say it here, if mntr is in their 4lw.commands.whitelist"
          : ""
      }`;
    case "forbidden":
      return "runs, but may not tell: add srvr to its 4lw.commands.whitelist";
    case "unreachable":
      return finding.problem.endsWith(seemsFrozen)
        ? `${finding.problem}. Next: ${frozenRemedy}`
        : finding.problem;
  }
}

/** True for a follower or observer that serves clients, which it does only while it has a leader. */
export function isServingLearner(status: ServerStatus): boolean {
  const mode = reportOf(status)?.mode;
  return mode === "follower" || mode === "observer";
}
