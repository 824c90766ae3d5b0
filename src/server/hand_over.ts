/**
 * A leader gives its leadership to a follower: for `ydld` and `rqld`, and for `preferredLeaders`.
 *
 * 1. It proposes nothing more. Writes stay pending at their servers, which send them to the next leader.
 * 2. It waits until all proposals are applied and the follower has them. So no log is cut back, and its own clients can be held, too.
 * 3. It names the follower to that one, and waits until that has left: from then on it accepts learners.
 * 4. It names the follower to all others, and follows it. There is no election. The new epoch is found as always, so a wrong choice is safe.
 *
 * A server that stops takes steps 1 and 2 only.
 */
import type { Clock } from "../base/clock.ts";
import type { Logger } from "../base/log.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { LeaderFollowers } from "../replication/leader/leader_followers.ts";
import type { ReconfigurationHost } from "./reconfiguration.ts";

/** Longest wait of a server that stops, and of each step of a hand-over, ms. */
const stopWaitMsMax = 200;
const stepMsMax = 750;
/** Longest wait for the other learners to leave, ms. One that has not heard finds the new leader by asking. */
const othersMsMax = 50;

/** A preferred server must have followed for this long, ms. The time doubles while leaderships that were handed over do not last. */
const settleMs = 5000;
const settleMsMax = 300_000;
const lastingMs = 60_000;

export interface HandOverParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly host: Pick<ReconfigurationHost, "leader" | "designated" | "scheduleEnd">;
  /** True if `preferredLeaders` names this server. */
  readonly isPreferred: boolean;
}

export class HandOver {
  readonly #parts: HandOverParts;
  /** For preferred servers that have lost the leadership soon after they got it from here. Bound: the voters. */
  readonly #settleMs = new Map<ServerId, number>();
  /** The last time that this server gave way to a preferred one; null once it has led again. */
  #gaveWay: { readonly to: ServerId; readonly atMs: number } | null = null;

  constructor(parts: HandOverParts) {
    this.#parts = parts;
  }

  /** Null unless this server leads. */
  get #followers(): LeaderFollowers | null {
    return this.#parts.host.leader?.followers ?? null;
  }

  /** This server has become the leader. */
  onLeading(): void {
    if (this.#gaveWay === null) return;
    const { to, atMs } = this.#gaveWay;
    this.#gaveWay = null;
    if (this.#parts.clock.monotonicMs() - atMs >= lastingMs) this.#settleMs.delete(to);
    else this.#settleMs.set(to, Math.min(settleMsMax, 2 * (this.#settleMs.get(to) ?? settleMs)));
  }

  /** Gives way to a preferred follower. That one never does so, whatever the other servers' `zoo.cfg` says. */
  onTimer(nowMs: number): void {
    if (this.#parts.isPreferred) return;
    const successor = this.#followers?.successors.find(({ id, isPreferred, sinceMs }) =>
      isPreferred && nowMs - sinceMs >= (this.#settleMs.get(id) ?? settleMs)
    );
    if (successor === undefined) return;
    this.#gaveWay = { to: successor.id, atMs: nowMs };
    this.begin(successor.id, "preferredLeaders names it");
  }

  /** @param to Default: the best follower. @returns Why it is not possible; null if it has begun. */
  begin(to: ServerId | undefined, reason: string): string | null {
    const { host, logger } = this.#parts;
    const followers = this.#followers;
    if (followers === null) return "this server is not the leader";
    const id = followers.successors.find(({ id }) => id === (to ?? id))?.id;
    if (id === undefined) {
      return "no follower can take over now. It must be up to date, and a quorum must run Zoon 0.2 or later";
    }
    logger.info("Handing the leadership over", { to: id, reason });
    followers.stopProposing();
    this.#when(followers, () => followers.isDrained(id), stepMsMax, (isDrained) => {
      if (isDrained) this.#name(followers, id);
      else host.scheduleEnd(`server ${id} was to take over, and did not catch up in time`);
    });
    return null;
  }

  /** Steps 3 and 4. Learners close their connections themselves: a reset from here could overtake the packet. */
  #name(followers: LeaderFollowers, id: ServerId): void {
    const { host } = this.#parts;
    host.designated = { leader: id, zxid: host.leader!.ackedBy(id) };
    this.#when(followers, followers.nameSuccessor(id, id), stepMsMax, (hasLeft) => {
      if (!hasLeft) {
        host.designated = undefined;
        return host.scheduleEnd(`server ${id} was to take over, and did not answer in time`);
      }
      const end = () => host.scheduleEnd(`the leadership is handed over to server ${id}`);
      this.#when(followers, followers.nameSuccessor(id, "all"), othersMsMax, end);
    });
  }

  /** The server is about to stop. Calls `done` when the writes that it has proposed as leader are answered. */
  finishWrites(done: () => void): void {
    const followers = this.#followers;
    if (followers === null) return done();
    followers.stopProposing();
    this.#when(null, () => followers.isDrained(null), stopWaitMsMax, done);
  }

  /** Calls `then` once `isDone` holds or the time is up; never if this leadership ends before. */
  #when(
    followers: LeaderFollowers | null,
    isDone: () => boolean,
    limitMs: number,
    then: (isDone: boolean) => void,
  ): void {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + limitMs;
    const look = () => {
      if (followers !== null && this.#followers !== followers) return;
      if (isDone() || clock.monotonicMs() >= untilMs) then(isDone());
      else clock.setTimer(1, look);
    };
    look();
  }
}
