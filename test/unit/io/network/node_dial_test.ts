/** The client's dials, on a node:net that does what the test says. `node_network_test.ts` has real ones. */
import { afterEach, expect, mock, spyOn, test } from "bun:test";
import { EventEmitter } from "node:events";
import * as net from "node:net";
import { nodeDialer } from "../../../../src/io/network/node_network.ts";
import { SystemClock } from "../../../../src/io/system_clock.ts";
import { failure } from "../../../kit/failure.ts";

afterEach(() => mock.restore());

function beginDial() {
  const methods = { write: mock(), end: mock(), destroy: mock(), pause: mock(), resume: mock() };
  const peer = { remoteAddress: "::ffff:10.0.0.1", remotePort: 2181, destroyed: false, writableLength: 7 };
  const raw = Object.assign(new EventEmitter(), methods, peer);
  const connect = spyOn(net, "connect").mockImplementation(() => raw as unknown as net.Socket);
  const cancelTimer = mock();
  const setTimer = spyOn(SystemClock.prototype, "setTimer").mockReturnValue({ cancel: cancelTimer });
  const owner = { onData: mock(), onDrain: mock(), onClose: mock() };
  const caller = new AbortController();
  const dial = nodeDialer.dial as (...args: unknown[]) => ReturnType<typeof nodeDialer.dial>;
  const dialed = dial("zk1", 2181, 1000, () => owner, undefined, caller.signal);
  const [onConnected, onTimeout] = [connect.mock.calls[0][1] as () => void, setTimer.mock.calls[0][1]];
  return { raw, owner, caller, dialed, cancelTimer, onConnected, onTimeout };
}

test.each<[string, (dial: ReturnType<typeof beginDial>) => void]>([
  ["no connection within 1000 ms", ({ onTimeout }) => onTimeout()],
  ["given up", ({ caller }) => caller.abort()],
  ["refused", ({ raw }) => raw.emit("error", new Error("refused"))],
  ["a; b", ({ raw }) => raw.emit("error", new AggregateError([new Error("a"), new Error("b")]))],
])("a dial that fails leaves neither its socket nor its timer: %s", async (message, fail) => {
  const dial = beginDial();
  fail(dial);
  expect([dial.raw.destroy.mock.calls.length, dial.cancelTimer.mock.calls.length]).toEqual([1, 1]);
  expect((await failure(dial.dialed)).message).toBe(message);
});

test("after a dial has succeeded, its timer is cancelled, and an error goes to the owner with the close", () => {
  const { raw, owner, cancelTimer, onConnected } = beginDial();
  onConnected();
  const error = new Error("ECONNRESET");
  raw.emit("error", error);
  raw.emit("close");
  expect([cancelTimer.mock.calls, raw.destroy.mock.calls, owner.onClose.mock.calls])
    .toEqual([[[]], [], [[error]]]);
});

test("the peer's FIN closes the connection at once, and the owner is told once", () => {
  const { raw, owner, onConnected } = beginDial();
  onConnected();
  raw.emit("end");
  expect([raw.destroy.mock.calls, owner.onClose.mock.calls]).toEqual([[[]], [[null]]]);
  raw.emit("close");
  expect(owner.onClose).toHaveBeenCalledTimes(1);
});

test("a connection passes calls on, and writes a copy until it is destroyed", async () => {
  const { raw, owner, dialed, onConnected } = beginDial();
  onConnected();
  const socket = await dialed;
  expect([socket.remoteAddress, socket.remotePort]).toEqual(["10.0.0.1", 2181]);
  const bytes = Uint8Array.of(1);
  expect(socket.write(bytes)).toBe(raw.writableLength);
  bytes.fill(2);
  raw.emit("drain");
  expect(owner.onDrain).toHaveBeenCalledTimes(1);
  for (const call of ["pause", "resume", "end", "destroy"] as const) {
    socket[call]();
    expect(raw[call]).toHaveBeenCalledTimes(1);
  }
  raw.destroyed = true;
  expect([socket.write(bytes), raw.write.mock.calls]).toEqual([0, [[Uint8Array.of(1)]]]);
});
