/**
 * The txn that marks a move of a session to another connection.
 *
 * A leader writes this txn whenever a client continues its session on a new connection. The client may go on
 * once it is committed. A server that applies the txn closes its old connection of that session.
 *
 * The reason: only the leader knows which server has a session, and the next leader does not. Without the
 * mark, a server that keeps its clients through an election could forward a late write of the old connection
 * after newer ones.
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
