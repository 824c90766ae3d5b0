/** Outcomes and reports that are made up. */
import { operationNames } from "../../../../cli/bench/load/operations.ts";
import type { LoadPlan } from "../../../../cli/bench/load/plan.ts";
import { Counters, type WorkerEnd } from "../../../../cli/bench/load/tick.ts";
import { thisMachine } from "../../../../cli/bench/machine.ts";
import { Outcome } from "../../../../cli/bench/outcome.ts";
import { questionOf } from "../../../../cli/bench/question.ts";
import type { Report } from "../../../../cli/bench/report/report.ts";
import { parametersOf, resultOf } from "../../../../cli/bench/result.ts";
import type { ServerFacts } from "../../../../cli/bench/target.ts";

export const [load] = questionOf({ duration: 1000, seed: 1 }).loads;

export const end: WorkerEnd = {
  beganMs: 1000,
  measuredMs: 1000,
  cpuShare: 0.5,
  stallMs: 0,
  silences: [],
  writeSilences: null,
  lastSilenceMs: 0,
  silencesMs: [],
  served: [1],
  lostConnections: 0,
  lostSessions: 0,
  nextNumber: 0,
  ledger: null,
  written: { txns: 0, bytes: 0 },
  problem: null,
};

/**
 * One second with this number of gets and sets, each with this latency in ms, and of sets that were refused.
 */
export function outcomeOf(
  { gets = 0, sets = 0, ms = 1, failed = 0 },
  { plan = {}, ends = [{}] }: { plan?: Partial<LoadPlan>; ends?: Partial<WorkerEnd>[] } = {},
): Outcome {
  const counters = new Counters();
  const [get, set] = [operationNames.indexOf("get"), operationNames.indexOf("set")];
  for (let turn = 0; turn < gets; turn++) counters.done(get, ms);
  for (let turn = 0; turn < sets; turn++) counters.done(set, ms);
  if (failed > 0) counters.failed(set, "NOAUTH", failed);
  const outcome = new Outcome({ ...load, ...plan });
  outcome.add([JSON.parse(JSON.stringify(counters.take(1000)))]);
  outcome.ends = ends.map((own) => ({ ...end, ...own }));
  return outcome;
}

export function reportOf(outcome: Outcome, servers: ServerFacts[] = [{ server: "a:1" }]): Report {
  const hosts = servers.map(({ server }) => server).join();
  return {
    event: "report",
    date: "2026-01-02T03:04:05.000Z",
    machine: thisMachine(),
    parameters: parametersOf(outcome.load),
    clusters: [{ hosts, servers, written: { txns: 1200, bytes: 250_000 }, leftovers: [] }],
    stopped: outcome.isStopped,
    results: [{ cluster: hosts, clusterIndex: 0, round: 1, ...resultOf(outcome, servers) }],
  };
}
