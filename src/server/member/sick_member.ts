/**
 * What a member does about its own sickness (sickness.ts), and about a winner of an election that does not
 * lead.
 *
 * - A sick member is no candidate. If it finds out on its way to a role, it begins anew.
 * - A follower goes on with a sick disk: only its acks wait. But to join the next leader it would need that
 *   disk. So it joins as an observer, which keeps its clients, and as a follower once the disk has recovered.
 * - What waits for the disk has a bound. Beyond it the member lets its clients go.
 * - A learner waits 1 s for a winner, and a winner that too few have reached stands back. The time doubles
 *   whenever it runs out, so that a slow network gets its leader, too.
 */
import type { IneligibleReason } from "../../consensus/election_input.ts";
import { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import type { FollowerPeer } from "../../replication/learner/follower_peer.ts";
import type { Participation } from "./replica.ts";
import type { ServerCore } from "../server_core.ts";

const joinTimeoutMsMin = 1000;

const ineligibleReasons = { disk: "sick disk", port: "unreachable", standstill: "paused" } as const;

type Attempt = Participation<LeaderPeer | FollowerPeer>;

/** Why a role must end. `keepsLeader`: the member joins the same leader again, without an election. */
export interface Verdict {
  readonly reason: string;
  readonly keepsLeader?: boolean;
}

export class SickMember {
  /** How long a learner waits for a winner that runs Zoon, ms. */
  joinTimeoutMs = joinTimeoutMsMin;
  /** True if the present role is an observer's only because the disk is sick. */
  #observesInstead = false;
  #electedMs = 0;
  #wasSickWhenElected = false;
  readonly #core: Pick<ServerCore, "budget" | "sickness" | "database">;

  constructor(core: Pick<ServerCore, "budget" | "sickness" | "database">) {
    this.#core = core;
  }

  /** Why this member should not lead, while it has no role. */
  get ineligibleReason(): IneligibleReason | null {
    const { database, sickness: { status } } = this.#core;
    if (database.log.isBusy || database.hasLostTxns) return "log behind";
    return status === undefined ? null : ineligibleReasons[status.cause];
  }

  /** True if the next role need not wait until the log has caught up. */
  get goesOnWithoutDisk(): boolean {
    return this.#isDiskSick && !this.isOverBound;
  }

  get isOverBound(): boolean {
    return this.#core.database.log.waitingBytes > this.#core.budget.logQueueBytesMax;
  }

  get #isDiskSick(): boolean {
    return this.#core.sickness.status?.cause === "disk";
  }

  /** Why this leader should hand over. A standstill counts only if it was in this leadership. */
  get reasonToHandOver(): string | undefined {
    const { status, standstillMs } = this.#core.sickness;
    return this.#isDiskSick || standstillMs > this.#electedMs ? status?.reason : undefined;
  }

  /**
   * A leader is elected or designated.
   *
   * @param mayObserve True if this member would follow a leader that runs Zoon, and has not helped to elect
   *   it.
   * @returns True if it observes instead.
   */
  onElected(nowMs: number, mayObserve: boolean): boolean {
    this.#electedMs = nowMs;
    this.#wasSickWhenElected = this.#isDiskSick;
    return this.#observesInstead = mayObserve && this.#isDiskSick;
  }

  /** @returns Null if the role may go on. */
  judge({ peer, role }: Attempt, nowMs: number): Verdict | null {
    if (this.isOverBound) return { reason: "too many txns wait for the disk" };
    if (role !== undefined) {
      const mayVoteAgain = this.#observesInstead && !this.#isDiskSick;
      return mayVoteAgain ? { reason: "the disk has recovered", keepsLeader: true } : null;
    }
    const learner = peer instanceof LeaderPeer ? null : peer;
    if (this.#observesInstead) {
      const isLate = nowMs - this.#electedMs > joinTimeoutMsMin && !learner!.getsHistory;
      return isLate ? { reason: "the leader does not serve without this server's vote" } : null;
    }
    // A new attempt lets the others go on without this disk. It would not help if the disk was sick before
    // the election, or if it has to take TRUNC or SNAP.
    const beginsAnew = this.#isDiskSick && !this.#wasSickWhenElected && !learner?.replacesData;
    return beginsAnew ? { reason: this.#core.sickness.status!.reason } : null;
  }

  onServing(): void {
    this.joinTimeoutMs = joinTimeoutMsMin;
  }

  /** A role has ended, or an attempt to get one. @param quorumAddress This member's. */
  onEnded({ peer, role }: Attempt, nowMs: number, quorumAddress: string): void {
    if (role !== undefined) return;
    // The two sides have begun at different times.
    const tookLong = nowMs - this.#electedMs >= this.joinTimeoutMs / 2;
    if (!(peer instanceof LeaderPeer)) this.joinTimeoutMs *= tookLong ? 2 : 1;
    else if (tookLong && !peer.wasReached) this.#core.sickness.onUnreached(quorumAddress);
  }
}
