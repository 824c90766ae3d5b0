import { wrongUsage } from "../lib/kit/errors.ts";
import type { BenchFlags } from "./options.ts";
import { checkRates, parseGoalFlag } from "./flags.ts";
import { readQuestion } from "./question.ts";
import { appendTls } from "./report/names.ts";
import { describeLength } from "./report/presentation.ts";
import { runBench } from "./run.ts";

/** Settings of `zoon bench check` that are the same at every rate: the load, and the limits for passing. */
const common = {
  // Servers accept 60 connections from one address by default (`maxClientCnxns`).
  connections: 50,
  keys: 1000,
  valueBytes: 256,
  /** Minimum successful rate, as a fraction of the requested rate. */
  rateMin: 0.9,
  readP99MaxMs: 50,
  writeP99MaxMs: 100,
  slowestMaxMs: 500,
  deviationMaxMs: 100,
};

/** Runs `zoon bench --rate … --goal …` with fixed values. @returns 0 if the servers meet every limit. */
export function runCheck(
  flags: BenchFlags & { readonly load: keyof typeof checkRates },
): Promise<number> {
  if ((flags.servers?.length ?? 0) > 1) throw wrongUsage("check takes one value of --servers, not a list");
  const { connections, keys, valueBytes, rateMin } = common;
  const rate = checkRates[flags.load];
  const conditions = parseGoalFlag(
    `read:p99<=${common.readP99MaxMs}ms,write:p99<=${common.writeP99MaxMs}ms,` +
      `max<=${common.slowestMaxMs}ms,deviation<=${common.deviationMaxMs}ms`,
  );
  const valueSize = [{ min: valueBytes, max: valueBytes }];
  // Allow enough requests in flight to ride out a server pause: they are then late, not unsent.
  const load = { connections: [connections], keys: [keys], valueSize, rate: [rate], inFlight: [1000] };
  const question = readQuestion({ ...flags, ...load });
  const variants = question.variants.map((each) => ({
    ...each,
    load: { ...each.load, preset: "check" as const },
  }));
  return runBench(flags, {
    question: { ...question, variants, goal: { conditions, rateMin } },
    buildFormats(report, presentation) {
      const [{ hosts }] = report.clusters;
      const length = describeLength(report);
      const servers = appendTls(hosts, report);
      const head = `${servers}: get=10,set=1; ${rate}/s over ${connections} connections; ${length}`;
      return { json: report, text: { ...presentation, head: [head], tables: [], plot: undefined } };
    },
  });
}
