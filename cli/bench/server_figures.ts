/** The latencies of each server and of each site. In a closed loop, the figures of all hide a slow server. */
import { findSite } from "../lib/local_ensemble/layout.ts";
import { mapFigures, type ServerFigures, serverFigures } from "./figures.ts";
import { getOperation, isWrite, mustRunAlone } from "./load/operations.ts";
import { Tally } from "./load/tally.ts";
import type { Outcome } from "./outcome.ts";
import type { ServerFacts } from "./target.ts";

/** @param facts In the order of the plan's servers. The bench's own servers are in the order of their ids. */
export function measureServers(outcome: Outcome, facts: readonly ServerFacts[]) {
  const sites = outcome.load.ensemble?.sites;
  return {
    servers: facts.map(({ server }, at) => ({
      server,
      ...sites && { site: findSite(sites, at + 1) },
      count: outcome.sum(({ served }) => served[at]),
      ...measureLatencies(outcome, (index) => index === at),
      ...outcome.peakMemoryBytes[at] > 0 && { peakMemoryBytes: outcome.peakMemoryBytes[at] },
    })),
    ...sites && {
      sites: sites.map((_, at) => ({
        site: at + 1,
        ...measureLatencies(outcome, (index) => findSite(sites, index + 1) === at + 1),
      })),
    },
  };
}

function measureLatencies({ ends, load }: Outcome, isIncluded: (server: number) => boolean): ServerFigures {
  const all = ends.flatMap(({ serverSamples }) => serverSamples).filter(({ server }) => isIncluded(server));
  const measure = (samples: typeof all) => {
    const tally = new Tally();
    for (const each of samples) tally.add(each);
    return mapFigures(serverFigures, ({ measure }) => measure(tally));
  };
  // A lock, a watch or a new session is neither a read nor a write.
  const requests = mustRunAlone(load.mix[0].operation) ? [] : all;
  return {
    ...measure(all),
    reads: measure(requests.filter(({ isWrite }) => !isWrite)),
    writes: measure(requests.filter(({ isWrite }) => isWrite)),
  };
}

/** Requests whose latencies a report shows together. */
export interface RequestKind {
  readonly plural: string;
  /** Its field in {@link ServerFigures}; undefined for all requests. */
  readonly field?: "reads" | "writes";
}

/** @returns Reads and writes, as far as the mix has them, or else its one operation. */
export function listRequestKinds(mix: Readonly<Record<string, number>>): RequestKind[] {
  const operations = Object.keys(mix);
  if (mustRunAlone(operations[0])) return [{ plural: getOperation(operations[0]).plural }];
  return (["reads", "writes"] as const)
    .filter((field) => operations.some((operation) => isWrite(operation) === (field === "writes")))
    .map((field) => ({ plural: field, field }));
}

/** @returns Null without samples. */
export function readLatencyMs(
  figures: ServerFigures | undefined,
  { field }: RequestKind,
  name: typeof serverFigures[number]["name"] = "p50Ms",
): number | null {
  return (field === undefined ? figures : figures?.[field])?.[name] ?? null;
}
