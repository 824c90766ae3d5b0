import type { EnsembleStatus, MirrorStatus } from "../../admin/status_view.ts";
import { backoffMs } from "../../base/backoff.ts";
import { formatHostAndPort } from "../../base/host.ts";
import { timeouts } from "../../base/timeouts.ts";
import { type LeaveCause, snapshotOnlyFlag } from "../../consensus/learner_protocol.ts";
import { type EnsembleMember, votersOf } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { LearnerPeer } from "../../replication/learner/learner_peer.ts";
import type { LearnerRole } from "../../replication/learner/learner_role.ts";
import { MirrorRole } from "../../replication/learner/mirror_role.ts";
import { Replica, type ScheduledEnd } from "./replica.ts";

/** Timeouts in ticks: for connecting to a voter, and for the voter to answer as leader. */
const connectLimitTicks = 1;
const answerLimitTicks = 2;

/**
 * Keeps a mirror connected to the leader of the ensemble that it copies:
 *
 * 1. looking: asks one voter after another for its data. All but the leader refuse.
 * 2. copying: the leader sends what is missing here.
 * 3. following: the leader sends each txn, until the connection ends. Then the mirror looks again.
 *
 * It counts in no quorum. It has no election port and connects to none, so it never votes. No member has a
 * negative id as it has, so no leader counts its acks.
 */
export class Mirror extends Replica<LearnerPeer> {
  readonly isObserving = true;
  readonly leader = null;
  readonly ports = null;
  readonly periodicTasks = [{
    everyMs: timeouts.health.checkMs,
    run: () => this.isDiskQueueFull && this.scheduleEnd("too many txns are waiting for the disk"),
  }, ...this.ticketTasks];
  #state: "running" | "leaving" | "stopped" = "running";
  /** The voter to ask first, if the last leader has named one. */
  #nextLeader: ServerId | undefined;
  /** The voter that was asked last. */
  #voter: EnsembleMember | undefined;
  /** Number of consecutive voters asked that were not the leader. */
  #refusals = 0;
  /** True once {@link #voter} has answered as the leader. */
  #isLed = false;
  /** True once the mirror has logged that the leader has another history, so that it logs that only once. */
  #isDiverged = false;
  /** Number of consecutive attempts that reached the leader and then failed. */
  #failures = 0;
  /** When the mirror began to follow, and the last time that it was following, monotonic ms. */
  #followingSinceMs = Infinity;
  #followedMs: number | undefined;
  #problem: string | undefined;

  protected get isLeaving(): boolean {
    return this.#state === "leaving";
  }

  protected get isStopped(): boolean {
    return this.#state === "stopped";
  }

  override stop(reason: string): void {
    this.#state = "stopped";
    super.stop(reason);
  }

  get leaderId(): ServerId {
    return this.#voter?.id ?? -1;
  }

  get status(): EnsembleStatus {
    const peer = this.#isLed ? this.peer : null;
    return {
      // This is how `mntr` names the phase of an observer.
      peerState: peer === null ? "looking" : `observing - ${peer.phaseName}`,
      quorumSize: votersOf(this.members.committed).length,
      mirror: this.#readProgress(peer),
    };
  }

  /** @param peer The connection to the leader; null while there is none. */
  #readProgress(peer: LearnerPeer | null): MirrorStatus {
    const { tree, world: { clock } } = this.core;
    const behindMs = this.#followedMs === undefined ? undefined : clock.monotonicMs() - this.#followedMs;
    if (peer === null) return { phase: "looking", behindMs, problem: this.#problem };
    const leader = formatMember(this.#voter!);
    if (!this.isServing) return { phase: "copying", leader, behindMs };
    const behindTxns = Math.max(0, peer.leaderZxid - tree.lastProcessedZxid);
    return { phase: "following", leader, behindTxns, behindMs: 0 };
  }

  // Phase: looking.

  start(): void {
    this.#onLeaderless();
    this.#tryNextVoter();
  }

  /** Clients may read the copy while the mirror has no leader, even during long waits between attempts. */
  #onLeaderless(): void {
    const { tree, world: { trace } } = this.core;
    trace?.({ kind: "state", state: "LOOKING" });
    // A new mirror has nothing to read yet.
    if (tree.lastProcessedZxid > 0) this.readOnly.onLooking();
  }

  #tryNextVoter(): void {
    const { core, members } = this;
    const voters = votersOf(members.committed);
    const at = voters.findIndex(({ id }) => id === this.#voter?.id);
    const voter = voters.find(({ id }) => id === this.#nextLeader) ?? voters[(at + 1) % voters.length];
    this.#voter = voter;
    // Read the clock now: the connect timeout is measured from this event-loop turn.
    core.hub.turn.begin();
    const peer = this.peer = new LearnerPeer({
      ...this.learnerParts,
      leader: voter.id,
      isObserver: true,
      isLogged: true,
      data: core.database.summary,
      addresses: voter.addresses,
      // Send version 0, because a leader refuses learners whose configuration is newer than its own.
      configVersion: 0,
      connectLimitTicks,
      opensPortLate: false,
      redialMs: timeouts.mirror.redialMs,
    });
    peer.start();
    const limitMs = core.config.tickMs * answerLimitTicks;
    this.#setTimer(limitMs, () => this.scheduleEnd(`it did not answer within ${limitMs} ms`));
  }

  isLinked(): boolean {
    return false;
  }

  // Phase: copying.

  onLeaderInfo(): void {
    const { world: { trace, logger } } = this.core;
    this.readOnly.end();
    this.#watchLeaderSilence(this.peer!);
    this.#isLed = true;
    this.#refusals = 0;
    trace?.({ kind: "state", state: "OBSERVING", leader: this.leaderId });
    logger.info("Found the leader", { leader: formatMember(this.#voter!) });
  }

  // Phase: following.

  onUpToDate(role: LearnerRole, epoch: number): void {
    const { core, onServing } = this.options;
    this.reconfiguration.onUpToDate();
    this.wantsSnapshot = false;
    this.#isDiverged = false;
    this.#followingSinceMs = core.world.clock.monotonicMs();
    core.database.beginServing();
    core.hub.clients.clear();
    core.hub.startServing(new MirrorRole(core.hub, role));
    onServing("read-only");
    this.#watchLeaderSilence(this.peer!);
    core.world.logger.info("Now following", { leader: formatMember(this.#voter!), epoch });
  }

  // Leaving a leader, and waiting for the next attempt.

  override onFollowingEnded(reason: string, cause?: LeaveCause): void {
    if ((cause === "other history" || cause === "refused truncation") && !this.#isDiverged) {
      this.#isDiverged = true;
      const first = cause === "other history"
        ? ""
        : `an Apache leader may just have a gap in its txn log: restart it with the JVM flag ${snapshotOnlyFlag}. Otherwise: `;
      this.core.world.logger.error(
        "The ensemble lacks committed txns that this copy has, so the copy is left unchanged",
        {
          reason,
          next:
            `${first}to continue with the copy, stop this mirror and run zoon mirror --promote. To copy the ensemble as it is now, name another directory`,
        },
      );
    }
    super.onFollowingEnded(reason, cause);
  }

  onDiskFailed(): void {
    this.#followingSinceMs = Infinity;
  }

  protected onEnd({ reason, next }: ScheduledEnd): void {
    const { peer } = this;
    if (peer === null) return;
    this.#state = "leaving";
    this.#nextLeader = next?.leader;
    const { hub, database, world: { logger, clock } } = this.core;
    const voter = formatMember(this.#voter!);
    peer.close(reason);
    if (this.#isLed) {
      logger.warn("No longer connected to the leader", { leader: voter, reason });
      if (peer.role !== null) this.#followedMs = clock.monotonicMs();
      hub.becomeIdle();
    }
    // Keep the reason for a failure with the leader, rather than overwrite it with another voter's refusal.
    if (this.#isLed || this.#failures === 0) this.#problem = `${voter}: ${reason}`;
    database.log.flush();
    this.#finishLeaving();
  }

  onLogProgress(): void {
    if (this.isLeaving) this.core.world.clock.endOfTurn(() => this.#finishLeaving());
  }

  #finishLeaving(): void {
    if (!this.isLeaving || this.disk !== "idle") return;
    // Serving ends only now, because `endServing` records just the durable txns as committed. Without that
    // record, the mirror would replace its copy with the data of an ensemble that restarts empty.
    this.core.database.endServing();
    this.applyLog();
    // If the tree was reloaded, wait until the disk has finished its fsyncs.
    if (this.isStopped || this.disk !== "idle") return;
    this.#state = "running";
    if (this.#isLed) this.#onLeaderless();
    this.#setTimer(
      this.#isLed ? this.#backOffAfterFollowing() : this.#backOffAfterRefusal(),
      () => this.#tryNextVoter(),
    );
    this.#isLed = false;
  }

  #backOffAfterFollowing(): number {
    const followedMs = this.core.world.clock.monotonicMs() - this.#followingSinceMs;
    this.#followingSinceMs = Infinity;
    this.#failures = followedMs >= timeouts.mirror.successMs ? 0 : this.#failures + 1;
    return this.#failures === 0 ? 0 : backoffMs(timeouts.mirror.retry, this.#failures - 1);
  }

  #backOffAfterRefusal(): number {
    this.#refusals++;
    return this.#refusals % votersOf(this.members.committed).length === 0 ? timeouts.mirror.nextRoundMs : 0;
  }

  /** Leaves a leader that is silent for too long. */
  #watchLeaderSilence(peer: LearnerPeer): void {
    const { hub, world: { clock } } = this.core;
    const dueMs = peer.deadlineMs;
    if (dueMs === Infinity) return;
    this.#setTimer(Math.max(0, dueMs - clock.monotonicMs()), () => {
      const nowMs = clock.monotonicMs();
      hub.turn.begin();
      peer.onTimer(nowMs);
      this.#watchLeaderSilence(peer);
    });
  }

  #setTimer(delayMs: number, fire: () => void): void {
    this.timer?.cancel();
    this.timer = this.core.pauses.setTimer(delayMs, fire);
  }
}

/** @returns For example `server 2 (zk2:2888)`. */
function formatMember({ id, addresses: [{ host, quorumPort }] }: EnsembleMember): string {
  return `server ${id} (${formatHostAndPort(host, quorumPort)})`;
}
