import { assert } from "../base/assert.ts";
import { timeouts } from "../base/timeouts.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import { FollowerBacklog, stoppedMs } from "./follower_backlog.ts";

/** Number of a learner's connection, given by the host. */
export type LinkId = number;

/** Used instead of `stoppedMs` during synchronization: a learner is silent while it fsyncs a snapshot. */
const stoppedInSyncMs = 2000;

/**
 * What a leader knows about one learner: its phase, its acks, and when it was last heard (LearnerHandler).
 */
export class LearnerProgress {
  readonly link: LinkId;
  /** The learner's server id, known from its first packet on. */
  serverId: ServerId = -1;
  /** True if the learner sent OBSERVERINFO: it gets committed txns and never acks them. */
  isObserver = false;
  /** True if the first packet lacks Zoon's fields. docs/internals/wire.md covers such learners. */
  isApache = false;
  /** True if the learner understands LEADERACK. */
  takesLeaderAcks = false;
  /** Number of its clients' session moves that have a move mark and no answer yet. */
  unansweredMoves = 0;
  /**
   * True if the follower has sent SICK. It then limits its own queue, and applies txns without waiting for
   * its disk.
   */
  isSick = false;
  phase:
    /** The leader waits for the learner's first packet. */
    | "hello"
    /** The learner waits for LEADERINFO: there is no epoch yet. */
    | "waitEpoch"
    /** The leader waits for the learner's ACKEPOCH. */
    | "ackEpoch"
    /** The learner accepted the epoch, and waits because its older connection is still alive. */
    | "waitReplace"
    /** The learner waits until a quorum has accepted the epoch. */
    | "waitSync"
    /** The learner waits for others to be synchronized, or for the leader to apply the learner's txns. */
    | "queued"
    /** The learner is being sent what it lacks. The leader waits for its ack of NEWLEADER. */
    | "syncing"
    /** The learner acked NEWLEADER, and waits until a quorum has done so. */
    | "synced"
    /** The learner is up to date and gets every proposal. */
    | "broadcast" = "hello";
  /** True if the learner is sent a snapshot, not just the txns that it lacks. */
  isSentSnapshot = false;
  /** Approximate fraction of the snapshot that has been sent; 1 without a snapshot. */
  snapshotFraction = 1;
  /** True for a member, by the committed or the last seen configuration. */
  isMember = false;
  /** Newest zxid in the learner's log when it connected. */
  zxid: Zxid = 0;
  /** Newest zxid that was durable on the learner when it sent ACKEPOCH; null if that packet names none. */
  durableZxid: Zxid | null = null;
  /** When the learner's last packet arrived, monotonic ms. */
  heardMs: number;
  /** The timeout in the learner's last heartbeat; Infinity if there is none. */
  heartbeatTimeoutMs = Infinity;
  /** The learner counts for the quorum until this time, monotonic ms (Leader.lead, tickOfNextAckDeadline). */
  deadlineMs: number;
  /**
   * PINGs sent since the learner became up to date. It answers each one, in order.
   * `pingsAnswered <= pingsSent`, and `phase != broadcast => pingsSent = 0`.
   */
  #pingsSent = 0;
  #pingsAnswered = 0;
  /**
   * The answer to this PING, or a later one, proves that the learner still follows.
   * `decisivePing <= pingsSent + 1`.
   */
  #decisivePing = 1;
  /**
   * The learner has not yet acked the proposals from `#awaited` to `#newest` (SyncLimitCheck). `#awaited` is
   * 0 if no ack is outstanding.
   * `awaited <= newest`, and `phase != broadcast => newest = 0`.
   */
  #awaited: Zxid = 0;
  #newest: Zxid = 0;
  /** When the learner last made progress, or began to owe an ack. */
  #progressMs = 0;
  /**
   * Like `#progressMs`, but not moved forward for time in which the learner is excused.
   * `activeMs <= progressMs`.
   */
  #activeMs = -Infinity;
  /**
   * The one proposal that is being timed until its ack; 0 if there is none.
   * `timed != 0 => 0 < awaited <= timed <= newest`.
   */
  #timed: Zxid = 0;
  #timedSinceMs = 0;
  #lastAckMs = 0;
  readonly #backlog = new FollowerBacklog();

  constructor(link: LinkId, nowMs: number, deadlineMs: number) {
    this.link = link;
    this.heardMs = nowMs;
    this.deadlineMs = deadlineMs;
  }

  /** True until the learner accepts the epoch. Until then it does not replace its older connection. */
  get isIntroducing(): boolean {
    return this.phase === "hello" || this.phase === "waitEpoch" || this.phase === "ackEpoch";
  }

  /**
   * Records a sent proposal. Proposals sent during synchronization may be covered by the ack of NEWLEADER.
   */
  onProposal(zxid: Zxid, bytes: number, nowMs: number): void {
    this.#backlog.onProposal(zxid, bytes, nowMs);
    if (this.phase !== "broadcast") return this.#backlog.excuseAll();
    this.#newest = zxid;
    if (this.#timed === 0) [this.#timed, this.#timedSinceMs] = [zxid, nowMs];
    if (this.#awaited !== 0) return;
    this.#awaited = zxid;
    this.#progressMs = this.#activeMs = nowMs;
  }

  /** The learner acked everything up to `zxid`. */
  onAck(zxid: Zxid, nowMs: number): void {
    this.#backlog.onAck(zxid, nowMs);
    this.onProgress(nowMs);
    if (zxid >= this.#awaited) this.#awaited = zxid < this.#newest ? zxid + 1 : 0;
    if (this.#timed === 0 || zxid < this.#timed) return;
    this.#timed = 0;
    this.#lastAckMs = nowMs - this.#timedSinceMs;
  }

  /** @returns The learner's current ack latency, in ms; 0 if no recent proposal was timed. */
  ackLatencyMs(nowMs: number): number {
    const sinceMs = nowMs - this.#timedSinceMs;
    if (this.#timed !== 0) return Math.max(this.#lastAckMs, sinceMs);
    return sinceMs < this.#lastAckMs + timeouts.handOver.lagRememberedMs ? this.#lastAckMs : 0;
  }

  /**
   * The leader or the learner has received part of a large packet: the ack is late because the link is slow.
   */
  onProgress(nowMs: number): void {
    this.#progressMs = this.#activeMs = nowMs;
  }

  /**
   * True if bulk writes have to wait for this learner. They wait only for members, and not for a member that
   * has stopped.
   *
   * Unacked proposals are queued on the learner's link or for its disk, and the learner must synchronize
   * again if either queue overflows. So bulk writes wait once a queue is half full. During a snapshot the
   * threshold grows with the transfer, from an eighth of the queue to a half, so that no write waits for the
   * whole snapshot.
   */
  isBacklogFull(nowMs: number, linkBytes: number, queueBytesMax: number): boolean {
    if (!this.isMember) return false;
    const isQueueLong =
      Math.max(linkBytes, this.#backlog.unackedBytes) > queueBytesMax * (1 + 3 * this.snapshotFraction) / 8;
    const isActive = nowMs - this.#activeMs < (this.phase === "broadcast" ? stoppedMs : stoppedInSyncMs);
    return (isQueueLong && isActive) || this.#backlog.isFull(nowMs, this.ackLagMs(nowMs));
  }

  onPingSent(): void {
    if (this.phase === "broadcast") this.#pingsSent++;
  }

  onPong(): void {
    this.#pingsAnswered = Math.min(this.#pingsAnswered + 1, this.#pingsSent);
  }

  /** Only an answer to a PING sent from now on proves that the learner still follows. */
  beginCheck(): void {
    this.#decisivePing = this.#pingsSent + 1;
  }

  /** True once the learner has answered a PING that was sent after {@link beginCheck}. */
  get isConfirmed(): boolean {
    return this.#pingsAnswered >= this.#decisivePing;
  }

  /**
   * Excuses the learner's ack lag for proposals that are not yet durable on the leader itself.
   *
   * @param ownZxid The newest proposal on the leader's disk.
   * @param unchangedMs How long `ownZxid` has not advanced. If newer proposals were waiting, the leader's
   *   disk was stalled for that time.
   */
  excuseLagBeyond(ownZxid: Zxid, nowMs: number, unchangedMs: number): void {
    if (this.#awaited > ownZxid) this.#progressMs = nowMs;
    else if (this.#newest > ownZxid) this.#progressMs = Math.min(this.#progressMs + unchangedMs, nowMs);
  }

  /**
   * Extends the learner's timeouts by `ms`. Called if the leader was paused for that time, or if the learner
   * needs that time to write a snapshot.
   */
  extendDeadlines(ms: number): void {
    this.heardMs += ms;
    this.deadlineMs += ms;
    this.#progressMs += ms;
  }

  /** @returns How long the learner has owed an ack without any progress, in ms. */
  ackLagMs(nowMs: number): number {
    return this.#awaited === 0 ? 0 : nowMs - this.#progressMs;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    this.#backlog.checkInvariants();
    assert(this.#pingsAnswered <= this.#pingsSent, "only PINGs that were sent are answered");
    assert(this.#decisivePing <= this.#pingsSent + 1, "the next PING can confirm a learner");
    assert(
      this.phase === "broadcast" || (this.#pingsSent === 0 && this.#newest === 0),
      "a learner owes answers only once it is up to date",
    );
    assert(this.#awaited <= this.#newest, "only acks of proposals are awaited");
    assert(this.#activeMs <= this.#progressMs, "an excuse never adds to a learner's lag");
    assert(
      this.#timed === 0 || (0 < this.#awaited && this.#awaited <= this.#timed && this.#timed <= this.#newest),
      "the timed proposal awaits its ack",
    );
  }
}
