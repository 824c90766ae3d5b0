/**
 * A client session for load tests. It works on a raw socket, with no promise and no allocation for a request,
 * so that the load leaves the CPU to the servers. It checks the order and the error code of each reply. If
 * the connection is lost, it continues the session at the next server.
 */
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { chooseMechanism, SaslLogin } from "../../../src/client/sasl_login.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { systemRandom } from "../../../src/io/system_random.ts";
import type { SaslMechanism } from "../../../src/client/types.ts";
import { getClientTls, toBunTlsOptions } from "../../lib/connect/client_tls.ts";
import { readEnvironmentCredentials } from "../../lib/connect/credentials.ts";
import { FrameSplitter } from "../../../src/jute/frame.ts";
import { int32At } from "../../../src/jute/int_at.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import {
  decodeConnectResponse,
  encodeConnectRequest,
  makeInvalidSessionResponse,
} from "../../../src/protocol/connect.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { noSession } from "../../../src/protocol/session_id.ts";
import { tagOf } from "./operations.ts";
import { bareBytes, type Written } from "./written.ts";

/** Receives the events of a connection. Times are those of `performance.now()`. */
export interface ConnectionHost {
  /** The session is open again, and nothing is in flight. */
  onReopen?(connection: BenchConnection): void;
  /**
   * A reply arrived; `code` is 0 if the request succeeded. Its record is `bytes[start, end)`, which is valid
   * only during the call.
   */
  onReply?(
    connection: BenchConnection,
    tag: number,
    sentMs: number,
    nowMs: number,
    code: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void;
  /** Called after the last reply of a packet. Requests added during this call are sent together. */
  onReplies?(connection: BenchConnection, nowMs: number): void;
  /** A watch fired. The event ends at `end` in `bytes`. Requests added during this call are sent, too. */
  onEvent?(connection: BenchConnection, nowMs: number, bytes: Uint8Array, end: number): void;
  /** The connection was lost, and will reconnect by itself. `forEachInFlight` still lists its requests. */
  onLost?(connection: BenchConnection): void;
  /** The session expired. The connection continues with a new one. */
  onExpired?(connection: BenchConnection): void;
  /** A server failed to open a session. The connection tries the next server after a short delay. */
  onRefused?(connection: BenchConnection): void;
}

/** Settings of all connections of a run. */
export interface ConnectionOptions {
  readonly servers: readonly ServerAddress[];
  readonly sessionTimeoutMs: number;
  /** Extra time for opening a session on a slow disk (default: 0). */
  readonly addedWaitMs?: number;
  /** Maximum number of requests in flight. */
  readonly inFlightMax: number;
  /** Total number of connections in the run. */
  readonly connections: number;
  /** Counts the txns that the connections cause. */
  readonly written: Written;
  /** Counts lost connections and sessions. */
  readonly lost: { connections: number; sessions: number };
  /** True to send a `sync` first, because a lagging server may not have the load's znodes yet. */
  readonly syncsFirst?: boolean;
}

const loginWorld = { hasher: systemHasher, random: systemRandom() };

type Raw = Bun.Socket<undefined>;
type State = "down" | "dialling" | "opening" | "loggingIn" | "open" | "closing" | "closed";

const connectResponseBytes = 36;
/** Size of a request header: length, xid and type. */
const requestHeaderBytes = 12;
const replyHeaderBytes = 16;
/** Larger than any reply to the requests of a load. */
const replyBytesMax = 64 * 1024 * 1024;
const xidMask = 0x7fffffff;
/** The xid of the initial sync and of closeSession. Their replies arrive with no other request in flight. */
const ownXid = 0;
/**
 * Longest pause between two attempts to connect, in ms. The pause is about 1 ms times the number of all
 * connections. So together they try 1,000 times a second: they notice at once when a server is back, and do
 * not flood it.
 */
const retryMaxMs = 500;
/**
 * Time limits for a server to open a session; then the next one is tried. A reconnect begins with a short
 * limit, which grows. Else all clients would wait at a server that hangs while the others already serve.
 */
const openMs = { min: 200, max: 4_000, growth: 1.25 };
/**
 * Size of one error result in a multi reply. Apache reports a failed multi only in these results, and sets
 * the header's code to 0.
 */
const multiErrorBytes = 13;

export class BenchConnection {
  /** This connection's number among the connections of all workers. */
  readonly number: number;
  readonly #options: ConnectionOptions;
  readonly #host: ConnectionHost;
  #state: State = "down";
  #raw: Raw | null = null;
  #splitter = new FrameSplitter(replyBytesMax);
  /** Index of the current or next server. */
  serverIndex: number;
  /** True from the loss of the connection until the next reply. */
  #isRetrying = false;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #dialledMs = 0;
  #openLimitMs = openMs.max;
  /** The last ConnectResponse. */
  #session = makeInvalidSessionResponse(false);
  #login: SaslLogin | null = null;
  /** Number of outstanding replies to the initial auth and sync requests. */
  #repliesLeft = 0;
  #zxid = 0;
  #heardMs = 0;
  #spokeMs = 0;
  /** Frames to send. The first `#sentBytes` are already written. The last frame begins at `#frameStart`. */
  readonly #out = new JuteWriter(64);
  #sentBytes = 0;
  #frameStart = 0;
  /** Start time and tag of each request in flight, in ring buffers indexed by xid. */
  readonly #sentMs: Float64Array;
  readonly #tags: Uint8Array;
  readonly #slotMask: number;
  #xidSent = 0;
  #xidAnswered = 0;
  #nowMs = 0;
  #replied = false;
  /** Null after the first session was opened. */
  #opened: PromiseWithResolvers<void> | null = Promise.withResolvers();
  readonly #closed = Promise.withResolvers<void>();

  constructor(number: number, options: ConnectionOptions, host: ConnectionHost) {
    this.number = number;
    this.#options = options;
    this.#host = host;
    this.serverIndex = number % options.servers.length;
    const slots = 2 ** Math.ceil(Math.log2(options.inFlightMax));
    this.#sentMs = new Float64Array(slots);
    this.#tags = new Uint8Array(slots);
    this.#slotMask = slots - 1;
  }

  /** True if the session is open and requests can be sent. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  /**
   * Extra time allowed for opening: for a slow disk, and for the first sync, which waits for other writes.
   */
  get #extraOpenMs(): number {
    const syncMs = this.#state === "loggingIn" && this.#opened !== null ? this.#session.timeoutMs : 0;
    return syncMs + (this.#options.addedWaitMs ?? 0);
  }

  get inFlight(): number {
    return (this.#xidSent - this.#xidAnswered) & xidMask;
  }

  /** The zxid of the last reply. */
  get lastZxid(): number {
    return this.#zxid;
  }

  /** Start of the oldest request in flight that has a start; Infinity if there is none. */
  get oldestMs(): number {
    let ms = Infinity;
    for (let place = 1; place <= this.inFlight && ms === Infinity; place++) {
      ms = this.#sentMs[(this.#xidAnswered + place) & this.#slotMask];
    }
    return ms;
  }

  forEachInFlight(visit: (tag: number, sentMs: number) => void): void {
    for (let place = 1; place <= this.inFlight; place++) {
      const slot = (this.#xidAnswered + place) & this.#slotMask;
      visit(this.#tags[slot], this.#sentMs[slot]);
    }
  }

  /** Tries the servers in turn, and resolves when the first session is open. */
  open(): Promise<void> {
    this.#dial();
    return this.#opened!.promise;
  }

  #dial(): void {
    if (this.#state !== "down") return;
    this.#state = "dialling";
    const { host, port } = this.#options.servers[this.serverIndex];
    const attempt = this.#dialledMs = performance.now();
    const lost = (raw: Raw) => {
      if (raw === this.#raw) this.#onLost();
    };
    const tls = getClientTls();
    Bun.connect({
      hostname: host,
      port,
      ...(tls === undefined ? {} : { tls: toBunTlsOptions(tls, host) }),
      socket: {
        binaryType: "uint8array",
        open: (raw) => {
          if (this.#state !== "dialling" || this.#dialledMs !== attempt) return void raw.terminate();
          this.#raw = raw;
          raw.setNoDelay(true);
          this.#state = "opening";
          this.#splitter = new FrameSplitter(replyBytesMax);
          this.#login = null;
          this.#out.length = this.#sentBytes = 0;
          if (tls === undefined) this.#sendConnectRequest();
        },
        handshake: (raw, _success, error) => {
          if (raw !== this.#raw) return;
          if (error === null || error === undefined) this.#sendConnectRequest();
          else raw.terminate();
        },
        data: (raw, bytes) => {
          if (raw === this.#raw) this.#onData(bytes as Uint8Array);
        },
        drain: (raw) => {
          if (raw === this.#raw) this.flush();
        },
        close: lost,
        end: lost,
        connectError: () => this.#onDialFailed(attempt),
      },
    }).catch(() => this.#onDialFailed(attempt));
  }

  /**
   * Begins a request. The caller writes its record, and calls {@link endRequest}.
   *
   * @param tag 0 to 255; reported with the reply.
   * @param sentMs The start of its latency; Infinity if it is not timed.
   */
  beginRequest(opCode: number, tag: number, sentMs: number): JuteWriter {
    const xid = this.#xidSent = (this.#xidSent + 1) & xidMask;
    this.#sentMs[xid & this.#slotMask] = sentMs;
    this.#tags[xid & this.#slotMask] = tag;
    return this.#beginFrame(xid, opCode);
  }

  endRequest(): void {
    const out = this.#out;
    const bytes = out.length - this.#frameStart;
    out.intAt(this.#frameStart, bytes - 4);
    if (isWriteOpCode(out.dataView.getInt32(this.#frameStart + 8))) this.#options.written.add(bytes);
  }

  /** Writes as much of the buffered requests as the socket accepts now. */
  flush(): void {
    const out = this.#out;
    if (out.length === 0 || this.#raw === null) return;
    const written = this.#raw.write(out.bytes, this.#sentBytes, out.length - this.#sentBytes);
    this.#sentBytes += Math.max(0, written);
    this.#spokeMs = this.#nowMs;
    // Compact the buffer only when the unsent part is the smaller one, which keeps the cost linear.
    if (2 * this.#sentBytes < out.length) return;
    if (this.#sentBytes < out.length) out.bytes.copyWithin(0, this.#sentBytes, out.length);
    out.length -= this.#sentBytes;
    this.#sentBytes = 0;
  }

  /** Call a few times per second: sends pings, and disconnects from silent servers. */
  onInterval(nowMs: number): void {
    switch (this.#state) {
      case "dialling":
      case "opening":
      case "loggingIn":
        if (nowMs - this.#dialledMs <= this.#openLimitMs + this.#extraOpenMs) return;
        this.#openLimitMs = Math.min(openMs.max, this.#openLimitMs * openMs.growth);
        return this.drop();
      case "open":
        // As ZooKeeper's clients do (ClientCnxn): leave a server that was silent for two thirds of the
        // session timeout.
        if (nowMs - this.#heardMs > this.#session.timeoutMs * 2 / 3) return this.drop();
        this.#nowMs = nowMs;
        if (nowMs - this.#spokeMs > this.#session.timeoutMs / 4) this.#send(Xid.ping, OpCode.ping);
    }
  }

  /** Drops the connection as if the server had closed it, and then reconnects. */
  drop(): void {
    const raw = this.#raw;
    this.#onLost();
    raw?.terminate();
  }

  /** Closes the session. Resolves when the server has closed the connection, or at once if there is none. */
  close(): Promise<void> {
    if (this.#state === "open") {
      this.#state = "closing";
      this.#send(ownXid, OpCode.closeSession);
    } else if (this.#state !== "closing") {
      this.abandon();
    }
    return this.#closed.promise;
  }

  /** Closes the socket. The session, if any, is left to expire. */
  abandon(): void {
    this.#state = "closed";
    clearTimeout(this.#retry);
    const raw = this.#raw;
    this.#raw = null;
    raw?.terminate();
    this.#closed.resolve();
  }

  #sendConnectRequest(): void {
    const out = this.#out;
    const { sessionId, password } = this.#session;
    const { sessionTimeoutMs: timeoutMs } = this.#options;
    const request = { protocolVersion: 0, lastZxidSeen: this.#zxid, timeoutMs, readOnly: false };
    out.int(0);
    encodeConnectRequest(out, { ...request, sessionId, password });
    out.intAt(0, out.length - 4);
    this.flush();
  }

  #beginFrame(xid: number, opCode: number): JuteWriter {
    const out = this.#out;
    out.reserve(requestHeaderBytes);
    const at = this.#frameStart = out.length;
    out.intAt(at + 4, xid);
    out.intAt(at + 8, opCode);
    out.length += requestHeaderBytes;
    return out;
  }

  /** Sends a request that is not reported to the host. */
  #send(xid: number, opCode: number, writeRecord?: (out: JuteWriter) => void): void {
    const out = this.#beginFrame(xid, opCode);
    writeRecord?.(out);
    this.endRequest();
    this.flush();
  }

  #onData(bytes: Uint8Array): void {
    this.#nowMs = this.#heardMs = performance.now();
    this.#replied = false;
    this.#splitter.push(bytes, this);
    if (this.#state !== "open") return;
    if (this.#replied) {
      this.#isRetrying = false;
      this.#host.onReplies?.(this, this.#nowMs);
    }
    this.flush();
  }

  /** Called by the splitter for each frame. */
  onFrame(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#state === "opening") this.#onConnectResponse(bytes, start, end);
    else if (this.#state === "loggingIn") this.#onLogin(bytes, start, end);
    else if (this.#state === "open") this.#onReply(bytes, start, end);
    return true;
  }

  /** Called by the splitter for an invalid frame. */
  onBadLength(): void {
    this.drop();
  }

  #onConnectResponse(bytes: Uint8Array, start: number, end: number): void {
    const hadSession = this.#session.sessionId !== noSession;
    if (end - start < connectResponseBytes || int32At(bytes, start + 4) <= 0) {
      this.#session = makeInvalidSessionResponse(false);
      if (hadSession) this.#options.lost.sessions++;
      this.#host.onExpired?.(this);
      return this.drop();
    }
    this.#session = decodeConnectResponse(new JuteReader(bytes, start, end));
    // A new session costs two txns: one to open it and one to close it.
    for (let txn = 0; txn < 2 && !hadSession; txn++) this.#options.written.add(bareBytes.session);
    this.#state = "loggingIn";
    const begin = chooseMechanism(loginWorld, readEnvironmentCredentials().sasl);
    if (begin === undefined) this.#authenticate();
    else this.#logIn(this.#raw!, begin);
  }

  /**
   * A login that fails ends like a refused session. The load's own client logged in first, and has already
   * printed the cause.
   */
  #logIn(raw: Raw, mechanism: SaslMechanism): void {
    const ifCurrent = (act: () => void) => {
      if (this.#raw === raw && this.#state === "loggingIn") act();
    };
    const drop = () => ifCurrent(() => this.drop());
    this.#login = new SaslLogin({
      send: (frame) => ifCurrent(() => raw.write(frame)),
      onLoggedIn: () => ifCurrent(() => this.#authenticate()),
      onLoginRefused: drop,
      onNoToken: drop,
      onBrokenLogin: drop,
    });
    this.#login.begin(mechanism, this.#options.servers[this.serverIndex].host);
  }

  /**
   * Sends the other credentials, such as `digest:user:password`. Servers forget them with each connection.
   */
  #authenticate(): void {
    this.#login = null;
    const { auth: all } = readEnvironmentCredentials();
    const syncs = this.#options.syncsFirst === true && this.#opened !== null;
    this.#repliesLeft = all.length + Number(syncs);
    for (const { scheme, auth } of all) {
      this.#send(Xid.auth, OpCode.auth, (out) => {
        out.int(0);
        out.string(scheme);
        out.buffer(typeof auth === "string" ? new TextEncoder().encode(auth) : auth);
      });
    }
    if (syncs) this.#send(ownXid, OpCode.sync, (out) => out.string("/"));
    if (this.#repliesLeft === 0) this.#becomeOpen();
  }

  #onLogin(bytes: Uint8Array, start: number, end: number): void {
    if (this.#login !== null) return this.#login.onReply(bytes, start, end);
    if (int32At(bytes, start + 12) !== 0) return this.drop();
    this.#zxid = Math.max(this.#zxid, readZxidAt(bytes, start + 4));
    if (--this.#repliesLeft === 0) this.#becomeOpen();
  }

  #becomeOpen(): void {
    this.#state = "open";
    this.#openLimitMs = Math.max(openMs.min, 2 * (this.#nowMs - this.#dialledMs));
    this.#spokeMs = this.#nowMs;
    if (this.#opened === null) this.#host.onReopen?.(this);
    this.#opened?.resolve();
    this.#opened = null;
    this.flush();
  }

  #onReply(bytes: Uint8Array, start: number, end: number): void {
    const xid = int32At(bytes, start);
    if (xid === Xid.ping) return;
    if (xid === Xid.notification) return this.#host.onEvent?.(this, this.#nowMs, bytes, end);
    const expected = (this.#xidAnswered + 1) & xidMask;
    if (xid !== expected || this.inFlight === 0 || end - start < replyHeaderBytes) return this.drop();
    this.#xidAnswered = xid;
    this.#replied = true;
    this.#zxid = readZxidAt(bytes, start + 4);
    let code = int32At(bytes, start + 12);
    const body = start + replyHeaderBytes;
    const slot = xid & this.#slotMask;
    const tag = this.#tags[slot];
    if (tag === tagOf.multi && code === 0) code = readMultiErrorCode(bytes, body, end);
    this.#host.onReply?.(this, tag, this.#sentMs[slot], this.#nowMs, code, bytes, body, end);
  }

  #onDialFailed(attempt: number): void {
    if (this.#state === "dialling" && this.#dialledMs === attempt) this.#onLost();
  }

  #onLost(): void {
    const before = this.#state;
    if (before === "closed" || before === "down") return;
    this.#raw = null;
    if (before === "closing") {
      this.#state = "closed";
      return this.#closed.resolve();
    }
    this.#state = "down";
    const { servers, connections } = this.#options;
    // With a timer of its own, as `--fault` measures how long clients have no server. The waits differ, to
    // spread the attempts.
    const retryMs = 2 +
      Math.min(retryMaxMs, connections) * (0.5 + this.number % connections / connections / 2);
    this.#retry = setTimeout(() => this.#dial(), this.#isRetrying ? retryMs : 0);
    this.#isRetrying = true;
    if (before === "open") {
      this.#options.lost.connections++;
      this.#host.onLost?.(this);
      this.#xidSent = this.#xidAnswered = 0;
    } else this.#host.onRefused?.(this);
    // Only now, so that the host counts the lost requests for the server that lost them.
    this.serverIndex = (this.serverIndex + 1) % servers.length;
  }
}

function readZxidAt(bytes: Uint8Array, at: number): number {
  return int32At(bytes, at) * 2 ** 32 + (int32At(bytes, at + 4) >>> 0);
}

/** @returns True for the writes that a load sends. */
function isWriteOpCode(opCode: number): boolean {
  return opCode === OpCode.setData || opCode === OpCode.create || opCode === OpCode.delete ||
    opCode === OpCode.multi;
}

/** @returns 0, or the code of the operation that made a transaction fail. */
function readMultiErrorCode(bytes: Uint8Array, start: number, end: number): number {
  const runtimeInconsistency = -2;
  let result = 0;
  for (let at = start; at + multiErrorBytes <= end && int32At(bytes, at) === -1; at += multiErrorBytes) {
    if (bytes[at + 4] !== 0) break;
    const code = int32At(bytes, at + 9);
    if (code === 0) continue;
    result = code;
    if (code !== runtimeInconsistency) break;
  }
  return result;
}
