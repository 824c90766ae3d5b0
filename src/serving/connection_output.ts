import type { ErrorCode } from "../protocol/error_code.ts";
import { concatBytes } from "../base/bytes.ts";
import type { Socket } from "../base/network.ts";
import { type JuteWriter, setLongNumber } from "../jute/writer.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import { type ConnectResponse, encodeConnectResponse } from "../protocol/connect.ts";
import { isApacheOpCode, OpCode } from "../protocol/op_code.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ClientHub } from "./client_hub.ts";
import type { ClientMemory } from "./client_memory.ts";
import type { ConnectionStats } from "./connection_stats.ts";
import type { EventLoopTurn, Flushable } from "./event_loop_turn.ts";
import type { OutBuffers } from "./out_buffers.ts";
import type { TimeSlice } from "./time_slice.ts";

/**
 * Watch events of this size are sent at once, before the end of the event-loop turn. So are replies while
 * their memory is scarce: what a socket does not take has to be copied.
 */
const earlyBytes = 16 * 1024;

/** Size of a reply's header: length, xid, zxid, error. */
export const replyHeaderBytes = 20;

export type ConnectionOutputHost = Pick<ClientHub, "memory" | "metrics" | "outBuffers" | "turn">;

/**
 * Replies and watch events for one client. They are collected in a buffer, which the connection sends when
 * the event-loop turn ends.
 *
 * Watch events wait in a list until a reply follows or they are sent. So an event for 20,000 clients needs
 * one frame, and not 20,000 buffers.
 */
export class ConnectionOutput {
  /** True if a flush is scheduled for the end of the event-loop turn. */
  isQueued = false;
  readonly #connection: Flushable;
  readonly #turn: EventLoopTurn;
  readonly #metrics: ServerMetrics;
  readonly #buffers: OutBuffers;
  readonly #memory: ClientMemory;
  readonly #stats: ConnectionStats;
  readonly #slice: TimeSlice;
  #buffer: JuteWriter | null = null;
  /** Number of messages in the buffer. */
  #messageCount = 0;
  /** Frames of watch events that follow the buffer's content. */
  #events: Uint8Array[] | null = null;
  #eventBytes = 0;
  /** True while a reply is being sent in portions. */
  #holdsEvents = false;
  /** False once the client has sent a request that Apache's clients cannot send. */
  #mayBeApacheClient = true;

  constructor(
    connection: Flushable,
    host: ConnectionOutputHost,
    stats: ConnectionStats,
    slice: TimeSlice,
  ) {
    this.#connection = connection;
    this.#turn = host.turn;
    this.#metrics = host.metrics;
    this.#buffers = host.outBuffers;
    this.#memory = host.memory;
    this.#stats = stats;
    this.#slice = slice;
  }

  /** Bytes waiting to be sent, including watch events that are held back. */
  get length(): number {
    return (this.#buffer === null ? 0 : this.#buffer.sizeFrom(0)) + this.#eventBytes;
  }

  /** Like {@link length}, without the shared bytes. */
  get unsharedBytes(): number {
    return (this.#buffer?.length ?? 0) + this.#eventBytes;
  }

  /** True if the output is large enough to be sent immediately. */
  get isLarge(): boolean {
    const { length } = this;
    return this.#buffers.isLarge(length) || (length >= earlyBytes && this.#memory.areRepliesScarce);
  }

  get hasManyEvents(): boolean {
    return this.#eventBytes >= earlyBytes;
  }

  get hasBuffer(): boolean {
    return this.#buffer !== null;
  }

  /** The buffer, for the body of a reply. */
  get writer(): JuteWriter {
    if (this.#events !== null) this.#writeEvents();
    return this.#buffer ??= this.#buffers.take();
  }

  #writeEvents(): void {
    if (this.#events === null || this.#holdsEvents) return;
    const buffer = this.#buffer ??= this.#buffers.take();
    for (const frame of this.#events) buffer.raw(frame);
    this.#messageCount += this.#events.length;
    this.#events = null;
    this.#eventBytes = 0;
  }

  /** Gives the socket the content of {@link writer}. @returns The socket's unsent bytes. */
  writeTo(socket: Socket): number {
    const { bytes, length } = this.writer;
    const inserts = this.writer.inserts!;
    const isBatch = this.#messageCount > 1;
    if (inserts.length === 0) return socket.write(bytes.subarray(0, length), isBatch);
    let unsent = 0;
    for (const [index, { at, bytes: shared }] of inserts.entries()) {
      const head = bytes.subarray(0, index === 0 ? at : 0);
      const tail = bytes.subarray(at, inserts[index + 1]?.at ?? length);
      const endsBatch = isBatch && index === inserts.length - 1;
      unsent = socket.writeShared?.(head, shared, tail, endsBatch) ??
        socket.write(concatBytes([head, shared.view, tail]), endsBatch);
    }
    return unsent;
  }

  /**
   * Nothing more is sent. A caller may still be writing, so the buffer is returned at the end of the turn.
   */
  close(): void {
    if (this.#buffer === null) return;
    this.#buffer.dropInsertsAfter(0);
    this.queue();
  }

  /** Returns the buffer to the pool. */
  clear(): void {
    this.isQueued = false;
    if (this.#buffer === null) return;
    this.#buffers.returnBuffer(this.#buffer);
    this.#buffer = null;
    this.#messageCount = 0;
  }

  /** Schedules a flush for the end of the event-loop turn. */
  queue(): void {
    if (this.isQueued) return;
    this.isQueued = true;
    this.#turn.onOutput(this.#connection);
  }

  /** Writes the header of a reply; {@link endReply} sets its length. @returns The offset of the reply. */
  beginReply(xid: number, zxid: Zxid, error: ErrorCode): number {
    const out = this.writer;
    const at = out.length;
    out.reserve(replyHeaderBytes);
    const { dataView } = out;
    dataView.setInt32(at + 4, xid);
    setLongNumber(dataView, at + 8, zxid);
    dataView.setInt32(at + 16, error);
    out.length = at + replyHeaderBytes;
    return at;
  }

  /** Discards the partly written body, and turns the reply into an error reply. */
  failReply(at: number, error: ErrorCode): void {
    const out = this.#buffer!;
    out.rewind(at + replyHeaderBytes);
    out.intAt(at + 16, error);
  }

  /**
   * @param laterBytes Bytes of the reply that are not written yet.
   * @returns How long the request took, in ms.
   */
  endReply(at: number, code: number, xid: number, zxid: Zxid, receivedMs: number, laterBytes = 0): number {
    const out = this.#buffer!;
    const metrics = this.#metrics;
    const { nowMs } = this.#turn;
    const latencyMs = nowMs - receivedMs;
    const bytes = out.sizeFrom(at) - 4 + laterBytes;
    out.intAt(at, bytes);
    this.#slice.addCost(bytes);
    // Operators compare this figure with the limit of Apache's clients. Other clients fill larger multiReads.
    if (!isApacheOpCode(code)) this.#mayBeApacheClient = false;
    else if (code !== OpCode.multiRead || this.#mayBeApacheClient) metrics.clientResponseSize.record(bytes);
    metrics.responseBytes.add(bytes);
    metrics.requestLatency.record(latencyMs);
    metrics.ops.count(code);
    this.#stats.onReply(code, xid, zxid, nowMs, latencyMs);
    this.#onMessageWritten();
    return latencyMs;
  }

  writeConnectResponse(response: ConnectResponse): void {
    encodeConnectResponse(this.writer, response);
    this.#onMessageWritten();
  }

  /** Queues a watch event for sending. @param frame The event as encoded by `EventFrames`. */
  queueWatchEvent(frame: Uint8Array): void {
    this.#eventBytes += frame.length;
    this.#metrics.watchBytes.add(frame.length);
    this.#countSentPacket();
    if (this.#events !== null) return void this.#events.push(frame);
    this.#events = [frame];
    if (!this.isQueued) this.#turn.onWatchEvent(this.#connection);
  }

  /** Holds back further watch events until {@link releaseEvents} is called. */
  holdEvents(): void {
    this.#writeEvents();
    this.#holdsEvents = true;
  }

  /** The buffer has the last portion of the reply, which counts as a message. */
  releaseEvents(): void {
    this.#messageCount ||= 1;
    this.#holdsEvents = false;
  }

  /** Writes the answer to a four-letter word. */
  writeText(text: string): void {
    if (text.length === 0) return;
    this.writer.raw(new TextEncoder().encode(text));
    this.#onMessageWritten();
  }

  #onMessageWritten(): void {
    this.#messageCount++;
    this.#countSentPacket();
    this.queue();
  }

  #countSentPacket(): void {
    this.#stats.sent++;
    this.#metrics.packetsSent.add(1);
  }
}
