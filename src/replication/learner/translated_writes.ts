import { JuteError, JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { listOpCodes, multi } from "../../pipeline/ops/multi.ts";
import { type Failure, isKeeperWrite, PlainMulti } from "../../pipeline/plain_multi.ts";
import type { Preparation } from "../../pipeline/preparation.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { type ClientRequest, makeInternalSync } from "../../serving/client_request.ts";
import type { Connection } from "../../serving/connection.ts";
import type { EventLoopTurn } from "../../serving/event_loop_turn.ts";
import type { SyncClaimant } from "../../serving/session_claimant.ts";
import type { DataTree } from "../../tree/data_tree.ts";

/** Maximum number of times that a write is translated while other clients keep changing its znodes. */
const roundsMax = 5;

/** What {@link TranslatedWrites} needs from the learner's role. */
export interface TranslatedWritesHost {
  readonly tree: DataTree;
  readonly turn: Pick<EventLoopTurn, "wallMs">;
  makePreparation(): Preparation;
  /** @returns 0, or an error if the write cannot be forwarded. */
  forward(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode;
  sync(claimant: SyncClaimant, request: ClientRequest): void;
}

/** A write that waits for the client's earlier writes, or for the leader's answer. */
interface Waiting {
  readonly op: WriteOp;
  readonly request: ClientRequest;
  readonly body: Uint8Array;
  readonly isTranslated: boolean;
  rounds: number;
  /** The plain multi that was sent to the leader. */
  plain: PlainMulti | null;
}

/**
 * Handles ClickHouse Keeper's writes at a learner whose leader does not support them. Apache's leader would
 * never answer an unknown request. So such a write is translated:
 *
 * 1. `sync`: this server applies every txn that was committed when the write arrived.
 * 2. {@link PlainMulti} translates the write into a multi of plain ZooKeeper operations. If that multi is
 *    empty, or the write fails, the client is answered now.
 * 3. The leader gets the plain multi.
 * 4. If the multi fails, another client has changed the znodes since the sync. Then the steps repeat, at most
 *    {@link roundsMax} times.
 *
 * Later writes of the same client wait here until the translated write is answered. Otherwise they could
 * overtake it at the leader.
 */
export class TranslatedWrites {
  readonly #host: TranslatedWritesHost;
  /** For each client with a translated write: that write and all later ones, oldest first. */
  readonly #lines = new WeakMap<Connection, Waiting[]>();
  #isUsed = false;
  readonly #reply = new JuteWriter(256);

  constructor(host: TranslatedWritesHost) {
    this.#host = host;
  }

  /**
   * Intercepts a client's write if it must be translated, or must wait behind a translated write.
   *
   * @returns Null if the caller should forward the write as usual, 0 if the write was queued here, or an
   *   error to answer at once.
   * @throws {JuteError} If a multi cannot be decoded.
   */
  interceptWrite(
    connection: Connection,
    op: WriteOp,
    request: ClientRequest,
    body: JuteReader,
  ): ErrorCode | null {
    const line = this.#isUsed ? this.#lines.get(connection) : undefined;
    const types = listOpCodes(op, body);
    // checkStat cannot be translated: no ZooKeeper request can distinguish a znode from one that was deleted
    // and created again. The error closes the connection, so that the client checks again which features it
    // may use.
    if (types.includes(OpCode.checkStat)) return ErrorCode.unimplemented;
    const isTranslated = types.some(isKeeperWrite);
    if (line === undefined && !isTranslated) return null;
    this.#isUsed = true;
    const bytes = body.bytes.slice(body.position, body.end);
    const waiting = { op, request, body: bytes, isTranslated, rounds: 0, plain: null };
    if (line !== undefined) line.push(waiting);
    else {
      this.#lines.set(connection, [waiting]);
      this.#sync(connection, waiting);
    }
    return ErrorCode.ok;
  }

  /** @returns True if the leader was sent a plain multi for this request: the reply has its results. */
  isTranslated(connection: Connection | null, request: ClientRequest | null): boolean {
    if (!this.#isUsed || connection === null || request === null) return false;
    return this.#lines.get(connection)?.[0].request === request;
  }

  /**
   * The txn of a translated write was applied.
   *
   * @param error Not 0 if the leader refused the multi as a whole.
   * @param results The results of the plain multi.
   */
  onApplied(connection: Connection, zxid: Zxid, error: ErrorCode, results: JuteWriter): void {
    const waiting = this.#lines.get(connection)![0];
    const plain = waiting.plain!;
    if (error !== ErrorCode.ok) return this.#answer(connection, zxid, error);
    const failure = plain.findFailure(results);
    if (failure !== null && waiting.rounds < roundsMax) return this.#sync(connection, waiting);
    this.#answerFromMulti(connection, plain, zxid, results, failure);
  }

  #sync(connection: Connection, waiting: Waiting): void {
    waiting.rounds++;
    const { sessionId, authIds } = connection;
    this.#host.sync(
      { sessionId, authIds, onSyncDone: () => this.#translate(connection, waiting) },
      makeInternalSync(),
    );
  }

  #translate(connection: Connection, waiting: Waiting): void {
    if (connection.isClosed) return;
    const { op, request, body } = waiting;
    const { tree, turn } = this.#host;
    const { sessionId, session } = connection;
    let error: ErrorCode;
    try {
      const plain = waiting.plain = new PlainMulti(
        this.#host.makePreparation(),
        op,
        { sessionId, session, authIds: request.authIds },
        new JuteReader(body),
        turn.wallMs,
      );
      if (plain.failure !== null || plain.isEmpty) {
        return this.#answerFromMulti(connection, plain, tree.lastProcessedZxid, null, plain.failure);
      }
      error = this.#host.forward(
        connection,
        multi,
        request,
        new JuteReader(plain.body.bytes, 0, plain.body.length),
      );
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      error = ErrorCode.marshallingError;
    }
    if (error !== ErrorCode.ok) this.#answer(connection, tree.lastProcessedZxid, error);
  }

  #answerFromMulti(
    connection: Connection,
    plain: PlainMulti,
    zxid: Zxid,
    results: JuteWriter | null,
    failure: Failure | null,
  ): void {
    this.#reply.reset();
    this.#answer(connection, zxid, plain.writeReply(this.#reply, results, failure));
  }

  /** Answers the client's oldest write, then processes its later writes. */
  #answer(connection: Connection, zxid: Zxid, error: ErrorCode): void {
    const line = this.#lines.get(connection)!;
    connection.requests.onWriteDone(line[0].request, zxid, error, this.#reply);
    line.shift();
    for (let next = line[0]; next !== undefined; next = line[0]) {
      if (next.isTranslated) return this.#sync(connection, next);
      const refusal = this.#host.forward(connection, next.op, next.request, new JuteReader(next.body));
      if (refusal !== ErrorCode.ok) {
        // Replies must stay in order, so close the connection if an earlier write is still pending at the
        // leader.
        const isInTurn = connection.requests.oldestWrite === next.request;
        return isInTurn ? this.#answer(connection, zxid, refusal) : connection.close();
      }
      line.shift();
    }
    this.#lines.delete(connection);
  }
}
