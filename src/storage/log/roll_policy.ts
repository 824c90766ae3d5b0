import { type Random, randomBelow } from "../../base/random.ts";

/** Limits that trigger a new log file and a snapshot. */
export interface RollLimits {
  /** Number of txns (`snapCount`). Less than 2 counts as 2. */
  readonly snapCount: number;
  /** Bytes of txns (`snapSizeLimitInKb`). 0 or less means no limit. */
  readonly snapSizeLimitBytes: number;
  /** A second limit for the bytes of txns, which may change at any time. Default: none. */
  findLogBytesMax?(): number;
}

/**
 * Decides when a new log file and a snapshot begin. Each time it draws a random number between half of the
 * limit and the limit, so that the servers of an ensemble do not write their snapshots at the same time
 * (SyncRequestProcessor.shouldSnapshot).
 */
export class RollPolicy {
  readonly #limits: RollLimits;
  readonly #random: Random;
  #txnsMax = 0;
  /** The part of a limit in bytes at which a snapshot is due. `0.5 <= bytesShare < 1` */
  #bytesShare = 0;

  constructor(limits: RollLimits, random: Random) {
    this.#limits = limits;
    this.#random = random;
    this.randomizeLimits();
  }

  /** Draws new random limits. Call it after every new file. */
  randomizeLimits(): void {
    const halfCount = Math.floor(Math.max(2, this.#limits.snapCount) / 2);
    this.#txnsMax = halfCount + randomBelow(this.#random, halfCount);
    this.#bytesShare = 0.5 + randomBelow(this.#random, 500) / 1000;
  }

  /**
   * @param txns Number of txns since the last snapshot began.
   * @param logBytes Their size. Apache also counts the preallocated zeros, and may roll at each write.
   */
  isDue(txns: number, logBytes: number): boolean {
    return txns > this.#txnsMax || logBytes > this.#bytesShare * this.bytesMax;
  }

  /** A snapshot is due at the latest after this many bytes of txns. Infinity for no limit. */
  get bytesMax(): number {
    const { snapSizeLimitBytes, findLogBytesMax } = this.#limits;
    return Math.min(snapSizeLimitBytes > 0 ? snapSizeLimitBytes : Infinity, findLogBytesMax?.() ?? Infinity);
  }

  /** @returns True if the log is at least halfway to the txn count or size at which a snapshot is due. */
  isHalfwayToLimit(txns: number, logBytes: number): boolean {
    return this.isDue(txns * 2, logBytes * 2);
  }
}
