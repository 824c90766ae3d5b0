/**
 * A clock, and servers with scripted replies, for tests of clients. Bytes arrive within the call that sends
 * them, so that a test reads as a dialogue; `memory_network.ts` would deliver them later. Frames are encoded
 * with src/jute; the protocol around them is written here.
 */
import { frame } from "../serving/frame.ts";
import { ManualClock } from "./manual_clock.ts";
import type { Network, Socket, SocketEvents } from "../../../src/base/network.ts";
import { type Random, seededRandom } from "../../../src/base/random.ts";
import { FrameSplitter } from "../../../src/jute/frame.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";

/** What a client asked for in its first frame. */
export interface SeenConnect {
  readonly lastZxid: bigint;
  readonly timeoutMs: number;
  readonly sessionId: bigint;
  readonly password: Uint8Array;
  readonly readOnly: boolean;
}

/** A request as it arrived. */
export interface SeenRequest {
  readonly xid: number;
  readonly op: number;
  /** At the body. */
  readonly body: JuteReader;
}

/** How a server answers the first frame. */
export interface Greeting {
  readonly sessionId: bigint;
  readonly timeoutMs: number;
  readonly readOnly?: boolean;
}

/** The server's end of one connection. */
export class ServerSide {
  readonly #server: FakeServer;
  readonly #splitter = new FrameSplitter(0x7fffffff);
  #client: SocketEvents | null = null;
  seen: SeenConnect | null = null;
  /** Requests that the test has not taken yet. */
  readonly requests: SeenRequest[] = [];
  /** Calls of `write` by the client. */
  writes = 0;
  /** The client, or the test, ended it. */
  closed = false;
  /** Bytes that the network reports as not taken. */
  backlog = 0;
  /** Bytes of four-letter words. */
  word = "";

  constructor(server: FakeServer) {
    this.#server = server;
  }

  attach(client: SocketEvents): void {
    this.#client = client;
  }

  get socket(): Socket {
    return {
      remoteAddress: "127.0.0.1",
      remotePort: 2181,
      write: (bytes) => {
        if (this.closed) return 0;
        this.writes++;
        const copy = bytes.slice();
        if (copy.length === 4) this.#onWord(copy);
        else this.#splitter.push(copy, this);
        return this.backlog;
      },
      end: () => this.closed = true,
      destroy: () => this.closed = true,
      pause() {},
      resume() {},
    };
  }

  onFrame(bytes: Uint8Array, start: number, end: number): boolean {
    const reader = new JuteReader(bytes.slice(start, end));
    if (this.seen === null) {
      reader.int();
      this.seen = {
        lastZxid: reader.long(),
        timeoutMs: reader.int(),
        sessionId: reader.long(),
        password: reader.buffer()?.slice() ?? new Uint8Array(0),
        readOnly: reader.bool(),
      };
      const greeting = this.#server.greet(this.seen);
      if (greeting !== null) this.greet(greeting);
    } else {
      this.requests.push({ xid: reader.int(), op: reader.int(), body: reader });
    }
    return true;
  }

  onBadLength(length: number): void {
    throw new Error(`the client sent a frame of ${length} bytes`);
  }

  greet({ sessionId, timeoutMs, readOnly = false }: Greeting): void {
    this.send((writer) => {
      writer.int(0);
      writer.int(timeoutMs);
      writer.long(sessionId);
      writer.buffer(new Uint8Array(16).fill(Number(sessionId & 0xffn)));
      writer.bool(readOnly);
    });
  }

  /** Takes the oldest request, which must be of this operation. */
  expect(op: number): SeenRequest {
    const request = this.requests.shift();
    if (request === undefined) throw new Error(`operation ${op} was expected, nothing came`);
    if (request.op !== op) throw new Error(`operation ${op} was expected, ${request.op} came`);
    return request;
  }

  /** Answers a request; without a body by default. */
  reply(
    request: { readonly xid: number },
    options: { zxid?: number; code?: number; body?: (writer: JuteWriter) => void } = {},
  ): void {
    this.sendBytes(replyFrame(request.xid, options));
  }

  notify(type: number, path: string, zxid = -1): void {
    this.sendBytes(notificationFrame(type, path, zxid));
  }

  send(write: (writer: JuteWriter) => void): void {
    this.sendBytes(frame(write));
  }

  sendBytes(...frames: Uint8Array[]): void {
    const writer = new JuteWriter();
    for (const bytes of frames) writer.raw(bytes);
    if (!this.closed) this.#client!.onData(writer.copy());
  }

  /** The network takes the backlog. */
  drain(): void {
    this.backlog = 0;
    this.#client!.onDrain();
  }

  /** Ends the connection from the server's side. */
  close(error: Error | null = null): void {
    if (this.closed) return;
    this.closed = true;
    this.#client!.onClose(error);
  }

  #onWord(bytes: Uint8Array): void {
    this.word = String.fromCharCode(...bytes);
    const answer = this.word === "isro" ? this.#server.isro : this.#server.srvr;
    if (answer !== null) this.sendBytes(Uint8Array.from(answer, (char) => char.charCodeAt(0)));
  }
}

/** One scripted server. */
export class FakeServer {
  readonly connections: ServerSide[] = [];
  /** `refuse` fails a dial at once, `silent` never answers it. */
  mode: "accept" | "refuse" | "silent" = "accept";
  /** The answer to `isro`. */
  isro: string | null = null;
  /** The answer to `srvr`. */
  srvr: string | null = null;
  /** Answers a handshake; null leaves it open. */
  greet: (seen: SeenConnect) => Greeting | null = (seen) => ({
    sessionId: seen.sessionId === 0n ? 0x77n : seen.sessionId,
    timeoutMs: seen.timeoutMs,
  });

  /** The newest connection. */
  get connection(): ServerSide {
    const last = this.connections.at(-1);
    if (last === undefined) throw new Error("no client has connected");
    return last;
  }
}

/** Clock, network and randomness for a client. */
export class FakeWorld {
  readonly clock = new ManualClock();
  readonly random: Random = seededRandom(1);
  readonly servers = new Map<string, FakeServer>();
  /** Every attempt, as `host:port`. */
  readonly dials: string[] = [];

  readonly network: Pick<Network, "dial"> = {
    dial: (host, port, _timeoutMs, open) => {
      const name = `${host}:${port}`;
      this.dials.push(name);
      const server = this.servers.get(name);
      if (server === undefined || server.mode === "refuse") {
        return Promise.reject(new Error("connection refused"));
      }
      if (server.mode === "silent") return new Promise(() => {});
      return Promise.resolve().then(() => {
        const side = new ServerSide(server);
        server.connections.push(side);
        const socket = side.socket;
        let events: SocketEvents | null = null;
        // Bytes that the client writes while the connection opens are answered afterwards, as on a real
        // network.
        const early: Uint8Array[] = [];
        const deferred: Socket = {
          ...socket,
          write: (bytes) => {
            if (events !== null) return socket.write(bytes);
            early.push(bytes.slice());
            return 0;
          },
        };
        events = open(deferred);
        side.attach(events);
        for (const bytes of early) socket.write(bytes);
        return deferred;
      });
    },
  };

  server(name: string): FakeServer {
    let server = this.servers.get(name);
    if (server === undefined) {
      server = new FakeServer();
      this.servers.set(name, server);
    }
    return server;
  }

  /** Runs everything that is due now. */
  async settle(): Promise<void> {
    do {
      await new Promise<void>((resolve) => setImmediate(resolve));
    } while (this.clock.endTurn());
  }

  /** Moves time, timer by timer. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.clock.nowMs + ms;
    await this.settle();
    while (this.clock.fireNext(untilMs)) await this.settle();
    this.clock.nowMs = untilMs;
    await this.settle();
  }
}

/** A reply's frame. */
export function replyFrame(
  xid: number,
  { zxid = 1, code = 0, body }: { zxid?: number; code?: number; body?: (writer: JuteWriter) => void } = {},
): Uint8Array {
  return frame((writer) => {
    writer.int(xid);
    writer.longNumber(zxid);
    writer.int(code);
    body?.(writer);
  });
}

/** A notification's frame. */
export function notificationFrame(type: number, path: string, zxid = -1): Uint8Array {
  return frame((writer) => {
    writer.int(-1);
    writer.longNumber(zxid);
    writer.int(0);
    writer.int(type);
    writer.int(3);
    writer.string(path);
  });
}

/** Writes a Stat with this version, all else 0. */
export function writeStat(writer: JuteWriter, version = 0): void {
  for (let field = 0; field < 4; field++) writer.long(0n);
  writer.int(version);
  writer.int(0);
  writer.int(0);
  writer.long(0n);
  writer.int(0);
  writer.int(0);
  writer.long(0n);
}

/** The body of a getData reply. */
export function dataBody(text: string, version = 0): (writer: JuteWriter) => void {
  return (writer) => {
    writer.string(text);
    writeStat(writer, version);
  };
}
