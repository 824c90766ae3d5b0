import { hasFallenBehind, sicknessRemedy, sicknessText } from "../../../src/admin/sickness_text.ts";
import { seemsFrozen } from "../kit/connect/four_letter_word.ts";
import { frozenRemedy } from "../servers/server_status.ts";
import { certificateEnding, diskProblem } from "../servers/status_text.ts";
import { bytesText } from "../kit/text/quantities.ts";
import type { Finding } from "../servers/finding.ts";
import { type ServerEvidence, waitingIn } from "../servers/server_evidence.ts";
import { limitFindings } from "../servers/limit_findings.ts";
import {
  followerFaultsOf,
  followerFinding,
  lookupFinding,
  slowDiskFinding,
} from "../servers/present_faults.ts";
import { highestCounterOf, limitsOf, treeSizeOf } from "../servers/server_report.ts";
import { checkBalance } from "./balance_check.ts";
import { checkElections } from "./election_check.ts";

/** Checks one server. */
type ServerCheck = (
  server: ServerEvidence,
  all: readonly ServerEvidence[],
) => Omit<Finding, "where"> | undefined;
/** Compares the servers with each other. */
type EnsembleCheck = (servers: readonly ServerEvidence[]) => Finding[];

/** @returns All that is wrong with running servers. */
export function checkServers(servers: readonly ServerEvidence[]): Finding[] {
  const limits = servers.map(({ server, figures = new Map() }) => (
    {
      server,
      highestCounter: highestCounterOf(figures),
      treeSize: treeSizeOf(figures),
      limits: limitsOf(figures),
    }
  ));
  return [...checkHealth(servers), ...limitFindings(limits), ...checkBalance(servers)];
}

/**
 * @returns What is wrong with the servers themselves, apart from their clients' data and where the clients
 *   are.
 */
export function checkHealth(servers: readonly ServerEvidence[]): Finding[] {
  const single = servers.flatMap((server) =>
    serverChecks.flatMap((check) => {
      const finding = check(server, servers);
      return finding === undefined ? [] : [{ ...finding, where: server.server }];
    })
  );
  return [...single, ...ensembleChecks.flatMap((check) => check(servers))];
}

const fsyncAverageMs = 10;
const fsyncWorstMs = 1000;
const filesUsedPart = 0.7;
const outstandingMax = 10;
const sameTimeoutsMin = 5;
/** Default of jute.maxbuffer. No four-letter word tells the value of a server. */
const defaultBytesMax = 1_048_575;
const largeReplyBytes = 0.8 * defaultBytesMax;

const serverChecks: readonly ServerCheck[] = [
  ({ problem }) => {
    if (problem === undefined) return undefined;
    if (problem.endsWith(seemsFrozen)) return { severity: "error", seen: problem, advice: frozenRemedy };
    if (problem.startsWith("gave no answer")) {
      return { severity: "error", seen: problem, advice: "ask again with a longer --timeout" };
    }
    return {
      severity: "error",
      seen: problem.startsWith("does not answer") ? problem : `does not answer: ${problem}`,
      advice: "start it, or check the address and the firewall",
    };
  },
  ({ failedLookups }) => lookupFinding(failedLookups),
  ({ sickness }) =>
    sickness && {
      severity: sickness.cause === "port" || hasFallenBehind(sickness) ? "error" : "warning",
      seen: sicknessText(sickness),
      advice: sicknessRemedy(sickness),
    },
  ({ refused }) =>
    refused.length === 0 ? undefined : {
      severity: "note",
      seen: `may not answer ${refused.join(", ")}, so part of this examination is missing`,
      advice: `add ${refused.join(",")} to 4lw.commands.whitelist`,
    },
  ({ figures }) => {
    const code = figures?.get("disk_error_code");
    return code === undefined ? undefined : {
      severity: "error",
      seen: `${diskProblem(code)} (${code}): writes fail, reads still work`,
      advice: "make room or repair the disk; the server then continues by itself",
    };
  },
  (server, all) => {
    const waiting = waitingIn(server, all);
    const serves = server.isServing ? "serves only reads" : "serves no clients";
    return waiting && { severity: "error", seen: `${serves}: ${waiting.seen}`, advice: waiting.next };
  },
  ({ figures }) => {
    const reason = figures?.get("healed_reason");
    if (reason === undefined) return undefined;
    const at = new Date(Number(figures?.get("healed_at_ms"))).toISOString();
    return {
      severity: "warning",
      seen: `it healed itself at ${at} with the data of server ${
        figures?.get("healed_by_server")
      }. Before: ${reason}`,
      advice:
        "check its disk. Its old files are beside version-2, in version-2.replaced-*; this line goes with its next start",
    };
  },
  (server) => {
    const average = figure(server, "avg_fsynctime"), worst = figure(server, "max_fsynctime");
    if (server.sickness?.cause === "disk") return undefined;
    const recent = server.figures?.has("recent_fsync_ms") ? figure(server, "recent_fsync_ms") : undefined;
    const slowNow = slowDiskFinding(recent);
    if (slowNow !== undefined || (average <= fsyncAverageMs && worst <= fsyncWorstMs)) return slowNow;
    if (recent !== undefined && Math.min(recent, average) <= fsyncAverageMs) {
      return {
        severity: "note",
        seen: `its disk is quick now, but the slowest fsync since its start took ${worst} ms`,
        advice: "look for the cause in the system's log (dmesg); this line goes with its next start",
      };
    }
    return {
      severity: "warning",
      seen: `its disk is slow: an fsync takes ${Number(average.toFixed(1))} ms, the slowest took ${worst} ms`,
      advice: "give the log a device of its own with dataLogDir; slow fsyncs end sessions and leaderships",
    };
  },
  (server) => {
    const open = figure(server, "open_file_descriptor_count"),
      most = figure(server, "max_file_descriptor_count");
    if (!(most > 0 && open / most > filesUsedPart)) return undefined;
    return {
      severity: "warning",
      seen: `${open} of ${most} file descriptors are in use`,
      advice: "raise LimitNOFILE in its unit (or ulimit -n)",
    };
  },
  (server) => {
    const waiting = figure(server, "outstanding_requests");
    return waiting <= outstandingMax ? undefined : {
      severity: "warning",
      seen: `${waiting} requests wait`,
      advice: "it is overloaded: look at its disk, its CPU and its busiest clients (cons)",
    };
  },
  (server) => {
    const mismatches = figure(server, "digest_mismatches_count");
    // A server that is healing, or has healed, found these in the data that it replaces.
    const isOld = server.figures?.has("healing_reason") || server.figures?.has("healed_reason");
    if (isOld || !(mismatches > 0)) return undefined;
    if (server.figures?.get("server_state") === "standalone") {
      return {
        severity: "error",
        seen: `its tree differed from the digest in its own txns ${mismatches} times`,
        advice: "its log names the first such txn. Its next start may refuse the data, so first save the " +
          "tree with zoon backup save -s. Then check the machine's memory and disk",
      };
    }
    return {
      severity: "error",
      seen: `its tree differed from the leader's at ${mismatches} txns`,
      advice:
        "if the others agree, stop it, move its version-2 directories away and start it: it copies the tree again",
    };
  },
  ({ figures }) => {
    const left = figures?.get("tls_certificate_days_left");
    const ending = left === undefined ? undefined : certificateEnding(Number(left));
    return ending === undefined ? undefined : {
      severity: Number(left) < 0 ? "error" : "warning",
      seen: ending,
      advice:
        "put new files in the place of the old ones: the server takes them without a restart, and its log names them",
    };
  },
  ({ connections = [], conf }) => {
    const limit = Number(conf?.get("maxClientCnxns") ?? 0);
    const [address, count] = busiestAddress(connections);
    if (limit === 0 || count < limit * 0.8) return undefined;
    return {
      severity: "warning",
      seen: `${address} has ${count} connections, and ${limit} are allowed for one address`,
      advice: "look for a client that opens and never closes; behind a NAT raise maxClientCnxns",
    };
  },
  (server) => {
    const refused = figure(server, "connection_rejected");
    return !(refused > 0) ? undefined : {
      severity: "warning",
      seen: `${refused} connections were refused since its start`,
      advice: "its log names the addresses and the limit: maxClientCnxns for one address, maxCnxns for all",
    };
  },
  (server) => {
    const largest = figure(server, "max_client_response_size"),
      rejected = figure(server, "large_requests_rejected");
    if (!(largest > largeReplyBytes || rejected > 0)) return undefined;
    return {
      severity: "warning",
      seen: rejected > 0
        ? `${rejected} requests were refused as too large`
        : `a reply took ${bytesText(largest)}, and clients take ${bytesText(defaultBytesMax)} by default`,
      advice:
        "split large znodes and long lists of children, or raise jute.maxbuffer on all servers and clients",
    };
  },
  ({ connections = [], conf }) => {
    for (const key of ["minSessionTimeout", "maxSessionTimeout"]) {
      const bound = conf?.get(key);
      const cut = connections.filter((line) => line.includes(`,to=${bound},`)).length;
      if (bound === undefined || cut < sameTimeoutsMin || cut < connections.length / 2) continue;
      return {
        severity: "warning",
        seen: `${cut} of ${connections.length} clients have the session timeout ${bound} ms, which is ${key}`,
        advice: `they probably asked for another one; change ${key} or tickTime if that matters`,
      };
    }
    return undefined;
  },
  ({ conf, members = [] }) => {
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
];

const ensembleChecks: readonly EnsembleCheck[] = [
  checkElections,
  (servers) =>
    servers.flatMap(({ server, figures = new Map() }) =>
      (followerFaultsOf(figures) ?? []).map((fault) => ({ ...followerFinding(fault), where: server }))
    ),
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
          seen: `runs, but does not follow ${leader.server}, which leads`,
          advice: `its log says why. Its zoo.cfg must have the leader's list of servers${lines}`,
        }),
    }));
  },
  (servers) => {
    const lists = new Map<string, string[]>();
    for (const { server, members } of servers) {
      if (members === undefined || members.length === 0) continue;
      const list = members.join("\n");
      lists.set(list, [...lists.get(list) ?? [], server]);
    }
    if (lists.size < 2) return [];
    return [{
      severity: "error",
      where: [...lists.values()].map((group) => group.join(" and ")).join(" | "),
      seen: "their lists of servers differ",
      advice:
        "write one list into every zoo.cfg, or change it with reconfig; restart one server after another",
    }];
  },
  (servers) => {
    const byId = new Map<string, string[]>();
    for (const { server, conf, members = [] } of servers) {
      const id = conf?.get("serverId");
      if (id !== undefined && members.length > 0) byId.set(id, [...byId.get(id) ?? [], server]);
    }
    return [...byId].filter(([, group]) => group.length > 1).map(([id, group]) => ({
      severity: "error" as const,
      where: group.join(", "),
      seen: `they share the id ${id}`,
      advice: "give each its own number in the file myid (in containers: ZOO_MY_ID)",
    }));
  },
  (servers) => {
    const members = servers.find((server) => (server.members?.length ?? 0) > 0)?.members ?? [];
    return checkMembers(members, servers[0]?.server ?? "");
  },
  (servers) => {
    const leaders = servers.filter((server) => server.figures?.get("server_state") === "leader");
    if (leaders.length < 2) return [];
    return [{
      severity: "error",
      where: leaders.map((server) => server.server).join(", "),
      seen: "several lead: these servers are not one ensemble",
      advice: "check that each zoo.cfg has the same server lines",
    }];
  },
  (servers) => {
    const known = servers.filter((server) => (server.digests?.size ?? 0) > 0);
    const zxids = [...known[0]?.digests?.keys() ?? []]
      .filter((zxid) => known.every((server) => server.digests!.has(zxid)));
    const zxid = zxids.findLast((each) => new Set(known.map((server) => server.digests!.get(each))).size > 1);
    if (zxid === undefined) return [];
    return [{
      severity: "error",
      where: known.map((server) => server.server).join(", "),
      seen: `their trees differ at zxid 0x${zxid}`,
      advice:
        "find the one that disagrees with the others, stop it, move its version-2 directories away and start it",
    }];
  },
];

/**
 * Checks the list of an ensemble's servers: `server.N=host:port:port…` lines.
 *
 * @param where What the findings are about.
 */
export function checkMembers(members: readonly string[], where: string): Finding[] {
  const voters = members.filter((line) => !/:observer\b/.test(line));
  const findings: Finding[] = [];
  if (voters.length > 0 && voters.length % 2 === 0) {
    findings.push({
      severity: "warning",
      where,
      seen: `${voters.length} servers vote: that survives no more failures than ${voters.length - 1} do`,
      advice: voters.length === 2 ? "add a third server" : "add one, or make one an observer",
    });
  }
  const hosts = Map.groupBy(voters, (line) => hostOf(line));
  for (const [host, lines] of hosts) {
    if (lines.length < 2 || host === "0.0.0.0") continue;
    findings.push({
      severity: "warning",
      where,
      seen: `${lines.length} voters are on ${host}: if it fails, so may the quorum`,
      advice: "spread them over machines",
    });
  }
  return findings;
}

function hostOf(line: string): string {
  const address = line.slice(line.indexOf("=") + 1).trim();
  return /^\[([^\]]+)\]/.exec(address)?.[1] ?? address.slice(0, address.indexOf(":"));
}

/** @returns 0 where the server does not tell. */
function figure({ figures }: ServerEvidence, name: string): number {
  return Number(figures?.get(name) ?? 0);
}

function busiestAddress(connections: readonly string[]): [address: string, count: number] {
  const counts = new Map<string, number>();
  for (const line of connections) {
    const address = /^ \/(.*):\d+\[/.exec(line)?.[1] ?? "";
    counts.set(address, (counts.get(address) ?? 0) + 1);
  }
  return [...counts].reduce((most, each) => each[1] > most[1] ? each : most, ["", 0]);
}
