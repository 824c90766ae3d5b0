#!/usr/bin/env bun
/**
 * Answers every ZooKeeper request with prepared bytes and stores nothing. Its rate is the most that machine,
 * kernel and runtime allow. With a capacity it is a server of known speed: it answers one request after the
 * other, this number a second.
 *
 *   bun test/wire/canned_server.ts [capacity]     prints the port it listens on
 */
import { Deque } from "../../src/base/deque.ts";
import { opcode } from "./codes.ts";
import { ByteWriter, frame } from "./frames.ts";

interface State {
  hasSession: boolean;
  isClosed: boolean;
  partial: Uint8Array | null;
}

const empty = new Uint8Array(0);
const stat = new Uint8Array(68);
const getReply = frame(
  new ByteWriter().raw(new Uint8Array(16)).buffer(new Uint8Array(100)).raw(stat).bytes(),
);
const setReply = frame(new ByteWriter().raw(new Uint8Array(16)).raw(stat).bytes());
/** No children. */
const childrenReply = frame(new ByteWriter().raw(new Uint8Array(20)).raw(stat).bytes());
const bareReply = frame(new Uint8Array(16));
const connectReply = frame(
  new ByteWriter().int(0).int(40_000).long(1).buffer(new Uint8Array(16)).bool(false).bytes(),
);
const serviceMs = 1000 / Number(process.argv[2] ?? Infinity);
/** When the server has worked off all requests so far. */
let freeMs = 0;
let out = new Uint8Array(64 * 1024);
let outTo = 0;

const server = Bun.listen<State>({
  hostname: "127.0.0.1",
  port: 0,
  socket: {
    binaryType: "uint8array",
    open(socket) {
      socket.setNoDelay(true);
      socket.data = { hasSession: false, isClosed: false, partial: null };
    },
    data(socket, bytes) {
      // A four-letter word.
      if (!socket.data.hasSession && bytes[0] !== 0) return void socket.end();
      const count = answer(socket.data, bytes as Uint8Array);
      if (serviceMs > 0 && !socket.data.isClosed) {
        freeMs = Math.max(freeMs, performance.now()) + count * serviceMs;
        queue.push({ dueMs: freeMs, socket, replies: out.slice(0, outTo) });
        outTo = 0;
      }
      // A generator that waits for its replies never fills the kernel's buffer.
      if (outTo > 0 && socket.write(out, 0, outTo) !== outTo) socket.terminate();
      outTo = 0;
      if (socket.data.isClosed) socket.end();
    },
    close() {},
    error() {},
  },
});
console.log(server.port);

const queue = new Deque<{ dueMs: number; socket: Bun.Socket<State>; replies: Uint8Array }>();
if (serviceMs > 0) {
  setInterval(() => {
    while ((queue.peek()?.dueMs ?? Infinity) <= performance.now()) {
      const { socket, replies } = queue.shift()!;
      socket.write(replies);
    }
  }, 1);
}

/** @returns The number of requests. */
function answer(state: State, bytes: Uint8Array): number {
  let count = 0;
  let data = bytes;
  if (state.partial !== null) {
    data = new Uint8Array(state.partial.length + bytes.length);
    data.set(state.partial);
    data.set(bytes, state.partial.length);
    state.partial = null;
  }
  let at = 0;
  while (at + 4 <= data.length) {
    const end = at + 4 + intAt(data, at);
    if (end > data.length) break;
    state.isClosed = state.hasSession && intAt(data, at + 8) === opcode.closeSession;
    if (state.hasSession) reply(data, at + 4);
    else {
      state.hasSession = true;
      put(connectReply);
    }
    at = end;
    count++;
  }
  if (at < data.length) state.partial = data.slice(at);
  return count;
}

function reply(data: Uint8Array, at: number): void {
  const type = intAt(data, at + 4);
  const start = outTo;
  if (type === opcode.getData) put(getReply);
  else if (type === opcode.setData || type === opcode.exists) put(setReply);
  else if (type === opcode.getChildren2) put(childrenReply);
  else if (type === opcode.create || type === opcode.create2 || type === opcode.sync) {
    const pathBytes = 4 + intAt(data, at + 8);
    const statBytes = type === opcode.create2 ? stat.length : 0;
    put(empty, 20 + pathBytes + statBytes);
    out.fill(0, start, outTo);
    out[start + 3] = 16 + pathBytes + statBytes;
    out.set(data.subarray(at + 8, at + 8 + pathBytes), start + 20);
  } else put(bareReply);
  for (let index = 0; index < 4; index++) out[start + 4 + index] = data[at + index];
}

function put(bytes: Uint8Array, length = bytes.length): void {
  if (outTo + length > out.length) {
    const grown = new Uint8Array(2 * out.length + length);
    grown.set(out.subarray(0, outTo));
    out = grown;
  }
  out.set(bytes, outTo);
  outTo += length;
}

function intAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}
