import { assert } from "../base/assert.ts";
import { limits } from "../base/limits.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { LearnerProgress, LinkId } from "./learner_progress.ts";
import type { LeaderProtocolOptions } from "./leader_protocol_host.ts";

/**
 * Holds a leader's connections to its learners, and decides which learner may be synchronized now.
 *
 * - A new connection that claims a server's id waits until that server's old connection is closed or silent.
 *   Without TLS or SASL anybody can claim any id, and could otherwise disconnect a working follower.
 * - Voters are synchronized at once, because the leader needs them for its quorum.
 * - Only a limited number of other learners are synchronized at a time, members before non-members. Asking
 *   for a snapshot is cheap and sending one is expensive, so many requests could overload the leader.
 */
export class LearnerConnections {
  readonly #options: LeaderProtocolOptions;
  readonly #votes: (learner: LearnerProgress) => boolean;
  /**
   * For each server id, `active <= 1` and `waiting <= active`. Waiting connections are in `waitReplace`, and
   * active connections are in a later phase.
   */
  readonly #learners = new Map<LinkId, LearnerProgress>();
  /** When the next non-member may be synchronized. */
  #nonMemberFromMs = -Infinity;

  constructor(options: LeaderProtocolOptions, votes: (learner: LearnerProgress) => boolean) {
    this.#options = options;
    this.#votes = votes;
  }

  /** @returns A copy of the list, since learners may be removed while the caller iterates. */
  all(): LearnerProgress[] {
    return [...this.#learners.values()];
  }

  add(learner: LearnerProgress): void {
    this.#learners.set(learner.link, learner);
  }

  /** @returns False if the learner was already removed. */
  remove(learner: LearnerProgress): boolean {
    return this.#learners.delete(learner.link);
  }

  has(learner: LearnerProgress): boolean {
    return this.#learners.has(learner.link);
  }

  /** The connections that claim this id. Observers without an id never match each other. */
  findByServerId(id: ServerId): LearnerProgress[] {
    return id < 0 ? [] : this.all().filter((learner) => learner.serverId === id);
  }

  /** The oldest connection that has not introduced itself, if there are too many of them. */
  get superfluous(): LearnerProgress | undefined {
    const silent = this.all().filter(({ phase }) => phase === "hello");
    return silent.length > limits.learnerGreetingsMax ? silent[0] : undefined;
  }

  get hasTooManyNonMembers(): boolean {
    const nonMembers = this.all().filter(({ phase, isMember }) => phase !== "hello" && !isMember);
    return nonMembers.length >= limits.nonMemberLearnersMax;
  }

  /**
   * True if the learner is up to date, and was heard from within one tick, or within its heartbeat timeout if
   * that is shorter. The learner gets a PING every half tick.
   */
  isAlive(learner: LearnerProgress, nowMs: number): boolean {
    return learner.phase === "broadcast" &&
      nowMs - learner.heardMs <= Math.min(this.#options.tickMs, learner.heartbeatTimeoutMs);
  }

  /** True if server `id` is already following, over a connection that appears to be alive. */
  isFollowing(id: ServerId, nowMs: number): boolean {
    return this.findByServerId(id).some((learner) =>
      learner.phase === "synced" || this.isAlive(learner, nowMs)
    );
  }

  /**
   * @returns True if the learner may be synchronized now. After a non-member gets its turn, the next
   *   non-member has to wait half a tick.
   */
  tryReserveSyncSlot(learner: LearnerProgress, nowMs: number): boolean {
    if (this.#votes(learner)) return true;
    const others = this.all().filter((one) => one.phase === "syncing" && !this.#votes(one));
    const snapshots = others.filter((one) => one.isSentSnapshot).length;
    // Whether this learner needs a snapshot is known only once its zxid is looked up in the log.
    if (snapshots >= this.#options.concurrentSnapshotSyncsMax) return false;
    if (others.length - snapshots >= this.#options.concurrentDiffSyncsMax) return false;
    if (learner.isMember) return true;
    const nonMembers = others.filter((one) => !one.isMember).length;
    if (nowMs < this.#nonMemberFromMs || nonMembers >= limits.nonMemberSyncsMax) return false;
    this.#nonMemberFromMs = nowMs + this.#options.tickMs / 2;
    return true;
  }

  /** Checks the formulas beside the field, and those of each learner. Only tests call it. */
  checkInvariants(): void {
    const all = this.all();
    for (const learner of all) {
      learner.checkInvariants();
      if (learner.isIntroducing || learner.serverId < 0) continue;
      let [active, waiting] = [0, 0];
      for (const other of all) {
        if (other.serverId !== learner.serverId || other.isIntroducing) continue;
        if (other.phase === "waitReplace") waiting++;
        else active++;
      }
      assert(active <= 1, "a server has one active connection");
      assert(waiting <= active, "one connection at most waits, and only to replace an active one");
    }
  }
}
