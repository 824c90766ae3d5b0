/**
 * A leader gives its leadership to a follower: for `ydld` and `rqld`, for `preferredLeaders`, and if it is
 * sick.
 *
 * 1. It picks a follower that keeps up. It tries that one's quorum port, and its disk: the follower must ack
 *    a txn that changes nothing. Clients are served meanwhile.
 * 2. It proposes nothing more. Writes stay pending at their servers, which send them to the next leader.
 * 3. It waits until all proposals are applied and the follower has them. So no log is cut back, and its own
 *    clients can be held, too.
 * 4. It names the follower to that one, and waits until that has left: from then on it accepts learners.
 * 5. It names the follower to all others, and follows it. There is no election. The new epoch is found as
 *    always, so a wrong choice is safe.
 *
 * If one of the steps 1 to 4 fails, the hand-over is called off, and the leader goes on. A server that stops
 * takes steps 2 and 3 only.
 */
import type { Clock } from "../../base/clock.ts";
import { hostAndPort } from "../../base/host.ts";
import type { Logger } from "../../base/log.ts";
import type { Network } from "../../base/network.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { LeaderFollowers } from "../../replication/leader/leader_followers.ts";
import type { MembershipKeeper } from "../../replication/membership_keeper.ts";
import { firstOpen } from "./port_probes.ts";
import type { ReconfigurationHost } from "./reconfiguration.ts";

/** Longest wait of a server that stops, for each trial of step 1, and in steps 3 and 4, ms. */
const stopWaitMsMax = 200;
const trialMsMax = 1000;
const stepMsMax = 750;
/**
 * Longest wait for the other learners to leave, ms. One that has not heard finds the new leader by asking.
 */
const othersMsMax = 50;

/**
 * A preferred server must have followed for this long, ms. Without an operator's order, a server is also left
 * alone for this long after a hand-over to it has failed or has not lasted. The time doubles each time.
 */
const settleMs = 5000;
const settleMsMax = 300_000;
const lastingMs = 60_000;
/** A sick leader waits this long, ms: if all disks are slow, its followers are about to say so. */
const sickMsMin = 200;

export interface HandOverParts {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly network: Network;
  readonly members: Pick<MembershipKeeper, "find">;
  readonly host: Pick<ReconfigurationHost, "leader" | "designated" | "scheduleEnd">;
  /** True if `preferredLeaders` names this server. */
  readonly isPreferred: boolean;
}

export class HandOver {
  readonly #parts: HandOverParts;
  /** Servers to which a hand-over has failed or has not lasted. Bound: the voters. */
  readonly #failed = new Map<ServerId, { readonly atMs: number; readonly settleMs: number }>();
  /** The last time that this server gave way to a preferred one; null once it has led again. */
  #gaveWay: { readonly to: ServerId; readonly atMs: number } | null = null;
  /** The followers of the leadership that is being handed over. */
  #inProgress: LeaderFollowers | null = null;
  #sickSinceMs = Infinity;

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
    if (this.#parts.clock.monotonicMs() - atMs >= lastingMs) this.#failed.delete(to);
    else this.#noteFailure(to);
  }

  /**
   * Gives way to a healthy follower if this leader is sick, or to a preferred one. A preferred leader does
   * only the first, whatever the other servers' `zoo.cfg` says.
   *
   * @param sickness Why this server should not lead; undefined if it is healthy.
   */
  check(nowMs: number, sickness: string | undefined): void {
    this.#sickSinceMs = sickness === undefined ? Infinity : Math.min(this.#sickSinceMs, nowMs);
    const followers = this.#followers;
    if (followers === null || followers === this.#inProgress) return;
    const successors = followers.successors.filter(({ id, isSick }) => {
      const failed = this.#failed.get(id);
      return !isSick && (failed === undefined || nowMs - failed.atMs >= failed.settleMs);
    });
    if (nowMs - this.#sickSinceMs >= sickMsMin && followers.canDoWithoutLeader && successors.length > 0) {
      return this.#begin(followers, successors[0].id, sickness!);
    }
    const preferred = successors.find(({ id, isPreferred, sinceMs }) =>
      isPreferred && nowMs - sinceMs >= (this.#failed.get(id)?.settleMs ?? settleMs)
    );
    if (preferred === undefined || this.#parts.isPreferred) return;
    this.#gaveWay = { to: preferred.id, atMs: nowMs };
    this.#begin(followers, preferred.id, "preferredLeaders names it");
  }

  /**
   * An operator's order.
   * @param to Default: the best follower.
   * @returns Why it is not possible; null if it has begun.
   */
  order(to: ServerId | undefined, reason: string): string | null {
    const followers = this.#followers;
    if (followers === null) return "this server is not the leader";
    if (followers === this.#inProgress) return "the leadership is being handed over already";
    const lastFailedMs = (id: ServerId) => this.#failed.get(id)?.atMs ?? 0;
    const [id] = followers.successors.map(({ id }) => id).filter((id) => id === (to ?? id))
      .sort((one, other) => lastFailedMs(one) - lastFailedMs(other));
    if (id === undefined) {
      const who = to === undefined ? "no follower can" : `server ${to} cannot`;
      return `${who} take over now. It must be up to date and keep up, and a quorum must run Zoon 0.2 or later`;
    }
    this.#begin(followers, id, reason);
    return null;
  }

  /** Step 1. */
  #begin(followers: LeaderFollowers, id: ServerId, reason: string): void {
    const { logger, network, members } = this.#parts;
    logger.info("Handing the leadership over", { to: id, reason });
    this.#inProgress = followers;
    const addresses = (members.find(id)?.addresses ?? []).map(({ host, quorumPort: port }) => ({
      host,
      port,
    }));
    void firstOpen(network, addresses, trialMsMax).then((open) => {
      if (open !== null) return this.#tryDisk(followers, id);
      const ports = addresses.map(({ host, port }) => hostAndPort(host, port)).join(" or ");
      this.#callOff(id, `its quorum port ${ports} cannot be reached`);
    });
  }

  /** In an idle ensemble nothing else would show that the disk hangs. */
  #tryDisk(followers: LeaderFollowers, id: ServerId): void {
    if (this.#followers !== followers) return;
    const hasAcked = followers.proposeNothing(id);
    const keepsUp = () => followers.successors.some((successor) => successor.id === id);
    this.#when(followers, () => hasAcked() || !keepsUp(), trialMsMax, () => {
      if (hasAcked() && keepsUp()) this.#drain(followers, id);
      else this.#callOff(id, "its acks are too slow: check its disk and its network");
    });
  }

  /**
   * Steps 2 to 5. Learners close their connections themselves: a reset from here could overtake the packet.
   */
  #drain(followers: LeaderFollowers, id: ServerId): void {
    const { host } = this.#parts;
    const resume = followers.pause();
    const callOff = (reason: string) => {
      resume();
      this.#callOff(id, reason);
    };
    this.#when(followers, () => followers.isDrained(id), stepMsMax, (isDrained) => {
      if (!isDrained) return callOff("it did not catch up in time");
      this.#when(followers, followers.nameSuccessor(id, id), stepMsMax, (hasLeft) => {
        if (!hasLeft) return callOff("it did not answer in time");
        host.designated = { leader: id, zxid: host.leader!.ackedBy(id), runsZoon: true };
        const end = () => host.scheduleEnd(`the leadership is handed over to server ${id}`);
        this.#when(followers, followers.nameSuccessor(id, "all"), othersMsMax, end);
      });
    });
  }

  #callOff(id: ServerId, reason: string): void {
    this.#parts.logger.warn("The hand-over is called off", { to: id, reason });
    this.#inProgress = this.#gaveWay = null;
    this.#noteFailure(id);
  }

  #noteFailure(id: ServerId): void {
    const beforeMs = this.#failed.get(id)?.settleMs ?? settleMs;
    const atMs = this.#parts.clock.monotonicMs();
    this.#failed.set(id, { atMs, settleMs: Math.min(settleMsMax, 2 * beforeMs) });
  }

  /**
   * The server is about to stop. Calls `done` when the writes that it has proposed as leader are answered.
   */
  finishWrites(done: () => void): void {
    const followers = this.#followers;
    if (followers === null) return done();
    this.#inProgress = followers;
    followers.pause();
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
