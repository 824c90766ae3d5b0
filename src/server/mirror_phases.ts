import type { MirrorStatus } from "../admin/status_view.ts";
import type { Timer } from "../base/clock.ts";
import type { DiskError } from "../base/disk.ts";
import { hostAndPort } from "../base/host.ts";
import type { LeaveCause } from "../consensus/learner_protocol.ts";
import { untrustedZxid } from "../consensus/vote.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { type EnsembleMember, votersOf } from "../quorum/membership.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { FollowerPeer, type FollowerPeerHost } from "../replication/learner/follower_peer.ts";
import type { LearnerRole } from "../replication/learner/learner_role.ts";
import { MirrorRole } from "../replication/learner/mirror_role.ts";
import { DataReplacement } from "./data_replacement.ts";
import { followerParts } from "./member_peers.ts";
import type { MemberPhasesParts } from "./member_phases.ts";
import { ReadOnlyFallback } from "./read_only_fallback.ts";
import { type DesignatedLeader, Reconfiguration, type ReconfigurationHost } from "./reconfiguration.ts";

/** Wait after no voter led, ms. */
const nextRoundMs = 500;
/** Wait between attempts to reach a voter, ms. */
const redialMs = 20;
/** Ticks for reaching a voter, and for its answer that it leads. */
const connectLimitTicks = 1;
const answerLimitTicks = 2;
/** A mirror that followed for this long, ms, connects again at once. */
const successMs = 10_000;
/** Longest wait after a leader's data could not be taken over, ms: each attempt may cost the leader a snapshot. */
const retryMsMax = 60_000;

/**
 * Keeps a mirror connected to the leader of the ensemble that it copies:
 *
 * 1. looking: asks one voter after another for its data. All but the leader refuse.
 * 2. copying: the leader sends what is missing here.
 * 3. following: the leader sends each txn, until the connection ends. Then the mirror looks again.
 *
 * It cannot take part in decisions. It has no election port and connects to none, so it never votes. No member has a negative id as it has,
 * so no leader counts its acks.
 */
export class MirrorPhases implements FollowerPeerHost, ReconfigurationHost {
  readonly isObserving = true;
  readonly leader = null;
  readonly #parts: MemberPhasesParts;
  readonly #reconfiguration: Reconfiguration;
  readonly #readOnly: ReadOnlyFallback;
  /** The voter that was asked last. */
  #voter: EnsembleMember | undefined;
  /** The connection to it, or the last one. */
  #peer: FollowerPeer | null = null;
  /** Voters in a row that did not lead. */
  #refusals = 0;
  /** Null unless the mirror follows. */
  #role: LearnerRole | null = null;
  /** True from the moment when {@link #voter} turned out to lead. */
  #isLed = false;
  /** The end of a connection: "begun" when it is closed, and the log may still be writing. */
  #ending: "no" | "scheduled" | "begun" = "no";
  #isStopped = false;
  #wantsSnapshot = false;
  /** True once the mirror has logged that the leader has another history, so that it logs that only once. */
  #staysOut = false;
  #designated: ServerId | undefined;
  /** Attempts in a row that reached the leader and failed. */
  #failures = 0;
  /** When the mirror began to follow, and when it last did, monotonic ms. */
  #followingSinceMs = Infinity;
  #followedMs: number | undefined;
  readonly #replacement = new DataReplacement();
  #problem: string | undefined;
  #timer: Timer | null = null;

  constructor(parts: MemberPhasesParts) {
    this.#parts = parts;
    const { self, core, members, changes, network } = parts;
    this.#readOnly = new ReadOnlyFallback(core);
    this.#reconfiguration = new Reconfiguration(self, members, changes, network.withoutLogins, this);
  }

  get leaderId(): ServerId {
    return this.#voter?.id ?? -1;
  }

  get isServing(): boolean {
    return this.#role !== null;
  }

  /** The phase, as `mntr` names that of an observer. */
  get name(): string {
    return this.#isLed ? `observing - ${this.#peer!.phaseName}` : "looking";
  }

  get status(): MirrorStatus {
    const { tree, world: { clock } } = this.#parts.core;
    const phase = this.#role !== null ? "following" : this.#isLed ? "copying" : "looking";
    const isFollowing = phase === "following";
    return {
      phase,
      leader: this.#isLed ? nameOf(this.#voter!) : undefined,
      behindTxns: isFollowing ? Math.max(0, this.#peer!.leaderZxid - tree.lastProcessedZxid) : undefined,
      behindMs: isFollowing
        ? 0
        : this.#followedMs === undefined
        ? undefined
        : clock.monotonicMs() - this.#followedMs,
      problem: phase === "looking" ? this.#problem : undefined,
    };
  }

  start(): void {
    this.#look();
  }

  stop(reason: string): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#readOnly.cancel();
    this.#peer?.close(reason);
  }

  /** The log has written everything, or has failed. */
  onLogProgress(): void {
    this.#maybeFinish();
  }

  /** The disk did not take `firstZxid` and what follows. */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.onDiskFailed();
    if (this.#ending === "begun") this.#role?.onRefused(firstZxid, error);
    else this.#parts.core.hub.onRefused(firstZxid, error);
    this.#maybeFinish();
  }

  // Phase: looking.

  #look(): void {
    const { tree, world: { trace } } = this.#parts.core;
    trace?.({ kind: "state", state: "LOOKING" });
    // A new mirror has nothing to read yet.
    if (tree.lastProcessedZxid > 0) this.#readOnly.onLooking();
    this.#askNext();
  }

  #askNext(): void {
    const { core, members } = this.#parts;
    const voters = votersOf(members.committed);
    const at = voters.findIndex(({ id }) => id === this.#voter?.id);
    const voter = voters.find(({ id }) => id === this.#designated) ?? voters[(at + 1) % voters.length];
    this.#designated = undefined;
    this.#voter = voter;
    // The time for reaching the voter counts from the time of this turn.
    core.hub.turn.begin();
    const network = this.#parts.network.withLogins;
    this.#peer = new FollowerPeer({
      ...followerParts({ ...this.#parts, network, reconfiguration: this.#reconfiguration, host: this }),
      leader: voter.id,
      isObserver: true,
      isLogged: true,
      data: core.database.summary,
      wantsSnapshot: this.#wantsSnapshot || core.tree.lastProcessedZxid === untrustedZxid,
      addresses: voter.addresses,
      // A leader refuses learners with a newer configuration than its own.
      configVersion: 0,
      connectLimitTicks,
      redialMs,
    });
    this.#peer.start();
    const limitMs = core.config.tickMs * answerLimitTicks;
    this.#setTimer(limitMs, () => this.scheduleEnd(`it did not answer within ${limitMs} ms`));
  }

  isLinked(): boolean {
    return false;
  }

  // Phase: copying.

  onLeaderInfo(): void {
    const { world: { trace, logger } } = this.#parts.core;
    this.#readOnly.end();
    this.#watch(this.#peer!);
    this.#isLed = true;
    this.#refusals = 0;
    trace?.({ kind: "state", state: "OBSERVING", leader: this.leaderId });
    logger.info("Found the leader", { leader: nameOf(this.#voter!) });
  }

  // Phase: following.

  onUpToDate(role: LearnerRole, epoch: number): void {
    const { core, onServing } = this.#parts;
    this.#reconfiguration.onUpToDate();
    this.#role = role;
    this.#wantsSnapshot = false;
    this.#staysOut = false;
    this.#followingSinceMs = core.world.clock.monotonicMs();
    core.database.beginServing();
    core.hub.clients.clear();
    core.hub.becomeServing(new MirrorRole(core.hub, role));
    onServing("read-only");
    this.#watch(this.#peer!);
    core.world.logger.info("Now following", { leader: nameOf(this.#voter!), epoch });
  }

  /** The data here differs from the leader's, although all txns are the same. @returns False if a snapshot did not help before. */
  replaceData(): boolean {
    if (this.#role === null || !this.#replacement.begin(this.#parts.core.world)) return false;
    this.#wantsSnapshot = true;
    this.scheduleEnd("the data here differs from the leader's, so the leader's replaces it");
    return true;
  }

  designate(designated: DesignatedLeader | undefined): void {
    this.#designated = designated?.leader;
  }

  // The end, and the way back.

  onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.#wantsSnapshot ||= cause === "needs snapshot";
    if (cause === "other history" && !this.#staysOut) {
      this.#staysOut = true;
      this.#parts.core.world.logger.error(
        "The ensemble lacks committed txns that this copy has, so the copy stays as it is",
        {
          reason,
          next:
            "to go on with the copy, stop this mirror and run zoon mirror --promote. To copy the ensemble as it is now, name another directory",
        },
      );
    }
    this.scheduleEnd(reason);
  }

  onDiskFailed(): void {
    this.#followingSinceMs = Infinity;
  }

  onFatal(error: Error): void {
    this.#parts.onFatal(error);
  }

  /** Disconnects when this event-loop turn ends: the caller is in the middle of something. */
  scheduleEnd(reason: string): void {
    if (this.#ending !== "no") return;
    this.#ending = "scheduled";
    this.#parts.core.world.clock.endOfTurn(() => this.#end(reason));
  }

  #end(reason: string): void {
    if (this.#isStopped) return;
    const { hub, database, world: { logger, clock } } = this.#parts.core;
    const voter = nameOf(this.#voter!);
    this.#ending = "begun";
    this.#peer!.close(reason);
    if (this.#isLed) {
      logger.warn("No longer connected to the leader", { leader: voter, reason });
      if (this.#role !== null) this.#followedMs = clock.monotonicMs();
      database.endServing();
      hub.becomeIdle();
      database.flush();
    }
    // What a leader says is more than that others do not lead.
    if (this.#isLed || this.#failures === 0) this.#problem = `${voter}: ${reason}`;
    this.#maybeFinish();
  }

  /** Once the log has written everything: applies all of it, then looks for a leader again. */
  #maybeFinish(): void {
    const { database } = this.#parts.core;
    if (this.#ending !== "begun" || this.#isStopped || database.isLogBusy || database.hasFailed) return;
    try {
      this.#peer!.finish();
    } catch (error) {
      return this.onFatal(error as Error);
    }
    const waitMs = this.#isLed ? this.#waitAfterLeader() : this.#waitAfterRefusal();
    const next = this.#isLed ? () => this.#look() : () => this.#askNext();
    this.#role = null;
    this.#isLed = false;
    this.#ending = "no";
    this.#setTimer(waitMs, next);
  }

  #waitAfterLeader(): number {
    const followedMs = this.#parts.core.world.clock.monotonicMs() - this.#followingSinceMs;
    this.#followingSinceMs = Infinity;
    this.#failures = followedMs >= successMs ? 0 : this.#failures + 1;
    return this.#failures === 0 ? 0 : Math.min(retryMsMax, 500 * 2 ** this.#failures);
  }

  #waitAfterRefusal(): number {
    this.#refusals++;
    return this.#refusals % votersOf(this.#parts.members.committed).length === 0 ? nextRoundMs : 0;
  }

  /** Leaves a leader that is silent for too long. */
  #watch(peer: FollowerPeer): void {
    const { hub, world: { clock } } = this.#parts.core;
    const dueMs = peer.deadlineMs;
    if (dueMs === Infinity) return;
    this.#setTimer(Math.max(0, dueMs - clock.monotonicMs()), () => {
      const nowMs = clock.monotonicMs();
      peer.onStandstill(nowMs - dueMs);
      hub.turn.begin();
      peer.onTimer(nowMs);
      this.#watch(peer);
    });
  }

  #setTimer(delayMs: number, fire: () => void): void {
    this.#timer?.cancel();
    this.#timer = this.#parts.core.world.clock.setTimer(delayMs, fire);
  }
}

/** @returns Such as `server 2 (zk2:2888)`. */
function nameOf({ id, addresses: [{ host, quorumPort }] }: EnsembleMember): string {
  return `server ${id} (${hostAndPort(host, quorumPort)})`;
}
