/** The delay of `zoon bench --network-delay`, in virtual time. */
import { afterEach, beforeEach, expect, mock, spyOn, test } from "bun:test";
import {
  ignoringEvents,
  type Network,
  type Socket,
  type SocketEvents,
} from "../../../../src/base/network.ts";
import { CuttableNetwork } from "../../../../src/io/faults/cuttable_network.ts";
import { windowBytes } from "../../../../src/io/faults/delayed_socket.ts";
import { delayAccepted, delayDialled } from "../../../../src/io/faults/peer_distance.ts";

let nowMs: number;
let sleepers: { readonly dueMs: number; wake(): void }[];

beforeEach(() => {
  [nowMs, sleepers] = [0, []];
  spyOn(performance, "now").mockImplementation(() => nowMs);
  spyOn(Atomics, "waitAsync").mockImplementation((_array, _index, _value, ms) => ({
    async: true,
    value: new Promise((done) => sleepers.push({ dueMs: nowMs + ms!, wake: () => done("timed-out") })),
  }));
});
afterEach(() => void mock.restore());

async function advanceTo(endMs: number): Promise<void> {
  for (let atMs = nowMs; atMs <= endMs; atMs += 0.25) {
    nowMs = atMs;
    for (const { wake } of sleepers.filter(({ dueMs }) => dueMs <= nowMs)) wake();
    sleepers = sleepers.filter(({ dueMs }) => dueMs > nowMs);
    await new Promise(setImmediate);
  }
}

/** Dials a connection. `calls` has what the real socket is told, and what its owner hears, with the time. */
async function dial(roundTripMs: number, sitePorts?: number[]) {
  const calls: string[] = [];
  const record = (name: string) => (calls.push(`${name} ${nowMs}`), 0);
  const real = Object.fromEntries(
    ["write", "end", "destroy", "pause", "resume"].map((name) => [name, () => record(name)]),
  );
  let wire!: SocketEvents;
  const dial = (_host: string, _port: number, _ms: number, open: (real: object) => SocketEvents) =>
    wire = open(real);
  const network = new CuttableNetwork({ dial } as unknown as Network, { roundTripMs, sitePorts });
  const dialled = network.dial("", 1, 1000, () => {
    record("open");
    return { onData: (bytes) => record(`byte${bytes[0]}`), onDrain() {}, onClose: () => record("close") };
  });
  await advanceTo(roundTripMs);
  const socket: Socket = await dialled;
  return { calls, wire, socket, network };
}

test("bytes and the end arrive in order after half a round trip, and a dial takes a whole one", async () => {
  const { calls, wire, socket } = await dial(3);
  const reused = Uint8Array.of(1);
  wire.onData(reused);
  socket.write(reused);
  await advanceTo(3.25);
  wire.onData(reused.fill(2));
  wire.onClose(null);
  await advanceTo(9);
  expect(calls).toEqual(["open 3", "write 3", "byte1 4.5", "byte2 4.75", "close 4.75"]);
});

test("without a delay nothing waits for a timer", async () => {
  const { calls, wire } = await dial(0);
  wire.onData(Uint8Array.of(1));
  expect(calls).toEqual(["open 0", "byte1 0"]);
  expect(Atomics.waitAsync).not.toHaveBeenCalled();
});

test("an owner that pauses gets nothing until it resumes, and its peer is not read", async () => {
  const { calls, wire, socket } = await dial(2);
  wire.onData(Uint8Array.of(1));
  socket.pause();
  await advanceTo(5);
  socket.resume();
  calls.push("returned");
  await advanceTo(6);
  expect(calls).toEqual(["open 2", "pause 2", "resume 5", "returned", "byte1 5"]);
});

test("the peer is not read while a whole window is on its way", async () => {
  const { calls, wire } = await dial(2);
  wire.onData(new Uint8Array(windowBytes - 1));
  await advanceTo(2.5);
  wire.onData(Uint8Array.of(1));
  await advanceTo(4);
  expect(calls).toEqual(["open 2", "pause 2.5", "resume 3", "byte0 3", "byte1 3.5"]);
});

test("an owner that leaves gets no more bytes, and hears of the end although it had paused", async () => {
  const { calls, wire, socket } = await dial(2);
  socket.pause();
  wire.onData(Uint8Array.of(1));
  wire.onClose(null);
  await advanceTo(4);
  socket.destroy();
  await advanceTo(5);
  expect(calls).toEqual(["open 2", "pause 2", "destroy 4", "close 4"]);
});

test("a cut also holds back the bytes that are on their way", async () => {
  const { calls, wire, network } = await dial(2);
  wire.onData(Uint8Array.of(1));
  network.setCut(true);
  await advanceTo(5);
  network.setCut(false);
  await advanceTo(6);
  expect(calls).toEqual(["open 2", "pause 2", "resume 5", "byte1 5"]);
});

test.each([
  ["within a site has no delay", [1], ["write 0", "open 0", "byte7 2"]],
  ["to another site has the delay", [2], ["write 2", "open 2", "byte7 3"]],
])("a connection that is dialled %s", async (_title, sitePorts, expected) => {
  const { calls, wire } = await dial(2, sitePorts);
  wire.onData(Uint8Array.of(7));
  await advanceTo(4);
  expect(calls).toEqual(expected);
});

test.each([[1, 0], [2, 1]])(
  "a server that accepts uses the delay of the dial to port %d",
  async (port, ms) => {
    const distance = { roundTripMs: 2, sitePorts: [1] };
    const sent: number[] = [];
    const socket = { write: (bytes: Uint8Array) => sent.push(...bytes) } as unknown as Socket;
    delayDialled(distance, port, () => ignoringEvents)(socket);
    const received: string[] = [];
    const owner = { ...ignoringEvents, onData: (bytes: Uint8Array) => received.push(`${bytes} at ${nowMs}`) };
    // The first byte may arrive alone, or with the owner's bytes.
    for (const packets of [[[...sent, 0, 1]], [sent, [0, 1]]]) {
      const wire = delayAccepted(distance, () => owner)(socket);
      for (const packet of packets) wire.onData(Uint8Array.from(packet));
    }
    await advanceTo(2);
    expect(received).toEqual([`0,1 at ${ms}`, `0,1 at ${ms}`]);
  },
);
