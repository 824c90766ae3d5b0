/** Explains why a server serves no clients, from its own `mntr` and the replies of the other servers. */
import { handshakeRemedy, loginRemedy } from "../../../src/admin/handshake_text.ts";
import { getSicknessRemedy } from "../../../src/admin/sickness_text.ts";
import type { ServerEvidence } from "./server_evidence.ts";

export interface Waiting {
  /** Why the server is waiting, and which data it has. */
  readonly seen: string;
  readonly next: string;
  readonly serverId?: number;
  /** Ids of the voters that the server does not hear from; undefined if it waits for another reason. */
  readonly awaited?: readonly number[];
}

/** @param figures The `mntr` of a server. @returns Undefined if the server serves, or reports no reason. */
export function parseWaiting(figures: ReadonlyMap<string, string> | undefined): Waiting | undefined {
  const next = figures?.get("waiting_next");
  if (figures === undefined || next === undefined) return undefined;
  const reason = figures.get("waiting_reason"), id = figures.get("waiting_server_id");
  const isMissing = figures.get("waiting_cause") === "missing servers";
  return {
    seen: `${reason}. It has ${figures.get("waiting_has")}`,
    next,
    ...(id !== undefined && { serverId: Number(id) }),
    ...(isMissing && { awaited: reason?.match(/\d+/g)?.map(Number) }),
  };
}

export function formatWaitReason({ seen, next }: Waiting): string {
  return `${seen}. Next: ${next}`;
}

/**
 * A server cannot tell a lost voter from one behind a firewall. So its message also says how to go on without
 * that voter, which may lose data. A command that asks all servers can tell the two apart, and drops that
 * advice if the voter runs.
 */
export function refineWaitingAdvice(waiting: Waiting, servers: readonly ServerEvidence[]): Waiting {
  const { awaited, next } = waiting;
  if (awaited === undefined) {
    const blocked = servers.find(({ sickness }) => sickness?.cause === "port");
    if (blocked?.sickness === undefined || !next.startsWith("wait")) return waiting;
    const remedy = getSicknessRemedy(blocked.sickness);
    return { ...waiting, next: `${blocked.server} says: ${blocked.sickness.reason}. So ${remedy}` };
  }
  const running = servers.filter(({ report, figures }) =>
    report?.mode === "leader" || report?.mode === "follower" || report?.mode === "observer" ||
    awaited.includes(parseWaiting(figures)?.serverId ?? -1)
  ).map(({ server }) => server);
  // A server that names a failed login knows that the others run.
  if (running.length === 0 || next.includes(loginRemedy)) return waiting;
  const are = running.length === 1 ? "is" : "are";
  const refusing = servers.filter(({ failedHandshakes }) => failedHandshakes).map(({ server }) => server);
  const remedy = refusing.length > 0
    ? `TLS handshakes fail at ${refusing.join(" and ")}: ${handshakeRemedy}`
    : "Check the network, the firewall and the server.N lines: run zoon doctor ZOO.CFG on its machine to test the ports";
  return {
    ...waiting,
    next: `it receives no messages from ${running.join(" and ")}, which ${are} running. ${remedy}`,
  };
}
