import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import type { Clock, Timer } from "../../base/clock.ts";
import type { GroupCommitConfig } from "../../config/server_config.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LogWriter } from "./log_writer.ts";

/**
 * Decides when appended txns are written and fsynced: at the end of an event-loop turn, or of the fsync in
 * flight. With `flushDelay` (default: 0 ms) they wait longer for others to share the fsync, up to
 * `maxBatchSize` txns (default: 1000). Also records how long fsyncs take.
 */
export class FsyncPacer {
  readonly #log: LogWriter;
  readonly #metrics: ServerMetrics;
  readonly #clock: Clock;
  readonly #config: GroupCommitConfig;
  /** Number of txns appended since the last flush. */
  #appended = 0;
  #timer: Timer | null = null;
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

  /** Called at the end of an event-loop turn. Flushes the appended txns, immediately or after a delay. */
  onTurnEnd(): void {
    const { flushDelayMs, batchTxnsMax } = this.#config;
    if (flushDelayMs === 0 || this.#appended >= batchTxnsMax) {
      if (!this.#log.isFsyncInFlight) this.#flush();
    } else if (this.#appended > 0) this.#timer ??= this.#clock.setTimer(flushDelayMs, () => this.#flush());
  }

  /** Must be called when txns have become durable, before their clients get replies. */
  onDurable(): void {
    this.#recordFsync();
    this.onTurnEnd();
  }

  #flush(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#appended = 0;
    this.#log.flush();
  }

  /** Records the latest fsync in the metrics. Does nothing with `forceSync=no`. */
  #recordFsync(): void {
    const { counters } = this.#log;
    if (counters.fsyncs === this.#fsyncsSeen) return;
    const txns = counters.txns - this.#txnsSeen;
    this.#metrics.fsyncTime.record(counters.lastFsyncMs);
    this.#metrics.syncBatchSize.record(txns);
    this.#fsyncsSeen = counters.fsyncs;
    this.#txnsSeen = counters.txns;
  }
}
