import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { GroupCommitConfig } from "../../config/server_config.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogWriter } from "./log_writer.ts";

/**
 * After an fsync of 8 to 256 txns, the next one waits while writes keep arriving. Larger batches gain nothing
 * from growing.
 */
const txnsMin = 8;
const txnsMax = 256;
/** Longest wait for them, in ms. */
const arrivalsMsMax = 1;

/**
 * Decides when appended txns are written and fsynced: at the end of an event-loop turn, or of the fsync in
 * flight. With `flushDelay` (default: 0 ms) they wait longer for others to share the fsync, up to
 * `maxBatchSize` txns (default: 1000). Also records how long fsyncs take.
 *
 * Many clients send their next write as soon as they have a reply. If the next fsync started at once, they
 * would just miss it, and the clients would split into two groups with an fsync each. So after such a batch
 * the next fsync waits until an event-loop turn brings no write. That needs no timer: if no client writes, it
 * takes microseconds.
 */
export class FsyncPacer {
  readonly #log: LogWriter;
  readonly #metrics: ServerMetrics;
  readonly #clock: Clock;
  readonly #config: GroupCommitConfig;
  /** Number of txns appended since the last flush. */
  #appended = 0;
  #timer: Timer | null = null;
  #awaitsWrites = false;
  #fsyncsSeen = 0;
  #txnsSeen = 0;

  constructor(log: LogWriter, metrics: ServerMetrics, clock: Clock, config: GroupCommitConfig) {
    this.#log = log;
    this.#metrics = metrics;
    this.#clock = clock;
    this.#config = config;
  }

  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void {
    this.#appended++;
    this.#log.append(bytes, start, end, zxid);
  }

  /** The event-loop turn ends: writes and fsyncs the appended txns, now or later. */
  onTurnEnd(): void {
    const { flushDelayMs, batchTxnsMax } = this.#config;
    if (flushDelayMs === 0 || this.#appended >= batchTxnsMax) {
      if (!this.#log.isFsyncInFlight && !this.#awaitsWrites) this.#flush();
    } else if (this.#appended > 0) this.#timer ??= this.#clock.setTimer(flushDelayMs, () => this.#flush());
  }

  /** Txns have become durable. Must be called before their clients are answered. */
  onDurable(): void {
    const txns = this.#recordFsync();
    if (txns < txnsMin || txns > txnsMax) return this.onTurnEnd();
    this.#awaitWrites(-1, this.#clock.monotonicMs() + arrivalsMsMax);
  }

  /**
   * Waits for the end of this turn, and for another one if there are more than `appendedBefore` txns by then.
   */
  #awaitWrites(appendedBefore: number, untilMs: number): void {
    this.#awaitsWrites = true;
    this.#clock.endOfTurn(() => {
      if (this.#appended > appendedBefore && this.#clock.monotonicMs() < untilMs) {
        return this.#awaitWrites(this.#appended, untilMs);
      }
      this.#awaitsWrites = false;
      this.onTurnEnd();
    });
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#appended = 0;
    this.#log.flush();
  }

  /** @returns Number of txns in the fsync that has ended; 0 if there was none (`forceSync=no`). */
  #recordFsync(): number {
    const { counters } = this.#log;
    if (counters.fsyncs === this.#fsyncsSeen) return 0;
    const txns = counters.txns - this.#txnsSeen;
    this.#metrics.fsyncTime.record(counters.lastFsyncMs);
    this.#metrics.syncBatchSize.record(txns);
    this.#fsyncsSeen = counters.fsyncs;
    this.#txnsSeen = counters.txns;
    return txns;
  }
}
