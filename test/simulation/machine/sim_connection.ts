import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimProcess } from "./sim_process.ts";

/** A machine with its connections. */
export interface ConnectedHost {
  readonly name: string;
  address: string;
  /** False between a power cut and the next start. */
  isUp: boolean;
  readonly endpoints: Set<Endpoint>;
  /** Pipes with packets for it that wait until it is up. */
  readonly waiting: Set<Pipe>;
  /** Its firewall's rules, by port. */
  readonly blockedPorts: Map<number, PortRule>;
}

/** What a firewall does with the packets that come for a port. */
export type PortRule = "drops" | "refuses";

/** One direction between two hosts: latency, and whether it is cut. */
export interface Link {
  isCut: boolean;
  latencyMs: number;
  readonly usualLatencyMs: number;
  readonly jitterMs: number;
  /** Pipes whose packets wait for the link to work again. */
  readonly waiting: Set<Pipe>;
}

/** How byte streams behave in a simulation. */
export interface StreamSettings {
  /** Bytes in flight in one direction before `write` keeps the rest. */
  readonly windowBytes: number;
  /** Chance that a write arrives in pieces. */
  readonly splitChance: number;
  /** Chance that a stream arrives in pieces of a few bytes. */
  readonly dripChance: number;
}

/** Milliseconds for which an ended connection waits for the other side. */
const lingerMs = 5000;
/** Longest time, in ms, until a packet that was lost is sent again once the link works. */
const resendMsMax = 300;

const fin = Symbol("fin");

interface Packet {
  /** When the sender's program wrote it, even if it then waited for room in the window. */
  readonly sentMs: number;
  readonly arriveMs: number;
  readonly content: Uint8Array | typeof fin;
}

/** The bytes of a connection in one direction. They arrive in order, and wait while the link is cut. */
export class Pipe {
  readonly link: Link;
  readonly #scheduler: Scheduler;
  readonly #chance: Chance;
  readonly #settings: StreamSettings;
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #drips: boolean;
  readonly #packets: Packet[] = [];
  #isScheduled = false;
  #lastArriveMs = 0;
  /** Sent and not acknowledged. */
  #bytesInFlight = 0;
  /** Arrived while acknowledgements could not come back. */
  #bytesUnacknowledged = 0;
  /** Written by the sender beyond the window. */
  #kept: { bytes: Uint8Array; sentMs: number }[] = [];
  #keptBytes = 0;
  #isFinKept = false;
  /** When a cut began to hold up a packet or an ack; null after the next ack. */
  #cutSinceMs: number | null = null;
  #earlierCutMs = 0;

  constructor(
    parts: { scheduler: Scheduler; chance: Chance; settings: StreamSettings; link: Link },
    from: Endpoint,
    to: Endpoint,
  ) {
    this.#scheduler = parts.scheduler;
    this.#chance = parts.chance;
    this.#settings = parts.settings;
    this.link = parts.link;
    this.#from = from;
    this.#to = to;
    this.#drips = parts.chance.happens(parts.settings.dripChance);
  }

  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** For how long cuts in either direction have held up its bytes so far, until these were sent again. */
  get cutMs(): number {
    return this.#earlierCutMs + (this.#cutSinceMs === null ? 0 : this.#scheduler.nowMs - this.#cutSinceMs);
  }

  /** True if nothing is in flight. */
  get isEmpty(): boolean {
    return this.#packets.length === 0 && this.#keptBytes === 0;
  }

  /** When the last packet sent arrives; a reset overtakes none. */
  get lastArriveMs(): number {
    return this.#lastArriveMs;
  }

  write(bytes: Uint8Array, nowMs: number): void {
    // TCP probes a closed window, and so learns that the receiver has dropped the connection.
    if (this.#to.isClosed && !this.#isScheduled && !this.isEmpty && this.#to.host.isUp && !this.#isCut) {
      this.#to.onBytes(bytes, nowMs);
    }
    const room = this.#keptBytes > 0 ? 0 : Math.max(this.#settings.windowBytes - this.#bytesInFlight, 0);
    if (room > 0) this.#send(bytes.slice(0, room), nowMs, nowMs);
    if (room >= bytes.length) return;
    const rest = bytes.slice(room);
    this.#kept.push({ bytes: rest, sentMs: nowMs });
    this.#keptBytes += rest.length;
  }

  writeFin(nowMs: number): void {
    if (this.#keptBytes > 0) this.#isFinKept = true;
    else this.#enqueue(fin, nowMs);
  }

  /**
   * The sender has ended: bytes that it has not sent are lost. If its machine is down, so are packets that
   * need to be sent again.
   */
  abandon(machineIsDown: boolean): void {
    this.#kept = [];
    this.#keptBytes = 0;
    this.#isFinKept = false;
    if (machineIsDown && (this.#isCut || this.#to.isReadPaused)) this.drop();
  }

  /** Loses everything in flight. */
  drop(): void {
    this.#packets.length = 0;
    this.link.waiting.delete(this);
  }

  /** The link works again, or the receiver reads or is up again. */
  retry(delayMs = this.#chance.between(0, resendMsMax)): void {
    this.#acknowledge();
    if (this.#packets.length > 0) this.#schedule(this.#scheduler.nowMs + delayMs);
  }

  get #isCut(): boolean {
    return this.link.isCut || this.#to.isBehindFirewall;
  }

  #waitFor(cutLink: Link): void {
    this.#cutSinceMs ??= this.#scheduler.nowMs;
    cutLink.waiting.add(this);
  }

  #send(bytes: Uint8Array, nowMs: number, sentMs: number): void {
    this.#bytesInFlight += bytes.length;
    const { splitChance } = this.#settings;
    if (this.#drips) {
      for (let at = 0; at < bytes.length;) {
        const next = at + this.#chance.whole(1, 40);
        this.#enqueue(bytes.subarray(at, next), nowMs, sentMs);
        at = next;
      }
    } else if (bytes.length > 1 && this.#chance.happens(splitChance)) {
      const cut = this.#chance.whole(1, bytes.length - 1);
      this.#enqueue(bytes.subarray(0, cut), nowMs, sentMs);
      this.#enqueue(bytes.subarray(cut), nowMs, sentMs);
    } else this.#enqueue(bytes, nowMs, sentMs);
  }

  #enqueue(content: Packet["content"], nowMs: number, sentMs = nowMs): void {
    const { latencyMs, jitterMs } = this.link;
    const arriveMs = nowMs + latencyMs + (jitterMs > 0 ? this.#chance.exponential(jitterMs) : 0);
    this.#lastArriveMs = Math.max(this.#lastArriveMs, arriveMs);
    this.#packets.push({ sentMs, arriveMs: this.#lastArriveMs, content });
    if (this.#packets.length === 1) this.#schedule(this.#lastArriveMs);
  }

  #schedule(atMs: number): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduler.at(atMs, () => {
      this.#isScheduled = false;
      this.#arrive();
    });
  }

  #arrive(): void {
    const packets = this.#packets;
    if (this.#isCut) return this.#waitFor(this.link);
    while (packets.length > 0) {
      const { sentMs, arriveMs, content } = packets[0];
      if (arriveMs > this.#scheduler.nowMs) return this.#schedule(arriveMs);
      if (!this.#to.mayArrive(this)) return;
      packets.shift();
      if (content === fin) {
        this.#to.onFin();
        continue;
      }
      this.#bytesUnacknowledged += content.length;
      this.#acknowledge();
      this.#to.onBytes(this.#joined(content), sentMs);
    }
  }

  /** Bytes that arrive together may be read together. */
  #joined(first: Uint8Array): Uint8Array {
    const packets = this.#packets;
    const next = packets[0];
    if (next === undefined || next.content === fin || next.arriveMs > this.#scheduler.nowMs) return first;
    if (this.#chance.happens(0.5)) return first;
    packets.shift();
    const bytes = new Uint8Array(first.length + next.content.length);
    bytes.set(first);
    bytes.set(next.content, first.length);
    this.#bytesUnacknowledged += next.content.length;
    this.#acknowledge();
    return bytes;
  }

  #acknowledge(): void {
    const back = this.#to.outgoing;
    if (this.#bytesUnacknowledged === 0) return;
    if (back.#isCut) return this.#waitFor(back.link);
    this.#earlierCutMs = this.cutMs;
    this.#cutSinceMs = null;
    this.#bytesInFlight -= this.#bytesUnacknowledged;
    this.#bytesUnacknowledged = 0;
    if (this.#keptBytes === 0) return;
    while (this.#kept.length > 0) {
      const room = this.#settings.windowBytes - this.#bytesInFlight;
      if (room <= 0) return;
      const { bytes, sentMs } = this.#kept.shift()!;
      const sent = bytes.subarray(0, room);
      this.#keptBytes -= sent.length;
      this.#send(sent, this.#scheduler.nowMs, sentMs);
      if (sent.length < bytes.length) this.#kept.unshift({ bytes: bytes.subarray(room), sentMs });
    }
    if (this.#isFinKept) {
      this.#isFinKept = false;
      this.#enqueue(fin, this.#scheduler.nowMs);
    }
    this.#from.onAllSent();
  }
}

/** What a connection uses of its network. */
export interface EndpointParts {
  readonly scheduler: Scheduler;
  readonly chance: Chance;
  /** Tells `to` that `from` knows of no such connection. */
  sendReset(from: Endpoint, to: Endpoint): void;
}

/** One side of a connection. */
export class Endpoint implements Socket {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly host: ConnectedHost;
  /** Null for a side without a program: it ignores input. */
  readonly process: SimProcess | null;
  readonly #parts: EndpointParts;
  outgoing!: Pipe;
  #peer!: Endpoint;
  #events: SocketEvents | null = null;
  #isReadPaused = false;
  #isEnding = false;
  #isFinSent = false;
  #peerEnded = false;
  #isClosed = false;
  /** Its own program destroyed it: input is ignored. */
  #isDropped = false;
  /** It was reset before it had an owner. */
  #isResetEarly = false;
  /** The machine lost power: it answers as if the connection had never existed. */
  #isForgotten = false;
  /** When the newest bytes that its program has read were sent, and when it read them. */
  lastInput = { sentMs: 0, readMs: 0 };
  #longestSilenceMs = 0;
  /** Of the pauses that have ended since the last input. */
  #earlierOwnSilenceMs = 0;
  #pausedSinceMs = 0;
  #cutMsAtPause = 0;
  #longestPauseMs = 0;
  /** Called with each write. */
  onWrite: ((bytes: Uint8Array) => void) | null = null;

  constructor(
    parts: EndpointParts,
    host: ConnectedHost,
    process: SimProcess | null,
    remote: { readonly address: string; readonly port: number },
  ) {
    this.#parts = parts;
    this.host = host;
    this.process = process;
    this.remoteAddress = remote.address;
    this.remotePort = remote.port;
  }

  get isReadPaused(): boolean {
    return this.#isReadPaused && !this.#isClosed;
  }

  /**
   * The longest time between two inputs. While its program does not read, only the time counts for which a
   * cut holds up its output: the rest of that silence is the program's own doing.
   */
  get longestSilenceMs(): number {
    const { readMs } = this.lastInput;
    return Math.max(this.#longestSilenceMs, readMs === 0 ? 0 : this.#nowMs - readMs - this.#ownSilenceMs);
  }

  /** The part of the present silence that is the program's own doing. */
  get #ownSilenceMs(): number {
    if (!this.#isReadPaused) return this.#earlierOwnSilenceMs;
    const pauseMs = this.#nowMs - Math.max(this.#pausedSinceMs, this.lastInput.readMs);
    return this.#earlierOwnSilenceMs + Math.max(pauseMs - (this.outgoing.cutMs - this.#cutMsAtPause), 0);
  }

  /** The longest time for which its program has not read. */
  get longestPauseMs(): number {
    return Math.max(this.#longestPauseMs, this.#isReadPaused ? this.#nowMs - this.#pausedSinceMs : 0);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** True once its program has begun to end the connection, or has ended. */
  get isEnding(): boolean {
    return this.#isEnding || this.#isClosed;
  }

  get peer(): Endpoint {
    return this.#peer;
  }

  /** True if its machine drops the packets that come for its port. */
  get isBehindFirewall(): boolean {
    return this.host.blockedPorts.get(this.#peer.remotePort) === "drops";
  }

  connect(outgoing: Pipe, peer: Endpoint): void {
    this.outgoing = outgoing;
    this.#peer = peer;
  }

  /** Sets the owner. */
  own(events: SocketEvents): void {
    this.#events = events;
    if (this.#isResetEarly) this.#tellClosed(new Error("ECONNRESET"));
  }

  write(bytes: Uint8Array): number {
    if (this.#isEnding || this.#isClosed) return 0;
    this.onWrite?.(bytes);
    this.outgoing.write(bytes, this.#nowMs);
    return this.outgoing.keptBytes;
  }

  get unsentBytes(): number {
    return this.outgoing.keptBytes;
  }

  end(): void {
    if (this.#isEnding || this.#isClosed) return;
    this.#isEnding = true;
    this.#isReadPaused = false;
    this.#sendFin();
    this.#peer.outgoing.retry(0);
    this.#parts.scheduler.at(this.#nowMs + lingerMs, () => this.destroy());
  }

  destroy(): void {
    this.#isDropped = true;
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.host.endpoints.delete(this);
    this.outgoing.abandon(false);
    this.#parts.sendReset(this, this.#peer);
    this.#tellClosed(null);
  }

  pause(): void {
    if (this.#isReadPaused || this.#isEnding) return;
    this.#isReadPaused = true;
    this.#pausedSinceMs = this.#nowMs;
    // A dial pauses its side before it has a pipe.
    this.#cutMsAtPause = this.outgoing?.cutMs ?? 0;
  }

  resume(): void {
    if (!this.#isReadPaused || this.#isClosed) return;
    this.#longestPauseMs = this.longestPauseMs;
    this.#earlierOwnSilenceMs = this.#ownSilenceMs;
    this.#isReadPaused = false;
    this.#peer.outgoing.retry(0);
  }

  /** The process that held it was killed: the machine ends the connection in order. */
  onKilled(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.host.endpoints.delete(this);
    this.outgoing.abandon(false);
    if (!this.#isFinSent) this.#sendFin();
  }

  /** The machine lost power. The other side gets no packet. */
  onPowerCut(): void {
    this.#isClosed = true;
    this.#isForgotten = true;
    this.host.endpoints.delete(this);
    this.outgoing.abandon(true);
  }

  /** @returns True if the machine and the program take packets now; else `retry` is called later. */
  mayArrive(pipe: Pipe): boolean {
    if (!this.host.isUp) {
      this.host.waiting.add(pipe);
      return false;
    }
    return !this.isReadPaused;
  }

  onBytes(bytes: Uint8Array, sentMs: number): void {
    if (this.#isClosed || this.#isForgotten) {
      this.#parts.sendReset(this, this.#peer);
      return;
    }
    if (this.#isEnding || this.process === null) return;
    // Input from before a reset can still be read by a program that was busy.
    this.process.take("io", () => {
      if (this.#isEnding || this.#isDropped) return;
      this.#longestSilenceMs = this.longestSilenceMs;
      this.lastInput = { sentMs, readMs: this.#nowMs };
      this.#earlierOwnSilenceMs = 0;
      this.#events?.onData(bytes);
    });
  }

  onFin(): void {
    if (this.#isForgotten) {
      this.#parts.sendReset(this, this.#peer);
      return;
    }
    if (this.#isClosed || this.#peerEnded) return;
    this.#peerEnded = true;
    const { scheduler, chance } = this.#parts;
    if (this.#isEnding) return this.#maybeFinish();
    // What came with the end may be answered before the connection ends on this side too.
    scheduler.after(chance.between(0.01, 0.5), () =>
      this.process?.take("io", () => {
        if (this.#isClosed) return;
        if (!this.#isEnding) this.end();
        this.#maybeFinish();
      }));
  }

  onReset(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.host.endpoints.delete(this);
    this.outgoing.abandon(false);
    this.outgoing.drop();
    this.#peer.outgoing.drop();
    this.#isResetEarly = this.#events === null;
    const reason = this.#isEnding ? null : new Error("ECONNRESET");
    this.process?.take("io", () => this.#takeEvents()?.onClose(reason));
  }

  onAllSent(): void {
    if (this.#isEnding) {
      this.#isFinSent = true;
      return this.#maybeFinish();
    }
    this.process?.take("io", () => {
      if (!this.#isClosed && !this.#isEnding && this.outgoing.keptBytes === 0) this.#events?.onDrain();
    });
  }

  get #nowMs(): number {
    return this.process?.nowMs ?? this.#parts.scheduler.nowMs;
  }

  #sendFin(): void {
    this.outgoing.writeFin(this.#nowMs);
    this.#isFinSent = this.outgoing.keptBytes === 0;
    this.#maybeFinish();
  }

  /** Both sides have ended it. */
  #maybeFinish(): void {
    if (!this.#isFinSent || !this.#peerEnded || this.#isClosed) return;
    this.#isClosed = true;
    this.host.endpoints.delete(this);
    this.#tellClosed(null);
  }

  /** Tells the owner, after its own call has returned. */
  #tellClosed(reason: Error | null): void {
    const { process } = this;
    if (process === null) return;
    this.#parts.scheduler.at(
      process.nowMs,
      () => process.take("io", () => this.#takeEvents()?.onClose(reason)),
    );
  }

  #takeEvents(): SocketEvents | null {
    const events = this.#events;
    this.#events = null;
    return events;
  }
}
