import type { JuteWriter } from "../../../src/jute/writer.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import type { WaitReason } from "../../../src/serving/back_pressure.ts";
import type { Connection } from "../../../src/serving/connection.ts";
import { type BenchClient, createBody, HubBench, readBody } from "./hub_bench.ts";

export const mebibyte = 2 ** 20;
export const times = <T>(count: number, make: (index: number) => T) =>
  Array.from({ length: count }, (_, index) => make(index));
export const xidsOf = (client: BenchClient) => client.take().map(({ xid }) => xid);

export function setBody(path: string, bytes: number, value = 0) {
  return (body: JuteWriter) => {
    body.string(path);
    body.buffer(new Uint8Array(bytes).fill(value));
    body.int(-1);
  };
}

/** A server with 256 MiB. Its tree counts as full, and has 100 kB in /large. */
export class SmallServer extends HubBench {
  constructor(...settings: string[]) {
    super(["maxMemoryBytes=256m", "maxClientCnxns=0", ...settings]);
    const client = this.session();
    client.request(1, OpCode.create, createBody("/large"));
    client.request(2, OpCode.setData, setBody("/large", 100_000));
    this.settle();
    client.end();
    this.setTreeBytes(this.hub.budget.treeBytesMax);
  }

  setTreeBytes(value: number): void {
    Object.defineProperty(this.tree, "bytes", { value, configurable: true });
  }

  pass(ms: number, eachTick = () => {}): void {
    for (let left = ms; left > 0; left -= 500) {
      this.clock.nowMs += 500;
      eachTick();
      this.hub.tick();
      this.endTurn();
      this.endTurn();
    }
  }

  /** @returns A client whose socket holds this many bytes of replies. */
  withUnsent(bytes: number): BenchClient {
    return this.holding(OpCode.exists, "/", bytes);
  }

  /** @returns A client whose socket has sent nothing of its reply to this read. */
  holding(code: number, path: string, unsentBytes = 100_100): BenchClient {
    const client = this.session(20_000);
    client.unsentBytes = unsentBytes;
    client.request(1, code, readBody(path));
    this.settle();
    return client;
  }

  /** @returns Clients that hold so many replies that large reads wait. */
  fillReplies(): BenchClient[] {
    const clients: BenchClient[] = [];
    while (this.hub.memory.hasRoom("replyMemory")) clients.push(this.withUnsent(mebibyte));
    return clients;
  }

  drain(client: BenchClient): void {
    client.unsentBytes = 0;
    client.events.onDrain();
    this.settle();
  }

  ping(clients: readonly BenchClient[]): void {
    for (const client of clients) if (!client.isPaused) client.request(Xid.ping, OpCode.ping);
  }

  connectionOf(client: BenchClient): Connection {
    return client.events as Connection;
  }

  reasonOf(client: BenchClient): WaitReason | null {
    return this.connectionOf(client).backPressure.reason;
  }
}
