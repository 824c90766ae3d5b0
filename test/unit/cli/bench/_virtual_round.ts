/** Runs a round of the bench in virtual time, against servers of known speed that exist only as sockets. */
import { jest, spyOn } from "bun:test";
import { parseMix } from "../../../../cli/bench/load/operations.ts";
import type { BenchPlan, LoadPlan } from "../../../../cli/bench/load/plan.ts";
import type { Outcome } from "../../../../cli/bench/outcome.ts";
import { buildResult, type Result } from "../../../../cli/bench/result.ts";
import { runRound } from "../../../../cli/bench/round.ts";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { ErrorCode } from "../../../../src/protocol/error_code.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { ByteWriter, frame } from "../../../wire/frames.ts";
import { load } from "./_outcome.ts";

export interface VirtualServer {
  /** It serves one request after the other, and each takes this long (default: 1 ms). With 0, all at once. */
  readonly serviceMs?: number;
  /** From when to when it answers nothing, from the start of the load. */
  readonly hangsMs?: readonly [number, number];
}

type Send = (message: ByteWriter) => void;

/** Has just enough of a tree for the watch load and the locks. Sets and reads of other paths succeed. */
class Tree {
  readonly #znodes = new Map<string, Uint8Array | null>();
  readonly #watchers = new Map<string, Send[]>();
  #sequence = 0;

  serve(request: JuteReader, send: Send, close: () => void): void {
    const [xid, op] = [request.int(), request.int()];
    const reply = (code = 0) => new ByteWriter().int(xid).long(0).int(code);
    if (op === OpCode.closeSession) return close();
    if (op === OpCode.ping) return send(reply());
    let path = request.string()!;
    if (op === OpCode.create) {
      if (path.endsWith("-")) path += String(this.#sequence++).padStart(10, "0");
      if (this.#znodes.has(path)) return send(reply(ErrorCode.nodeExists));
      this.#znodes.set(path, request.buffer());
    } else if (op === OpCode.getChildren) {
      const names = [...this.#znodes.keys()].map((each) => each.slice(path.length + 1));
      return send(names.reduce((list, name) => list.buffer(Buffer.from(name)), reply().int(names.length)));
    } else if (op === OpCode.getData) {
      if (path.includes("/lock") && !this.#znodes.has(path)) return send(reply(ErrorCode.noNode));
      if (request.bool()) this.#watchers.set(path, [...this.#watchers.get(path) ?? [], send]);
      return send(reply().buffer(this.#znodes.get(path) ?? new Uint8Array()));
    } else if (op === OpCode.delete || op === OpCode.setData) {
      this.#znodes.delete(path);
      for (const watcher of this.#watchers.get(path) ?? []) watcher(new ByteWriter().int(-1).long(0).int(0));
      this.#watchers.delete(path);
    }
    send(reply());
  }
}

/** @param mix As for `--mix`. */
export async function runVirtualRound(
  mix: string,
  plan: Partial<LoadPlan>,
  servers: readonly VirtualServer[] = [{}],
): Promise<Result> {
  const outcome = await measureVirtualRound(mix, plan, servers);
  return buildResult(outcome, servers.map((_, port) => ({ server: `virtual:${port}` })));
}

export async function measureVirtualRound(
  mix: string,
  plan: Partial<BenchPlan>,
  servers: readonly VirtualServer[],
): Promise<Outcome> {
  const tree = new Tree();
  const queues = servers.map(() => ({ freeMs: 0, work: [] as (() => void)[] }));
  let beganMs = Infinity;
  const dial = ({ port, socket }: { port: number; socket: Record<string, (...all: unknown[]) => void> }) => {
    let hasSession = false;
    const send: Send = (message) => socket.data(raw, frame(message.bytes()));
    const serve = (request: JuteReader) => {
      if (hasSession) return tree.serve(request, send, () => socket.close(raw));
      hasSession = true;
      send(new ByteWriter().int(0).int(60_000).long(1).buffer(new Uint8Array(16)).bool(false));
    };
    const raw = {
      setNoDelay() {},
      terminate() {},
      write(bytes: Uint8Array, start = 0, length = bytes.length) {
        for (const frames = new JuteReader(bytes.slice(start, start + length)); frames.remaining > 0;) {
          const request = new JuteReader(frames.buffer()!);
          queues[port].work.push(() => serve(request));
        }
        return length;
      },
    };
    return Promise.resolve().then(() => socket.open(raw));
  };
  const connect = spyOn(Bun, "connect").mockImplementation(dial as never);
  jest.useFakeTimers();
  try {
    let hasEnded = false;
    const round = runRound({
      ...load,
      keepsLedger: false,
      warmUpMs: 0,
      connections: 4,
      sessionTimeoutMs: 60_000,
      ...plan,
      mix: parseMix(mix) as LoadPlan["mix"],
      servers: servers.map((_, port) => ({ host: "virtual", port })),
      root: "/bench",
      firstNumber: 0,
    }, {
      signal: new AbortController().signal,
      pids: null,
      onStart: () => beganMs = performance.now(),
      onInterval() {},
    }).finally(() => hasEnded = true);
    while (!hasEnded) {
      jest.advanceTimersByTime(1);
      const nowMs = performance.now();
      for (const [at, queue] of queues.entries()) {
        const { serviceMs = 1, hangsMs: [fromMs, toMs] = [0, 0] } = servers[at];
        if (nowMs < queue.freeMs || (nowMs - beganMs >= fromMs && nowMs - beganMs < toMs)) continue;
        if (queue.work.length > 0) queue.freeMs = nowMs + serviceMs;
        for (const serve of queue.work.splice(0, serviceMs === 0 ? Infinity : 1)) serve();
      }
      await new Promise(setImmediate);
    }
    const outcome = await round;
    // The use of this machine's cores is not virtual.
    outcome.cpu = null;
    return outcome;
  } finally {
    jest.useRealTimers();
    connect.mockRestore();
  }
}
