import { wrongUsage } from "../lib/kit/errors.ts";
import type { BenchFlags } from "./options.ts";
import { checkRates, parseGoalFlag } from "./flags.ts";
import { readQuestion } from "./question.ts";
import { appendTls } from "./report/names.ts";
import { describeLength } from "./report/presentation.ts";
import { runBench } from "./run.ts";
import { toJsonReport } from "./report/formats.ts";

// The load and the limits for passing are the same at every rate.
/** Servers accept 60 connections from one address by default (`maxClientCnxns`). */
const connections = 50;
const valueSize = [{ min: 256, max: 256 }];
const conditions = parseGoalFlag("read:p99<=50ms,write:p99<=100ms,max<=500ms,deviation<=100ms");
/** Minimum successful rate, as a fraction of the requested rate. */
const rateMin = 0.9;

/** Runs `zoon bench --rate … --goal …` with fixed values. @returns 0 if the servers meet every limit. */
export function runCheck(
  flags: BenchFlags & { readonly load: keyof typeof checkRates },
): Promise<number> {
  if ((flags.servers?.length ?? 0) > 1) throw wrongUsage("check takes one value of --servers, not a list");
  if (Array.isArray(flags.servers?.[0])) {
    throw wrongUsage("check has no sites. Leave out check, and give --network-delay, --rate and --goal");
  }
  const rate = checkRates[flags.load];
  // Allow enough requests in flight to ride out a server pause: they are then late, not unsent.
  const load = { connections: [connections], keys: [1000], valueSize, rate: [rate], inFlight: [1000] };
  const question = readQuestion({ ...flags, ...load });
  const variants = question.variants.map((each) => ({
    ...each,
    load: { ...each.load, preset: "check" as const },
  }));
  return runBench(flags, {
    question: { ...question, variants, goal: { conditions, rateMin } },
    buildFormats(report, presentation) {
      const [{ hosts }] = report.ensembles;
      const length = describeLength(report);
      const servers = appendTls(hosts, report);
      const head = `${servers}: get=10,set=1; ${rate}/s over ${connections} connections; ${length}`;
      return {
        json: toJsonReport(report),
        text: { ...presentation, head: [head], tables: [], plot: undefined },
      };
    },
  });
}
