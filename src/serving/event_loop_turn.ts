import type { Clock } from "../base/clock.ts";
import { Deque } from "../base/deque.ts";
import { Alarm } from "./alarm.ts";

/** A turn that has run for this many ms serves only reads, and only for clients with cheap requests. */
const longTurnMs = 20;
const soonMs = 1;
/**
 * Watch events are sent for at most this many ms per turn. The clock is read once per this many connections.
 */
const eventsMs = 5;
const sendsPerClockRead = 64;

/** Something with output to send: a client's connection, or a link to another server. */
export interface Flushable {
  flush(): void;
}

/**
 * The server's event-loop turns. In one turn all input that is ready is handled; then each connection gets
 * its output in one piece, and the log is fsynced once. So many requests share one packet and one fsync.
 */
export class EventLoopTurn {
  /** Monotonic time in ms, updated whenever input arrives. */
  nowMs: number;
  /** Wall time at the beginning of the turn. */
  wallMs: number;
  /** Begins a turn in about 1 ms, even if there is no input. */
  readonly soon: Alarm;
  readonly #clock: Clock;
  #beganMs = 0;
  #isRunning = false;
  #connections: Flushable[] = [];
  /** Connections whose only output is watch events. */
  readonly #watchers = new Deque<Flushable>();
  #links: Flushable[] = [];
  readonly #end: () => void;

  /** @param onEnd Called when all input of a turn has been handled. */
  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.nowMs = clock.monotonicMs();
    this.wallMs = clock.wallMs();
    this.soon = new Alarm(clock, soonMs, () => this.begin());
    this.#end = () => {
      this.#isRunning = false;
      onEnd();
    };
  }

  /** Reads the clock, and begins a turn unless one is running. */
  begin(): void {
    this.readClock();
    this.continue();
  }

  readClock(): void {
    this.nowMs = this.#clock.monotonicMs();
  }

  /** Makes sure that a turn is running. For work that does not come from a socket. */
  continue(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#beganMs = this.nowMs;
    this.wallMs = this.#clock.wallMs();
    this.#clock.endOfTurn(this.#end);
  }

  get isLong(): boolean {
    return this.nowMs - this.#beganMs > longTurnMs;
  }

  /** The connection has output for the end of the turn. */
  onOutput(connection: Flushable): void {
    this.#connections.push(connection);
    this.continue();
  }

  /** Schedules a flush of watch events: in this turn, or later if too many connections have events. */
  onWatchEvent(connection: Flushable): void {
    this.#watchers.push(connection);
    this.continue();
  }

  /** The link to another server has output for the end of the turn. */
  onLinkOutput(link: Flushable): void {
    this.#links.push(link);
    this.continue();
  }

  /**
   * Sends the output to other servers, then replies, then watch events. Events for 20,000 clients take
   * 200 ms, so they are spread over several turns. A client's reply takes its events along, which keeps their
   * order.
   */
  send(): void {
    const links = this.#links;
    if (links.length > 0) {
      this.#links = [];
      for (let index = 0; index < links.length; index++) links[index].flush();
    }
    // Read the clock again for the lease checks: the process may have paused since it read the requests.
    if (this.#connections.length + this.#watchers.length > 0) this.readClock();
    while (this.#connections.length > 0) {
      const connections = this.#connections;
      this.#connections = [];
      for (let index = 0; index < connections.length; index++) connections[index].flush();
    }
    if (this.#watchers.length > 0) this.#sendEvents();
  }

  #sendEvents(): void {
    const watchers = this.#watchers;
    const beganMs = this.#clock.monotonicMs();
    for (let count = 1; watchers.length > 0; count++) {
      watchers.shift()!.flush();
      if (count % sendsPerClockRead === 0 && this.#clock.monotonicMs() - beganMs >= eventsMs) {
        return this.begin();
      }
    }
  }
}
