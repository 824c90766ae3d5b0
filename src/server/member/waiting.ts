import { describeFailedHandshakes, handshakeRemedy, loginRemedy } from "../../admin/handshake_text.ts";
import { getSicknessRemedy } from "../../admin/sickness_text.ts";
import type { HealedStatus, WaitingStatus } from "../../admin/status_view.ts";
import { isDiskFull } from "../../base/disk.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { Advice, Step } from "../../consensus/advice.ts";
import { type LeaveCause, snapshotOnlyFlag } from "../../consensus/learner_protocol.ts";
import type { DataSummary } from "../../protocol/data_summary.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import type { EnsembleMember } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { parentOf, quoteForShell } from "../../storage/file_names.ts";
import { makeOldFilesDirName } from "../../storage/recovery/moved_files.ts";
import type { MemberNetwork } from "./member_network.ts";
import { formatQuorumAddresses, PortProbes, type PortProbesOptions } from "./port_probes.ts";
import type { ServerCore } from "../server_core.ts";

/** Maximum number of lines about one wait that are logged as soon as they apply. */
const reportedMax = 16;

interface FailedJoin {
  readonly leader: ServerId;
  readonly reason: string;
  readonly cause: LeaveCause | undefined;
}

/**
 * Tells why a member serves nobody and what an operator can do, in the log and for `mntr`. Later it tells if
 * the member has healed.
 */
export class Waiting {
  /** The most recent replacement of this server's data by a leader's, if there was one since the start. */
  healed: HealedStatus | undefined;
  readonly #core: ServerCore;
  readonly #peerNetwork: MemberNetwork;
  readonly #advise: () => Advice;
  /** The elected leader, until the first packets have passed between it and its followers. */
  readonly #unreached: () => EnsembleMember | undefined;
  readonly #isReceiving: () => boolean;
  /** Why this server needs the data of a leader; null if its own is good. */
  #damage: string | null = null;
  /** The last attempt to join a leader, if it failed and no other leader was elected since. */
  #failedJoin: FailedJoin | null = null;
  /** When the current wait began; Infinity while this server serves. */
  #sinceMs = Infinity;
  /** When the present leader was elected; Infinity while there is none. */
  #electedMs = Infinity;
  /** The lines already logged, the newest last, so that flapping connections do not repeat them. */
  #reported: readonly string[] = [];
  /** The line that applies now, and since when; "" if there is nothing to log. */
  #current = { line: "", sinceMs: 0 };
  /** Wall time of the start. Advice uses it to name a new directory, so the name is the same each time. */
  readonly #startMs: number;
  readonly #probes: PortProbes;

  constructor(
    core: ServerCore,
    members: Pick<PortProbesOptions, "self" | "find">,
    peerNetwork: MemberNetwork,
    advise: () => Advice,
    unreached: () => EnsembleMember | undefined,
    isReceiving: () => boolean,
  ) {
    const { clock, network } = core.world;
    const clientPort = (core.config.client ?? core.config.tls?.port)?.port;
    this.#probes = new PortProbes({ ...members, clock, network, clientPort, onProbed: () => this.onStep() });
    this.#core = core;
    this.#peerNetwork = peerNetwork;
    this.#advise = advise;
    this.#unreached = unreached;
    this.#isReceiving = isReceiving;
    this.#startMs = core.world.clock.wallMs();
  }

  /** Undefined if this server serves, or has not waited for long. */
  get status(): WaitingStatus | undefined {
    const { database, world: { clock } } = this.#core;
    if (clock.monotonicMs() - this.#sinceMs < timeouts.report.waitingMs) return undefined;
    const data = database.summary;
    const { about, next, ifLost, cause: advised } = this.#advise();
    // A new ensemble whose voters are all connected is just in an ordinary election.
    const cause = advised === "new ensemble" && about.length === 0 ? "election" : advised;
    const damage = data.state === "empty" ? "its disk is empty" : database.damage?.problems[0];
    const common = { has: describeData(data, damage), damage, awaited: next.action === "start" ? about : [] };
    const { diskError } = database;
    if (diskError !== null && isDiskFull(diskError)) {
      const old = database.listReplacedDirectories();
      const remove = old.length === 0
        ? ""
        : `. Old data, replaced by a leader's data, is in ${old.map(quoteForShell).join(" ")}`;
      return {
        ...common,
        cause: "full disk",
        reason: `its disk is full (${diskError.path})`,
        next: `make room on that disk${remove}`,
      };
    }
    // An earlier refusal is outdated once the sync has run for a while: a refusal comes at its start.
    const isSyncing = clock.monotonicMs() - this.#electedMs >= timeouts.report.waitingMs;
    const failed = cause === "election" ? this.#failedJoin : null;
    // An Apache leader's votes do not reveal these causes.
    if (!isSyncing && (failed?.cause === "other history" || failed?.cause === "refused truncation")) {
      return { ...common, ...this.#explainRefusal(failed.leader, failed.cause) };
    }
    const { status: sickness } = this.#core.sickness;
    if (cause === "election" && sickness?.cause === "disk") {
      return {
        ...common,
        cause,
        reason: "it is waiting for its slow disk",
        next: getSicknessRemedy(sickness),
      };
    }
    return {
      ...common,
      cause,
      reason: failed === null || (isSyncing && this.#isReceiving())
        ? reasons[cause](formatServers(about))
        : `its last attempt to join server ${failed.leader} failed: ${failed.reason}`,
      next: cause === "missing servers"
        ? this.#adviseOnMissingServers(about, ifLost)
        : (cause === "election" && this.#loginAdvice) || this.#formatStep(next),
    };
  }

  #explainRefusal(
    leader: ServerId,
    cause: "other history" | "refused truncation",
  ): Pick<WaitingStatus, "cause" | "reason" | "next"> {
    const server = formatServers([leader]);
    const moveAway = this.#formatStep({ action: "move away", servers: [this.#core.config.serverId!] });
    if (cause === "other history") return { cause, reason: reasons[cause](server), next: moveAway };
    return {
      cause,
      reason:
        `the leader, ${server}, tells this server to truncate committed txns. Apache does that if its txn log has a gap`,
      next:
        `stop ${server}, and start it again with the JVM flag ${snapshotOnlyFlag}. If this server still does not ` +
        `join, the history differs on the other servers: ${moveAway}`,
    };
  }

  /** Suggests giving up data only if none of the missing servers accepts a connection. */
  #adviseOnMissingServers(missing: readonly ServerId[], ifLost: Step | undefined): string {
    const probes = missing.map((id) => ({ id, address: this.#probes.pollAddress(id) }));
    const running = probes.filter(({ address }) => address);
    const silent = probes.filter(({ address }) => !address).map(({ id }) => id);
    const start = silent.length === 0 ? [] : [this.#formatStep({ action: "start", servers: silent })];
    if (running.length > 0) {
      const found = running.map(({ id, address }) => `server ${id} accepts connections at ${address}`);
      return [...start, this.#adviseOnRunningServers(found.join(", and "))].join(". Also ");
    }
    if (ifLost === undefined || probes.some(({ address }) => address === undefined)) return start[0];
    const are = missing.length > 1 ? "they are" : "it is";
    return `${start[0]}. If ${are} lost for good, and not just cut off: ${this.#formatStep(ifLost)}`;
  }

  /** @param found Says at which addresses the missing servers accept connections. */
  #adviseOnRunningServers(found: string): string {
    const failures = this.#peerNetwork.withoutLogins.failedHandshakes;
    if (failures?.length) return `${handshakeRemedy}. ${describeFailedHandshakes(failures)}`;
    if (this.#loginAdvice !== undefined) return this.#loginAdvice;
    // With TLS 1.3, a server does not learn that the other side has refused its certificate.
    const refusals = failures === undefined
      ? ""
      : ". Also look for a refused certificate in the other servers' logs";
    return "check the election ports in the firewall and in the server.N lines, and look for a frozen " +
      `process: ${found}${refusals}`;
  }

  /** Undefined unless a login between servers has failed recently. */
  get #loginAdvice(): string | undefined {
    const failure = this.#peerNetwork.logins?.recentFailure;
    return failure && `${loginRemedy}. ${failure}`;
  }

  /** Records the start of an election. */
  onLooking(): void {
    this.#electedMs = Infinity;
    this.#sinceMs = Math.min(this.#sinceMs, this.#core.world.clock.monotonicMs());
    this.#damage = this.#core.database.damage?.problems[0] ?? this.#damage;
  }

  onFollowingEnded(leader: ServerId, reason: string, cause: LeaveCause | undefined): void {
    if (this.#sinceMs < Infinity) this.#failedJoin = { leader, reason, cause };
  }

  onElected(leader: ServerId): void {
    if (leader !== this.#failedJoin?.leader) this.#failedJoin = null;
    this.#electedMs = this.#core.world.clock.monotonicMs();
  }

  /**
   * Logs a new reason or step at once. One that was logged before is repeated when it has lasted for a while
   * again, since an operator follows the last line.
   */
  onStep(): void {
    const { status } = this;
    const nowMs = this.#core.world.clock.monotonicMs();
    const line = status === undefined || status.cause === "election" ? "" : status.reason + status.next;
    if (line !== this.#current.line) this.#current = { line, sinceMs: nowMs };
    if (line === "" || line === this.#reported.at(-1)) return;
    const { cause, reason, has, next } = status!;
    if (cause === "missing servers" && this.#probes.isFirstProbeRunning) return;
    const isNew = !this.#reported.includes(line) && this.#reported.length < reportedMax;
    if (!isNew && nowMs - this.#current.sinceMs < timeouts.report.repeatMs) return;
    this.#reported = [...this.#reported.filter((each) => each !== line).slice(-reportedMax), line];
    const isUsual = cause === "missing servers" || cause === "new ensemble" || cause === "not a member";
    const message = cause === "left behind"
      ? "The ensemble has continued without this server"
      : "This server is not serving clients";
    this.#core.world.logger[isUsual ? "warn" : "error"](message, { reason, has, next });
  }

  /** Ends the wait: this server is now the leader, or has synchronized with the leader. */
  onServing(leader: ServerId): void {
    const { clock, logger } = this.#core.world;
    this.#reported = [];
    this.#probes.forget();
    this.#failedJoin = null;
    this.#sinceMs = Infinity;
    const reason = this.#damage;
    this.#damage = null;
    if (reason === null || leader === this.#core.config.serverId) return;
    this.healed = { reason, leader, atMs: clock.wallMs() };
    logger.warn("This server has healed itself: the leader's data has replaced its own", { leader, reason });
  }

  /** Formats a step. Paths are filled in only for this server; the others show theirs in their own advice. */
  #formatStep({ action, servers }: Step): string {
    const { config, database, dirs, world } = this.#core;
    const isHere = servers.includes(config.serverId!);
    const path = (own: string | undefined, other: string) =>
      isHere && own ? quoteForShell(world.absolutePath(own)) : other;
    const zooCfg = path(config.configFile ?? config.storage.dataDir, "ZOO.CFG");
    const where = formatServers(servers);
    const putBack = `put the missing files back on ${where} and restart`;
    const run = (command: string) =>
      `run \`${command}\`${isHere && servers.length > 1 ? " (each with its own path)" : ""}`;
    const repair = `stop all servers, on ${where} ${run(`zoon backup repair ${zooCfg}`)}`;
    switch (action) {
      case "wait": {
        const leader = this.#unreached();
        if (
          leader === undefined || world.clock.monotonicMs() - this.#electedMs < timeouts.report.unreachedMs
        ) return "wait";
        const ports = formatQuorumAddresses(leader);
        return `check that the other servers can reach ${ports}, the quorum port of the elected server ${leader.id}`;
      }
      case "start":
        return `start ${where}`;
      case "add":
        return "add this server to the list of members, by reconfig or in each zoo.cfg";
      case "initialize": {
        const marker = path(`${parentOf(dirs.snapshots)}/initialize`, "DATADIR/initialize");
        return `${putBack}. ` +
          `To continue without the lost data, on ${where} ${run(`touch ${marker}`)}, and restart`;
      }
      case "repair":
        return `${putBack}, or restore a backup. To continue with the readable data, ${repair}, and start all`;
      case "recover quorum":
        return `stop all servers, on ${where} ${run(`zoon recover-quorum ${zooCfg}`)}, and start it`;
      case "move away": {
        const kept = makeOldFilesDirName("kept", this.#startMs);
        const moves = [...new Set([dirs.snapshots, dirs.logs])].map((directory) => {
          const target = path(`${parentOf(directory)}/${kept}`, `DATADIR/${kept}`);
          return `mv ${path(directory, "DATADIR/version-2")} ${target}`;
        });
        // `zoon backup save` refuses damaged data.
        const prepare = isHere && database.summary.state === "damaged" ? `${repair}, ` : "";
        return `to give up the data of ${where} and use the other servers' data, stop ${where}, ` +
          `${run([...new Set(moves)].join(" && "))}, and start it. ` +
          `To keep that data instead, ${prepare}save it with zoon backup save --at now, and restore that on all servers`;
      }
    }
  }
}

const reasons: Readonly<Record<Advice["cause"], (servers: string) => string>> = {
  "missing servers": (servers) => `it waits for ${servers}`,
  "new ensemble": (servers) =>
    `all servers here are empty. They wait ${timeouts.election.bootstrapMs / 1000} s for ${servers}, ` +
    "and then begin a new ensemble",
  "lost data": () =>
    "all voters are connected, but none has intact data with all txns that may have been committed",
  "other history": (servers) =>
    `the history differs on ${servers}, so one side would lose committed txns. No data is replaced`,
  "not a member": (servers) => `${servers} has a leader, but its member list omits this server`,
  "left behind": (servers) =>
    `an operator has let ${servers} continue with a member list that omits this server`,
  election: () => "it is in an election, or is receiving the leader's data. If this persists, see its log",
};

/** @returns For example `whole data up to txn 0x100000003`. */
function describeData(
  { state, zxid, hadAtLeast, isAcceptedKnown }: DataSummary,
  problem: string | undefined,
): string {
  if (state === "empty") return "an empty disk";
  const readable = zxid === 0 ? "with no txns" : `up to txn 0x${zxidToHex(zxid)}`;
  if (state === "whole") {
    const epochProblem = isAcceptedKnown ? "" : ", and an acceptedEpoch that is missing or damaged";
    return `whole data ${readable}${epochProblem}`;
  }
  const had = hadAtLeast > zxid ? ` (it had txn 0x${zxidToHex(hadAtLeast)} or a newer one)` : "";
  return `damaged data ${readable}${had}: ${problem}`;
}

function formatServers(servers: readonly ServerId[]): string {
  return `server${servers.length > 1 ? "s" : ""} ${servers.join(", ")}`;
}
