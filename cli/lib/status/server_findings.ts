/** The table of faults that a single server can have: each row gives a test, severity, cause and remedy. */
import { describeDiskError as describeFileError, type DiskErrorCode } from "../../../src/base/disk.ts";
import { describeFailedHandshakes, handshakeRemedy } from "../../../src/admin/handshake_text.ts";
import { type FailedLookup, lookupRemedy } from "../../../src/admin/lookup_text.ts";
import { describeSickness, getSicknessRemedy, hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { doesNotAnswer } from "../../../src/client/dial_problem.ts";
import { describeDiskError } from "../connect/diagnosis.ts";
import { formatBytes, formatCount } from "../kit/text/quantities.ts";
import { findDigestMismatches } from "./digest_findings.ts";
import type { Finding } from "./finding.ts";
import { collectLimitFindings } from "./limit_findings.ts";
import { explainWaiting, type ServerEvidence } from "./server_evidence.ts";
import {
  type FollowerFault,
  parseFollowerFaults,
  parseHighestCounter,
  parseLimits,
  parseTreeSize,
} from "./server_report.ts";
import { closedRemedy, findNoAnswerRemedy, readMonitorReport } from "./server_status.ts";

type Fault = Omit<Finding, "where">;

interface Row {
  /** `status` prints the urgent rows, and `doctor` prints all. */
  readonly isUrgent?: true;
  find(server: ServerEvidence, all: readonly ServerEvidence[]): Fault | undefined;
}

/** Slower fsyncs than this are reported, in ms. The alert for a slow disk has the same threshold. */
const slowFsyncMs = 100;
/** A certificate that expires within this many days is reported. */
const certificateDaysMin = 30;
const fsyncAverageMs = 10;
const fsyncWorstMs = 1000;
const filesUsedPart = 0.7;
const outstandingMax = 10;
const sameTimeoutsMin = 5;
/** Default of jute.maxbuffer. No four-letter word reports a server's actual value. */
const defaultBytesMax = 1_048_575;
const largeReplyBytes = 0.8 * defaultBytesMax;

const table: Readonly<Record<string, Row>> = {
  noAnswer: {
    find: (server) => {
      const { problem, silence, wrongAnswer } = server;
      if (problem === undefined) return undefined;
      const seen = (silence ?? wrongAnswer) === undefined ? `${doesNotAnswer}: ${problem}` : problem;
      if (silence === "short timeout") {
        return { severity: "error", seen, advice: "ask again with a longer --timeout" };
      }
      const usual = wrongAnswer === "tls"
        ? "ask again with the TLS flags that this port needs, such as --ca and --cert; see also its log"
        : "start it, or check the address and the firewall";
      return { severity: "error", seen, advice: findNoAnswerRemedy(server) ?? usual };
    },
  },
  unansweredWords: {
    find: ({ unanswered }) =>
      unanswered && {
        severity: "warning",
        seen: `gave an empty answer to ${unanswered.join(", ")}, so some checks were skipped`,
        advice: closedRemedy,
      },
  },
  failedLookups: { isUrgent: true, find: ({ failedLookups }) => describeFailedLookups(failedLookups) },
  failedHandshakes: {
    isUrgent: true,
    // Anybody can fail a handshake, such as a port scanner. It matters only while a server lacks a leader,
    // and not because the others are down.
    find: ({ failedHandshakes }, all) =>
      failedHandshakes !== undefined && all.some(runsWithoutLeader) && !runsAlone(all)
        ? { severity: "error", seen: describeFailedHandshakes(failedHandshakes), advice: handshakeRemedy }
        : undefined,
  },
  sickness: {
    isUrgent: true,
    find: ({ sickness }) =>
      sickness && {
        severity: sickness.cause === "port" || hasFallenBehind(sickness) ? "error" : "warning",
        seen: describeSickness(sickness),
        advice: getSicknessRemedy(sickness),
      },
  },
  refusedWords: {
    find: ({ refused }) =>
      refused.length === 0 ? undefined : {
        severity: "note",
        seen: `is not allowed to answer ${refused.join(", ")}, so some checks were skipped`,
        advice: `add ${refused.join(",")} to 4lw.commands.whitelist`,
      },
  },
  diskError: { isUrgent: true, find: findDiskError },
  waiting: {
    find: (server, all) => {
      const waiting = explainWaiting(server, all);
      const serves = server.isServing ? "serves only reads" : "serves no clients";
      return waiting && { severity: "error", seen: `${serves}: ${waiting.seen}`, advice: waiting.next };
    },
  },
  healed: {
    isUrgent: true,
    find: ({ figures }) => {
      const reason = figures?.get("healed_reason");
      if (reason === undefined) return undefined;
      const at = new Date(Number(figures?.get("healed_at_ms"))).toISOString();
      const donor = figures?.get("healed_by_server");
      return {
        severity: "warning",
        seen: `it healed itself at ${at} with the data of server ${donor}. Before: ${reason}`,
        advice:
          "check its disk. Its old files are beside version-2, in version-2.replaced-*; its next restart clears this message",
      };
    },
  },
  slowDiskNow: {
    isUrgent: true,
    find: (server) => {
      const recent = readMntrNumber(server, "recent_fsync_ms");
      return server.sickness?.cause === "disk" || recent <= slowFsyncMs ? undefined : {
        severity: "warning",
        seen: `its disk is slow: an fsync takes ${Math.round(recent)} ms`,
        advice: getSicknessRemedy({ cause: "disk" }),
      };
    },
  },
  slowDiskSinceStart: {
    find: (server) => {
      const average = readMntrNumber(server, "avg_fsynctime"),
        worst = readMntrNumber(server, "max_fsynctime");
      if (server.sickness?.cause === "disk") return undefined;
      const recent = server.figures?.has("recent_fsync_ms")
        ? readMntrNumber(server, "recent_fsync_ms")
        : undefined;
      if ((recent ?? 0) > slowFsyncMs || (average <= fsyncAverageMs && worst <= fsyncWorstMs)) {
        return undefined;
      }
      if (recent !== undefined && Math.min(recent, average) <= fsyncAverageMs) {
        return {
          severity: "note",
          seen: `its disk is fast now, but the slowest fsync since its start took ${worst} ms`,
          advice: "look for the cause in the system's log (dmesg); its next restart clears this message",
        };
      }
      const averageMs = Number(average.toFixed(1));
      return {
        severity: "warning",
        seen: `its disk is slow: an fsync takes ${averageMs} ms, the slowest took ${worst} ms`,
        advice: "give the log a device of its own with dataLogDir; slow fsyncs end sessions and leaderships",
      };
    },
  },
  fewFileDescriptors: {
    find: (server) => {
      const open = readMntrNumber(server, "open_file_descriptor_count"),
        most = readMntrNumber(server, "max_file_descriptor_count");
      if (!(most > 0 && open / most > filesUsedPart)) return undefined;
      return {
        severity: "warning",
        seen: `${open} of ${most} file descriptors are in use`,
        advice: "raise LimitNOFILE in its unit (or ulimit -n)",
      };
    },
  },
  outstandingRequests: {
    find: (server) => {
      const waiting = readMntrNumber(server, "outstanding_requests");
      return waiting <= outstandingMax ? undefined : {
        severity: "warning",
        seen: `${waiting} requests are waiting`,
        advice: "it is overloaded: look at its disk, its CPU and its busiest clients (cons)",
      };
    },
  },
  expiringCertificate: {
    isUrgent: true,
    find: ({ figures }) => {
      const days = Number(figures?.get("tls_certificate_days_left") ?? Infinity);
      if (!(days < certificateDaysMin)) return undefined;
      const left = days === 0 ? "less than a day" : formatCount(days, "day");
      return {
        severity: days < 0 ? "error" : "warning",
        seen: `a certificate for TLS ${days < 0 ? "has expired" : `expires in ${left}`}`,
        advice: "replace the files that its log names: the server reloads them without a restart",
      };
    },
  },
  busyAddress: {
    find: ({ connections = [], conf }) => {
      const limit = Number(conf?.get("maxClientCnxns") ?? 0);
      const [address, count] = findBusiestAddress(connections);
      if (limit === 0 || count < limit * 0.8) return undefined;
      return {
        severity: "warning",
        seen: `${address} has ${count} connections; the limit per address is ${limit}`,
        advice: "look for a client that leaks connections; behind a NAT, raise maxClientCnxns",
      };
    },
  },
  refusedConnections: {
    find: (server) => {
      const refused = readMntrNumber(server, "connection_rejected");
      return !(refused > 0) ? undefined : {
        severity: "warning",
        seen: `${formatCount(refused, "connection was", "connections were")} refused since its start`,
        advice:
          "its log names the addresses and the limit: maxClientCnxns per address, maxCnxns in total, open files (ulimit -n), or memory",
      };
    },
  },
  largeMessages: {
    find: (server) => {
      const largest = readMntrNumber(server, "max_client_response_size"),
        rejected = readMntrNumber(server, "large_requests_rejected");
      if (!(largest > largeReplyBytes || rejected > 0)) return undefined;
      return {
        severity: "warning",
        seen: rejected > 0
          ? `${formatCount(rejected, "request was", "requests were")} refused as too large`
          : `the largest reply was ${formatBytes(largest)}; ` +
            `clients accept at most ${formatBytes(defaultBytesMax)} by default`,
        advice:
          "split large znodes and long lists of children, or raise jute.maxbuffer on all servers and clients",
      };
    },
  },
  boundedSessionTimeouts: {
    find: ({ connections = [], conf }) => {
      for (const key of ["minSessionTimeout", "maxSessionTimeout"]) {
        const bound = conf?.get(key);
        const cut = connections.filter((line) => line.includes(`,to=${bound},`)).length;
        if (bound === undefined || cut < sameTimeoutsMin || cut < connections.length / 2) continue;
        return {
          severity: "warning",
          seen:
            `${cut} of ${connections.length} clients have a session timeout of ${bound} ms, equal to ${key}`,
          advice: `they probably asked for a different timeout; change ${key} or tickTime if that matters`,
        };
      }
      return undefined;
    },
  },
  unlistedId: {
    find: ({ conf, members = [] }) => {
      const id = conf?.get("serverId");
      if (
        id === undefined || members.length === 0 || members.some((line) => line.startsWith(`server.${id}=`))
      ) {
        return undefined;
      }
      return {
        severity: "error",
        seen: `its id is ${id}, which is not on its own list of servers`,
        advice: "write the number of its server line into the file myid in dataDir",
      };
    },
  },
};

export function findServerFaults(servers: readonly ServerEvidence[], rows = Object.values(table)): Finding[] {
  return servers.flatMap((server) =>
    rows.flatMap((row) => {
      const fault = row.find(server, servers);
      return fault === undefined ? [] : [{ ...fault, where: server.server }];
    })
  );
}

/**
 * @returns The faults that `status` prints below its table. The table itself shows servers that are not
 *   serving.
 */
export function findUrgentFaults(servers: readonly ServerEvidence[]): Finding[] {
  const urgentRows = Object.values(table).filter(({ isUrgent }) => isUrgent);
  // Of a server that serves no clients, only a mismatch is added: `status` has already printed its problem.
  const current = servers.map((each) =>
    readMonitorReport(each) === null ? { ...each, figures: undefined } : each
  );
  return [
    ...findServerFaults(current, urgentRows),
    ...findDigestMismatches(servers),
    ...findFollowerFaults(current),
    ...findNearLimits(current),
  ];
}

export function findFollowerFaults(servers: readonly ServerEvidence[]): Finding[] {
  return servers.flatMap(({ server, figures = new Map() }) =>
    (parseFollowerFaults(figures) ?? []).map((fault) => ({ ...describeFollowerFault(fault), where: server }))
  );
}

export function findNearLimits(servers: readonly ServerEvidence[]): Finding[] {
  return collectLimitFindings(servers.map(({ server, figures = new Map() }) => ({
    server,
    highestCounter: parseHighestCounter(figures),
    treeSize: parseTreeSize(figures),
    limits: parseLimits(figures),
  })));
}

export function findDiskError({ figures }: ServerEvidence): Fault | undefined {
  const code = figures?.get("disk_error_code");
  return code === undefined ? undefined : {
    severity: "error",
    seen: figures!.has("disk_error_only")
      ? `it cannot write a snapshot, so no txn log is purged: ${describeFileError(code as DiskErrorCode)}`
      : `${describeDiskError(code)}: writes fail, reads still work`,
    advice: "make room or repair the disk; the server then continues by itself",
  };
}

function runsWithoutLeader({ problem, isServing, report }: ServerEvidence): boolean {
  return problem === undefined && (!isServing || report?.mode === "read-only");
}

/** True if several servers were asked, and only one of them runs. */
function runsAlone(all: readonly ServerEvidence[]): boolean {
  return all.length > 1 && all.filter(({ problem }) => problem === undefined).length === 1;
}

function describeFollowerFault(fault: FollowerFault): Fault {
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
    seen: `${server} could not lead: its quorum port ${fault.blockedQuorumPort} accepts no connections`,
    advice: getSicknessRemedy({ cause: "port" }),
  };
}

/**
 * @returns A single fault for all failed DNS lookups, which usually share a cause; undefined if none failed.
 */
function describeFailedLookups(lookups: readonly FailedLookup[] = []): Fault | undefined {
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

/** @returns A number from `mntr`; 0 if the server does not report it. */
function readMntrNumber({ figures }: ServerEvidence, name: string): number {
  return Number(figures?.get(name) ?? 0);
}

function findBusiestAddress(connections: readonly string[]): [address: string, count: number] {
  const counts = new Map<string, number>();
  for (const line of connections) {
    const address = /^ \/(.*):\d+\[/.exec(line)?.[1] ?? "";
    counts.set(address, (counts.get(address) ?? 0) + 1);
  }
  return [...counts].reduce((most, each) => each[1] > most[1] ? each : most, ["", 0]);
}
