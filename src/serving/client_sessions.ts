import type { Clock, Timer } from "../base/clock.ts";
import type { Logger } from "../base/log.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { JuteReader } from "../jute/reader.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import type { ConnectRequest } from "../protocol/connect.ts";
import { looksLikeTtl } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { type SessionId, sessionIdToHex, sessionPassword } from "../protocol/session_id.ts";
import type { SessionIds } from "../session/session_ids.ts";
import { grantSessionTimeout } from "../session/session_timeout.ts";
import { type Session, SessionTracker } from "../session/session_tracker.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { Connection } from "./connection.ts";
import type { EventLoopTurn } from "./event_loop_turn.ts";
import { LocalSessions } from "./local_sessions.ts";
import type { Role } from "./role.ts";
import { isSessionOwner, type SessionClaimant } from "./session_claimant.ts";

/** Sessions that expire in one go, and ms until the next go: 10,000 at once would keep others waiting for 50 ms. */
const expiriesAtOnceMax = 500;
const expiryPauseMs = 2;

/**
 * Owner of a session whose client disconnected. Not null: null means unclaimed, and a late write from the previous server would
 * claim it.
 */
const disconnected = {};
const noBytes = new Uint8Array(0);

/** What {@link ClientSessions} are made of. */
export interface ClientSessionsParts {
  readonly config: ServerConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: ServerMetrics;
  readonly tree: DataTree;
  readonly sessionIds: SessionIds;
  readonly turn: EventLoopTurn;
}

/** The sessions of a server's clients: opens them, finds their connection, and ends them. */
export class ClientSessions {
  /** Sessions that the whole ensemble knows. The leader ends those that expire. */
  global: SessionTracker;
  readonly local: LocalSessions;
  /** Set by the hub; null while no clients are served. */
  role: Role | null = null;
  readonly #parts: ClientSessionsParts;
  #expiryTimer: Timer | null = null;
  readonly #noBody = new JuteReader();

  constructor(parts: ClientSessionsParts) {
    this.#parts = parts;
    const { tickMs, ensemble } = parts.config;
    this.global = new SessionTracker({ tickMs });
    this.local = new LocalSessions({
      areEnabled: ensemble?.localSessions === true,
      mayUpgrade: ensemble?.localSessionsUpgrade === true,
      tickMs,
    });
  }

  /** Before a server leads: loads the sessions from the tree. They count as heard now. */
  load(): void {
    const { tree, turn } = this.#parts;
    turn.readClock();
    this.clear();
    for (const [id, timeoutMs] of tree.sessions) this.global.add(id, timeoutMs, turn.nowMs);
  }

  /** Before a server follows: it learns of each session when its client connects here. */
  clear(): void {
    this.global = new SessionTracker({ tickMs: this.#parts.config.tickMs });
  }

  /** @returns The session with these signed halves of its id, if it is known here. */
  find(idHigh: number, idLow: number): Session | undefined {
    return this.global.find(idHigh, idLow) ?? this.local.find(idHigh, idLow);
  }

  /** @returns A global session. One that a worker has kept through an election is in the tree only, and is listed from now on. */
  recall(id: SessionId): Session | undefined {
    const known = this.global.get(id);
    if (known !== undefined) return known;
    const timeoutMs = this.#parts.tree.sessions.get(id);
    return timeoutMs === undefined ? undefined : this.global.add(id, timeoutMs, this.#parts.turn.nowMs);
  }

  /** Answers a connect request: opens a new session, or continues the client's own. */
  open(connection: Connection, request: ConnectRequest, role: Role): void {
    const { config, metrics, sessionIds, turn: { nowMs } } = this.#parts;
    const timeoutMs = grantSessionTimeout(request.timeoutMs, {
      minMs: config.minSessionTimeoutMs,
      maxMs: config.maxSessionTimeoutMs,
    });
    if (request.sessionId === 0n) {
      if (role.mode === "read-only" || this.local.areEnabled) {
        return this.#attach(connection, this.local.open(sessionIds.next(), timeoutMs, nowMs));
      }
      const session = this.global.add(sessionIds.next(), timeoutMs, nowMs);
      session.owner = connection;
      if (!role.createSession(session, connection)) this.onSessionRefused(session, connection);
      return;
    }
    metrics.connectionRevalidations.add(1);
    // The password comes first: nobody else may disturb the session's client.
    if (!sameBytes(request.password, sessionPassword(request.sessionId))) {
      return this.refuseSession(connection, request.sessionId, "wrong password");
    }
    const local = this.local.get(request.sessionId);
    if (local === undefined) return role.revalidate(connection, request.sessionId, timeoutMs);
    this.local.setTimeout(local, timeoutMs, nowMs);
    this.#attach(connection, local);
  }

  /** The session is open: the client continues it. */
  reattach(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void {
    this.#attach(claimant, this.global.add(id, timeoutMs, this.#parts.turn.nowMs));
  }

  /** Gives a connection from before the present role its session again, or closes it if the history does not have that session. */
  adopt(connection: Connection): void {
    if (!connection.isConnected || connection.session!.isLocal) return;
    const { id, timeoutMs } = connection.session!;
    if (!this.#parts.tree.sessions.has(id)) return connection.close();
    connection.session = this.global.add(id, timeoutMs, this.#parts.turn.nowMs);
    connection.session.owner = connection;
  }

  /** Closes the connection that had the session before this claimant. */
  detach(id: SessionId, claimant: SessionClaimant): void {
    const session = this.global.get(id);
    if (session !== undefined) this.#detach(session, claimant.sessionOwner);
  }

  /** At the leader: the session belongs to `owner` from now on. If its client had a connection to this server, that is closed. */
  move(session: Session, timeoutMs: number, owner: unknown): void {
    this.global.setTimeout(session, timeoutMs, this.#parts.turn.nowMs);
    this.#detach(session, owner);
    session.owner = owner;
  }

  #detach(session: Session, nextOwner: unknown): void {
    const { owner } = session;
    if (owner === nextOwner || !isSessionOwner(owner)) return;
    owner.onSessionTaken(session);
    session.owner = disconnected;
  }

  #attach(claimant: SessionClaimant, session: Session): void {
    this.#detach(session, claimant.sessionOwner);
    session.owner = claimant.sessionOwner;
    claimant.onSessionReady(session);
  }

  /** The client cannot continue the session. */
  refuseSession(claimant: SessionClaimant, id: SessionId, reason: string): void {
    this.#parts.logger.info("Client cannot continue its session and has to open a new one", {
      address: claimant.remoteAddress,
      session: sessionIdToHex(id),
      reason,
    });
    claimant.onSessionInvalid();
  }

  /**
   * Makes a client's local session global, so that it may own ephemerals. The client's next requests reach the leader after the
   * createSession txn. @returns 0 or an error.
   */
  upgrade(connection: Connection, role: Role): number {
    if (!this.local.mayUpgrade) return ErrorCode.ephemeralOnLocalSession;
    const { id, timeoutMs } = connection.session!;
    const session = this.global.add(id, timeoutMs, this.#parts.turn.nowMs);
    session.owner = connection;
    if (!role.createSession(session, null)) {
      this.global.remove(id);
      return ErrorCode.throttledOp;
    }
    this.local.remove(id);
    connection.session = session;
    this.#parts.logger.info("Local session becomes global: its client creates an ephemeral", {
      session: sessionIdToHex(id),
    });
    return ErrorCode.ok;
  }

  /**
   * @returns True if this server gave out the session since its start and it has certainly ended. Of a session from before the
   *   present role this is not certain: its first or last txn may still be decided by others.
   */
  hasEnded(id: SessionId): boolean {
    const { sessionIds, tree } = this.#parts;
    return sessionIds.gaveOut(id) && !tree.sessions.has(id) && this.global.get(id) === undefined;
  }

  /** Ends expired global sessions, as the leader decides: up to 500 now and the others in some ms. */
  expireSessions(): void {
    const areMore = this.global.expire(this.#parts.turn.nowMs, (session) => {
      // On a full disk it expires at each tick.
      if (!this.global.isRetry(session)) this.#logExpired(session);
      this.#close(session);
    }, expiriesAtOnceMax);
    if (areMore) this.#expireMoreSoon();
  }

  expireLocalSessions(): void {
    const areMore = this.local.expire(this.#parts.turn.nowMs, (session) => {
      this.#logExpired(session);
      if (session.owner instanceof Connection) session.owner.close();
    }, expiriesAtOnceMax);
    if (areMore) this.#expireMoreSoon();
  }

  #expireMoreSoon(): void {
    this.#expiryTimer ??= this.#parts.clock.setTimer(expiryPauseMs, () => {
      this.#expiryTimer = null;
      this.#parts.turn.begin();
      this.role?.tick(this.#parts.turn.nowMs);
      this.expireLocalSessions();
    });
  }

  #logExpired({ id, timeoutMs }: Session): void {
    this.#parts.metrics.sessionsExpired.add(1);
    this.#parts.logger.info("Session expired: nothing was heard from its client in time", {
      session: sessionIdToHex(id),
      timeoutMs,
    });
  }

  #close(session: Session): void {
    this.#noBody.reset(noBytes);
    if (this.role?.closeSession(session, this.#noBody) !== true) this.onSessionCloseRefused(session);
  }

  /** Deletes ephemerals without a session. A crash during recovery can leave them. */
  closeOrphans(orphans: readonly SessionId[]): void {
    const { config, logger, tree, turn } = this.#parts;
    for (const id of orphans) {
      if (looksLikeTtl(id)) {
        logger.warn(
          "TTL znodes of another server look like ephemerals without a session here. They are kept; set extendedTypesEnabled=true on every server",
          { owner: sessionIdToHex(id), znodes: tree.ephemerals.of(id).size },
        );
        continue;
      }
      const session = this.global.add(id, config.minSessionTimeoutMs, turn.nowMs);
      session.closing = true;
      this.#close(session);
    }
  }

  onDisconnected(connection: Connection): void {
    if (connection.session?.owner === connection) connection.session.owner = disconnected;
  }

  /** The disk did not take the createSession txn. */
  onSessionRefused(session: Session, client: SessionClaimant | null): void {
    this.global.remove(session.id);
    client?.close();
  }

  /** The closeSession txn is applied. */
  onSessionClosed(session: Session): void {
    this.global.remove(session.id);
    const connection = session.owner;
    if (!(connection instanceof Connection)) return;
    // With pending requests it is not the client that ended the session: they get no replies.
    if (connection.pendingCount === 0) connection.end();
    else connection.close();
  }

  /** The disk did not take the closeSession txn: the session expires again at the next tick. */
  onSessionCloseRefused(session: Session): void {
    this.global.retryClosing(session, this.#parts.turn.nowMs);
  }

  /** For some time the process could not hear its clients: their sessions count as heard now. */
  touchAll(): void {
    const { nowMs } = this.#parts.turn;
    this.global.touchAll(nowMs);
    this.local.touchAll(nowMs);
  }

  stop(): void {
    this.#expiryTimer?.cancel();
    this.#expiryTimer = null;
  }
}

/** Compares passwords in a time that does not depend on where they differ. */
function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  let difference = 0;
  for (let index = 0; index < one.length; index++) difference |= one[index] ^ other[index];
  return difference === 0;
}
