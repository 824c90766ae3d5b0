/**
 * The product's client, with a recorder between it and its sockets. So the checkers see every request, reply
 * and watch event as it was sent, also those that the client makes by itself.
 */
import type { ClientOptions, ZooKeeper } from "../../mod.ts";
import type { Socket, SocketEvents } from "../../src/base/network.ts";
import { Client } from "../../src/client/client.ts";
import type { ClientEnvironment, ClientNetwork } from "../../src/client/environment.ts";
import { nodeDialer } from "../../src/io/network/node_network.ts";
import { SystemClock } from "../../src/io/system_clock.ts";
import { systemRandom } from "../../src/io/system_random.ts";
import { type FrameHandler, FrameSplitter } from "../../src/jute/frame.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { decodeConnectRequest, decodeConnectResponse } from "../../src/protocol/connect.ts";
import { Xid } from "../../src/protocol/op_code.ts";
import type { EventType } from "../../src/protocol/watch_event.ts";
import { decodeRequest } from "../simulation/clients/decode_request.ts";
import { decodeReply, isWrite, type Operation, pendingOperation } from "../simulation/clients/operation.ts";
import type { Recording } from "./recording.ts";

const frameBytesMax = 16 * 1024 * 1024;
/** Length of `isro`, which a client sends without a frame to ask whether a server takes writes. */
const wordBytes = 4;

const thisMachine: ClientEnvironment = {
  network: nodeDialer,
  clock: new SystemClock(),
  random: systemRandom(),
};

export class RecordedClient {
  readonly zk: ZooKeeper;
  readonly #recording: Recording;
  readonly #recorders = new Set<Recorder>();
  #sessionId = 0n;
  #isCut = false;

  /**
   * @param name Of the client, for messages.
   * @param servers Their addresses; the first is server 1.
   */
  constructor(
    name: string,
    servers: readonly string[],
    options: ClientOptions,
    recording: Recording,
    environment: ClientEnvironment = thisMachine,
  ) {
    this.#recording = recording;
    const network: ClientNetwork = {
      dial: (host, port, timeoutMs, open, tls) => {
        if (this.#isCut) return Promise.reject(new Error("the client was abandoned"));
        const server = servers.indexOf(`${host}:${port}`) + 1;
        return environment.network.dial(host, port, timeoutMs, (socket) => {
          const recorder = new Recorder(name, server, socket, recording, (id) => this.#sessionId = id);
          this.#recorders.add(recorder);
          recorder.events = open(recorder);
          return recorder;
        }, tls);
      },
    };
    this.zk = new Client({ ...environment, network }, servers.join(","), options);
    // Either a server said so, which is recorded already, or the client gave up after a long time without a
    // server.
    this.zk.onState(({ state }) => {
      if (state === "expired") this.#end("gave up");
    });
  }

  /** Cuts all connections without closing the session, as a crash does. */
  abandon(): void {
    this.#isCut = true;
    for (const recorder of this.#recorders) recorder.destroy();
    this.#end("abandoned");
    void this.zk.close();
  }

  /** Closes the session. */
  async close(): Promise<void> {
    await this.zk.close();
    // No server answered: the session has to expire.
    this.#end("abandoned");
  }

  #end(how: "abandoned" | "gave up"): void {
    const session = this.#recording.sessions.get(this.#sessionId);
    if (session?.how === "live") this.#recording.add({ kind: "ended", session: session.id, how });
  }
}

/** One connection. */
class Recorder implements Socket, SocketEvents {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Of the client. */
  events!: SocketEvents;
  readonly #client: string;
  readonly #server: number;
  readonly #socket: Socket;
  readonly #recording: Recording;
  readonly #onSession: (id: bigint) => void;
  readonly #sent = new FrameSplitter(frameBytesMax);
  readonly #received = new FrameSplitter(frameBytesMax);
  readonly #pending: Operation[] = [];
  readonly #openedMs = performance.now();
  /** The session that the client asked to continue; null before its first frame. */
  #asked: bigint | null = null;
  #session = 0n;
  #isClosed = false;
  #isOver = false;

  constructor(
    client: string,
    server: number,
    socket: Socket,
    recording: Recording,
    onSession: (id: bigint) => void,
  ) {
    this.#client = client;
    this.#server = server;
    this.#socket = socket;
    this.#recording = recording;
    this.#onSession = onSession;
    this.remoteAddress = socket.remoteAddress;
    this.remotePort = socket.remotePort;
  }

  write(bytes: Uint8Array): number {
    if (this.#asked !== null || bytes.length > wordBytes) {
      this.#sent.push(bytes, this.#handler((reader) => this.#onRequest(reader)));
    }
    return this.#socket.write(bytes);
  }

  end(): void {
    this.#finish();
    this.#socket.end();
  }

  destroy(): void {
    this.#finish();
    this.#socket.destroy();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  onData(bytes: Uint8Array): void {
    if (this.#isOver) return;
    if (this.#asked !== null) this.#received.push(bytes, this.#handler((reader) => this.#onAnswer(reader)));
    this.events.onData(bytes);
  }

  onDrain(): void {
    this.events.onDrain();
  }

  onClose(error: Error | null): void {
    this.#finish();
    this.events.onClose(error);
  }

  #handler(take: (reader: JuteReader) => void): FrameHandler {
    return {
      onFrame: (bytes, start, end) => {
        take(new JuteReader(bytes, start, end));
        return true;
      },
      onBadLength: (length) => this.#break(`a frame of ${length} bytes`),
    };
  }

  #onRequest(reader: JuteReader): void {
    if (this.#asked === null) {
      this.#asked = decodeConnectRequest(reader).sessionId;
      return;
    }
    const operation = pendingOperation({
      client: this.#client,
      session: this.#session,
      xid: reader.int(),
      request: decodeRequest(reader),
      invokedMs: performance.now(),
      server: this.#server,
      isReadOnly: false,
    });
    this.#pending.push(operation);
    this.#recording.add({ kind: "invoked", operation });
  }

  #onAnswer(reader: JuteReader): void {
    // Apache may still send watch events, which no client reads any more.
    if (this.#isClosed) return;
    if (this.#session === 0n) return this.#onGreeting(reader);
    const [xid, zxid, error] = [reader.int(), reader.longNumber(), reader.int()];
    if (xid === Xid.notification) {
      const type = reader.int() as EventType;
      reader.int();
      const notification = { type, path: reader.string() ?? "", zxid };
      this.#recording.add({ kind: "notified", session: this.#session, notification });
      return;
    }
    // Replies to pings may overtake others.
    const at = xid === Xid.ping ? this.#pending.findIndex((one) => one.xid === xid) : 0;
    const operation: Operation | undefined = this.#pending[at];
    if (operation?.xid !== xid) {
      const isLaterRead = this.#pending.some((one) => one.xid === xid && !isWrite(one.request));
      return this.#break(
        `a reply to request ${xid} where one to ${operation?.xid ?? "none"} was due`,
        isLaterRead ? operation : undefined,
      );
    }
    this.#pending.splice(at, 1);
    Object.assign(operation, { outcome: "replied", zxid, error });
    if (error === 0) decodeReply(reader, operation);
    this.#recording.add({ kind: "replied", operation });
    if (operation.request.kind !== "closeSession" || error !== 0) return;
    this.#isClosed = true;
    this.#recording.add({ kind: "ended", session: this.#session, how: "closed" });
  }

  #onGreeting(reader: JuteReader): void {
    const { sessionId, timeoutMs } = decodeConnectResponse(reader);
    if (timeoutMs <= 0) {
      this.#recording.add({ kind: "ended", session: this.#asked!, how: "told expired" });
      return;
    }
    this.#session = sessionId;
    this.#onSession(sessionId);
    this.#recording.beginSession(this.#client, sessionId, timeoutMs, performance.now(), this.#openedMs);
    this.#tell("connected");
  }

  /** The client closes such a connection, and reads nothing more from it. */
  #break(reason: string, skipped?: Operation): void {
    this.#isClosed = true;
    this.#recording.add({ kind: "broken", session: this.#session, reason, skipped });
  }

  #finish(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    for (const operation of this.#pending.splice(0)) {
      operation.outcome = "lost";
      this.#recording.add({ kind: "lost", operation });
    }
    if (this.#session !== 0n) this.#tell("disconnected");
  }

  #tell(kind: "connected" | "disconnected"): void {
    const [client, session, server] = [this.#client, this.#session, this.#server];
    this.#recording.add({ kind, client, session, server, isReadOnly: false });
  }
}
