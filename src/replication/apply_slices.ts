import type { ClientHub } from "../serving/client_hub.ts";

type ApplySlicesHost = Pick<ClientHub, "mustStopApplying" | "turn" | "watches">;

/**
 * Units of work between two reads of the clock. A txn costs its size in bytes, plus {@link txnWork}, plus
 * another {@link txnWork} for each watch event that it triggers.
 */
const workPerClockRead = 64 * 1024;
const txnWork = 256;

/**
 * Divides the applying of many committed txns over event-loop turns. Else 2,000 sessions that end together
 * would keep everybody's reads waiting until all their ephemerals are deleted.
 */
export class ApplySlices {
  /** True if the remaining txns wait for {@link resume}. */
  isPaused = false;
  readonly #host: ApplySlicesHost;
  /** When the slice of this event-loop turn began; null before its first txn. */
  #beganMs: number | null = null;
  #work = 0;
  #eventCount = 0;

  constructor(host: ApplySlicesHost) {
    this.#host = host;
  }

  /** Called when new input may allow more txns to be applied. */
  begin(): void {
    this.#beganMs ??= this.#host.turn.nowMs;
  }

  /**
   * An event-loop turn ends.
   * @returns True if the next slice begins. Replies that are ready do not wait for it.
   */
  resume(): boolean {
    this.#beganMs = null;
    if (!this.isPaused) return false;
    this.#host.turn.send();
    this.isPaused = false;
    this.begin();
    return true;
  }

  /** Counts an applied txn of this size. Afterwards {@link isPaused} is true if the next txn must wait. */
  onApplied(bytes: number): void {
    const { eventCount } = this.#host.watches;
    this.#work += bytes + txnWork * (1 + eventCount - this.#eventCount);
    this.#eventCount = eventCount;
    if (this.#work < workPerClockRead) return;
    this.#work = 0;
    this.isPaused = this.#host.mustStopApplying(this.#beganMs ??= this.#host.turn.nowMs);
  }
}
