import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import { askWord } from "../kit/connect/four_letter_word.ts";
import {
  askServer,
  lookingFindingOf,
  type MonitorReport,
  readMntr,
  type ServerFinding,
  type ServerReport,
  waitingText,
} from "./server_report.ts";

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
    return { server, finding: lookingFindingOf(await askWord(address, "mntr", timeoutMs)), monitor: null };
  }
  if (finding.kind !== "serving") return { server, finding, monitor: null };
  // One after the other: `srvr` would count a second connection as a client.
  const answer = await askWord(address, "mntr", timeoutMs);
  return { server, finding, monitor: answer.kind === "text" ? readMntr(answer.text) : null };
}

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
      return finding.problem;
  }
}
