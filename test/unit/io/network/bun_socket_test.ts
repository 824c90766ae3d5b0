/** A socket on a kernel that does what the test says. `bun_network_test.ts` has real connections. */
import { afterEach, describe, expect, jest, spyOn, test } from "bun:test";
import type { Socket, SocketEvents } from "../../../../src/base/network.ts";
import { BunSocket, type RawSocket } from "../../../../src/io/network/bun_socket.ts";
import * as tcpOptions from "../../../../src/io/network/tcp_options.ts";
import * as garbage from "../../../../src/io/process/garbage.ts";
import { SharedCopies } from "../../../../src/tree/shared_copies.ts";
import { patterned } from "./network_suite.ts";

const opened: Connection[] = [];

afterEach(() => {
  for (const { socket } of opened.splice(0)) socket.onRawClose(undefined);
  jest.useRealTimers();
});

/** Plays both Bun's socket and the owner of the connection. */
class Connection implements SocketEvents {
  /** Bytes that the kernel still takes. At -1 each write fails, as on a connection that was reset. */
  room = Infinity;
  answersLater = false;
  readonly sent: number[] = [];
  /** The length of each write. With TLS, each ends a record. */
  readonly writes: number[] = [];
  readonly socket: BunSocket;
  readonly raw = {
    write: (bytes: Uint8Array) => {
      if (this.room < 0) return -1;
      const taken = bytes.subarray(0, this.room);
      this.sent.push(...taken);
      if (taken.length > 0) this.writes.push(taken.length);
      this.room -= taken.length;
      return taken.length;
    },
    terminate: () => {
      this.#calls.push("terminate");
      this.socket.onRawClose(undefined);
    },
    close: () => this.#calls.push("close"),
    fd: -1,
    setNoDelay: () => this.#calls.push("setNoDelay"),
    shutdown: () => this.#calls.push("shutdown"),
    end: () => this.#calls.push("end"),
    pause: () => this.#calls.push("pause"),
    resume: () => this.#calls.push("resume"),
  } as unknown as RawSocket;
  readonly #calls: string[] = [];

  constructor(peer: "plain" | "TLS client" | "TLS server" = "plain") {
    const tls = peer === "plain" ? undefined : { certificate: undefined, isClient: peer === "TLS client" };
    this.socket = BunSocket.open(this.raw, "::ffff:127.0.0.1", 4000, () => this, tls);
    opened.push(this);
    expect(this.takeCalls()).toEqual(["setNoDelay"]);
  }

  /** @returns The calls of Bun's socket, except writes, and of the owner. */
  takeCalls(): string[] {
    return this.#calls.splice(0);
  }

  drain(room: number): void {
    this.room = room;
    this.socket.onRawDrain();
  }

  onData(bytes: Uint8Array): void {
    this.#calls.push(`onData ${bytes.length}`);
  }

  onDrain(): void {
    this.#calls.push("onDrain");
  }

  onClose(error: Error | null): void {
    this.#calls.push(`onClose ${error?.message ?? null}`);
  }
}

function openWithUnsent(bytes: number): Connection {
  const connection = new Connection();
  connection.room = 0;
  connection.socket.write(patterned(bytes));
  return connection;
}

async function passTurns(count: number): Promise<void> {
  for (let left = count; left > 0; left--) await new Promise(setImmediate);
}

describe("a short write", () => {
  // A head or tail of 513 bytes does not fit beside the shared bytes, and so leaves in its own write.
  test.each([[0, 0], [3, 0], [0, 4], [3, 4], [8, 2], [513, 4], [3, 513]])(
    "of any length keeps the stream whole, with a head of %d and a tail of %d bytes",
    (headBytes, tailBytes) => {
      const stream = patterned(2 + headBytes + 5 + tailBytes + 2);
      for (let firstRoom = 0; firstRoom <= stream.length; firstRoom++) {
        const connection = new Connection();
        const { socket, sent } = connection;
        const copies = new SharedCopies();
        let written = 0;
        const take = (bytes: number) => stream.slice(written, written += bytes);
        connection.room = firstRoom;
        expect(socket.write(take(2))).toBe(written - sent.length);
        const [head, shared, tail] = [take(headBytes), copies.add(1, take(5)), take(tailBytes)];
        shared.retain();
        expect(socket.writeShared(head, shared, tail)).toBe(written - sent.length);
        // The caller reuses its buffers, and the next reply overwrites the margins of the shared bytes.
        shared.wrapWith(head.fill(255), tail.fill(255));
        shared.release();
        // The kernel has room again before it says so. Later bytes must still wait their turn.
        if (socket.unsentBytes > 0) connection.room = 1;
        expect(socket.write(take(2))).toBe(written - sent.length);
        for (const room of [0, 1, 2, 3, Infinity]) connection.drain(room);
        expect([sent.join(), socket.unsentBytes, copies.bytes]).toEqual([stream.join(), 0, 0]);
        expect(connection.takeCalls()).toEqual(firstRoom < stream.length ? ["onDrain"] : []);
      }
    },
  );

  test("is followed by direct writes again, once all has left", () => {
    const connection = openWithUnsent(3);
    connection.drain(Infinity);
    expect([connection.socket.write(patterned(4)), connection.sent.length]).toEqual([0, 7]);
  });
});

describe("the last byte of a batch", () => {
  test.each([["TLS client", [5, 8, 1, 9, 1]], ["TLS server", [5, 9, 10]], ["plain", [5, 9, 10]]] as const)(
    "has a write of its own only for a TLS client: %s",
    (peer, writes) => {
      const connection = new Connection(peer);
      connection.socket.write(patterned(5));
      connection.socket.write(patterned(9), true);
      connection.room = 0;
      for (const size of [4, 6]) connection.socket.write(patterned(size));
      connection.drain(Infinity);
      expect(connection.writes).toEqual([...writes]);
    },
  );

  test.each([1, 4, 513])("leaves alone after any short write, with shared bytes and a tail of %d", (tail) => {
    const stream = patterned(8 + tail);
    for (let room = 0; room <= stream.length; room++) {
      const connection = new Connection("TLS client");
      const shared = new SharedCopies().add(1, stream.slice(3, 8));
      connection.room = room;
      connection.socket.writeShared(stream.slice(0, 3), shared, stream.slice(8), true);
      connection.drain(Infinity);
      expect([connection.sent.join(), connection.writes.at(-1)]).toEqual([stream.join(), 1]);
    }
  });
});

describe("on a connection that was reset", () => {
  test("a write keeps nothing", () => {
    const connection = new Connection();
    connection.room = -1;
    expect(connection.socket.write(patterned(3))).toBe(0);
  });

  test("bytes that wait stay until the close, which releases them and tells the reason once", () => {
    const connection = openWithUnsent(3);
    const { socket } = connection;
    const copies = new SharedCopies();
    socket.writeShared(patterned(1), copies.add(1, patterned(5)), patterned(1));
    connection.drain(-1);
    expect(socket.unsentBytes).toBe(10);
    socket.onRawClose(new Error("ECONNRESET"));
    socket.onRawClose(new Error("again"));
    expect([socket.unsentBytes, copies.bytes]).toEqual([0, 0]);
    expect(connection.takeCalls()).toEqual(["onClose ECONNRESET"]);
  });

  test("a close within the last write is not followed by a drain", () => {
    const connection = openWithUnsent(3);
    connection.raw.write = () => (connection.socket.onRawClose(undefined), 3);
    connection.drain(3);
    expect(connection.takeCalls()).toEqual(["onClose null"]);
  });
});

describe("end()", () => {
  test("sends the FIN after the last byte, reads again to see the peer's, and reports no error", () => {
    const connection = openWithUnsent(3);
    const { socket } = connection;
    socket.pause();
    socket.end();
    connection.drain(2);
    expect(connection.takeCalls()).toEqual(["pause"]);
    connection.drain(1);
    socket.onRawClose(new Error("EPIPE"));
    expect(connection.takeCalls()).toEqual(["shutdown", "resume", "onClose null"]);
  });

  test("drops the connection when no byte has left for 5 s", () => {
    jest.useFakeTimers();
    const roomsBySecond = [[], [0, 0, 0], [0, 0, 1], [1, 0, 0, 0, 1], [0, 0, 0, 3]];
    const secondsUntilDrop = roomsBySecond.map((rooms) => {
      const connection = openWithUnsent(3);
      connection.socket.end();
      for (let second = 1; second < 20; second++) {
        jest.advanceTimersByTime(1000);
        if (connection.takeCalls().includes("terminate")) return second;
        if (second <= rooms.length) connection.drain(rooms[second - 1]);
      }
    });
    expect(secondsUntilDrop).toEqual([5, 5, 8, 10, 9]);
  });

  test("leaves no timer after the close, and a slow connection that does not end has none", () => {
    jest.useFakeTimers();
    const connection = openWithUnsent(3);
    connection.drain(1);
    expect(jest.getTimerCount()).toBe(0);
    connection.socket.end();
    connection.socket.onRawClose(undefined);
    expect(jest.getTimerCount()).toBe(0);
  });
});

test("destroy() tells the owner after it has returned", async () => {
  const connection = new Connection();
  connection.socket.destroy();
  expect(connection.takeCalls()).toEqual(["terminate"]);
  await Promise.resolve();
  expect(connection.takeCalls()).toEqual(["onClose null"]);
});

test.each<[string, number, boolean | undefined, boolean, string]>([
  ["all is acknowledged", 0, undefined, true, "close"],
  ["the kernel has bytes", 0, undefined, false, "terminate"],
  ["bytes wait for the kernel", 3, undefined, true, "terminate"],
  ["only the FIN is not acknowledged", 0, true, false, "close"],
  ["the FIN waits behind bytes", 0, false, false, "terminate"],
  ["the FIN has waited behind bytes, and has arrived", 0, false, true, "close"],
])(
  "destroy() resets only if bytes are undelivered: %s",
  (_, unsent, isAcknowledgedAtEnd, isAcknowledged, call) => {
    using ask = spyOn(tcpOptions, "isAllAcknowledged");
    const connection = openWithUnsent(unsent);
    if (isAcknowledgedAtEnd !== undefined) {
      ask.mockReturnValue(isAcknowledgedAtEnd);
      connection.socket.end();
      connection.takeCalls();
    }
    ask.mockReturnValue(isAcknowledged);
    connection.socket.destroy();
    expect(connection.takeCalls()).toEqual([call]);
  },
);

test.each<[string, (socket: Socket) => void]>([
  ["end()", (socket) => socket.end()],
  ["destroy()", (socket) => socket.destroy()],
])("after %s nothing is read, written or paused, even before Bun has closed the socket", (_, stop) => {
  const connection = new Connection();
  const { socket, raw } = connection;
  const terminate = raw.terminate = jest.fn();
  stop(socket);
  connection.takeCalls();
  terminate.mockClear();
  stop(socket);
  socket.onRawData(patterned(1));
  socket.pause();
  socket.write(patterned(1));
  socket.writeShared(patterned(1), new SharedCopies().add(1, patterned(1)), patterned(1));
  expect([connection.takeCalls(), connection.sent, terminate.mock.calls]).toEqual([[], [], []]);
});

test("pause() and resume() reach Bun only if they change something", () => {
  const connection = new Connection();
  for (const call of ["resume", "pause", "pause", "resume", "resume", "pause"] as const) {
    connection.socket[call]();
  }
  expect(connection.takeCalls()).toEqual(["pause", "resume", "pause"]);
});

describe("after the peer's FIN", () => {
  test("the connection stays for one whole event-loop turn, and then closes at once", async () => {
    const connection = new Connection();
    connection.socket.onRawEnd();
    await passTurns(1);
    expect(connection.takeCalls()).toEqual([]);
    await passTurns(1);
    expect(connection.takeCalls()).toEqual(["end"]);
  });

  test("a connection stays open for a reply that another process prepares", async () => {
    const connection = new Connection();
    connection.answersLater = true;
    connection.socket.onRawEnd();
    await passTurns(4);
    expect(connection.takeCalls()).toEqual([]);
  });

  test("at most 500 connections end in one event-loop turn, and all do", async () => {
    const connections = Array.from({ length: 501 }, () => new Connection());
    for (const { socket } of connections) socket.onRawEnd();
    const countEnds = () => connections.flatMap((connection) => connection.takeCalls()).length;
    await passTurns(2);
    expect(countEnds()).toBe(500);
    await passTurns(2);
    expect(countEnds()).toBe(1);
  });
});

test("a large buffer of input is freed as soon as the owner has seen it", () => {
  const connection = new Connection();
  const inputs = [patterned(8191), patterned(8192)];
  for (const bytes of inputs) connection.socket.onRawData(bytes);
  expect(connection.takeCalls()).toEqual(["onData 8191", "onData 8192"]);
  expect(inputs.map(({ length }) => length)).toEqual([8191, 0]);
});

test("bytes in both directions count towards the next check for garbage", () => {
  using count = spyOn(garbage, "countTraffic");
  const { socket } = new Connection();
  socket.write(patterned(3));
  socket.onRawData(patterned(5));
  expect(count.mock.calls).toEqual([[3], [5]]);
});

test("the kernel's queues are limited by the options of TCP", () => {
  using setOption = spyOn(tcpOptions, "setTcpOption").mockImplementation(() => {});
  const { socket, raw } = new Connection();
  socket.limitSendQueue(1000);
  socket.limitReceiveQueue(2000);
  expect(setOption.mock.calls).toEqual([[raw, "TCP_NOTSENT_LOWAT", 1000], [raw, "SO_RCVBUF", 2000]]);
});

test("a connection is counted and tracked only while it is open", () => {
  const countBefore = BunSocket.openCount;
  const tracked = new Set<BunSocket>();
  const { socket, raw } = new Connection();
  socket.trackIn(tracked);
  expect([BunSocket.openCount - countBefore, tracked.has(socket), raw.data === socket])
    .toEqual([1, true, true]);
  socket.onRawClose(undefined);
  socket.trackIn(tracked);
  expect([BunSocket.openCount - countBefore, tracked.size]).toEqual([0, 0]);
});

test("a connection knows its peer's address, port and certificate", () => {
  const certificate = { subject: "CN=ada", issuer: "CN=CA", serial: "1" };
  expect(new BunSocket({} as RawSocket, "::ffff:10.0.0.1", 4000, { certificate, isClient: true }))
    .toMatchObject({ remoteAddress: "10.0.0.1", remotePort: 4000, certificate });
});
