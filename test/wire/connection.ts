/** A TCP connection that splits its input into frames and records how it ended. */
import { connect, type Socket } from "node:net";

/** Address of a server. */
export interface Target {
  host: string;
  port: number;
  /** Interval of pings in sessions with this server (default: no pings). Their replies are stray frames. */
  pingEveryMs?: number;
  /** The timeout of a session with this server, unless the test names one. */
  sessionTimeoutMs?: number;
}

/** How the peer closed a connection: with FIN or a reset. */
export type CloseKind = "fin" | "reset";

/**
 * Time limit of a wait in ms, after which the test fails. It is long, since a wait ends with its condition.
 */
export const waitMaxMs = 60_000;

/** The connection was closed before an expected frame arrived. That says nothing about the request. */
export class ConnectionLost extends Error {}

/** Rejects with `what` if `promise` takes longer than {@linkcode waitMaxMs}. */
export function within<T>(promise: Promise<T>, what: string): Promise<T> {
  let timer: ReturnType<typeof setTimeout>;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(() => fail(new Error(`Waited ${waitMaxMs} ms for ${what}`)), waitMaxMs);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

/** A connection that knows nothing of sessions and requests. */
export class WireConnection {
  #socket: Socket;
  #held: Uint8Array[] = [];
  #heldBytes = 0;
  #frames: Uint8Array[] = [];
  #waiting: ((frame: Uint8Array | null) => void)[] = [];
  #closeKind: CloseKind | undefined;
  #onFrame: ((payload: Uint8Array) => void) | undefined;
  #reset = false;

  /** Resolves when the connection is closed by either side. */
  readonly closed: Promise<CloseKind>;

  private constructor(socket: Socket) {
    this.#socket = socket;
    const { promise, resolve } = Promise.withResolvers<CloseKind>();
    this.closed = promise;
    socket.setNoDelay(true);
    socket.on("data", (chunk: Uint8Array) => this.#onData(chunk));
    socket.on("error", () => {
      this.#reset = true;
    });
    socket.on("close", () => {
      this.#closeKind = this.#reset ? "reset" : "fin";
      for (const wake of this.#waiting.splice(0)) wake(null);
      resolve(this.#closeKind);
    });
  }

  /** Opens a TCP connection and sends nothing. */
  static open(target: Target): Promise<WireConnection> {
    const { promise, resolve, reject } = Promise.withResolvers<WireConnection>();
    const socket = connect({ port: target.port, host: target.host });
    const refused = (error: Error) => reject(error);
    socket.once("error", refused);
    socket.once("connect", () => {
      socket.off("error", refused);
      resolve(new WireConnection(socket));
    });
    return within(promise, `a connection to ${target.host}:${target.port}`);
  }

  /** How the connection ended; undefined while it is open. */
  get closeKind(): CloseKind | undefined {
    return this.#closeKind;
  }

  /** Local port, as `cons` shows it. */
  get localPort(): number {
    return this.#socket.localPort ?? 0;
  }

  /** Bytes of an incomplete frame. */
  get partialBytes(): number {
    return this.#heldBytes;
  }

  /** Sends bytes as they are. */
  send(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  /** Stops reading, so that replies queue up at the server. resume() continues. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Passes every frame to `onFrame`, including those already received. */
  handOver(onFrame: (payload: Uint8Array) => void): void {
    this.#onFrame = onFrame;
    for (const payload of this.#frames.splice(0)) onFrame(payload);
  }

  /** @returns Payload of the next frame. */
  async nextFrame(): Promise<Uint8Array> {
    const payload = await this.#nextOrEnd("a frame");
    if (payload === null) {
      throw new ConnectionLost(`The server closed (${this.#closeKind}) where a frame was due`);
    }
    return payload;
  }

  /** Waits until the server closes the connection. Fails if it sends a frame instead. */
  async expectClose(): Promise<CloseKind> {
    const payload = await this.#nextOrEnd("the server to close");
    if (payload !== null) {
      throw new Error(`The server sent ${payload.length} bytes where it should have closed`);
    }
    if (this.partialBytes > 0) throw new Error(`The server closed within a frame`);
    return await this.closed;
  }

  /** Sends FIN and waits until the connection is closed. */
  async close(): Promise<void> {
    this.#socket.end();
    this.#socket.resume();
    await within(this.closed, "our own close");
  }

  [Symbol.dispose](): void {
    this.destroy();
  }

  /** Resets the connection, like a crashed client. */
  destroy(): void {
    this.#socket.destroy();
  }

  #nextOrEnd(what: string): Promise<Uint8Array | null> {
    const ready = this.#frames.shift();
    if (ready !== undefined) return Promise.resolve(ready);
    if (this.#closeKind !== undefined) return Promise.resolve(null);
    const { promise, resolve } = Promise.withResolvers<Uint8Array | null>();
    this.#waiting.push(resolve);
    return within(promise, what);
  }

  #onData(chunk: Uint8Array): void {
    this.#held.push(chunk);
    this.#heldBytes += chunk.length;
    if (this.#heldBytes < 4) return;
    // A large frame comes in hundreds of chunks. They are joined once.
    if (
      this.#held.length > 1 && this.#heldBytes < 4 + Buffer.concat(this.#held.slice(0, 4), 4).readInt32BE()
    ) return;
    const joined = this.#held.length === 1 ? chunk : Buffer.concat(this.#held);
    const view = new DataView(joined.buffer, joined.byteOffset, joined.byteLength);
    let at = 0;
    while (joined.length - at >= 4) {
      const size = view.getInt32(at);
      if (joined.length - at - 4 < size) break;
      // Copied, because the socket reuses its buffer.
      this.#deliver(new Uint8Array(joined.subarray(at + 4, at + 4 + size)));
      at += 4 + size;
    }
    this.#held = at === joined.length ? [] : [joined.subarray(at)];
    this.#heldBytes = joined.length - at;
  }

  #deliver(payload: Uint8Array): void {
    if (this.#onFrame !== undefined) return this.#onFrame(payload);
    const wake = this.#waiting.shift();
    if (wake !== undefined) wake(payload);
    else this.#frames.push(payload);
  }
}

/** @returns The awaited value; undefined if the connection ends first. */
export async function unlessLost<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof ConnectionLost) return undefined;
    throw error;
  }
}
