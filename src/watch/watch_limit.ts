/**
 * Keeps watches within their memory, as `TreeLimit` does for the tree. No watch is ever taken away. The
 * client that keeps adding watches is refused, and the others may add a few from a reserve. A watch is
 * refused if
 *
 *     all + growth > limit  and  own + growth > own at the last watch within the limit + share
 *
 * So a client can always set its fired watches again, while the reserve lasts. The share is a fraction of the
 * unused reserve, so that many leaking clients still leave some.
 */
import type { WatcherPaths } from "./watcher_paths.ts";

const shareFraction = 1 / 32;
const shareBytesMax = 64 * 1024;

/** The memory limit for watches. `bytesMin` is a lower bound of it that is cheaper to read. */
export interface WatchBounds {
  readonly bytesMin: number;
  readonly reserveBytes: number;
  bytesMax(): number;
}

export class WatchLimit {
  readonly #bounds: WatchBounds;
  /**
   * Bytes of all watches after the last one within the limit. A growing tree may lower the limit below that.
   */
  #bytesWithinLimit = 0;

  constructor(bounds: WatchBounds) {
    this.#bounds = bounds;
  }

  /** @param allBytes Bytes of all watches, without the new one. @returns False if the watch is refused. */
  admits(own: WatcherPaths, growth: number, allBytes: number): boolean {
    if (this.#isWithinLimit(allBytes + growth)) {
      own.bytesWithinLimit = own.bytes + growth;
      return true;
    }
    const unused = this.#computeUnusedReserve(allBytes);
    const share = Math.min(unused * shareFraction, shareBytesMax);
    return growth <= unused && own.bytes + growth <= own.bytesWithinLimit + share;
  }

  /**
   * Judges the watches that a client has set again after a reconnect. They may take half of the reserve:
   * while the client was away, a leaking one may have taken their place.
   *
   * @param allBytes Bytes of all watches, including these. @returns False if they do not fit.
   */
  admitsRestoredWatches(own: WatcherPaths, allBytes: number): boolean {
    const isWithinLimit = this.#isWithinLimit(allBytes);
    const unused = this.#computeUnusedReserve(allBytes);
    own.bytesWithinLimit = own.bytes;
    return isWithinLimit || unused >= this.#bounds.reserveBytes / 2 || own.bytes <= unused * shareFraction;
  }

  #isWithinLimit(allBytes: number): boolean {
    if (allBytes > this.#bounds.bytesMin && allBytes > this.#bounds.bytesMax()) return false;
    this.#bytesWithinLimit = allBytes;
    return true;
  }

  #computeUnusedReserve(allBytes: number): number {
    return Math.max(this.#bounds.bytesMax(), this.#bytesWithinLimit) + this.#bounds.reserveBytes - allBytes;
  }
}
