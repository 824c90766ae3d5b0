/** Servers of known speed, in virtual time. They exist only as sockets, and record what they receive. */
import { jest, spyOn } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { ByteWriter, frame } from "../../../wire/frames.ts";
import { type VirtualClient, VirtualTree } from "./_virtual_tree.ts";

/** A request waits for its turn, then for its latency, and then for the earlier replies of its session. */
export interface VirtualServer {
  /** It serves one request after the other, and each takes this long (default: 1 ms). With 0, all at once. */
  readonly serviceMs?: number;
  /** Latencies of a read and of a write, during which it serves other requests (default: 0). */
  readonly readMs?: number;
  readonly writeMs?: number;
  /** If true, `writeMs` is one fsync. The writes that arrive during an fsync share the next one. */
  readonly hasBatches?: boolean;
  /** From when to when it serves nothing, from the start of the load. */
  readonly hangsMs?: readonly [number, number];
  /** When it closes its connections, from the start of the load. Their watches end, and their requests. */
  readonly closesAtMs?: number;
  /** How long its watch event with this number takes; Infinity loses the event (default: 0). */
  eventMs?(number: number): number;
  /** If true, it answers setWatches without doing anything. */
  readonly ignoresSetWatches?: boolean;
  /** If true, it closes a connection when it has answered one setWatches. */
  readonly closesAfterSetWatches?: boolean;
}

export interface Session {
  readonly server: VirtualServer;
  timeoutMs?: number;
  pending: number;
  lastReplyMs: number;
}

/** A request, as a server has received and answered it. */
export interface Received {
  readonly session: Session;
  readonly op: number;
  /** The request after its header. */
  readonly record: Uint8Array;
  /** The session's pending requests, including this one. */
  readonly pending: number;
  readonly atMs: number;
  readonly replyMs: number;
}

type Handlers = Record<string, (...all: unknown[]) => void>;

const writeOps: readonly number[] = [
  OpCode.createSession,
  OpCode.closeSession,
  OpCode.create,
  OpCode.delete,
  OpCode.setData,
  OpCode.multi,
];

/** The resolution of virtual time. Its multiples are exact as floats, and in nanoseconds. */
export const stepMs = 1 / 64;

/** The first server has port 1, the second port 2, and so on. */
export class VirtualServers {
  /** The requests of the current load, without pings. */
  received: Received[] = [];
  readonly #servers;
  /** In order of time. */
  readonly #replies: { atMs: number; send(): void }[] = [];
  #tree = new VirtualTree();
  #events = 0;
  /** Closes each connection that its server will close. */
  #closings: { readonly afterMs: number; close(): void }[] = [];
  #beganMs = Infinity;
  #needsTurn = false;

  constructor(servers: readonly VirtualServer[]) {
    this.#servers = servers.map((server) => ({ server, freeMs: 0, fsyncBeginsMs: -Infinity }));
  }

  /** The number of watches of each path. */
  countWatchers(): number[] {
    return this.#tree.countWatchers();
  }

  /** Call when the sessions of a load are open. */
  beginLoad(): void {
    this.#beganMs = performance.now();
    this.received = [];
    for (const { afterMs, close } of this.#closings) this.#schedule(this.#beganMs + afterMs, close);
  }

  /** Lets virtual time pass until the work ends. The timers must be fake. */
  async serve<T>(work: () => Promise<T>): Promise<T> {
    const dial = ({ port, socket }: { port: number; socket: Handlers }) =>
      Promise.resolve().then(() => socket.open(this.#accept(port, socket)));
    using _connect = spyOn(Bun, "connect").mockImplementation(dial as never);
    using _immediate = spyOn(globalThis, "setImmediate").mockImplementation(
      ((run: () => void) => run()) as never,
    );
    this.#beganMs = Infinity;
    this.#tree = new VirtualTree();
    this.#closings = [];
    const result = work();
    let hasEnded = false;
    void Promise.allSettled([result]).then(() => hasEnded = true);
    const replies = this.#replies;
    while (!hasEnded) {
      const toMs = Math.min(Math.floor(performance.now()) + 1, replies[0]?.atMs ?? Infinity);
      jest.advanceTimersByTime(Math.max(0, toMs - performance.now()));
      while (replies[0]?.atMs <= toMs) replies.shift()!.send();
      // A whole event-loop turn is slow. Only the chains of promises around a session need one.
      await (this.#needsTurn || this.#beganMs === Infinity ? nextTurn() : null);
      this.#needsTurn = false;
    }
    return result;
  }

  #accept(port: number, socket: Handlers) {
    const session: Session = { server: this.#servers[port - 1].server, pending: 0, lastReplyMs: 0 };
    const { closesAtMs, eventMs, ignoresSetWatches } = session.server;
    let isClosed = false;
    const send = (message: ByteWriter) => socket.data(raw, frame(message.bytes()));
    const close = () => {
      isClosed = this.#needsTurn = true;
      socket.close(raw);
    };
    const sendEvent = (event: ByteWriter) => {
      const ms = eventMs?.(this.#events++) ?? 0;
      if (ms === 0) send(event);
      else if (ms < Infinity) this.#schedule(performance.now() + ms, () => send(event));
    };
    const client: VirtualClient = { send, sendEvent, close, ignoresSetWatches };
    if (closesAtMs !== undefined) this.#closings.push({ afterMs: closesAtMs, close });
    const receive = (bytes: Uint8Array) => {
      const readInt = (at: number) => new JuteReader(bytes, at).int();
      const op = session.timeoutMs === undefined ? OpCode.createSession : readInt(4);
      session.timeoutMs ??= readInt(12);
      const replyMs = session.lastReplyMs = Math.max(session.lastReplyMs, this.#findReplyMs(port, op));
      const pending = ++session.pending;
      if (op !== OpCode.ping) {
        this.received.push({
          session,
          op,
          record: bytes.subarray(8),
          pending,
          atMs: performance.now(),
          replyMs,
        });
      }
      this.#schedule(replyMs, () => {
        session.pending--;
        if (isClosed) return;
        this.#needsTurn ||= op === OpCode.createSession;
        if (op !== OpCode.createSession) this.#tree.serve(new JuteReader(bytes), client);
        else send(new ByteWriter().int(0).int(60_000).long(1).buffer(new Uint8Array(16)).bool(false));
        if (op === OpCode.setWatches && session.server.closesAfterSetWatches) close();
      });
    };
    const raw = {
      setNoDelay() {},
      terminate() {},
      write(bytes: Uint8Array, start = 0, length = bytes.length) {
        const frames = new JuteReader(bytes.slice(start, start + length));
        while (frames.remaining > 0) receive(frames.buffer()!);
        return length;
      },
    };
    return raw;
  }

  #schedule(atMs: number, send: () => void): void {
    this.#replies.splice(this.#replies.findLastIndex((each) => each.atMs <= atMs) + 1, 0, { atMs, send });
  }

  #findReplyMs(port: number, op: number): number {
    // A load begins at a whole millisecond, so its timers never fire in the middle of a step of `serve`.
    if (this.#beganMs === Infinity) return Math.floor(performance.now()) + 1;
    const state = this.#servers[port - 1];
    const { serviceMs = 1, readMs = 0, writeMs = 0, hasBatches, hangsMs = [0, 0] } = state.server;
    const [hangFromMs, hangToMs] = hangsMs.map((ms) => this.#beganMs + ms);
    let ms = Math.max(performance.now(), state.freeMs) + serviceMs;
    if (ms >= hangFromMs && ms < hangToMs) ms = hangToMs;
    state.freeMs = ms;
    const isWrite = writeOps.includes(op);
    if (isWrite && hasBatches) {
      if (ms > state.fsyncBeginsMs) state.fsyncBeginsMs = Math.max(ms, state.fsyncBeginsMs + writeMs);
      ms = state.fsyncBeginsMs;
    }
    const replyMs = Math.ceil((ms + (isWrite ? writeMs : readMs)) / stepMs) * stepMs;
    return Math.max(performance.now() + stepMs, replyMs);
  }
}
