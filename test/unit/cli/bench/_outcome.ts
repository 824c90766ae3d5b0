/** Outcomes and reports that are made up. */
import { operationNames } from "../../../../cli/bench/load/operations.ts";
import type { LoadPlan } from "../../../../cli/bench/load/plan.ts";
import { Counters, type WorkerEnd } from "../../../../cli/bench/load/tick.ts";
import { Written } from "../../../../cli/bench/load/written.ts";
import { Outcome } from "../../../../cli/bench/outcome.ts";
import { type Question, readQuestion } from "../../../../cli/bench/question.ts";
import { present } from "../../../../cli/bench/report/present.ts";
import { buildReport, type Round } from "../../../../cli/bench/report/report.ts";
import { buildResult } from "../../../../cli/bench/result.ts";
import type { ServerFacts } from "../../../../cli/bench/target.ts";
import { toJsonReport } from "../../../../cli/bench/report/formats.ts";

export const [{ load }] = readQuestion({ duration: 1000, seed: 1 }).variants;

export const end: WorkerEnd = {
  beganMs: 1000,
  measuredMs: 1000,
  cpuShare: 0.5,
  stallMs: 0,
  silences: [],
  writeSilences: null,
  waits: [],
  writeWaits: [],
  lastSilenceMs: 0,
  silencesMs: [],
  served: [1],
  serverSamples: [],
  lostConnections: 0,
  lostSessions: 0,
  watchEvents: 0,
  nextNumber: 0,
  ledger: null,
  written: { txns: 0, bytes: 0 },
  problem: null,
};

/**
 * One second with this number of gets and sets, each with this latency in ms, and of sets that were refused.
 * `setMs` gives the sets a latency of their own.
 */
export function outcomeOf(
  { gets = 0, sets = 0, ms = 1, setMs = 0, failed = 0 },
  { plan = {}, ends = [{}] }: { plan?: Partial<LoadPlan>; ends?: Partial<WorkerEnd>[] } = {},
): Outcome {
  const counters = new Counters();
  const [get, set] = [operationNames.indexOf("get"), operationNames.indexOf("set")];
  for (let turn = 0; turn < gets; turn++) counters.recordSuccess(get, ms);
  for (let turn = 0; turn < sets; turn++) counters.recordSuccess(set, setMs || ms);
  if (failed > 0) counters.recordFailure(set, "NOAUTH", failed);
  const outcome = new Outcome({ ...load, ...plan });
  outcome.add([JSON.parse(JSON.stringify(counters.drainTick(1000)))]);
  outcome.ends = ends.map((own) => ({ ...end, ...own }));
  return outcome;
}

export function roundOf(outcome: Outcome, more: Partial<Round["result"]> = {}): Round {
  return { outcome, result: { ...buildResult(outcome, []), ...more } };
}

/** Builds the report and the presentation of a run whose variants had these rounds. */
export function runOf(question: Question, rounds: Round[][], servers: ServerFacts[] = [{ server: "a:1" }]) {
  const hosts = servers.map(({ server }) => server).join();
  const written = Object.assign(new Written(), { txns: 1200, bytes: 250_000 });
  const ensemble = { hosts, tls: false, servers, written, leftovers: [], temporary: undefined };
  const variants = question.variants.map(({ load, label }, at) => (
    {
      name: `variant ${at + 1}`,
      jsonName: `variant ${at + 1}`,
      label,
      load,
      bench: { ensemble },
      rounds: rounds[at],
      warmUpRounds: 0,
    }
  ));
  const stopped = rounds.flat().some(({ result }) => result.stopped);
  const { report, sides } = buildReport(variants, question, { stopped });
  return { report, json: toJsonReport(report), presentation: present(sides, question, report) };
}

/** A run of one round. */
export function plainRunOf(outcome: Outcome, servers?: ServerFacts[]) {
  const round = { outcome, result: buildResult(outcome, servers ?? []) };
  const question = readQuestion({});
  return runOf(
    { ...question, variants: [{ ...question.variants[0], load: outcome.load }] },
    [[round]],
    servers,
  );
}
