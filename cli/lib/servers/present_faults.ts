/** Faults that a server reports, and that do not make it sick. `status` and `doctor` say the same. */
import { type FailedLookup, lookupRemedy } from "../../../src/admin/lookup_text.ts";
import { sicknessRemedy } from "../../../src/admin/sickness_text.ts";
import type { Finding } from "./finding.ts";

/** What a leader has noticed of one of its followers. */
export type FollowerFault =
  | { readonly serverId: number; readonly blockedQuorumPort: string }
  | { readonly serverId: number; readonly lateAckMs: number };

/** @param figures The `mntr` of a server. @returns Undefined if there is none. */
export function followerFaultsOf(figures: ReadonlyMap<string, string>): FollowerFault[] | undefined {
  const faults = [...figures].flatMap(([name, value]): FollowerFault[] => {
    const [, kind, id] = /^(blocked_quorum_port|late_ack_ms)_(\d+)$/.exec(name) ?? [];
    if (kind === undefined) return [];
    const serverId = Number(id);
    return [
      kind === "late_ack_ms"
        ? { serverId, lateAckMs: Number(value) }
        : { serverId, blockedQuorumPort: value },
    ];
  });
  return faults.length === 0 ? undefined : faults;
}

export function followerFinding(fault: FollowerFault): Omit<Finding, "where"> {
  const server = `server ${fault.serverId}`;
  if ("lateAckMs" in fault) {
    return {
      severity: "warning",
      seen: `${server} has acknowledged no write for ${(fault.lateAckMs / 1000).toFixed(1)} s`,
      advice: `look at the disk of ${server} (dmesg, iostat -x 1), at its process, and at the network`,
    };
  }
  return {
    severity: "warning",
    seen: `${server} could not lead: its quorum port ${fault.blockedQuorumPort} takes no connection`,
    advice: sicknessRemedy({ cause: "port" }),
  };
}

/** @returns One finding for all names, as a DNS outage hits them together; undefined if there is none. */
export function lookupFinding(lookups: readonly FailedLookup[] = []): Omit<Finding, "where"> | undefined {
  if (lookups.length === 0) return undefined;
  const hostsOf = (some: readonly FailedLookup[]) => some.map(({ host }) => host).join(", ");
  const causes = [...Map.groupBy(lookups, ({ reason }) => reason)]
    .map(([reason, some]) => `the DNS lookup of ${hostsOf(some)} fails: ${reason}`);
  const unknown = lookups.filter(({ lastAddress }) => lastAddress === undefined);
  const effect = unknown.length === 0
    ? "It uses the last known addresses"
    : `It cannot connect to ${hostsOf(unknown)}`;
  return {
    severity: unknown.length === 0 ? "warning" : "error",
    seen: `${causes.join("; ")}. ${effect}`,
    advice: lookupRemedy,
  };
}

/** A disk with slower fsyncs is a finding, ms. The alert for a slow disk has the same bound. */
const slowFsyncMs = 100;

/** @param fsyncMs How long an fsync takes now; undefined if the server does not tell. */
export function slowDiskFinding(fsyncMs = 0): Omit<Finding, "where"> | undefined {
  if (fsyncMs <= slowFsyncMs) return undefined;
  return {
    severity: "warning",
    seen: `its disk is slow: an fsync takes ${Math.round(fsyncMs)} ms`,
    advice: sicknessRemedy({ cause: "disk" }),
  };
}
