import { int64FromHalves } from "../../jute/int_at.ts";
import type { JuteReader } from "../../jute/reader.ts";
import { closeSession } from "../../pipeline/ops/close_session.ts";
import { create2, create2FromApache } from "../../pipeline/ops/create.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { findOp } from "../../pipeline/op_table.ts";
import type { AuthId } from "../../protocol/acl.ts";
import { looksLikeTtl } from "../../protocol/create_mode.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { ofGlobalSession, type QuorumPacket } from "../../protocol/quorum_packet.ts";
import { containerOwner, noSession, type SessionId } from "../../protocol/session_id.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { needsGlobalSession } from "../../serving/client_sessions.ts";
import type { Forwarder } from "../../session/session_owner.ts";
import type { Session, SessionTracker } from "../../session/session_tracker.ts";

/** A client's request that a learner forwarded (REQUEST). */
export interface ForwardedRequest {
  readonly from: Forwarder;
  readonly sessionId: SessionId;
  /** The global session with id `sessionId`; null if there is none. */
  readonly session: Session | null;
  /** False if the learner says that the session is global. */
  readonly mayBeLocal: boolean;
  readonly cxid: number;
  readonly code: number;
  /** The write operation; null if the opcode is not a write, or clients are not allowed to send it. */
  readonly op: WriteOp | null;
  readonly authIds: readonly AuthId[];
  /**
   * A reader positioned at the operation's body. It reads from the packet, so it is valid until the next
   * packet is handled.
   */
  readonly body: JuteReader;
}

/**
 * @returns What a REQUEST packet asks for.
 * @throws {JuteError} If the packet or its ids cannot be decoded.
 */
export function decodeForwardedRequest(
  from: Forwarder,
  packet: QuorumPacket,
  sessions: SessionTracker,
  isFromApache = false,
): ForwardedRequest {
  const body = packet.data();
  const idHigh = body.int();
  const idLow = body.int();
  const cxid = body.int();
  const code = body.int();
  // Look up the id by its 32-bit halves, to avoid allocating a bigint for each request.
  const session = sessions.find(idHigh, idLow) ?? null;
  const op = isFromApache && code === create2.code ? create2FromApache : findOp(code);
  return {
    from,
    sessionId: session === null ? int64FromHalves(idHigh, idLow) : session.id,
    session,
    mayBeLocal: packet.zxid !== ofGlobalSession,
    cxid,
    code,
    op: op?.kind === "write" ? op as WriteOp : null,
    authIds: packet.authIds(),
    body,
  };
}

/**
 * Checks the session of a forwarded request. A session without an owner belongs to the learner from then on.
 *
 * @returns 0, or the error that refuses the request.
 */
export function checkSession(
  { sessionId, session, mayBeLocal, op, body, from }: ForwardedRequest,
  { localSessions, serverId }: { readonly localSessions: boolean; readonly serverId: ServerId },
): ErrorCode {
  if (op === null) return ErrorCode.unimplemented;
  if (session?.closing === true || !isSessionId(sessionId)) return ErrorCode.sessionExpired;
  if (op === closeSession) return session === null ? ErrorCode.sessionExpired : ErrorCode.ok;
  if (session === null) {
    // The session may be a local session of the learner, and the leader then trusts the learner's check. That
    // does not apply to an id that this server issued, since the leader would know that session. A local
    // session may not create ephemerals, which would outlive it (LeaderSessionTracker.checkSession).
    const isFromHere = BigInt.asUintN(8, sessionId >> 56n) === BigInt(serverId & 0xff);
    const isAllowed = localSessions && mayBeLocal && !isFromHere && !needsGlobalSession(op, body);
    return isAllowed ? ErrorCode.ok : ErrorCode.sessionExpired;
  }
  if (session.owner === null) session.owner = from;
  return session.owner === from ? ErrorCode.ok : ErrorCode.sessionMoved;
}

/** @returns False for ids that mark containers and TTL znodes: ending such a "session" would delete them. */
export function isSessionId(id: SessionId): boolean {
  return id !== noSession && id !== containerOwner && !looksLikeTtl(id);
}
