/**
 * The txn that marks a move of a session to another connection.
 *
 * Only the leader's memory says which server has a session, and the next leader does not know. A server that keeps its clients through an
 * election could then send a late write of the old connection again, after newer ones. So a leader writes each move into the history, and
 * lets the client continue only when that is committed. Whoever applies the mark closes the connection that it has for the session.
 *
 * The mark is an error txn (SESSIONMOVED) under a request number that no request has. Other servers apply it as any error txn: not at all.
 */
import { int32At } from "../jute/int_at.ts";
import { OpCode } from "./op_code.ts";
import { txnTypeOf } from "./txn.ts";

export const moveMarkCxid = -1;

export function isMoveMark(bytes: Uint8Array, start: number): boolean {
  return int32At(bytes, start + 8) === moveMarkCxid && txnTypeOf(bytes, start) === OpCode.error;
}
