import { findFourLetterCommand, type FourLetterWord } from "../admin/four_letter_words.ts";
import type { Access } from "../auth/access.ts";
import { concatBytes } from "../base/bytes.ts";
import type { Timer } from "../base/clock.ts";
import { limits } from "../base/limits.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import { type FrameHandler, FrameSplitter } from "../jute/frame.ts";
import { int32At } from "../jute/int_at.ts";
import { JuteError } from "../jute/reader.ts";
import type { KeeperZnodes } from "../pipeline/keeper_znodes.ts";
import type { MultiReadLimits, ReadContext } from "../pipeline/op.ts";
import { type AuthId, Perms } from "../protocol/acl.ts";
import {
  type ConnectRequest,
  decodeConnectRequest,
  findUnsupportedFraming,
  makeInvalidSessionResponse,
} from "../protocol/connect.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { noSession, type SessionId, sessionPassword } from "../protocol/session_id.ts";
import type { EventType } from "../protocol/watch_event.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { SessionOwner } from "../session/session_owner.ts";
import type { Session } from "../session/session_tracker.ts";
import type { DataTree } from "../tree/data_tree.ts";
import type { AskedWatch, Watcher, WatcherPaths, WatchManager } from "../watch/watch_manager.ts";
import { BackPressure, type BackPressureHost } from "./back_pressure.ts";
import type { ClientHub } from "./client_hub.ts";
import type { ClientRequest } from "./client_request.ts";
import { ConnectionMemory } from "./connection_memory.ts";
import { ConnectionOutput, type ConnectionOutputHost } from "./connection_output.ts";
import { ConnectionRequests, type ConnectionRequestsHost } from "./connection_requests.ts";
import { ConnectionStats } from "./connection_stats.ts";
import type { SessionClaimant, SyncClaimant } from "./session_claimant.ts";
import { TimeSlice } from "./time_slice.ts";
import { LongRequest } from "./long_read.ts";

/** Phases of a connection. */
type Phase =
  /** The first four bytes have not arrived. They distinguish a frame from a four-letter word. */
  | "fresh"
  /** The connect request has not arrived. */
  | "sessionless"
  /** The session is being opened. Later frames wait. */
  | "connecting"
  /** The client has a session. */
  | "connected"
  /** A four-letter word is being answered. */
  | "answering"
  /** The remaining output is sent, then the connection ends. Input is ignored. */
  | "ending"
  | "closed";

/** What a connection uses of the hub, and what it passes on to its parts. */
type ConnectionHost =
  & Pick<
    ClientHub,
    | "access"
    | "admission"
    | "audit"
    | "chunkIntake"
    | "eventFrames"
    | "frameBytesMax"
    | "frameReader"
    | "isReadOnly"
    | "keeperZnodes"
    | "leases"
    | "traffic"
    | "memory"
    | "metrics"
    | "multiReadLimits"
    | "onConnectRequest"
    | "onDisconnected"
    | "tree"
    | "turn"
    | "watchLimit"
    | "watches"
    | "words"
  >
  & BackPressureHost
  & ConnectionOutputHost
  & ConnectionRequestsHost;

/**
 * The connection of one client (NIOServerCnxn): from its first bytes to a session, and to its end.
 * {@link BackPressure} decides when its requests are taken, {@link ConnectionRequests} answers them, and
 * {@link ConnectionOutput} collects what the client gets.
 *
 * Limits: connectionRequestsPendingMax requests and outboundBytesMax bytes of output. Long before that, the
 * client is no longer read.
 */
export class Connection
  implements SocketEvents, FrameHandler, Watcher, ReadContext, SessionClaimant, SessionOwner, SyncClaimant {
  readonly host: ConnectionHost;
  readonly socket: Socket;
  readonly tree: DataTree;
  readonly stats: ConnectionStats;
  readonly requests: ConnectionRequests;
  readonly backPressure: BackPressure;
  watches: WatcherPaths | null = null;
  session: Session | null = null;
  authIds: readonly AuthId[];
  /** When the TCP connection was opened, monotonic ms. */
  readonly openedMs: number;
  readonly memory: ConnectionMemory;
  isClickHouse = false;
  /** True while nothing is read or sent, because the server has no leader: see `HeldConnections`. */
  isHeld = false;
  /** See `SessionLeases`. A connection without a session needs no lease. */
  leaseUntilMs = Infinity;

  #phase: Phase = "fresh";
  /** The first bytes received, kept until there are at least four. */
  #head: Uint8Array | null = null;
  readonly #splitter: FrameSplitter;
  readonly #slice = new TimeSlice();
  readonly #output: ConnectionOutput;
  #connectRequest: ConnectRequest | null = null;
  /** The request being received, if it exceeds the maximum frame size. */
  #longRequest: LongRequest | null = null;
  /** Destroys a socket that is still ending when the lease runs out. */
  #resetTimer: Timer | null = null;

  constructor(host: ConnectionHost, socket: Socket) {
    this.host = host;
    this.socket = socket;
    this.tree = host.tree;
    this.openedMs = host.turn.nowMs;
    this.memory = new ConnectionMemory(host.memory);
    this.stats = new ConnectionStats(host.turn.wallMs);
    this.authIds = this.access.makeInitialIds(socket.remoteAddress, socket.certificate);
    this.#splitter = new FrameSplitter(host.frameBytesMax, host.chunkIntake);
    this.#output = new ConnectionOutput(this, host, this.stats, this.#slice);
    this.requests = new ConnectionRequests(this, host, this.#output);
    this.backPressure = new BackPressure(this, this.#splitter, this.#slice);
  }

  get watchManager(): WatchManager {
    return this.host.watches;
  }

  get watcher(): Watcher {
    return this;
  }

  get access(): Access {
    return this.host.access;
  }

  get sessionId(): SessionId {
    return this.session?.id ?? noSession;
  }

  get keeperZnodes(): KeeperZnodes {
    return this.host.keeperZnodes;
  }

  get multiReadLimits(): MultiReadLimits {
    return this.host.multiReadLimits;
  }

  get sessionOwner(): this {
    return this;
  }

  get remoteAddress(): string {
    return this.socket.remoteAddress;
  }

  get answersLater(): boolean {
    return this.#phase === "answering" || (this.#phase === "ending" && this.#output.isQueued);
  }

  get mayBeServed(): boolean {
    return this.host.admission.mayServe(this.authIds);
  }

  /** Number of requests without a reply. */
  get pendingCount(): number {
    return this.requests.pendingCount;
  }

  /** True while input is read, as `cons` shows it. */
  get reading(): boolean {
    return this.isConnecting || (this.backPressure.reason === null && this.#phase !== "answering");
  }

  /** True before the connect request. */
  get isSessionless(): boolean {
    return this.#phase === "fresh" || this.#phase === "sessionless";
  }

  /** True from the connect request until its answer. */
  get isConnecting(): boolean {
    return this.#phase === "connecting";
  }

  /** False before the client has a session, and once the connection ends. */
  get isConnected(): boolean {
    return this.#phase === "connected";
  }

  get isClosed(): boolean {
    return this.#phase === "closed";
  }

  /**
   * False if the session has moved to another connection. Also false if the leader was ending it, since
   * requests may have been dropped then.
   */
  get mayBeHeld(): boolean {
    if (this.isHeld || !this.isConnected || this.session!.owner !== this) return false;
    if (this.backPressure.awaitsEarlierWrite) return false;
    // Until the move mark is applied, another server may still hold the session's old connection.
    if (this.session!.moveZxid > this.tree.lastProcessedZxid) return false;
    return !this.session!.closing || this.requests.isClosingSession;
  }

  // Input: SocketEvents and FrameHandler.

  onData(bytes: Uint8Array): void {
    this.host.turn.begin();
    this.host.metrics.bytesReceived.add(bytes.length);
    if (this.#phase === "fresh") this.#onFirstBytes(bytes);
    else if (this.#phase !== "ending" && this.#phase !== "closed" && this.#phase !== "answering") {
      if (this.#phase === "connected") {
        // Any input counts: its request may have to wait, and a client cannot ping in the middle of a
        // request.
        this.session!.heardMs = this.host.turn.nowMs;
        this.backPressure.beforeInput(bytes);
      }
      this.#splitter.push(bytes, this);
    }
    this.backPressure.afterInput();
  }

  onDrain(): void {
    this.host.turn.begin();
    this.#onSent(0);
  }

  onClose(): void {
    this.#resetTimer?.cancel();
    if (this.#phase === "closed") return;
    if (this.#phase !== "ending") this.host.metrics.connectionsDropped.add(1);
    if (this.#phase === "connected" && this.requests.hasJustSentLargeReply) this.#onLargeReplyRefused();
    this.#onClosed();
  }

  #onLargeReplyRefused(): void {
    this.session!.refusesLargeReplies = true;
    this.host.admission.onLargeReplyRefused(this);
  }

  onBadLength(length: number): void {
    this.host.admission.onBadFrame(this, length);
    this.close();
  }

  /** Accepts an oversized frame from ClickHouse only. Other clients are disconnected, as in Apache. */
  onLongFrame(length: number): LongRequest | null {
    if (!this.isClickHouse || !this.mayBeServed || this.#phase !== "connected") return null;
    return this.#longRequest = new LongRequest(length, this.host.memory, (request) => {
      this.#dropLongRequest();
      if (this.#phase !== "connected" || this.requests.isOver || this.session!.closing) return false;
      this.host.metrics.packetsReceived.add(1);
      this.stats.received++;
      this.requests.handleLongRequest(request);
      return this.backPressure.afterRequest(0);
    });
  }

  #dropLongRequest(): void {
    this.#longRequest?.release();
    this.#longRequest = null;
  }

  onFrame(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#phase === "ending" || this.#phase === "closed") return false;
    if (this.#phase === "connected" && end - start >= 8 && !this.backPressure.admits(bytes, start, end)) {
      this.#splitter.putBack();
      return false;
    }
    if (this.memory.admitted > 0) this.memory.setAdmitted(0);
    this.host.metrics.packetsReceived.add(1);
    this.stats.received++;
    if (this.#phase === "sessionless") {
      this.host.frameReader.reset(bytes, start, end);
      this.#onConnectFrame();
      return this.backPressure.reason === null;
    }
    if (this.#phase === "connecting" || this.requests.isOver) return false;
    const session = this.session!;
    // The session is closing: its requests get no reply.
    if (session.closing) return true;
    const length = end - start;
    if (length < 8 || !this.host.admission.admitsRequest(length)) {
      this.close();
      return false;
    }
    session.heardMs = this.host.turn.nowMs;
    this.requests.handleRequest(bytes, start, end);
    if (this.#output.isLarge) this.flush();
    return this.backPressure.afterRequest(length);
  }

  /** Decides whether the first bytes are a four-letter word or a frame. */
  #onFirstBytes(bytes: Uint8Array): void {
    const first = this.#head === null ? bytes : concatBytes([this.#head, bytes]);
    if (first.length < 4) {
      this.#head = first.slice();
      return;
    }
    this.#head = null;
    const word = findFourLetterCommand(int32At(first, 0));
    if (word !== undefined) return this.#onWord(word, first.slice(4));
    this.#phase = "sessionless";
    this.#splitter.push(first, this);
  }

  #onWord(word: FourLetterWord, rest: Uint8Array): void {
    this.stats.received++;
    this.host.metrics.packetsReceived.add(1);
    // Set the phase first: the reply may list this connection, and Apache shows it as not being read.
    this.#phase = "answering";
    this.host.words.answer(word, rest, (text) => {
      if (this.#phase !== "answering") return;
      this.#output.writeText(text);
      this.end();
    });
  }

  // Opening the session.

  #onConnectFrame(): void {
    const setting = findUnsupportedFraming(this.host.frameReader);
    if (setting !== undefined) {
      // ClickHouse logs the protocol version of this reply, and then retries without compression.
      this.host.admission.onKeeperProtocol(this, setting);
      this.#output.writeConnectResponse(makeInvalidSessionResponse(false));
      return this.end();
    }
    let request: ConnectRequest;
    try {
      request = decodeConnectRequest(this.host.frameReader);
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      this.host.admission.onBadConnectRequest(this);
      return this.close();
    }
    // This client has given up, and may have resumed its session on another connection, which must keep it.
    if (this.socket.hasPeerEnded && request.sessionId !== noSession) return this.close();
    this.#phase = "connecting";
    this.#connectRequest = request;
    this.host.onConnectRequest(this, request);
    // Stop reading, to limit what the client can send before it has a session.
    if (this.isConnecting) this.backPressure.waitFor("session");
  }

  /** The client has its session: sends the connect response and handles the requests that came meanwhile. */
  onSessionReady(session: Session): void {
    const request = this.#connectRequest!;
    if (this.#phase !== "connecting") return;
    this.session = session;
    this.#phase = "connected";
    this.stats.timeoutMs = session.timeoutMs;
    this.host.leases.onSession(this, this.openedMs);
    if (request.sessionId === noSession) this.host.traffic.counts?.onNewSession(this);
    this.#output.writeConnectResponse({
      timeoutMs: session.timeoutMs,
      sessionId: session.id,
      password: sessionPassword(session.id),
      readOnly: request.readOnly === null ? null : this.host.isReadOnly,
    });
    this.#connectRequest = null;
    this.backPressure.retry();
  }

  /** Tells the client that its session is invalid, and ends the connection. */
  onSessionInvalid(): void {
    if (this.#phase !== "connecting") return;
    this.#output.writeConnectResponse(makeInvalidSessionResponse(this.#connectRequest!.readOnly));
    this.end();
  }

  onSessionTaken(): void {
    this.close();
  }

  onLoginRefused(reason: string): void {
    this.host.admission.onAuthFailed(this, reason);
  }

  // Requests and watches.

  onTooLarge(reason: string): void {
    this.host.admission.onTooLarge(this, reason);
  }

  onSyncDone(request: ClientRequest): void {
    this.requests.onSyncDone(request);
  }

  watch(kind: AskedWatch, path: string): ErrorCode {
    if (this.host.watches.addWithinLimit(this.host.watchLimit, this, kind, path)) return ErrorCode.ok;
    this.host.admission.onWatchRefused(this, path);
    return ErrorCode.systemError;
  }

  /** Closes the connection if the watches added by setWatches exceed the memory limit. */
  onWatchesRestored(): void {
    const { watchLimit, watches, admission } = this.host;
    if (watchLimit.admitsRestoredWatches(this.watches!, watches.bytes)) return;
    admission.onRestoredWatchesRefused(this, this.watches!.bytes);
  }

  /**
   * A watched znode has changed. The event comes before the reply of the write that changed it, as in Apache.
   */
  onWatch(type: EventType, path: string, aclKey: number, zxid: Zxid, isStandard: boolean): void {
    if (this.#phase !== "connected") return;
    this.#sendIfReadable(type, path, aclKey, zxid, isStandard);
    // Flush early: one txn may fire a million events for thousands of clients.
    if (this.#output.hasManyEvents) this.flush();
  }

  sendMissedEvent(type: EventType, path: string, aclKey: number): void {
    this.#sendIfReadable(type, path, aclKey, -1, true);
  }

  /** Sends an event if the ACL allows. Otherwise withholds it for a standard watch, or drops it. */
  #sendIfReadable(type: EventType, path: string, aclKey: number, zxid: Zxid, isStandard: boolean): void {
    const acl = this.tree.acls.get(aclKey);
    if (this.access.allows(acl, Perms.read, this.authIds)) this.#sendEvent(type, path, zxid);
    else if (isStandard) this.watchManager.withhold(this, { type, path }, aclKey, acl);
  }

  /** Sends the withheld watch events that the identities `ids` are allowed to read. */
  sendWithheldEvents(ids: readonly AuthId[]): void {
    const events = this.watchManager.takeWithheld(this, (acl) => this.access.allows(acl, Perms.read, ids));
    for (const { type, path } of events) if (this.isConnected) this.#sendEvent(type, path, -1);
  }

  #sendEvent(type: EventType, path: string, zxid: Zxid): void {
    this.#output.queueWatchEvent(this.host.eventFrames.getFrame(type, path, zxid));
    const bytes = this.#output.length + this.memory.unsent;
    if (bytes > limits.outboundBytesMax) {
      this.host.admission.onOutOfMemory(this, "replies", bytes, limits.outboundBytesMax);
    }
  }

  chargeTimeSlice(bytes: number): void {
    this.#slice.addCost(bytes);
  }

  // Sending output and ending the connection.

  /** Sends the output of this event-loop turn. */
  flush(): void {
    if (this.isHeld || (this.host.turn.nowMs > this.leaseUntilMs && this.#lacksLease())) {
      if (!this.isHeld) this.backPressure.waitFor("lease");
      this.#output.isQueued = false;
      if (this.#output.length > limits.outboundBytesMax) this.close();
      else this.memory.onWithheld(this.#output.unsharedBytes);
      return;
    }
    if (this.#phase !== "closed" && this.#output.length > 0) {
      const unsent = this.#output.writeTo(this.socket);
      this.memory.onWritten(this.#output.writer, unsent, this.host.turn.nowMs);
    }
    this.#output.clear();
    if (this.memory.requests > 0) this.countRequestBytes();
    if (this.#phase === "ending") this.#endSocket();
    else this.backPressure.afterOutput();
  }

  #onSent(unsent: number): void {
    this.memory.onSent(unsent, this.host.turn.nowMs);
    this.backPressure.afterOutput();
  }

  onTick(nowMs: number): void {
    if (this.memory.unsent > 0) this.#onSent(this.socket.unsentBytes ?? this.memory.unsent);
    this.backPressure.onTick(nowMs);
  }

  /** The last output before a disconnect needs no lease: a disconnected client does not trust its session. */
  #lacksLease(): boolean {
    if (this.#phase !== "connected" || this.#output.length === 0) return false;
    return !this.host.leases.maySend(this, this.#output.hasBuffer);
  }

  /** A lease renewal was answered. The output is sent now, or has to wait again. */
  onLeaseAnswered(): void {
    this.#output.queue();
    this.backPressure.endWait("lease");
  }

  countRequestBytes(): void {
    if (this.#phase !== "closed") {
      this.memory.setRequests(this.#splitter.bufferBytes + this.requests.heldBytes);
    }
  }

  /** Sends the remaining output and ends the connection. */
  end(): void {
    if (this.#phase === "closed" || this.#phase === "ending") return;
    this.#phase = "ending";
    this.backPressure.onEnd();
    this.#output.queue();
  }

  /** As {@link end}, for a client that has closed its session. Its last replies need no lease. */
  endWithSession(): void {
    this.leaseUntilMs = Infinity;
    this.end();
  }

  /** Closes the connection without answering further requests. Buffered replies are sent first. */
  close(): void {
    if (this.#phase === "closed") return;
    if (this.#output.length > 0 && !this.isHeld) this.#output.writeTo(this.socket);
    this.#onClosed();
    this.#endSocket();
  }

  /**
   * The FIN waits behind all unsent bytes, and the client trusts its session while they arrive. So the bytes
   * that are still unsent at the end of the lease are discarded, also those in the kernel.
   */
  #endSocket(): void {
    this.#resetTimer ??= this.host.leases.setTimerForEnd(this, () => this.socket.destroy());
    this.socket.end();
  }

  /** Ends the connection at once. Output that the client has not read is lost. */
  drop(): void {
    if (this.#phase === "closed") return;
    this.socket.destroy();
    this.#onClosed();
  }

  #onClosed(): void {
    this.#phase = "closed";
    this.isHeld = false;
    this.backPressure.onEnd();
    this.requests.clear();
    this.#splitter.close();
    this.#dropLongRequest();
    this.memory.release();
    this.#output.close();
    this.host.onDisconnected(this);
  }

  // Waits that are started and ended from outside the connection.

  hold(): void {
    this.isHeld = true;
    this.backPressure.waitFor("leader");
  }

  /**
   * Reads no request until the returned function is called. The session can be confirmed meanwhile: a client
   * that gets no answer to its reconnects would give it up.
   */
  awaitEarlierWrite(): () => void {
    return this.backPressure.awaitEarlierWrite();
  }

  /** Ends {@link hold}. @returns The number of writes that are sent again. */
  release(): number {
    const writes = this.requests.submitAgain();
    this.host.audit?.onReleased(this);
    if (this.#phase === "closed") return writes;
    this.isHeld = false;
    this.#output.queue();
    this.backPressure.endWait("leader");
    return writes;
  }
}
