/** Computes a server's request rate and latencies from two samples of its statistics. */
import type { ServerEvidence } from "./server_evidence.ts";

/** Rates over an interval. A field is undefined if the server does not report it, or had no such activity. */
export interface ServerRates {
  readonly requestsPerSecond?: number;
  /** Mean latencies over the interval. */
  readonly readMs?: number;
  readonly writeMs?: number;
  /** Mean latency of reads and writes together. */
  readonly latencyMs?: number;
  readonly fsyncMs?: number;
}

/** @returns An empty object if the server restarted between the samples, or its statistics were reset. */
export function computeServerRates(
  before: ServerEvidence | undefined,
  now: ServerEvidence,
  seconds: number,
): ServerRates {
  if (before === undefined || (now.report?.received ?? 0) < (before.report?.received ?? 0)) return {};
  return {
    requestsPerSecond: computePerSecond(before.report?.received, now.report?.received, seconds),
    readMs: computeIntervalMean(before, now, ["readlatency"]),
    writeMs: computeIntervalMean(before, now, ["updatelatency"]),
    latencyMs: computeIntervalMean(before, now, ["readlatency", "updatelatency"]),
    fsyncMs: computeIntervalMean(before, now, ["fsynctime"]),
  };
}

/** @returns A counter's increase per second; undefined if a value is unknown or the counter decreased. */
export function computePerSecond(
  before: number | undefined,
  now: number | undefined,
  seconds: number,
): number | undefined {
  if (before === undefined || now === undefined || now < before || !(seconds > 0)) return undefined;
  return roundToTwoDecimals((now - before) / seconds);
}

/** Computes the mean of summary metrics between two readings. Apache's suffixes vary by metrics provider. */
function computeIntervalMean(
  before: ServerEvidence,
  now: ServerEvidence,
  names: readonly string[],
): number | undefined {
  const grown = (part: "cnt" | "sum", suffix: string) =>
    names.reduce((sum, name) => {
      const read = ({ figures }: ServerEvidence) =>
        Number(figures?.get(`${part}_${name}`) ?? figures?.get(`${name}_${suffix}`) ?? NaN);
      return sum + read(now) - read(before);
    }, 0);
  const [count, sum] = [grown("cnt", "count"), grown("sum", "sum")];
  return count > 0 && sum >= 0 ? roundToTwoDecimals(sum / count) : undefined;
}

export function roundToTwoDecimals(value: number): number {
  return Math.round(value * 100) / 100;
}

/**
 * @param zxid In hexadecimal with `0x`, as `srvr` tells it.
 * @param newest Another server's. If it was read earlier, this server may seem to be ahead: that is no lag.
 * @returns Txns between them; undefined between epochs.
 */
export function countLagTxns(zxid: string | undefined, newest: string | undefined): number | undefined {
  if (zxid === undefined || newest === undefined) return undefined;
  const [own, last] = [BigInt(zxid), BigInt(newest)];
  return own >> 32n === last >> 32n ? Math.max(0, Number(last - own)) : undefined;
}
