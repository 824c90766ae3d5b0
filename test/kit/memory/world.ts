/**
 * The surroundings for unit tests of election and replication: one network in memory and one manual clock.
 * Nothing happens until the test calls `settle` or `pass`.
 */
import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import { ManualClock } from "./manual_clock.ts";
import { MemoryNetwork, type MemorySocket } from "./memory_network.ts";

export class World {
  readonly network = new MemoryNetwork();
  readonly clock = new ManualClock();

  /**
   * Delivers what is in flight, and ends the event-loop turn once.
   * @returns True if anything waited for the end of the turn.
   */
  async turn(): Promise<boolean> {
    await this.network.settle();
    return this.clock.endTurn();
  }

  /** Runs event-loop turns until nothing is left to do. No time passes. */
  async settle(): Promise<void> {
    while (await this.turn());
    await this.network.settle();
  }

  /** Lets time pass, and settles after each timer. @throws The first error that a timer threw. */
  async pass(ms: number): Promise<void> {
    const endMs = this.clock.nowMs + ms;
    await this.settle();
    while (this.clock.fireNext(endMs)) await this.settle();
    this.clock.nowMs = endMs;
    if (this.clock.uncaught.length > 0) throw this.clock.uncaught[0];
  }

  /** Dials a port, and sends `first` if it is given. */
  async raw(port: number, first?: Uint8Array): Promise<Raw> {
    let raw!: Raw;
    const dialled = this.network.dial("anywhere", port, 1000, (socket) => raw = new Raw(socket));
    await this.settle();
    await dialled;
    if (first !== undefined) {
      raw.socket.write(first);
      await this.settle();
    }
    return raw;
  }

  /** Listens on a port. @returns A list that grows by each accepted connection. */
  async takes(port: number): Promise<Raw[]> {
    const raws: Raw[] = [];
    await this.network.listen("", port, (socket) => {
      const raw = new Raw(socket);
      raws.push(raw);
      return raw;
    });
    return raws;
  }
}

/** The test's own end of a connection. It records what arrives, and sends only what the test writes. */
export class Raw implements SocketEvents {
  readonly socket: MemorySocket;
  received: Uint8Array[] = [];
  closed = false;

  constructor(socket: Socket) {
    this.socket = socket as MemorySocket;
  }
  onData(data: Uint8Array): void {
    this.received.push(data);
  }
  onDrain(): void {}
  onClose(): void {
    this.closed = true;
  }
  /** All bytes so far, in hexadecimal. */
  get hex(): string {
    return Buffer.concat(this.received).toString("hex");
  }
}
