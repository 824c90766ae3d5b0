import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import { stoppedMs } from "../../consensus/follower_backlog.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { Preparation } from "../../pipeline/preparation.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { PacketType } from "../../protocol/quorum_packet.ts";
import type { Broadcast } from "./leader_role_options.ts";
import type { LearnerLink } from "./learner_link.ts";
import type { LearnerRequests } from "./learner_requests.ts";
import type { Proposal } from "../proposal.ts";
import type { LeaderPeerOptions } from "./leader_peer_options.ts";

/** Interval at which a full backlog is checked again, in ms. */
const recheckMs = 20;

/**
 * Sends a leader's txns to its learners. A follower gets the proposal, then COMMIT. An observer has no part
 * in the commit: it gets the whole txn once it is committed, as INFORM.
 *
 * While a follower has too many unacked bytes (`FollowerBacklog`), all servers hold the bulk writes of their
 * clients back (`BulkWrites`).
 */
export class LearnerBroadcast implements Broadcast {
  readonly #options: LeaderPeerOptions;
  readonly #requests: LearnerRequests;
  /** Learners that are synchronized, or are being synchronized. */
  #receivers: LearnerLink[] = [];
  /** The preparation that creates txns; null until this leader starts to propose. */
  #preparation: Preparation | null = null;
  #isBacklogFull = false;
  /** Rechecks the backlog while it is full, since a stalled follower triggers no event. */
  #timer: Timer | null = null;
  /**
   * The newest durable txn on the leader, and the last time that its disk made progress or had a short queue.
   */
  #loggedZxid = -1;
  #diskActiveMs = 0;

  constructor(options: LeaderPeerOptions, requests: LearnerRequests) {
    this.#options = options;
    this.#requests = requests;
  }

  /** Adds a learner, which receives all txns from now on. */
  add(learner: LearnerLink): void {
    assert(!this.#receivers.includes(learner), "a learner gets each txn once");
    this.#receivers.push(learner);
    this.#limitTxns();
  }

  remove(learner: LearnerLink): void {
    this.#receivers = this.#receivers.filter((one) => one !== learner);
    this.#limitTxns();
    this.checkBacklog();
  }

  /** Sets the `preparation` that makes txns, and limits txns to those that every learner can read. */
  begin(preparation: Preparation): void {
    this.#preparation = preparation;
    this.#limitTxns();
  }

  onProposed(proposal: Proposal): void {
    const { membership, hub: { turn: { nowMs } } } = this.#options;
    if (proposal.membership !== null) membership.onReconfigProposed(proposal);
    const { zxid, bytes, start, end } = proposal;
    for (const { link, progress } of this.#receivers) {
      if (progress.isObserver) continue;
      progress.onProposal(zxid, end - start, nowMs);
      link.sendEntry(PacketType.proposal, zxid, bytes, start, end);
    }
  }

  checkBacklog(): void {
    const { hub, clock } = this.#options;
    let isFull = this.#isOwnDiskBehind();
    for (const { link, progress } of this.#receivers) {
      if (progress.isBacklogFull(hub.turn.nowMs, link.waitingBytes, hub.budget.linkQueueBytesMax)) {
        isFull = true;
      }
    }
    if (isFull) {
      this.#timer ??= clock.setTimer(recheckMs, () => {
        this.#timer = null;
        hub.turn.begin();
        this.checkBacklog();
      });
    } else {
      this.#timer?.cancel();
      this.#timer = null;
    }
    if (isFull === this.#isBacklogFull) return;
    this.#isBacklogFull = isFull;
    hub.onBacklog(isFull);
    for (const learner of this.#receivers) {
      if (learner.has(LearnerFeature.backlog)) learner.link.send(PacketType.backlog, isFull ? 1 : 0, null);
    }
  }

  /**
   * True if the leader's disk has a long queue but is still making progress. Followers can commit without
   * this disk, but the leader must step down if the queue overflows.
   */
  #isOwnDiskBehind(): boolean {
    const { database: { log }, hub: { budget, turn } } = this.#options;
    const isQueueLong = log.waitingBytes > budget.logQueueBytesMax / 2;
    if (!isQueueLong || log.loggedZxid !== this.#loggedZxid) this.#diskActiveMs = turn.nowMs;
    this.#loggedZxid = log.loggedZxid;
    return isQueueLong && turn.nowMs - this.#diskActiveMs < stoppedMs;
  }

  onCommitted(proposal: Proposal): void {
    const { zxid, bytes, start, end } = proposal;
    this.#options.database.cacheCommittedTxn(proposal.entry);
    this.#requests.onCommitting(zxid);
    if (proposal.membership !== null) this.#sendReconfig(proposal);
    else {
      for (const { link, progress } of this.#receivers) {
        if (progress.isObserver) link.sendEntry(PacketType.inform, zxid, bytes, start, end);
        else link.send(PacketType.commit, zxid, null);
      }
    }
    this.#requests.onCommitted(zxid);
  }

  /** Commits a new membership. Each packet begins with the id of the server that leads from now on. */
  #sendReconfig(proposal: Proposal): void {
    const { zxid, bytes, start, end } = proposal;
    const data = new JuteWriter(256);
    data.longNumber(this.#options.membership.onReconfigCommitted(proposal));
    const leaderBytes = data.length;
    data.rawRange(bytes, start, end - start);
    for (const { link, progress } of this.#receivers) {
      if (progress.isObserver) {
        link.sendEntry(PacketType.informAndActivate, zxid, data.bytes, 0, data.length);
      } else link.sendEntry(PacketType.commitAndActivate, zxid, data.bytes, 0, leaderBytes);
    }
  }

  /**
   * Limits new txns to the types and sizes that every learner can read. A learner disconnects when it cannot
   * read a txn, and would be sent the same txn again after each restart.
   */
  #limitTxns(): void {
    const preparation = this.#preparation;
    if (preparation === null) return;
    this.#limitTxnTypes(preparation);
    this.#limitTxnSize(preparation);
  }

  #limitTxnTypes(preparation: Preparation): void {
    const old = this.#receivers.find(({ link }) => link.isApache34);
    if (old !== undefined && !preparation.hasApache34Learner) {
      this.#options.logger.info(
        "Containers, TTL znodes and reconfig are refused while a server of this ensemble runs ZooKeeper 3.4",
        { server: old.link.peer },
      );
    }
    preparation.hasApache34Learner = old !== undefined;
  }

  #limitTxnSize(preparation: Preparation): void {
    const before = preparation.entryBytesMax;
    const learnersMax = Math.min(...this.#receivers.map(({ link }) => link.peerFieldBytesMax));
    preparation.entryBytesMax = Math.min(preparation.settings.entryBytesMax, learnersMax);
    if (preparation.entryBytesMax >= before) return;
    this.#options.logger.warn(
      "Larger writes are refused, because a server of this ensemble cannot read them. Set -Djute.maxbuffer in SERVER_JVMFLAGS of every server, Apache's and Zoon's, to the same value",
      {
        bytesMax: preparation.entryBytesMax,
        configured: preparation.settings.entryBytesMax,
        server: this.#receivers.find(({ link }) => link.peerFieldBytesMax === learnersMax)?.link.peer,
      },
    );
  }
}
