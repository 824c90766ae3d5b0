/** Advises on the number of rounds, and on their warm-up. */
import type { Method, Side } from "../comparison.ts";
import { mustRunAlone } from "../load/operations.ts";
import { maxOf, meanOf } from "../statistics.ts";
import { measureDiskBoundWrite } from "./bottleneck.ts";
import { joinWords, nameProduct } from "./names.ts";

/**
 * Zoon waits for a session's next write only after 12 prompt ones (`proposal_batching.ts`). Until then each
 * write takes two fsyncs instead of one. This is the time for 14 such writes, in fsyncs.
 */
const fsyncsUntilBatched = 28;
/** Zoon's batches wait for no more writes than this. */
const batchWritesMax = 256;
/** If this share of a round runs at half the rate, its rate is a sixth too low. */
const unbatchedShareMax = 1 / 3;
/** An advised warm-up allows for hand-overs that are this much slower than the measured ones. */
const handOverMargin = 1.2;

/** @returns A warning if much of each round was over before Zoon batched the writes of its new sessions. */
export function warnAboutShortRounds(sides: readonly Side[], method: Method): string[] {
  const short = sides.filter((side) => {
    if (side.stopped || side.warmUpsMs === undefined) return false;
    const unbatchedMs = findBatchingMs(side, method) - Math.min(...side.warmUpsMs);
    return unbatchedMs > unbatchedShareMax * findRoundMs(side);
  });
  if (short.length === 0) return [];
  const some = short.length < sides.length ? ` with ${joinWords(short.map(({ name }) => name))}` : "";
  const subject = sides[0].results.length > 1 ? "The rounds were" : "The run was";
  // Without --rounds, the rounds of a list share one warm-up.
  const isList = sides.length > 1 && method.source === "list";
  const rounds = isList ? `${formatRounds(sides[0].results.length, sides[0], method)} ` : "";
  return [
    `${subject} too short for Zoon to batch the writes of new sessions, so the rate${some} is too low. ` +
    `Measure with ${rounds}--warmup ${formatWholeSeconds(findLongestBatchingMs(sides, method))}.`,
  ];
}

/** @returns The warm-up in which each connection gets the lock, if a remark calls the waits too low. */
export function adviseOnLowWaits(sides: readonly Side[]): string[] {
  const low = sides.filter(({ stopped, total, results }) =>
    !stopped && total.all.opsPerSecond > 0 &&
    [total, ...results].some(({ remarkKinds }) => remarkKinds?.includes("low waits"))
  );
  if (low.length === 0) return [];
  if ("herd-lock" in low[0].parameters.mix) {
    return ["herd-lock has no queue, so even in a long run a connection may never get the lock."];
  }
  const queueMs = maxOf(
    low.map(({ parameters, total }) => 1000 * parameters.connections / total.all.opsPerSecond),
  );
  // After such a warm-up the cause is another one, such as a server that was down.
  if (low.every(({ warmUpsMs = [] }) => maxOf(warmUpsMs) >= handOverMargin * queueMs)) return [];
  const warmUp = formatWholeSeconds(handOverMargin * queueMs);
  return [
    `To get the true waits, measure with --warmup ${warmUp}: each connection then gets the lock in the warm-up.`,
  ];
}

/**
 * With --rounds each round repeats the whole warm-up, so a long warm-up would take most of the time. A list
 * then gets longer rounds instead of more, which keeps its servers warm. Other runs get a shorter warm-up.
 *
 * @returns Advice that narrows the interval of variants that took turns.
 */
export function suggestLongerRun(sides: readonly Side[], method: Method): string {
  const [first] = sides;
  const { results, parameters: { durationMs }, warmUpsMs = [] } = first;
  const count = Math.min(1000, Math.max(method.figure === "pauseMs" ? 5 : 10, 3 * results.length));
  const neededMs = maxOf([1, durationMs ?? findRoundMs(first), findLongestBatchingMs(sides, method)]);
  const flags = formatRounds(count, first, method);
  if (maxOf(warmUpsMs) <= 1000 * Math.ceil(neededMs / 1000)) return `Measure longer, with ${flags}.`;
  return canDivideDuration(first, method)
    ? `Measure longer, with --duration ${formatWholeSeconds(3 * results.length * durationMs!)}.` +
      (method.hasRoundsFlag ? " Leave out --rounds, which repeats the whole warm-up." : "")
    : `Measure longer, with ${flags} --warmup ${formatWholeSeconds(neededMs)}.`;
}

/** @returns True if, without --rounds, the rounds of several variants share `--duration`. */
function canDivideDuration({ parameters }: Side, { source, figure }: Method): boolean {
  return parameters.ops === null && source === "list" && figure !== "pauseMs";
}

/** @returns The flags for rounds as long as this side's. With --rounds each takes the whole duration. */
function formatRounds(count: number, side: Side, method: Method): string {
  const duration = canDivideDuration(side, method)
    ? ` --duration ${formatWholeSeconds(side.parameters.durationMs!)}`
    : "";
  return `--rounds ${count}${duration}`;
}

function findLongestBatchingMs(sides: readonly Side[], method: Method): number {
  return maxOf(sides.map((side) => findBatchingMs(side, method)));
}

/** @returns How long new sessions write until Zoon batches their writes; 0 if the figure gains nothing. */
function findBatchingMs(side: Side, { figure }: Method): number {
  const { connections, inFlight, mix } = side.parameters;
  const canGain = figure === "opsPerSecond" && connections > 1 && connections * inFlight < batchWritesMax &&
    !Object.keys(mix).some(mustRunAlone) && nameProduct(side).includes("Zoon");
  return canGain ? fsyncsUntilBatched * (measureDiskBoundWrite(side)?.diskMs ?? 0) : 0;
}

function findRoundMs({ results }: Side): number {
  return meanOf(results.map(({ measuredMs }) => measuredMs));
}

function formatWholeSeconds(ms: number): string {
  return `${Math.ceil(ms / 1000)}s`;
}
