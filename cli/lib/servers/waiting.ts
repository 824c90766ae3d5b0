/** Why a server serves nobody: its own account in `mntr`, corrected by what the other servers answer. */
import { sicknessRemedy } from "../../../src/admin/sickness_text.ts";
import type { ServerMode, SicknessStatus } from "../../../src/admin/status_view.ts";

export interface Waiting {
  /** With the data that it has. */
  readonly seen: string;
  readonly next: string;
  /** Its id. Earlier releases do not tell it. */
  readonly serverId?: number;
  /** Ids of the voters that it does not hear; undefined if it waits for another reason. */
  readonly awaited?: readonly number[];
}

/** @param figures The `mntr` of a server. @returns Undefined if it serves, or does not tell. */
export function waitingOf(figures: ReadonlyMap<string, string> | undefined): Waiting | undefined {
  if (figures === undefined) return undefined;
  const next = figures.get("waiting_next"), reason = figures.get("waiting_reason");
  if (next !== undefined) {
    const id = figures.get("waiting_server_id");
    const isMissing = figures.get("waiting_cause") === "missing servers";
    return {
      seen: `${reason}. It has ${figures.get("waiting_has")}`,
      next,
      ...(id !== undefined && { serverId: Number(id) }),
      ...(isMissing && { awaited: reason?.match(/\d+/g)?.map(Number) }),
    };
  }
  // Earlier releases tell only this.
  const damage = figures.get("healing_reason");
  return damage === undefined
    ? undefined
    : { seen: `it needs the data of a leader (${damage})`, next: "see its log" };
}

export function waitingText({ seen, next }: Waiting): string {
  return `${seen}. Next: ${next}`;
}

/** What one of the servers that were asked has answered. */
export interface Answered {
  /** `host:port`. */
  readonly server: string;
  /** Undefined unless it serves. */
  readonly mode?: ServerMode;
  readonly waiting?: Waiting;
  readonly sickness?: SicknessStatus;
}

/**
 * A server cannot tell a lost voter from one behind a firewall. So its message also says how to go on without
 * that voter, which may lose data. A command that asks all servers can tell the two apart, and drops that
 * advice if the voter runs.
 */
export function waitingAmong(waiting: Waiting, servers: readonly Answered[]): Waiting {
  const { awaited, next } = waiting;
  if (awaited === undefined) {
    const blocked = servers.find(({ sickness }) => sickness?.cause === "port");
    if (blocked?.sickness === undefined || !next.startsWith("wait")) return waiting;
    const remedy = sicknessRemedy(blocked.sickness);
    return { ...waiting, next: `${blocked.server} says: ${blocked.sickness.reason}. So ${remedy}` };
  }
  const running = servers.filter(({ mode, waiting: other }) =>
    mode === "leader" || mode === "follower" || mode === "observer" || awaited.includes(other?.serverId ?? -1)
  ).map(({ server }) => server);
  if (running.length === 0) return waiting;
  return {
    ...waiting,
    next: `it does not hear ${running.join(" and ")}, which ${running.length === 1 ? "runs" : "run"}. ` +
      "Check the network, the firewall and the server.N lines: on its machine, zoon doctor ZOO.CFG tries the ports",
  };
}
