/**
 * Lets a server reply to a client only while that client's session is safe.
 *
 * Problem: a client trusts its session, and so its locks, for two thirds of the timeout after the last reply.
 * A server that is cut off does not learn that the session has ended. If it goes on to answer pings, two
 * clients hold one lock.
 *
 * Rule: a server sends at time t only if
 *
 *     t + 2T/3 + margin <= min(heard, followed) + T
 *
 * - T: the session's timeout.
 * - heard: a time at or after which the leader is known to have heard of the session. That leader ends it no
 *   sooner than T later.
 * - followed: a time at or after which a quorum is known to have followed that leader. Every later leader
 *   begins after it, and starts all timeouts again. No timer of any server is part of this argument, so
 *   `silentLeaderMs` and `syncLimit` may differ between servers.
 * - margin: T/30, for clocks whose rates are up to 2 % off, and for the way to the client.
 *
 * So a connection has a lease until `min(heard, followed) + 0.3 T`. Without one, its output waits.
 *
 * Some clients have no read timeout, and trust their session for as long as they are connected. So if
 * renewals stay unanswered, the server closes the connection by `min(heard, followed) + 0.8 T`. A client
 * behind a slow link would notice that late, so a closed connection sends nothing beyond its lease.
 *
 * Steps of a renewal:
 *
 * 1. A process notes the time, and asks the one above it: a worker its main process, a learner its leader. It
 *    names the sessions whose leases need more time.
 * 2. The leader counts these sessions as heard, and checks that a quorum follows.
 * 3. With its answer, both terms are at least the noted time. At the leader itself `heard` is exact.
 *
 * Renewals are regular, and a lease reaches beyond its client's next ping. So no request waits for one while
 * the leader can be reached.
 */
import { assert } from "../base/assert.ts";
import type { ServerMode } from "../admin/status_view.ts";
import type { Timer } from "../base/clock.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Session } from "../session/session_tracker.ts";
import type { ClientHub } from "./client_hub.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";
import type { Connection } from "./connection.ts";

/** What {@link SessionLeases} uses of a role. */
export interface Renewer {
  readonly mode: ServerMode;
  /**
   * Step 1 of a renewal. A read-only server has none.
   *
   * @param done Called once the leader has heard of these sessions and a quorum has followed it, both after
   *   this call; never if the role ends first. Gets those of the sessions that the leader is ending.
   */
  renew?(sessions: readonly Session[], done: (ending: ReadonlySet<SessionId>) => void): void;
}

/** The lease length and an idle client's ping interval, as fractions of the session timeout. */
const leasePart = 0.3;
const pingPart = 1 / 3;
/** A connection stays open for at most this fraction of the session timeout after its lease has ended. */
const gracePart = 0.5;
/**
 * Renewals per tick, and per shortest session timeout in this process. The higher of the two rates is used.
 */
const renewalsPerTick = 4;
const renewalsPerTimeout = 10;
/**
 * A lease reaches this many intervals beyond the next ping: one until the next renewal, the rest for its
 * answer.
 */
const reserveIntervals = 1.5;

/** @returns When a lease ends, if `sinceMs` is the earlier of the two times in the lease rule above. */
function computeLeaseEnd({ timeoutMs }: Session, sinceMs: number): number {
  return sinceMs + leasePart * timeoutMs;
}

type SessionLeasesHost = Pick<ClientHub, "connections" | "leads" | "role" | "turn">;

export class SessionLeases {
  readonly #options: ClientHubOptions;
  readonly #host: SessionLeasesHost;
  /** Connections with output and without a lease. `waiting ⊆ host.connections`. */
  readonly #waiting = new Set<Connection>();
  /**
   * The time called `followed` in the lease rule above.
   * Infinity at a standalone server. `connection.leaseUntilMs <= now + 0.3 T` for each session.
   */
  #followedMs = -Infinity;
  /** When the newest renewal began; null once it is answered. `followedMs <= askedMs`. */
  #askedMs: number | null = null;
  #isRenewalQueued = false;
  /**
   * Time between two regular renewals, ms; Infinity while none is planned.
   * `intervalMs <= T / renewalsPerTimeout` for each connected global session, unless standalone.
   */
  #intervalMs = Infinity;
  /**
   * When the next regular renewal begins; Infinity while none is planned.
   * `dueMs < Infinity <=> intervalMs < Infinity`, and `dueMs <= now + intervalMs`.
   */
  #dueMs = Infinity;
  #timer: Timer | null = null;
  /** Number of consecutive regular renewals that found connections waiting for a lease. */
  #lateRenewals = 0;

  constructor(options: ClientHubOptions, host: SessionLeasesHost) {
    this.#options = options;
    this.#host = host;
  }

  /** Starts renewing under a new role. Earlier leases stay valid, since every later leader honors them. */
  onServing(role: Renewer): void {
    // No other server can end the sessions of a standalone server.
    if (role.mode === "standalone") this.#followedMs = Infinity;
    else this.#queueRenewal();
  }

  /**
   * Grants a connection its first lease.
   * @param askedMs A time before the leader was asked to create or resume the session.
   */
  onSession(connection: Connection, askedMs: number): void {
    connection.leaseUntilMs = computeLeaseEnd(connection.session!, askedMs);
    this.#planRenewal(connection.session!.timeoutMs);
  }

  onDisconnected(connection: Connection): void {
    this.#waiting.delete(connection);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  isWaiting(connection: Connection): boolean {
    return this.#waiting.has(connection);
  }

  /**
   * Decides whether a connection with an expired lease may send its output.
   *
   * @param hasReplies False if the output has only watch events.
   * @returns False if the output has to wait; `onLeaseAnswered` follows then.
   */
  maySend(connection: Connection, hasReplies: boolean): boolean {
    const session = connection.session!;
    const { nowMs } = this.#host.turn;
    if (!session.closing) {
      // The client is waiting for a late reply, as after a slow fsync, so count it as alive.
      if (hasReplies) session.heardMs = nowMs;
      this.#extendWithoutRenewal(connection);
      if (nowMs <= connection.leaseUntilMs) return true;
      // A client that does not ping still gets its watch events, as it would from Apache.
      const isSilent = computeLeaseEnd(session, session.heardMs) <= connection.leaseUntilMs;
      if (isSilent && nowMs <= computeLeaseEnd(session, this.#lastFollowedMs(session))) return true;
      if (this.#askedMs === null) this.#queueRenewal();
    }
    this.#waiting.add(connection);
    this.#planRenewal(session.timeoutMs);
    return false;
  }

  /** Calls `fire` when the lease of a connection has run out. @returns Null if it needs no lease. */
  setTimerForEnd(connection: Connection, fire: () => void): Timer | null {
    if (connection.leaseUntilMs === Infinity) return null;
    this.#extendWithoutRenewal(connection);
    const { clock } = this.#options;
    return clock.setTimer(Math.max(connection.leaseUntilMs - clock.monotonicMs(), 0), fire);
  }

  /** Extends a lease without a renewal, if this process is the one that would expire the session. */
  #extendWithoutRenewal(connection: Connection): void {
    const session = connection.session!;
    if (session.closing || !(this.#host.leads || session.isLocal)) return;
    this.#extend(connection, Math.min(session.heardMs, this.#lastFollowedMs(session)));
  }

  /**
   * @returns The time `followed` in the lease rule; Infinity for a local session, which no leader can end.
   */
  #lastFollowedMs(session: Session): number {
    return session.isLocal ? Infinity : this.#followedMs;
  }

  #extend(connection: Connection, sinceMs: number): void {
    connection.leaseUntilMs = Math.max(
      connection.leaseUntilMs,
      computeLeaseEnd(connection.session!, sinceMs),
    );
  }

  /** Makes regular renewals frequent enough for a session with this timeout. */
  #planRenewal(timeoutMs: number): void {
    const { clock, config: { tickMs } } = this.#options;
    const intervalMs = Math.min(tickMs / renewalsPerTick, timeoutMs / renewalsPerTimeout);
    if (intervalMs >= this.#intervalMs) return;
    if (this.#followedMs === Infinity && this.#waiting.size === 0) return;
    this.#intervalMs = intervalMs;
    this.#timer?.cancel();
    const nowMs = clock.monotonicMs();
    this.#dueMs = Math.min(this.#dueMs, nowMs + intervalMs);
    this.#timer = clock.setTimer(Math.max(this.#dueMs - nowMs, 0), () => {
      this.#intervalMs = this.#dueMs = Infinity;
      this.#warnIfLate();
      this.#closeUnconfirmed(intervalMs);
      this.#renew();
    });
  }

  /** One renewal serves all connections that wait at the end of this event-loop turn. */
  #queueRenewal(): void {
    if (this.#isRenewalQueued) return;
    this.#isRenewalQueued = true;
    this.#options.clock.endOfTurn(() => {
      this.#isRenewalQueued = false;
      this.#renew();
    });
  }

  #renew(): void {
    const { role, leads, turn, connections } = this.#host;
    this.#askedMs = null;
    const global = [...connections.all()].filter(({ session }) => session?.isLocal === false);
    if (global.length === 0) return;
    this.#planRenewal(global.reduce((ms, { session }) => Math.min(ms, session!.timeoutMs), Infinity));
    if (role?.renew === undefined) return;
    const named = leads ? [] : global.filter((connection) => this.#needsMoreTime(connection));
    turn.begin();
    const askedMs = this.#askedMs = turn.nowMs;
    role.renew(named.map(({ session }) => session!), (ending) => this.#onRenewed(askedMs, named, ending));
  }

  #needsMoreTime({ session, leaseUntilMs }: Connection): boolean {
    const nextPingMs = session!.heardMs + pingPart * session!.timeoutMs;
    return leaseUntilMs < nextPingMs + reserveIntervals * this.#intervalMs;
  }

  /** @param ending Sessions that the leader was already closing when the renewal reached it. */
  #onRenewed(askedMs: number, named: readonly Connection[], ending: ReadonlySet<SessionId>): void {
    if (this.#askedMs === askedMs) this.#askedMs = null;
    this.#followedMs = Math.max(this.#followedMs, askedMs);
    for (const connection of named) {
      const { id, closing } = connection.session!;
      if (ending.size === 0 || !ending.has(id)) this.#extend(connection, askedMs);
      // If the client closes the session itself, it still gets the reply.
      else if (!closing) connection.close();
    }
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const connection of waiting) connection.onLeaseAnswered();
  }

  /**
   * Closes the connections whose lease will have been over for too long by the next call, in `intervalMs`.
   */
  #closeUnconfirmed(intervalMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    const unconfirmed: Connection[] = [];
    for (const connection of this.#host.connections.all()) {
      const { session } = connection;
      if (session === null || session.isLocal) continue;
      this.#extendWithoutRenewal(connection);
      // While renewals succeed, only a silent client has an old lease. That client keeps its full timeout.
      if (nowMs <= computeLeaseEnd(session, this.#followedMs)) continue;
      if (nowMs + intervalMs > connection.leaseUntilMs + gracePart * session.timeoutMs) {
        unconfirmed.push(connection);
      }
    }
    if (unconfirmed.length === 0) return;
    this.#options.logger.warn(
      "Clients disconnected: their sessions may expire soon, as the leader and a quorum have not confirmed them. Check the leader and the network between the servers",
      { clients: unconfirmed.length },
    );
    for (const connection of unconfirmed) connection.close();
  }

  #warnIfLate(): void {
    this.#lateRenewals = this.#waiting.size === 0 || this.#host.role === null ? 0 : this.#lateRenewals + 1;
    if (this.#lateRenewals !== 2) return;
    this.#options.logger.warn(
      "Replies are delayed until the leader and a quorum confirm the clients' sessions. Check the leader and the network between the servers, or use longer session timeouts",
      { clients: this.#waiting.size },
    );
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    const nowMs = this.#options.clock.monotonicMs();
    assert(this.#askedMs === null || this.#followedMs <= this.#askedMs, "the open renewal is the newest");
    assert((this.#dueMs < Infinity) === (this.#intervalMs < Infinity), "a planned renewal has a time");
    assert(this.#dueMs <= nowMs + this.#intervalMs, "the next renewal begins within one interval");
    let waiting = 0;
    for (const connection of this.#host.connections.all()) {
      if (this.#waiting.has(connection)) waiting++;
      if (!connection.isConnected) continue;
      const session = connection.session!;
      assert(connection.leaseUntilMs <= computeLeaseEnd(session, nowMs), "no lease begins in the future");
      assert(
        this.#lastFollowedMs(session) === Infinity ||
          this.#intervalMs <= session.timeoutMs / renewalsPerTimeout,
        "renewals are planned often enough for each session",
      );
    }
    assert(waiting === this.#waiting.size, "only open connections wait for a lease");
  }
}
