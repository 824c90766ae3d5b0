/**
 * The client's requests and their replies, without I/O: `take` gives the bytes to send, `onFrame` takes what
 * the server sent.
 *
 * A server answers in the order of the requests, so each reply belongs to the oldest request in flight.
 * Requests that are made while disconnected wait. On a new connection the credentials go first, then the
 * watches, then the requests that waited.
 *
 * Bounds: `requestsMax` requests without a reply, and `limits.clientWaitingBytesMax` bytes that the network
 * has not taken.
 */
import { Deque } from "../base/deque.ts";
import { limits } from "../base/limits.ts";
import { JuteError, JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode, Xid } from "../protocol/op_code.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { ContactTimes } from "./contact_times.ts";
import { formatCodeSuffix, makeBadArgumentsError, ThrottledOpError, type ZkError } from "./errors.ts";
import { PendingRequest } from "./pending_request.ts";
import { read } from "./request_kinds.ts";
import type { SessionMachine } from "./session_machine.ts";
import type { ClientOptions } from "./types.ts";
import { watchKinds, type WatchRegistry } from "./watch_registry.ts";

/** Receives a watch event. It is called in the middle of a frame, so it must not run user code. */
type NotificationHandler = (type: number, serverPath: string, zxid: Zxid) => void;

/** A credential that the client sends to each server that it connects to. */
export interface Credential {
  readonly scheme: string;
  readonly auth: Uint8Array;
  /** Called once: with null when a server accepts the credential, or an error if the client ends first. */
  settle: ((error: ZkError | null) => void) | null;
}

/** A request that was made while disconnected: its bytes, and when it was queued. */
interface Waiting {
  readonly request: PendingRequest;
  readonly frame: Uint8Array;
  readonly sinceMs: number;
}

/** An outgoing buffer above this size, in bytes, is released after it was sent. */
const keepBytes = 1024 * 1024;
const xidMax = 0x7fffffff;

/** @returns The next xid. It wraps around to 1, as negative xids are reserved for pings, events and auth. */
export function computeNextXid(xid: number): number {
  return xid >= xidMax ? 1 : xid + 1;
}

export class RequestPipe {
  readonly #requestBytesMax: number;
  readonly #requestsMax: number;
  /** The session machine, which is notified of what each reply means for the session. */
  readonly #machine: SessionMachine;
  readonly #watches: WatchRegistry;
  readonly #notify: NotificationHandler;
  readonly #out = new JuteWriter(16 * 1024);
  readonly #reader = new JuteReader();
  #xid = 0;
  /** Buffer offset of the request that is being encoded; -1 if there is none. */
  #frameAt = -1;
  /** Requests without a reply on this connection, oldest first. */
  readonly #inFlight = new Deque<PendingRequest>(1024);
  /** Requests that were made while disconnected, oldest first. */
  readonly #waiting = new Deque<Waiting>();
  #waitingBytes = 0;
  /**
   * Credentials without a reply, oldest first. Their replies may overtake those of requests
   * (ZooKeeperServer.processPacket).
   */
  readonly #auths = new Deque<Credential>(4);
  #connected = false;
  readonly #contacts = new ContactTimes();

  constructor(
    options: ClientOptions,
    machine: SessionMachine,
    watches: WatchRegistry,
    notify: NotificationHandler,
  ) {
    this.#requestBytesMax = options.requestBytesMax ?? limits.frameBytesMax;
    this.#requestsMax = options.requestsMax ?? limits.clientRequestsMax;
    this.#machine = machine;
    this.#watches = watches;
    this.#notify = notify;
  }

  /** Bytes to send. */
  get outBytes(): number {
    return this.#frameAt === -1 ? this.#out.length : this.#frameAt;
  }

  /** True while a request or ping has been sent and has no reply. */
  get awaitsReply(): boolean {
    return this.#contacts.awaitsReply;
  }

  /** @returns The error for a new request if a limit on pending requests is reached; otherwise null. */
  findOverloadError(op: string, path: string | null): ZkError | null {
    const count = this.#inFlight.length + this.#waiting.length;
    if (count >= this.#requestsMax) {
      const reason =
        `the request was not sent: the limit of ${count} unanswered requests (requestsMax) is reached`;
      return new ThrottledOpError(ErrorCode.throttledOp, { op, path, reason });
    }
    const bytes = this.#out.length + this.#waitingBytes;
    if (bytes >= limits.clientWaitingBytesMax) {
      const reason = `the request was not sent: ${bytes} bytes of earlier requests are still queued`;
      return new ThrottledOpError(ErrorCode.throttledOp, { op, path, reason });
    }
    return null;
  }

  /** Begins a request. Write its body to the returned writer, then call {@linkcode submit}. */
  begin(opCode: number): JuteWriter {
    const out = this.#out;
    // The previous request was not submitted: its encoder threw.
    if (this.#frameAt !== -1) out.rewind(this.#frameAt);
    this.#frameAt = out.length;
    this.#xid = computeNextXid(this.#xid);
    out.int(0);
    out.int(this.#xid);
    out.int(opCode);
    return out;
  }

  /** Finishes encoding the request and queues it. The promise settles with its reply. */
  submit<T>(request: PendingRequest<T>, nowMs: number): Promise<T> {
    const bytes = this.#out.length - this.#frameAt - 4;
    if (bytes > this.#requestBytesMax) {
      this.#out.rewind(this.#frameAt);
      this.#frameAt = -1;
      return Promise.reject(makeTooLargeError(request, bytes, this.#requestBytesMax));
    }
    request.bytes = bytes;
    if (this.#connected) {
      this.#append(request);
    } else {
      const at = this.#finishFrame(request);
      const frame = this.#out.bytes.slice(at, this.#out.length);
      this.#out.rewind(at);
      this.#waiting.push({ request, frame, sinceMs: nowMs });
      this.#waitingBytes += frame.length;
    }
    return request.promise();
  }

  /** Sends a credential ahead of any queued requests. Call it only while connected. */
  authenticate(credential: Credential): void {
    const out = this.#out;
    const at = out.length;
    out.int(0);
    out.int(Xid.auth);
    out.int(OpCode.auth);
    out.int(0);
    out.string(credential.scheme);
    out.buffer(credential.auth);
    out.intAt(at, out.length - at - 4);
    this.#auths.push(credential);
  }

  ping(nowMs: number): void {
    this.#contacts.onPing(nowMs);
    this.#out.int(8);
    this.#out.int(Xid.ping);
    this.#out.int(OpCode.ping);
  }

  /**
   * A server serves the session: sends the credentials, sets all watches again, then sends the requests that
   * waited.
   */
  connect(credentials: readonly Credential[]): void {
    this.#connected = true;
    for (const credential of credentials) this.authenticate(credential);
    for (const batch of this.#watches.batches()) {
      const persistent = batch.persistent.length > 0 || batch.recursive.length > 0;
      const code = persistent ? OpCode.setWatches2 : OpCode.setWatches;
      const out = this.begin(code);
      // The server fires a watch at once if its znode changed after this zxid.
      out.longNumber(this.#machine.lastZxid);
      for (const kind of persistent ? watchKinds : watchKinds.slice(0, 3)) {
        out.vector(batch[kind], (writer, path) => writer.string(path));
      }
      this.#append(new PendingRequest(read("setWatches", code, () => {})));
    }
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      this.#out.raw(next.frame);
      this.#waitingBytes -= next.frame.length;
      this.#inFlight.push(next.request);
      this.#contacts.onSubmitted();
    }
  }

  /** Sends closeSession. Later requests get no reply. */
  closeSession(): void {
    this.begin(OpCode.closeSession);
    this.#append(
      new PendingRequest(read("close", OpCode.closeSession, () => this.#machine.onCloseAnswered())),
    );
  }

  /** @returns The bytes to send, valid until {@linkcode taken}. Their requests count as sent from now on. */
  take(nowMs: number): Uint8Array {
    this.#contacts.onTaken(nowMs);
    return this.#out.view();
  }

  /** Call this once the bytes returned by {@linkcode take} were handed to the network. */
  taken(): void {
    this.#out.reset(keepBytes);
  }

  /**
   * Takes a frame from the server.
   *
   * @returns Null, or the rule that the frame broke: the connection must be dropped.
   */
  onFrame(bytes: Uint8Array, start: number, end: number): string | null {
    if (end - start < headerBytes) return `a reply of ${end - start} bytes is shorter than its header`;
    const reader = this.#reader;
    reader.reset(bytes, start, end);
    const xid = reader.int();
    const zxid = reader.longNumber();
    const code = reader.int();
    switch (xid) {
      case Xid.ping:
        this.#machine.onContact(this.#contacts.onPingReply());
        return null;
      case Xid.notification:
        return this.#onNotification(zxid);
      case Xid.auth:
        return this.#onAuthReply(code);
    }
    const request = this.#inFlight.peek();
    if (request === undefined) return `a reply came with xid ${xid}, but no request is pending`;
    if (request.xid !== xid) {
      return `a reply came with xid ${xid}, but the oldest request, ${request.kind.op}, has xid ${request.xid}`;
    }
    this.#inFlight.shift();
    this.#machine.onContact(this.#contacts.onReply());
    if (zxid > this.#machine.lastZxid) this.#machine.lastZxid = zxid;
    request.answer(code, zxid, reader, this.#watches);
    // Drop the connection, or the watches would never fire. The next connection sets them again.
    if (code === ErrorCode.throttledOp && request.kind.op === "setWatches") {
      return "the server was too busy to re-register the watches";
    }
    return null;
  }

  /**
   * The connection is lost. Requests in flight fail, even those that were not sent yet: otherwise one could
   * be done although an earlier one was not. Requests that wait for a connection go on waiting.
   */
  disconnect(reason: string): void {
    this.#forgetConnection();
    for (const { request, mayHaveHappened } of this.#takeInFlight()) {
      const fate = mayHaveHappened ? "it may or may not have been applied" : "nothing was changed";
      const mayBeTooLarge = request.bytes > limits.frameBytesMax;
      const size = mayBeTooLarge
        ? `. Its ${request.bytes} bytes may be more than the server's jute.maxbuffer`
        : "";
      const loss = `no reply, ${reason}`;
      request.failWithConnectionLoss(mayHaveHappened, {
        reason: `${loss}; ${fate}${size}`,
        loss,
        mayBeTooLarge,
      });
    }
  }

  /** When the oldest waiting request times out; Infinity if none is waiting. */
  get waitingEndMs(): number {
    return (this.#waiting.peek()?.sinceMs ?? Infinity) + this.#machine.connectionWaitMsMax;
  }

  /** Fails the requests that have waited for too long. */
  failExpiredRequests(nowMs: number): void {
    while (this.waitingEndMs <= nowMs) {
      const { request, frame } = this.#waiting.shift()!;
      this.#waitingBytes -= frame.length;
      const waitMs = Math.round(this.#machine.connectionWaitMsMax);
      const reason =
        `not sent, since no server served the session for ${waitMs} ms: ${this.#machine.failures}`;
      request.failWithConnectionLoss(false, { reason, isUnsent: true });
    }
  }

  /** The session has ended: all requests without a reply fail. */
  fail(code: number, reason: string): void {
    this.#forgetConnection();
    this.#waitingBytes = 0;
    for (const { request, mayHaveHappened } of this.#takeInFlight()) {
      // Refused credentials mostly come before the write, and their message is about the credentials.
      const isTold = mayHaveHappened && code !== ErrorCode.authFailed;
      const fate = isTold ? "; the write may or may not have been applied" : "";
      request.fail(code, { reason: reason + fate, mayHaveHappened });
    }
    while (this.#waiting.length > 0) this.#waiting.shift()!.request.fail(code, { reason });
  }

  /** Removes the requests in flight. Only a write that was handed to the network may have happened. */
  *#takeInFlight(): Generator<{ readonly request: PendingRequest; readonly mayHaveHappened: boolean }> {
    let sentCount = this.#contacts.unanswered;
    this.#contacts.clear();
    for (let request; (request = this.#inFlight.shift()) !== undefined; sentCount--) {
      yield { request, mayHaveHappened: request.kind.writes === true && sentCount > 0 };
    }
  }

  #append(request: PendingRequest): void {
    this.#finishFrame(request);
    this.#inFlight.push(request);
    this.#contacts.onSubmitted();
  }

  /** Fills in the frame's length. @returns The frame's offset in the output buffer. */
  #finishFrame(request: PendingRequest): number {
    const at = this.#frameAt;
    this.#frameAt = -1;
    this.#out.intAt(at, this.#out.length - at - 4);
    request.xid = this.#xid;
    return at;
  }

  #forgetConnection(): void {
    this.#connected = false;
    this.#frameAt = -1;
    this.#out.reset(keepBytes);
    this.#auths.clear();
  }

  #onNotification(zxid: Zxid): string | null {
    let type: number;
    let path: string | null;
    try {
      type = this.#reader.int();
      this.#reader.int();
      path = this.#reader.string();
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      return `a notification cannot be decoded: ${error.message}`;
    }
    this.#notify(type, path ?? "", zxid);
    return null;
  }

  #onAuthReply(code: number): string | null {
    const credential = this.#auths.shift();
    if (credential === undefined) return "received an auth reply, but sent no auth request";
    if (code !== 0) {
      const { scheme } = credential;
      this.#machine.onAuthFailed(
        `the server refused credentials of scheme "${scheme}"${formatCodeSuffix(code)}`,
      );
      return null;
    }
    credential.settle?.(null);
    credential.settle = null;
    return null;
  }
}

/** Size of a reply header: xid, zxid, error code. */
const headerBytes = 16;

function makeTooLargeError(request: PendingRequest, bytes: number, bytesMax: number): ZkError {
  const reason = `the request is ${bytes} bytes, and servers drop connections that send more than ` +
    `${bytesMax} (jute.maxbuffer, or requestBytesMax in this client); it was not sent`;
  return makeBadArgumentsError(request.kind.op, request.path, reason);
}
