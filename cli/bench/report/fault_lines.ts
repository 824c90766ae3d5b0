/** Says what the faults of a run did to its clients. */
import type { Side } from "../comparison.ts";
import { type FaultEvent, findWorstOutage, remedies } from "../faults.ts";
import { computeMedians, type RoundFigures } from "../figures.ts";
import type { Writes } from "../missing_writes.ts";
import { isLowerBound, type OutageFigures } from "../outage.ts";
import { formatInteger, formatSeconds } from "./numbers.ts";
import type { Line } from "./presentation.ts";
import type { Report } from "./report.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";

const pastTense = {
  kill: "killed",
  stop: "stopped",
  pause: "paused",
  cut: "cut off",
  slow: "given a slow disk",
};
const remedied = { start: "started again", resume: "resumed", heal: "healed", fast: "restored" };
const roles: Record<string, string> = {
  leader: ", the leader,",
  follower: ", a follower,",
  observer: ", an observer,",
};

/**
 * @returns For example `Writes stopped for 336 ms; the slowest request took 600 ms.` Of several rounds it
 *   gives the medians and ranges.
 */
export function describeOutage(rounds: readonly OutageFigures[]): string {
  const medians = computeMedians(rounds);
  const format = (name: keyof RoundFigures) => {
    const values = rounds.map((round) => round[name]!);
    const range = [Math.min(...values), Math.max(...values)].map(formatInteger).join(" to ");
    return `${formatInteger(medians[name]!)} ms${rounds.length > 1 ? ` (${range})` : ""}`;
  };
  const bound = rounds.some(isLowerBound) ? "at least " : "";
  const stopped = medians.writesStoppedMs === undefined
    ? `Reads stopped for ${bound}${format("readsStoppedMs")}`
    : `Writes stopped for ${bound}${format("writesStoppedMs")}`;
  const basis = rounds.length > 1 ? ` These are medians of ${rounds.length} rounds.` : "";
  return `${stopped}; the slowest request took ${format("pauseMs")}.${basis}`;
}

/** Describes the faults of a run, or of its worst round if there are several. */
export function describeFaults(
  { faults, results, parameters: { durationMs } }: Report,
  sides: readonly Side[],
): Line[] {
  if (faults === undefined) return [];
  const { events, lostConnections, lostSessions, writes } = faults;
  const hasRounds = sides.length > 1 || results.length > 1;
  const lines = events.map((event): Line => {
    const { fault, problem } = event;
    const typed = fault === "--kill-leader" ? fault : `--fault ${fault}`;
    if (problem !== null) return { style: "red", text: `${typed} failed: ${problem}.` };
    // With one fault and one round, the report's answer already states the outage.
    const outage = hasRounds || events.length > 1 ? ` ${describeOutage([findWorstOutage([event])])}` : "";
    return { text: describeFaultEvent(event, durationMs!) + outage };
  });
  const lost = `Clients lost ${formatCount(lostConnections, "connection")} ` +
    `and ${formatCount(lostSessions, "session")}.`;
  const unknown = writes.unknown === 0
    ? ""
    : ` The outcome of ${formatCount(writes.unknown, "write")} is unknown.`;
  if (hasRounds) {
    const owner = sides.length > 1
      ? `, with ${sides[results.find((each) => each.faults === faults)!.variant!].name}`
      : "";
    lines.unshift({ text: `In the worst round${owner}:` });
  } else if (faults.phases.at(-1)?.phase === "during") {
    lines.push({
      text:
        'The table has no "after" row: end the fault earlier, as in pause:leader@3s+2s, or measure longer.',
    });
  }
  return [...lines, { text: lost + unknown }, describeMissingWrites(writes)];
}

function describeFaultEvent(
  { fault, action, server, state, atMs, endedAtMs }: FaultEvent,
  durationMs: number,
): string {
  if (action === "run") {
    const stillRunning = endedAtMs === null ? ", and is still running" : "";
    return `The command of ${fault} began at ${formatSeconds(atMs)}${stillRunning}.`;
  }
  const when = endedAtMs! < durationMs ? `at ${formatSeconds(endedAtMs!)}` : "after the measurement";
  const hit = `Server ${server}${roles[state!] ?? ""} was ${pastTense[action]} at ${formatSeconds(atMs)}`;
  return `${hit}, and ${remedied[remedies[action]]} ${when}.`;
}

function describeMissingWrites({ acknowledged, missing, servers }: Writes): Line {
  if (acknowledged === 0) return { text: "No write was acknowledged, so none can be missing." };
  const all = formatCount(acknowledged, "acknowledged write");
  if (missing === null) {
    return { style: "red", text: `The ${all} could not be checked: no server answered after the run.` };
  }
  const names = (some: Writes["servers"]) => some.map(({ server }) => server).join(", ");
  const unasked = names(servers.filter((each) => each.missing === null));
  const lacking = names(servers.filter((each) => each.missing));
  const text = missing === 0
    ? `None of ${all} is missing.`
    : `MISSING: at least ${formatInteger(missing)} of ${all}, on ${lacking}.`;
  return {
    style: missing === 0 ? "green" : "red",
    text: `${text}${unasked === "" ? "" : ` ${unasked} could not be checked.`}`,
  };
}
