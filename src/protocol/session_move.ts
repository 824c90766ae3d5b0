/**
 * The txn that marks a move of a session to another connection.
 *
 * A leader writes this txn whenever a client continues its session on a new connection. A server that applies
 * the txn closes its older connection of that session.
 *
 * The reason: only the leader knows which server has a session, and the next leader does not. Without the
 * mark, a server that keeps its clients through an election could forward a late write of the old connection
 * after newer ones.
 *
 * A reconnect needs no disk with Apache. So the client goes on as soon as a quorum has received the mark,
 * unless an earlier txn of its session is still in flight. Until the mark is committed, its writes and syncs
 * wait behind it, and its connection is not held through an election.
 *
 * The mark is an error txn (SESSIONMOVED) with a request number that no request has. It changes no data, so
 * Apache's servers accept it.
 */
import { int32At } from "../jute/int_at.ts";
import { OpCode } from "./op_code.ts";
import { txnTypeOf } from "./txn.ts";

export const moveMarkCxid = -1;

export function isMoveMark(bytes: Uint8Array, start: number): boolean {
  return int32At(bytes, start + 8) === moveMarkCxid && txnTypeOf(bytes, start) === OpCode.error;
}
