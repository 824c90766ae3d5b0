/**
 * Measures for how long a fault has stopped the writes, or the reads of a load without writes.
 *
 * The bench sees a stop only while a write waits. So the true time is at least as long as writes have waited
 * without a success, and at most as long as the time between two successes. With rare writes the two differ.
 *
 * A rare write may also wait for one frozen server, while the others would have served. So with several
 * servers, the wait counts in full only if a write waited for a second server during half of it.
 */
import type { RoundFigures } from "./figures.ts";
import { causesFsyncs } from "./load/operations.ts";
import { findLongestSilence, findSharedPeriods } from "./load/silences.ts";
import type { Outcome } from "./outcome.ts";
import { sumOf } from "./statistics.ts";
import { roundUpAxisMax } from "../lib/kit/text/chart_lines.ts";

/** A figure counts as exact if it is at least this share of the longest time that is possible. */
const exactShare = 0.9;
/** Any load has such gaps between two successes, so a shorter stop is not looked for. */
const shortestStopMs = 20;
/** An advised rate measures a stop of at least this length, such as a quick failover. */
const advisedStopMs = 50;

export type Outage = ReturnType<typeof measureOutage>;
export type OutageFigures = RoundFigures & { readonly stoppedMaxMs?: number };

/** @param fromMs The start of the fault on the machine's clock. @param toMs That of the next fault. */
export function measureOutage(outcome: Outcome, fromMs: number, toMs: number) {
  const silenceMs = outcome.measureLongestSilence(fromMs, toMs).ms;
  const writeSilence = outcome.measureLongestWriteSilence(fromMs, toMs);
  const waitedMs = writeSilence?.ms ?? silenceMs;
  const silences = outcome.ends.map(({ silences, writeSilences }) => writeSilences ?? silences);
  const servers = outcome.ends[0]?.waitsByServer ?? [];
  const byServer = servers.map((_, at) => outcome.ends.map(({ waitsByServer }) => waitsByServer?.[at] ?? []));
  const sharedMs = servers.length < 2
    ? waitedMs
    : findLongestSilence(silences, findSharedPeriods(byServer), fromMs, toMs).ms;
  const stoppedMs = Math.round(2 * sharedMs >= waitedMs ? waitedMs : sharedMs);
  return {
    /** The longest time in which requests waited and none succeeded. `writeSilenceMs` counts only writes. */
    silenceMs: writeSilence === null ? stoppedMs : Math.round(silenceMs),
    writeSilenceMs: writeSilence && stoppedMs,
    /** The longest time without a successful write, whether or not one waited. Without writes, of reads. */
    stoppedMaxMs: Math.round(findLongestSilence(silences, [[fromMs, Infinity]], fromMs, toMs).ms),
  };
}

/** True if the writes were so rare that they may have stopped for a tenth longer than the figure says. */
export function isLowerBound(round: OutageFigures): boolean {
  const { stoppedMaxMs = 0 } = round;
  return stoppedMaxMs >= shortestStopMs && readStoppedMs(round) < exactShare * stoppedMaxMs;
}

/** @returns By what factor the slowest request may have been slower, if a write had been sent in time. */
export function computePauseDoubt(rounds: readonly OutageFigures[]): number {
  const doubts = rounds.filter(isLowerBound).map(({ stoppedMaxMs, pauseMs }) =>
    stoppedMaxMs! / (pauseMs || 1)
  );
  return Math.max(1, ...doubts);
}

/** @returns A sentence on how to get exact figures for these rounds. */
export function adviseOnRareWrites(
  rounds: readonly OutageFigures[],
  { mix, rate }: { readonly mix: Readonly<Record<string, number>>; readonly rate: number | null },
): string {
  const kind = rounds[0].writesStoppedMs === undefined ? "Reads" : "Writes";
  const problem = `${kind} were too rare for an exact figure`;
  if (rate === null) return `${problem}: give them a larger share of --mix.`;
  const writes = sumOf(
    Object.entries(mix).map(([operation, weight]) => causesFsyncs(operation) ? weight : 0),
  );
  const share = writes / sumOf(Object.values(mix)) || 1;
  // Operations are drawn at random. In 99 of 100 cases, this many requests in a row include a write.
  const requests = Math.max(1, Math.log(0.01) / Math.log(1 - share));
  const stoppedMs = Math.max(advisedStopMs, Math.min(...rounds.filter(isLowerBound).map(readStoppedMs)));
  const needed = 1000 * requests / ((1 - exactShare) * stoppedMs);
  return `${problem}: measure with --rate ${roundUpAxisMax(Math.max(needed, 2 * rate))}.`;
}

function readStoppedMs({ writesStoppedMs, readsStoppedMs }: RoundFigures): number {
  return writesStoppedMs ?? readsStoppedMs ?? 0;
}
