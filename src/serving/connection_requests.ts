import { assert } from "../base/assert.ts";
import { Deque } from "../base/deque.ts";
import { limits } from "../base/limits.ts";
import { int32At } from "../jute/int_at.ts";
import { JuteError, JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { isReserved } from "../pipeline/keeper_znodes.ts";
import type { ReadOp, WriteOp } from "../pipeline/op.ts";
import { findOp } from "../pipeline/op_table.ts";
import { encodeRefusedMulti } from "../pipeline/ops/multi.ts";
import { multiRead } from "../pipeline/ops/multi_read.ts";
import { estimateReplyBytes } from "../pipeline/reply_size.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode, Xid } from "../protocol/op_code.ts";
import { epochOf, makeZxid, type Zxid } from "../protocol/zxid.ts";
import type { ClientHub } from "./client_hub.ts";
import { ClientLogin } from "./client_login.ts";
import { ClientRequest } from "./client_request.ts";
import type { Connection } from "./connection.ts";
import { type ConnectionOutput, replyHeaderBytes } from "./connection_output.ts";
import { LongRead, longReadFromBytes, type LongRequest } from "./long_read.ts";

/** Memory used by an auth id in bytes, excluding its text. */
const authIdBytes = 128;

export type ConnectionRequestsHost = Pick<
  ClientHub,
  | "admission"
  | "asksForSync"
  | "audit"
  | "budget"
  | "clients"
  | "flow"
  | "frameBytesMax"
  | "frameReader"
  | "isReadOnly"
  | "memory"
  | "metrics"
  | "submitSync"
  | "submitWrite"
  | "traffic"
  | "tree"
  | "turn"
  | "watches"
  | "writeBodies"
>;

/**
 * Answers the requests of one client, in their order (CommitProcessor). A read is answered at once, unless an
 * earlier write of the same client is pending: then it waits for that.
 */
export class ConnectionRequests {
  /** True after a request that ends the connection. Later requests are ignored. */
  isOver = false;
  /** True once the client has sent a closeSession. */
  hasCloseSession = false;
  /** Bytes of the reads that wait for an earlier write, and of the ids that the client has added. */
  heldBytes = 0;
  /** Estimated total size of the replies to the waiting reads, in bytes. */
  pendingReplyBytes = 0;
  readonly #connection: Connection;
  readonly #host: ConnectionRequestsHost;
  readonly #out: ConnectionOutput;
  /** Shared by all connections, so it is valid for one request only. */
  readonly #reader: JuteReader;
  /**
   * Oldest first. The first is always a write, or a `sync` that the leader has to answer. Null before the
   * first write.
   */
  #pending: Deque<ClientRequest> | null = null;
  /** Number of reads in {@link #pending}. */
  #pendingReads = 0;
  /** Size of the request being handled, in bytes. */
  #requestBytes = 0;
  /** Result of the last {@link estimateReply}. */
  #replyBytes = 0;
  #login: ClientLogin | null = null;
  /** Time of the last reply that was over the default size limit of Apache's clients. */
  #largeReplyMs = -Infinity;
  /** True until the first request for an operation arrives. */
  #isNew = true;
  /** The read that is answered in portions. It is the last of {@link #pending}. */
  #long: { readonly request: ClientRequest; readonly read: LongRead } | null = null;

  constructor(connection: Connection, host: ConnectionRequestsHost, out: ConnectionOutput) {
    this.#connection = connection;
    this.#host = host;
    this.#out = out;
    this.#reader = host.frameReader;
  }

  /**
   * True if a large reply was sent within the last second. Apache's clients disconnect if a reply is over
   * their `jute.maxbuffer`, and repeat the request after they reconnect.
   */
  get hasJustSentLargeReply(): boolean {
    return this.#host.flow.nowMs() - this.#largeReplyMs < 1000;
  }

  get pendingCount(): number {
    return this.#pending === null ? 0 : this.#pending.length;
  }

  /** The write that is answered next; null if there is none. */
  get oldestWrite(): ClientRequest | null {
    for (let index = 0; index < this.pendingCount; index++) {
      const request = this.#pending!.at(index)!;
      if (request.op?.kind === "write") return request;
    }
    return null;
  }

  /** True if the newest request is the client's closeSession, which has no reply yet. */
  get isClosingSession(): boolean {
    return this.pendingCount > 0 && this.#pending!.at(this.pendingCount - 1)!.code === OpCode.closeSession;
  }

  /** True if the client has to wait for replies before more requests are read. */
  get isFull(): boolean {
    return this.#long !== null || this.pendingCount >= limits.connectionRequestsPendingMax ||
      this.#pendingReads >= limits.connectionReadsPendingMax;
  }

  /** True if few enough requests are pending to resume reading from a paused client. */
  get hasRoom(): boolean {
    return this.#long === null && this.pendingCount <= limits.connectionRequestsPendingMax / 2 &&
      this.#pendingReads <= limits.connectionReadsPendingMax / 2;
  }

  /**
   * Must be asked before a read is taken behind a pending request.
   *
   * @returns About how many bytes the reply to the read `bytes[start, end)` has.
   */
  estimateReply(bytes: Uint8Array, start: number, end: number): number {
    return this.#replyBytes = this.#estimate(bytes, start, end, false);
  }

  /** Estimates how many bytes of a request's reply must be copied, rather than shared with other replies. */
  estimateCopies(bytes: Uint8Array, start: number, end: number): number {
    return this.#estimate(bytes, start, end, true);
  }

  #estimate(bytes: Uint8Array, start: number, end: number, skipsShared: boolean): number {
    this.#reader.reset(bytes, start + 8, end);
    return estimateReplyBytes(this.#host.tree.store, int32At(bytes, start + 4), this.#reader, skipsShared);
  }

  /** Handles the request in `bytes[start, end)`. */
  handleRequest(bytes: Uint8Array, start: number, end: number): void {
    const reader = this.#reader;
    reader.reset(bytes, start, end);
    this.#requestBytes = end - start;
    const xid = reader.int();
    const code = reader.int();
    const op = findOp(code);
    const host = this.#host;
    const connection = this.#connection;
    if (code !== OpCode.auth && code !== OpCode.sasl && !host.admission.mayServe(connection.authIds)) {
      return this.#countAndAnswer(xid, code, ErrorCode.sessionClosedRequireSaslAuth);
    }
    if (op === undefined) return this.#onPingOrLogin(xid, code);
    if (this.#isNew) this.#onFirstRequest(code);
    if (code === OpCode.closeSession) {
      this.hasCloseSession = true;
      // A local session ends without a txn.
      if (connection.session!.isLocal) return this.#countAndAnswer(xid, code, ErrorCode.ok);
    }
    if (op.kind === "write") return this.#onWrite(op, xid);
    if (code === OpCode.sync) {
      if (host.isReadOnly) return this.#countAndAnswer(xid, code, ErrorCode.notReadOnly);
      if (host.asksForSync) return this.#onSync(op, xid, bytes.slice(start + 8, end));
    }
    if (code === OpCode.multiRead && connection.isClickHouse && end - start >= longReadFromBytes) {
      return this.#onLongRead(xid, bytes.slice(start + 8, end));
    }
    if (this.pendingCount > 0) return this.#queueRead(op, xid, bytes.slice(start + 8, end));
    this.#read(op, xid, host.turn.nowMs);
  }

  /** Answers a request without executing it. The reader is at its body. */
  #countAndAnswer(xid: number, code: number, error: ErrorCode): void {
    this.#host.traffic.counts?.onAnswered(
      this.#connection,
      code,
      this.#reader,
      this.#reader.position,
      0,
      error,
    );
    this.#answer(xid, code, error);
  }

  #queueRead(op: ReadOp, xid: number, body: Uint8Array): void {
    const request = this.#makeRequest(op, xid, body);
    request.replyBytes = this.#replyBytes;
    this.#addPending(request);
  }

  /** Handles a ClickHouse request that exceeds the maximum frame size. Only a multiRead is executed. */
  handleLongRequest({ xid, code, body, length }: LongRequest): void {
    this.#requestBytes = 0;
    if (code === OpCode.multiRead && body !== null) return this.#onLongRead(xid, body);
    this.#connection.onTooLarge(
      code === OpCode.multiRead
        ? `a read of ${length} bytes; the limit is ${limits.longReadBytesMax} per read, ` +
          `and the total limit is ${this.#host.memory.bytesMaxOf("longReads")}`
        : `it has ${length} bytes, and jute.maxbuffer is ${this.#host.frameBytesMax}`,
    );
    this.#host.traffic.counts?.onTooLarge(this.#connection, code, body, length);
    // ClickHouse expects the error of a multi in the per-operation results.
    const results = body && encodeRefusedMulti(body, ErrorCode.badArguments);
    this.#answer(xid, code, results === null ? ErrorCode.badArguments : ErrorCode.ok, results);
  }

  /** True if all requests before a long read are answered, so that {@link continueLongRead} can go on. */
  get isLongReadDue(): boolean {
    return this.#long !== null && this.pendingCount === 1;
  }

  /** Builds or sends the next portion of the reply to a long read. */
  continueLongRead(): void {
    const { request, read } = this.#long!;
    const connection = this.#connection;
    const out = this.#out;
    // The client knows of a watch only from the reply that sets it. And nothing may come between two
    // portions.
    out.holdEvents();
    if (!read.isComplete) read.answerPortion(connection, this.#host.budget.replyBytesMax);
    if (!read.isComplete) return;
    if (request.isAwaited) {
      request.isAwaited = false;
      if (read.problem !== null) connection.onTooLarge(read.problem);
      const { xid, code, receivedMs } = request;
      const zxid = connection.tree.lastProcessedZxid;
      const error = read.problem === null ? ErrorCode.ok : ErrorCode.badArguments;
      const at = out.beginReply(xid, zxid, error);
      this.#host.traffic.counts?.onDone(request, error, read.replyBytes);
      this.#host.metrics.readLatency.record(out.endReply(at, code, xid, zxid, receivedMs, read.replyBytes));
    }
    if (read.hasPortion) out.writer.raw(read.takePortion());
    if (!read.hasPortion) {
      out.releaseEvents();
      this.#removePending(this.#pending!.shift()!);
    }
    connection.flush();
  }

  #onLongRead(xid: number, body: Uint8Array): void {
    const request = this.#makeRequest(multiRead, xid, null);
    request.isAwaited = true;
    this.#host.traffic.counts?.onPending(this.#connection, request, new JuteReader(body));
    this.#long = { request, read: new LongRead(body, this.#host.memory) };
    this.#addPending(request);
  }

  /**
   * A write was applied or refused. Sends its reply, and answers the requests after it up to the next write.
   *
   * @param body Body of the reply; ignored after an error.
   */
  onWriteDone(request: ClientRequest, zxid: Zxid, error: ErrorCode, body: JuteWriter): void {
    const connection = this.#connection;
    // Audit first: the change counts even if the client has disconnected.
    this.#host.audit?.onWriteDone(connection, request, error, body.view());
    this.#host.traffic.counts?.onDone(request, error, body);
    this.#host.writeBodies?.release(request);
    // The connection is closing. Send nothing, since replies must not skip a request.
    if (!connection.isConnected) return;
    const oldest = this.#pending?.shift();
    assert(oldest === request, "a connection's writes are applied in the order they came");
    this.#host.flow.bulk.window.onAcked(request.bytes, this.#host.turn.nowMs);
    this.#removePending(request);
    if (error === ErrorCode.sessionMoved) return connection.end();
    const at = this.#out.beginReply(request.xid, zxid, error);
    if (error === ErrorCode.ok) this.#out.writer.rawFromWriter(body);
    const latencyMs = this.#out.endReply(at, request.code, request.xid, zxid, request.receivedMs);
    this.#host.metrics.updateLatency.record(latencyMs);
    if (request.code === OpCode.closeSession && error === ErrorCode.ok) return connection.endWithSession();
    this.#answerPending();
  }

  /** Completes a `sync`: all txns that were committed when it arrived have been applied. */
  onSyncDone(request: ClientRequest): void {
    if (!this.#connection.isConnected) return;
    request.isAwaited = false;
    if (this.#pending?.peek() === request) this.#answerPending();
  }

  /**
   * The txn `zxid` of the oldest write is about to be applied. So the syncs before that write are done, even
   * if the leader was lost before it answered them: it received them before the write.
   */
  answerSyncsBeforeWrite(write: ClientRequest, zxid: Zxid): void {
    if (this.#pending?.peek() === write || !this.#connection.isConnected) return;
    // The client may already have seen the first zxid of the txn's epoch.
    const { tree } = this.#connection;
    tree.lastProcessedZxid = Math.max(tree.lastProcessedZxid, makeZxid(epochOf(zxid), 0));
    for (let index = 0; this.#pending!.at(index) !== write; index++) {
      this.#pending!.at(index)!.isAwaited = false;
    }
    this.#answerPending();
  }

  /** Resubmits the unanswered writes and syncs to a new role, in order. @returns The number of writes. */
  submitAgain(): number {
    const connection = this.#connection;
    const { authIds } = connection;
    const requests = Array.from({ length: this.pendingCount }, (_, index) => this.#pending!.at(index)!);
    let count = 0;
    for (const request of requests) {
      if (!connection.isConnected) return count;
      if (request.code === OpCode.sync && request.isAwaited) this.#host.submitSync(connection, request);
      if (request.op?.kind !== "write") continue;
      count++;
      // Use the identities that the write arrived with, not those added by a later addauth.
      connection.authIds = request.authIds;
      const error = this.#submit(request.op, request, new JuteReader(request.keptBody));
      connection.authIds = authIds;
      if (error === ErrorCode.ok) continue;
      this.#host.flow.bulk.window.onLost(request.bytes);
      request.refuse(error);
    }
    this.#answerPending();
    return count;
  }

  /** The connection is closed: pending requests get no reply. */
  clear(): void {
    for (let next = this.#pending?.shift(); next !== undefined; next = this.#pending?.shift()) {
      if (next.op?.kind === "write") this.#host.flow.bulk.window.onLost(next.bytes);
      this.#removePending(next);
    }
    this.#pending = null;
  }

  /** Detects ClickHouse, whose first request on each connection queries the server's capabilities. */
  #onFirstRequest(code: number): void {
    this.#isNew = false;
    const { bytes, dataView, position, remaining } = this.#reader;
    if (code !== OpCode.getData || remaining < 4) return;
    this.#connection.isClickHouse = isReserved({
      bytes,
      start: position + 4,
      length: dataView.getInt32(position),
    });
  }

  #makeRequest(op: ReadOp | WriteOp, xid: number, body: Uint8Array | null): ClientRequest {
    const { authIds } = this.#connection;
    return new ClientRequest(xid, op.code, op, body, authIds, this.#host.turn.nowMs, ErrorCode.ok);
  }

  #onWrite(op: WriteOp, xid: number): void {
    const request = this.#makeRequest(op, xid, null);
    this.#host.writeBodies?.keep(request, this.#reader);
    this.#host.traffic.counts?.onPending(this.#connection, request, this.#reader);
    const error = this.#submit(op, request, this.#reader);
    if (error === ErrorCode.ok) this.#addPending(request);
    else this.#answer(xid, op.code, error);
  }

  /** @returns 0, or the error that refuses the write at once. */
  #submit(op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode {
    let error: ErrorCode;
    try {
      error = this.#host.submitWrite(this.#connection, op, request, body);
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      error = ErrorCode.marshallingError;
    }
    if (error !== ErrorCode.ok) {
      this.#host.audit?.onWriteDone(this.#connection, request, error, new Uint8Array(0));
      this.#host.traffic.counts?.onDone(request, error, 0);
      this.#host.writeBodies?.release(request);
    }
    return error;
  }

  /** Asks the leader for its last commit. This and all later requests wait for that. */
  #onSync(op: ReadOp, xid: number, body: Uint8Array): void {
    const request = this.#makeRequest(op, xid, body);
    request.isAwaited = true;
    this.#addPending(request);
    this.#host.submitSync(this.#connection, request);
  }

  /** Answers ping, auth and sasl, which are not in the table of operations. */
  #onPingOrLogin(xid: number, code: number): void {
    if (code === OpCode.ping) return this.#answer(Xid.ping, code, ErrorCode.ok);
    if (code !== OpCode.auth && code !== OpCode.sasl) return this.#answer(xid, code, ErrorCode.unimplemented);
    const login = this.#login ??= new ClientLogin(this.#connection);
    if (code === OpCode.auth) {
      const before = this.#connection.authIds.length;
      const error = login.onAuth(this.#reader);
      if (this.#connection.authIds.length > before) this.heldBytes += authIdBytes + 2 * this.#requestBytes;
      return this.#answer(xid, code, error);
    }
    const answer = login.onSasl(this.#reader);
    if (answer === null) return this.#connection.end();
    this.#answer(xid, code, answer.error, answer.token);
  }

  /**
   * Sends a reply after those to earlier requests.
   * @param body A SASL token, or the results of a refused multi.
   */
  #answer(xid: number, code: number, error: ErrorCode, body: Uint8Array | null = null): void {
    const { authIds } = this.#connection;
    const request = new ClientRequest(xid, code, null, body, authIds, this.#host.turn.nowMs, error);
    this.isOver = endsConnection(code, error);
    if (this.pendingCount > 0) return this.#addPending(request);
    this.#writeConnectionReply(request);
  }

  #writeConnectionReply(request: ClientRequest): void {
    const { code, error } = request;
    const { tree, session } = this.#connection;
    if (error === ErrorCode.sessionMoved) return this.#connection.end();
    const isLogin = code === OpCode.auth || code === OpCode.sasl;
    const withoutZxid = isLogin || error === ErrorCode.sessionClosedRequireSaslAuth;
    const zxid = error === ErrorCode.unimplemented ? -1 : withoutZxid ? 0 : tree.lastProcessedZxid;
    const at = this.#out.beginReply(request.xid, zxid, error);
    if (code === OpCode.sasl) this.#out.writer.buffer(request.body);
    else if (request.body !== null) this.#out.writer.raw(request.body);
    this.#out.endReply(at, code, request.xid, zxid, request.receivedMs);
    if (isLogin && error === ErrorCode.ok) this.#connection.sendWithheldEvents(request.authIds);
    if (!endsConnection(code, error)) return;
    if (code !== OpCode.closeSession) return this.#connection.end();
    this.#host.clients.local.remove(session!.id);
    this.#connection.endWithSession();
  }

  #addPending(request: ClientRequest): void {
    this.#pending ??= new Deque<ClientRequest>(4);
    this.#pending.push(request);
    this.heldBytes += request.body?.length ?? 0;
    this.pendingReplyBytes += request.replyBytes;
    if (request.op?.kind === "read") this.#pendingReads++;
    const { flow, admission } = this.#host;
    flow.adjustPendingCount(1);
    const bytes = request.bytes = this.#requestBytes;
    if (request.op?.kind === "write") flow.bulk.window.onSent(bytes, request.receivedMs);
    admission.onPendingBytes(bytes, 1);
  }

  #removePending(request: ClientRequest): void {
    if (this.#long?.request === request) {
      this.#long.read.release();
      this.#long = null;
    }
    if (request.op?.kind === "read") this.#pendingReads--;
    this.pendingReplyBytes -= request.replyBytes;
    this.heldBytes -= request.body?.length ?? 0;
    this.#host.flow.adjustPendingCount(-1);
    this.#host.admission.onPendingBytes(request.bytes, -1);
  }

  /** Answers pending requests up to the next write. */
  #answerPending(): void {
    const pending = this.#pending;
    if (pending === null) return;
    const connection = this.#connection;
    for (let next = pending.peek(); next !== undefined; next = pending.peek()) {
      if (next.op?.kind === "write" || next.isAwaited) break;
      pending.shift();
      this.#removePending(next);
      if (next.op === null) {
        this.#writeConnectionReply(next);
      } else {
        this.#reader.reset(next.body!);
        const { authIds } = connection;
        connection.authIds = next.authIds;
        this.#read(next.op, next.xid, next.receivedMs);
        connection.authIds = authIds;
      }
      if (this.#out.isLarge) connection.flush();
      if (!connection.isConnected) return;
    }
    if (pending.length > 0) return;
    assert(this.#pendingReads + this.pendingReplyBytes === 0, "only pending reads are counted");
    connection.backPressure.onAllAnswered();
  }

  /** Answers a read. The reader is at its body. */
  #read(op: ReadOp, xid: number, receivedMs: number): void {
    const output = this.#out;
    const out = output.writer;
    const zxid = this.#connection.tree.lastProcessedZxid;
    const start = this.#reader.position;
    const { counts } = this.#host.traffic;
    let latencyMs: number;
    if (op.code === OpCode.setWatches || op.code === OpCode.setWatches2) {
      // Missed watch events are sent before the reply, which has no body.
      const bytesBefore = this.#host.watches.bytes;
      const error = this.#execute(op, out);
      counts?.onAnswered(this.#connection, op.code, this.#reader, start, 0, error);
      if (this.#host.watches.bytes > bytesBefore) this.#connection.onWatchesRestored();
      if (!this.#connection.isConnected) return;
      latencyMs = output.endReply(output.beginReply(xid, zxid, error), op.code, xid, zxid, receivedMs);
    } else {
      const at = output.beginReply(xid, zxid, ErrorCode.ok);
      out.bytesMax = at + this.#host.budget.replyBytesMax;
      let error = this.#execute(op, out);
      out.bytesMax = Infinity;
      if (out.sizeFrom(at) > limits.apacheReplyBytesMax && error === ErrorCode.ok) {
        error = this.#onLargeReply();
      }
      if (error === ErrorCode.marshallingError && this.#connection.isClickHouse) {
        error = this.#onReplyBuildFailed();
      }
      if (error !== ErrorCode.ok) output.failReply(at, error);
      counts?.onAnswered(
        this.#connection,
        op.code,
        this.#reader,
        start,
        out.sizeFrom(at) - replyHeaderBytes,
        error,
      );
      latencyMs = output.endReply(at, op.code, xid, zxid, receivedMs);
    }
    this.#host.metrics.readLatency.record(latencyMs);
  }

  /** @returns The error for a reply that cannot be built. MARSHALLINGERROR would end ClickHouse's session. */
  #onReplyBuildFailed(): ErrorCode {
    this.#connection.onTooLarge(
      `its reply would exceed ${this.#host.budget.replyBytesMax} bytes, or it cannot be decoded`,
    );
    return ErrorCode.badArguments;
  }

  /** @returns The error to send in place of a large reply; 0 to send the reply anyway. */
  #onLargeReply(): ErrorCode {
    if (this.#connection.isClickHouse) return ErrorCode.ok;
    const session = this.#connection.session!;
    if (session.refusesLargeReplies) {
      session.refusesLargeReplies = false;
      return ErrorCode.marshallingError;
    }
    this.#largeReplyMs = this.#host.turn.nowMs;
    return ErrorCode.ok;
  }

  #execute(op: ReadOp, reply: JuteWriter): ErrorCode {
    try {
      return op.execute(this.#connection, this.#reader, reply);
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      return ErrorCode.marshallingError;
    }
  }
}

/**
 * @returns True if the connection ends after this reply. For SESSIONMOVED it ends without a reply
 *   (FinalRequestProcessor, ZOOKEEPER-710).
 */
function endsConnection(code: number, error: ErrorCode): boolean {
  return error === ErrorCode.sessionMoved || error === ErrorCode.sessionClosedRequireSaslAuth ||
    error === ErrorCode.unimplemented ||
    ((code === OpCode.auth || code === OpCode.sasl) && error === ErrorCode.authFailed) ||
    (code === OpCode.closeSession && error === ErrorCode.ok);
}
