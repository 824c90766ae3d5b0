import type { SessionEnd } from "../admin/http/close_session_command.ts";
import type { LogFields } from "../base/log.ts";
import { JuteError, type JuteReader } from "../jute/reader.ts";
import type { WriteOp } from "../pipeline/op.ts";
import type { ConnectRequest } from "../protocol/connect.ts";
import { looksLikeTtl } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import { type SessionId, sessionIdToHex, sessionPassword } from "../protocol/session_id.ts";
import { isSessionOwner, type LearnerId, type SessionOwner } from "../session/session_owner.ts";
import { type Session, SessionTracker } from "../session/session_tracker.ts";
import { Alarm } from "./alarm.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";
import { makeInternalSync } from "./client_request.ts";
import { Connection } from "./connection.ts";
import type { EventLoopTurn } from "./event_loop_turn.ts";
import type { Role } from "./role.ts";
import type { SessionClaimant } from "./session_claimant.ts";

/**
 * Sessions expire in batches of this size, with this pause between them. Expiring 10,000 at once would block
 * other clients for 50 ms.
 */
const expiriesAtOnceMax = 500;
const expiryPauseMs = 2;

/** The sessions of a server's clients: opens them, finds their connection, and ends them. */
export class ClientSessions {
  /** Sessions that the whole ensemble knows. The leader ends those that expire. */
  global: SessionTracker;
  /**
   * Sessions that only this server knows: no txn created them, and they own no ephemerals
   * (LocalSessionTracker). They outlive a change of the leader. A client that reconnects to this server keeps
   * its session; at another server it gets a new one.
   */
  readonly local: SessionTracker;
  /**
   * New sessions are local (`localSessionsEnabled`). Otherwise only a read-only server has local sessions.
   */
  readonly opensLocal: boolean;
  /** Set by the hub; null while no clients are served. */
  role: Role | null = null;
  readonly #options: ClientHubOptions;
  readonly #turn: EventLoopTurn;
  readonly #expireMore: Alarm;
  /** The callers of {@link expireNow} that wait for a closeSession txn. */
  readonly #awaitedEnds = new Map<Session, ((end: SessionEnd) => void)[]>();

  constructor(options: ClientHubOptions, turn: EventLoopTurn) {
    this.#options = options;
    this.#turn = turn;
    this.global = new SessionTracker(options.config.tickMs);
    this.local = new SessionTracker(options.config.tickMs);
    this.opensLocal = options.config.ensemble?.localSessions === true;
    this.#expireMore = new Alarm(options.clock, expiryPauseMs, () => {
      turn.begin();
      this.role?.tick?.();
      this.expireLocalSessions();
    });
  }

  /** Number of sessions that this server keeps in memory: those of the ensemble, and its local ones. */
  get count(): number {
    return this.#options.tree.sessions.size + this.local.size;
  }

  /** Loads the sessions from the tree before the server leads. Their timeouts start now. */
  load(): void {
    this.#turn.readClock();
    this.clear();
    for (const [id, timeoutMs] of this.#options.tree.sessions) {
      this.global.add(id, timeoutMs, this.#turn.nowMs);
    }
  }

  /** Forgets all global sessions before following. A follower loads a session when its client connects. */
  clear(): void {
    this.global = new SessionTracker(this.#options.config.tickMs);
  }

  /**
   * The server begins to serve clients. The timeouts of local sessions start again, since their clients could
   * not reach it. When a server leaves read-only mode, its local sessions end, unless `localSessionsEnabled`
   * is set.
   */
  onServing(isReadOnly: boolean): void {
    if (isReadOnly || this.opensLocal) return this.local.touchAll(this.#turn.nowMs);
    for (const { id } of [...this.local.sessions()]) this.local.remove(id);
  }

  /** @returns The session with this id (given as two signed 32-bit halves), if this server knows it. */
  find(idHigh: number, idLow: number): Session | undefined {
    return this.global.find(idHigh, idLow) ?? this.local.find(idHigh, idLow);
  }

  /**
   * @returns A global session. If a worker has kept it through an election, only the tree knows it, and this
   *   call adds it to the tracker.
   */
  findOrLoad(id: SessionId): Session | undefined {
    const known = this.global.get(id);
    if (known !== undefined) return known;
    const timeoutMs = this.#options.tree.sessions.get(id);
    return timeoutMs === undefined ? undefined : this.global.add(id, timeoutMs, this.#turn.nowMs);
  }

  /** Answers a connect request: opens a new session, or continues the client's own. */
  open(connection: Connection, request: ConnectRequest, role: Role): void {
    const { config: { minSessionTimeoutMs, maxSessionTimeoutMs }, metrics, sessionIds } = this.#options;
    const { nowMs } = this.#turn;
    const timeoutMs = Math.min(Math.max(request.timeoutMs, minSessionTimeoutMs), maxSessionTimeoutMs);
    if (request.sessionId === 0n) {
      metrics.ops.count(OpCode.createSession);
      const isLocal = role.mode === "read-only" || this.opensLocal;
      const session = (isLocal ? this.local : this.global).add(sessionIds.next(), timeoutMs, nowMs);
      session.isLocal = isLocal;
      if (isLocal) return this.#attach(connection, session);
      session.owner = connection;
      if (!role.createSession(session, connection)) this.onSessionRefused(session, connection);
      return;
    }
    metrics.connectionRevalidations.add(1);
    // Check the password first, so that a wrong one cannot disconnect the session's client.
    if (!sameBytes(request.password, sessionPassword(request.sessionId))) {
      return this.refuseSession(connection, request.sessionId, "wrong password");
    }
    const local = this.local.get(request.sessionId);
    if (local === undefined) return role.revalidate(connection, request.sessionId, timeoutMs);
    this.local.setTimeout(local, timeoutMs, nowMs);
    if (!role.asksForSync) return this.#attach(connection, local);
    // A write from the old connection may still be in flight, and the next read must reflect it.
    const onSyncDone = connection.awaitEarlierWrite();
    this.#attach(connection, local);
    role.sync({ sessionId: local.id, authIds: [], onSyncDone }, makeInternalSync());
  }

  /** Resumes a session that was confirmed to be open. */
  reattach(claimant: SessionClaimant, id: SessionId, timeoutMs: number, moveZxid = -1): void {
    const session = this.global.add(id, timeoutMs, this.#turn.nowMs);
    session.moveZxid = moveZxid;
    this.#attach(claimant, session);
  }

  /** Attaches a held connection to its session again, under the new role. */
  adoptHeldSession(connection: Connection): void {
    if (!connection.isConnected || connection.session!.isLocal) return;
    const { id, timeoutMs } = connection.session!;
    // An upgraded local session may still get its createSession txn. Any other missing session is lost.
    if (!this.#options.tree.sessions.has(id) && !this.opensLocal) return connection.close();
    this.#assignSession(connection, this.global.add(id, timeoutMs, this.#turn.nowMs));
  }

  /**
   * Makes an adopted session local again if its createSession was lost with the last leader. The write that
   * began the upgrade is sent again, and repeats it. The tree also lacks a session that has just ended, but
   * its closeSession has ended the connection.
   */
  undoLostUpgrade(connection: Connection): void {
    if (!connection.isConnected) return;
    const { id, timeoutMs, isLocal } = connection.session!;
    if (isLocal || !this.opensLocal || this.#options.tree.sessions.has(id)) return;
    this.global.remove(id);
    this.#assignSession(connection, this.local.add(id, timeoutMs, this.#turn.nowMs)).isLocal = true;
  }

  #assignSession(connection: Connection, session: Session): Session {
    this.#setOwner(session, connection);
    return connection.session = session;
  }

  #setOwner(session: Session, owner: SessionOwner): void {
    session.owner = owner;
    this.#options.trace?.({
      kind: "session",
      session: session.id,
      zxid: this.#options.tree.lastProcessedZxid,
    });
  }

  /** Closes the session's previous connection, as `claimant` takes the session over. */
  detach(id: SessionId, claimant: SessionClaimant): void {
    const session = this.global.get(id);
    if (session !== undefined) this.#detach(session, claimant.sessionOwner);
  }

  /**
   * At the leader: the session belongs to `owner` from now on. If its client had a connection to this server,
   * that is closed.
   */
  move(session: Session, timeoutMs: number, owner: SessionOwner | LearnerId): void {
    this.global.setTimeout(session, timeoutMs, this.#turn.nowMs);
    this.#detach(session, owner);
    session.owner = owner;
  }

  #detach(session: Session, nextOwner: SessionOwner | LearnerId): void {
    const { owner } = session;
    if (owner === nextOwner || !isSessionOwner(owner)) return;
    owner.onSessionTaken(session);
    session.owner = "disconnected";
  }

  #attach(claimant: SessionClaimant, session: Session): void {
    this.#detach(session, claimant.sessionOwner);
    this.#setOwner(session, claimant.sessionOwner);
    claimant.onSessionReady(session, session.moveZxid);
  }

  /** Rejects a client's attempt to resume a session, and logs the reason. */
  refuseSession(claimant: SessionClaimant, id: SessionId, reason: string): void {
    this.#options.logger.info("Client cannot continue its session and has to open a new one", {
      address: claimant.remoteAddress,
      session: sessionIdToHex(id),
      reason,
    });
    claimant.onSessionInvalid();
  }

  /**
   * Makes a client's local session global, so that it may own ephemerals. The client's next requests reach
   * the leader after the createSession txn. @returns 0 or an error.
   */
  upgrade(connection: Connection, role: Role): ErrorCode {
    if (!this.#options.config.ensemble?.localSessionsUpgrade) return ErrorCode.ephemeralOnLocalSession;
    const { id, timeoutMs } = connection.session!;
    const session = this.global.add(id, timeoutMs, this.#turn.nowMs);
    session.owner = connection;
    if (!role.createSession(session, null)) {
      this.global.remove(id);
      return ErrorCode.throttledOp;
    }
    this.local.remove(id);
    connection.session = session;
    this.#options.logger.info(
      "Upgrading a local session to global: its client is creating an ephemeral znode",
      {
        session: sessionIdToHex(id),
      },
    );
    return ErrorCode.ok;
  }

  /**
   * @returns True if this server gave out the session since its start and it has certainly ended. That is
   *   never certain for a session from an earlier role: other servers may still decide on its createSession
   *   or closeSession.
   */
  hasEnded(id: SessionId): boolean {
    const { sessionIds, tree } = this.#options;
    return sessionIds.hasIssued(id) && !tree.sessions.has(id) && this.global.get(id) === undefined;
  }

  /** Ends expired global sessions, as the leader decides: up to 500 now, and the rest a few ms later. */
  expireSessions(): void {
    const areMore = this.global.expire(this.#turn.nowMs, (session) => {
      // On a full disk the session expires again at each tick, so only the first expiry is logged.
      if (!this.global.isRetry(session)) this.#logExpired(session);
      this.#close(session);
    }, expiriesAtOnceMax);
    if (areMore) this.#expireMore.set();
  }

  /**
   * Expires a session at an operator's request. The session's lease may still be valid, so its client can
   * learn of the end only after another client has its locks.
   *
   * @param operator Who asks, for the log.
   */
  expireNow(id: SessionId, operator: LogFields, done: (end: SessionEnd) => void): void {
    if (this.local.get(id) !== undefined) return done("local session");
    if (this.role?.closeSession === undefined) return done("not the leader");
    const session = this.global.get(id);
    if (session === undefined) return done("unknown session");
    this.#awaitedEnds.getOrInsert(session, []).push(done);
    if (session.closing) return;
    session.closing = true;
    this.#logExpired(session, operator);
    this.#close(session);
  }

  #reportEnd(session: Session, end: SessionEnd): void {
    if (this.#awaitedEnds.size === 0) return;
    for (const done of this.#awaitedEnds.get(session) ?? []) done(end);
    this.#awaitedEnds.delete(session);
  }

  /** Called when the role has ended. The txns that are applied from then on may never be committed. */
  onRoleEnded(): void {
    this.role = null;
    for (const session of this.#awaitedEnds.keys()) this.#reportEnd(session, "interrupted");
  }

  expireLocalSessions(): void {
    const areMore = this.local.expire(this.#turn.nowMs, (session) => {
      this.local.remove(session.id);
      this.#logExpired(session);
      if (session.owner instanceof Connection) session.owner.close();
    }, expiriesAtOnceMax);
    if (areMore) this.#expireMore.set();
  }

  #logExpired({ id, timeoutMs, owner }: Session, operator?: LogFields): void {
    this.#options.metrics.sessionsExpired.add(1);
    const connection = owner instanceof Connection ? owner : null;
    const cause = operator !== undefined
      ? "an operator has ended it with close_session"
      : connection !== null && connection.memory.unsent > 0
      ? "its client has not read its replies in time"
      : "nothing was heard from its client in time";
    this.#options.logger.info(`Session expired: ${cause}`, {
      session: sessionIdToHex(id),
      timeoutMs,
      ...connection !== null && { address: connection.remoteAddress },
      ...operator,
    });
  }

  #close(session: Session): void {
    if (this.role?.closeSession?.(session) !== true) this.onSessionCloseRefused(session);
  }

  /** Deletes ephemerals without a session. A crash during recovery can leave them. */
  closeOrphans(orphans: readonly SessionId[]): void {
    const { config, logger, tree } = this.#options;
    for (const id of orphans) {
      if (looksLikeTtl(id)) {
        logger.warn(
          "TTL znodes created on another server look like orphaned ephemerals to this server. They are kept; set extendedTypesEnabled=true on every server",
          { owner: sessionIdToHex(id), znodes: tree.ephemerals.refsOf(id).size },
        );
        continue;
      }
      const session = this.global.add(id, config.minSessionTimeoutMs, this.#turn.nowMs);
      session.closing = true;
      this.#close(session);
    }
  }

  onDisconnected(connection: Connection): void {
    if (connection.session?.owner === connection) connection.session.owner = "disconnected";
  }

  /** The disk refused the createSession txn. */
  onSessionRefused(session: Session, client: SessionClaimant | null): void {
    this.global.remove(session.id);
    client?.close();
  }

  /** The closeSession txn is applied. */
  onSessionClosed(session: Session): void {
    this.global.remove(session.id);
    this.#reportEnd(session, "committed");
    const connection = session.owner;
    if (!(connection instanceof Connection)) return;
    // If requests are pending, the client did not close the session itself. Those requests get no replies.
    if (connection.pendingCount === 0) connection.end();
    else connection.close();
  }

  /** The disk refused the closeSession txn: the session expires again at the next tick. */
  onSessionCloseRefused(session: Session): void {
    this.global.retryClosing(session, this.#turn.nowMs);
    this.#reportEnd(session, "refused");
  }

  /** Restarts the timeouts of all sessions, after a time in which the process could not read its clients. */
  touchAll(): void {
    const { nowMs } = this.#turn;
    this.global.touchAll(nowMs);
    this.local.touchAll(nowMs);
  }

  stop(): void {
    this.#expireMore.cancel();
  }
}

/**
 * The position of the reader does not change.
 *
 * @returns True if the write creates an ephemeral, which only a global session may. False if the body cannot
 *   be decoded: the preparation of the write reports that.
 */
export function needsGlobalSession(op: WriteOp, body: JuteReader): boolean {
  const { position } = body;
  try {
    return op.makesEphemeral?.(body) === true;
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    return false;
  } finally {
    body.position = position;
  }
}

/** Compares passwords in a time that does not depend on where they differ. */
function sameBytes(one: Uint8Array, other: Uint8Array): boolean {
  if (one.length !== other.length) return false;
  let difference = 0;
  for (let index = 0; index < one.length; index++) difference |= one[index] ^ other[index];
  return difference === 0;
}
