/**
 * Real clients and the real request pipeline in one process, without sockets and disk. A test decides what
 * happens to each request. Time passes only while a client has no connection, and then at once.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import { anyRequestSize } from "../../../cli/lib/connect/large_requests.ts";
import type { ClientOptions, ZooKeeper } from "../../../mod.ts";
import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { Client } from "../../../src/client/client.ts";
import { HubBench } from "../../kit/serving/hub_bench.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";

/** What happens to a request. If it or its reply is lost, so is the connection. */
export type Fate = "pass" | "lose request" | "lose reply";

export interface MemoryClientOptions {
  /** Such as `bob:secret`, for the scheme digest. */
  readonly logins?: readonly string[];
  readonly chroot?: string;
  /** The requests after this one wait for it. */
  readonly onRequest?: (opCode: number) => Fate | void | Promise<Fate | void>;
}

/** For how long a client without a connection goes on, in virtual ms. */
const outageMs = 60_000;

export class MemoryServer extends HubBench {
  /** True if it refuses new connections. */
  isDown = false;

  /** @param settings Lines of zoo.cfg. */
  constructor(settings: readonly string[] = []) {
    super(["maxClientCnxns=0", ...settings]);
  }

  async connect({ logins = [], chroot = "", onRequest }: MemoryClientOptions = {}): Promise<ZooKeeper> {
    const auth = logins.map((auth) => ({ scheme: "digest", auth }));
    const client = this.openClient(
      `zk1:2181${chroot}`,
      { ...anyRequestSize, connectTimeoutMs: 5_000, auth },
      onRequest,
    );
    await client.connected();
    return client;
  }

  /** Like that of the library. Each host of the connection string is this server. */
  openClient(
    servers: string,
    options?: ClientOptions,
    onRequest?: MemoryClientOptions["onRequest"],
  ): ZooKeeper {
    const clock = new ManualClock();
    clock.endOfTurn = (run) => void setImmediate(run);
    const passTime = async () => {
      const endMs = clock.nowMs + outageMs;
      do for (let turn = 0; turn < 5; turn++) await nextTurn(); while (
        client.state === "disconnected" && clock.fireNext(endMs)
      );
    };
    const dial = (_host: string, _port: number, _timeoutMs: number, open: (socket: Socket) => SocketEvents) =>
      this.isDown
        ? Promise.reject(new Error("connection refused"))
        : Promise.resolve().then(() => this.#link(open, onRequest, () => void passTime()));
    const client = new Client({ network: { dial }, clock, random: seededRandom(1) }, servers, options);
    return client;
  }

  #link(
    open: (socket: Socket) => SocketEvents,
    onRequest: MemoryClientOptions["onRequest"],
    onClosed: () => void,
  ): Socket {
    let isOpen = true;
    let hasSession = false;
    let requests = Promise.resolve();
    let unread = Buffer.alloc(0);
    const close = () => {
      if (!isOpen) return;
      isOpen = false;
      setImmediate(() => {
        server.onClose(null);
        client.onClose(null);
        onClosed();
      });
    };
    const makeSocket = (take: (bytes: Buffer) => void): Socket => ({
      remoteAddress: "127.0.0.1",
      remotePort: 40_000,
      write: (bytes) => (take(Buffer.from(bytes)), 0),
      end: close,
      destroy: close,
      pause() {},
      resume() {},
    });
    const deliver = async (frame: Buffer) => {
      const fate = isOpen && hasSession ? await onRequest?.(frame.readInt32BE(8)) ?? "pass" : "pass";
      hasSession = true;
      if (!isOpen) return;
      if (fate !== "pass") close();
      if (fate === "lose request") return;
      server.onData(frame);
      this.settle();
    };
    const socket = makeSocket((bytes) => {
      unread = Buffer.concat([unread, bytes]);
      while (unread.length >= 4 && unread.length >= 4 + unread.readInt32BE(0)) {
        const frame = unread.subarray(0, 4 + unread.readInt32BE(0));
        unread = unread.subarray(frame.length);
        requests = requests.then(() => deliver(frame));
      }
    });
    const server = this.hub.accept(makeSocket((bytes) => isOpen && setImmediate(() => client.onData(bytes))));
    const client = open(socket);
    return socket;
  }
}
