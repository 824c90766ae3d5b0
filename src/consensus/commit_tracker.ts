import { assert } from "../base/assert.ts";
import type { Quorum, ServerId } from "../quorum/quorum.ts";
import { type Zxid, zxidToHex } from "../protocol/zxid.ts";

/**
 * Callbacks from a {@link CommitTracker} to its host. For a reconfiguration, `commit` re-enters the tracker:
 * it calls `onReconfigCommitted`, which may commit later proposals before it returns.
 */
export interface CommitTrackerEffects {
  /** The proposal is durable on a quorum. Called for each proposal, in zxid order. */
  commit(zxid: Zxid): void;
  /** A server sent an invalid ack. The host logs the reason, and may disconnect the server. */
  reject(from: ServerId, reason: string): void;
}

/**
 * Decides which of a leader's proposals are committed (Leader.propose, Leader.processAck).
 *
 * Zxids are consecutive, and every server acks them in order. So the ack of one proposal covers all earlier
 * proposals. The tracker therefore keeps only the newest acked zxid of each voter, and no record for each
 * proposal. For example, if three voters have acked 7, 5 and 4, all proposals up to 5 are committed.
 *
 * A standalone server is a leader whose only voter is the server itself. It acks a proposal after the fsync.
 */
export class CommitTracker {
  /** In both tallies, `acked <= lastProposed`. A voter of both has the same ack in both. */
  #tally: Tally;
  /** During a reconfiguration: the new quorum, which must also ack the reconfig txn and all later ones. */
  #next: Tally | null = null;
  /** The zxid of the reconfig txn. `next != null => lastCommitted < nextFrom <= lastProposed`. */
  #nextFrom: Zxid = 0;
  #lastProposed: Zxid;
  /**
   * `the zxid that a quorum has acked <= lastCommitted <= lastProposed`. The first is lower after {@link
   * onResynced}, or if a new quorum lags.
   */
  #lastCommitted: Zxid;

  /**
   * @param start Committed already; the first proposal gets the next zxid. The newest zxid of the log when
   *   standalone, counter 0 of its epoch for an elected leader.
   */
  constructor(quorum: Quorum, start: Zxid) {
    this.#tally = new Tally(quorum, start);
    this.#lastProposed = start;
    this.#lastCommitted = start;
  }

  get lastProposed(): Zxid {
    return this.#lastProposed;
  }

  get lastCommitted(): Zxid {
    return this.#lastCommitted;
  }

  /** Proposals not committed yet. */
  get outstandingCount(): number {
    return this.#lastProposed - this.#lastCommitted;
  }

  /** @returns The newest zxid that a voter has acked; -1 for a server without a vote. */
  ackedBy(voter: ServerId): Zxid {
    return Math.max(this.#tally.ackedBy(voter) ?? -1, this.#next?.ackedBy(voter) ?? -1);
  }

  /** Records a sent proposal. Zxids must be consecutive, since learners stop at a gap. */
  propose(zxid: Zxid): void {
    assert(zxid === this.#lastProposed + 1, "proposals have consecutive zxids");
    this.#lastProposed = zxid;
  }

  /**
   * Proposals up to `zxid` are durable on server `from`, which may be this one.
   *
   * An ack of a committed proposal commits nothing, but is recorded for {@link ackedBy}. Such acks come from
   * slow disks (this server's included), from observers that log txns, and as the answer to UPTODATE, which
   * carries counter 0.
   */
  onAck(from: ServerId, zxid: Zxid, effects: CommitTrackerEffects): void {
    if (zxid <= this.#lastCommitted) {
      this.#tally.onAck(from, zxid);
      this.#next?.onAck(from, zxid);
      return;
    }
    if (!this.#tally.hasVoter(from) && this.#next?.hasVoter(from) !== true) return;
    if (zxid > this.#lastProposed) {
      return effects.reject(from, `acked 0x${zxidToHex(zxid)}, which was never proposed`);
    }
    const isNews = this.#tally.onAck(from, zxid);
    if (this.#next !== null) this.#next.onAck(from, zxid);
    else if (!isNews) return;
    this.#commitReached(effects);
  }

  /**
   * Server `from` was synchronized again, and its log now ends at `zxid`: it dropped its uncommitted txns,
   * and will be sent them again. Its earlier acks of these txns must not count, or a txn could be committed
   * that is durable only on this server.
   */
  onResynced(from: ServerId, zxid: Zxid): void {
    this.#tally.forget(from, zxid);
    this.#next?.forget(from, zxid);
  }

  /**
   * The proposal with this zxid is a reconfiguration. Until it commits, that proposal and all later ones need
   * acks from both the old and the new quorum (QuorumPeer's last seen configuration).
   */
  onReconfigProposed(zxid: Zxid, quorum: Quorum): void {
    assert(this.#next === null, "only one membership change is pending at a time");
    this.#next = new Tally(quorum, this.#lastCommitted, this.#tally);
    assert(zxid > this.#lastCommitted, "a reconfiguration is proposed before it is committed");
    this.#nextFrom = zxid;
  }

  /** The reconfiguration is committed: from now on only the new quorum counts. */
  onReconfigCommitted(effects: CommitTrackerEffects): void {
    assert(this.#next !== null, "a membership change is pending");
    this.#tally = this.#next;
    this.#next = null;
    this.#commitReached(effects);
  }

  #commitReached(effects: CommitTrackerEffects): void {
    if (this.#next === null) {
      const reached = this.#tally.zxidAckedByQuorum();
      assert(reached <= this.#lastProposed, "only proposals are committed");
      while (this.#lastCommitted < reached) effects.commit(++this.#lastCommitted);
      return;
    }
    // Recompute the quorum's zxid each time, since committing a reconfiguration changes the quorum.
    while (this.#lastCommitted < this.#findQuorumZxid()) effects.commit(++this.#lastCommitted);
  }

  #findQuorumZxid(): Zxid {
    const reached = this.#tally.zxidAckedByQuorum();
    if (this.#next === null || reached < this.#nextFrom) return reached;
    return Math.min(reached, Math.max(this.#nextFrom - 1, this.#next.zxidAckedByQuorum()));
  }

  /**
   * The log refused `firstZxid` and all proposals after it, for example because the disk is full. Their zxids
   * are used again. Only for standalone servers: a leader has sent the proposals to its followers, so it has
   * to step down.
   */
  onRefused(firstZxid: Zxid): void {
    assert(firstZxid > this.#lastCommitted, "a committed txn cannot be refused");
    assert(firstZxid <= this.#lastProposed, "only a proposed txn can be refused");
    assert(this.#tally.highestAckedZxid() < firstZxid, "an acked txn cannot be refused");
    this.#lastProposed = firstZxid - 1;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    const [tally, next, proposed] = [this.#tally, this.#next, this.#lastProposed];
    assert(this.#lastCommitted <= proposed, "committed <= proposed");
    assert(this.#findQuorumZxid() <= this.#lastCommitted, "a txn is committed once a quorum has acked it");
    assert(
      Math.max(tally.highestAckedZxid(), next?.highestAckedZxid() ?? 0) <= proposed,
      "acked <= proposed",
    );
    if (next === null) return;
    assert(
      this.#lastCommitted < this.#nextFrom && this.#nextFrom <= proposed,
      "two quorums count only while the reconfig txn is outstanding",
    );
    assert(tally.agreesWith(next), "a voter's ack counts in both quorums");
  }
}

/** The acks of one configuration's voters. */
class Tally {
  readonly #quorum: Quorum;
  /** The newest zxid each voter has acked, in the order of the quorum's voters. */
  readonly #acked: Zxid[];

  /** @param known A tally with earlier acks of the same voters. */
  constructor(quorum: Quorum, start: Zxid, known?: Tally) {
    this.#quorum = quorum;
    this.#acked = quorum.voters.map((voter) => known?.ackedBy(voter) ?? start);
  }

  hasVoter(server: ServerId): boolean {
    return this.#quorum.voters.includes(server);
  }

  ackedBy(voter: ServerId): Zxid | undefined {
    const at = this.#quorum.voters.indexOf(voter);
    return at < 0 ? undefined : this.#acked[at];
  }

  /** @returns True if the ack is from a voter, and newer than its last one. */
  onAck(from: ServerId, zxid: Zxid): boolean {
    const voter = this.#quorum.voters.indexOf(from);
    if (voter === -1 || zxid <= this.#acked[voter]) return false;
    this.#acked[voter] = zxid;
    return true;
  }

  forget(server: ServerId, zxid: Zxid): void {
    const voter = this.#quorum.voters.indexOf(server);
    if (voter !== -1 && this.#acked[voter] > zxid) this.#acked[voter] = zxid;
  }

  zxidAckedByQuorum(): Zxid {
    return this.#quorum.reachedByQuorum(this.#acked);
  }

  highestAckedZxid(): Zxid {
    return Math.max(...this.#acked);
  }

  /** True if each voter of both tallies has the same ack in both. */
  agreesWith(other: Tally): boolean {
    return this.#quorum.voters.every((voter, at) =>
      (other.ackedBy(voter) ?? this.#acked[at]) === this.#acked[at]
    );
  }
}
