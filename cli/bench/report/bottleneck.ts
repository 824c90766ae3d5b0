/**
 * Says what limited a run, if the figures show it: a CPU quota, the generator, a server's main thread, shared
 * cores or the disk.
 */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import type { Side } from "../comparison.ts";
import { pluralizeOperations } from "../goal.ts";
import { workersMax } from "../load/layout.ts";
import { causesFsyncs, isLock } from "../load/operations.ts";
import { saturatedShare } from "../result.ts";
import { describeThrottling, formatQuota, nameUsableCores } from "./cores.ts";
import { joinWords, nameProduct } from "./names.ts";
import { formatMilliseconds } from "./numbers.ts";

/** A write is disk-bound if it takes little more than two fsyncs: the one in progress, and its own. */
const fsyncsPerWriteMax = 3;

interface Bottleneck {
  /** A sentence that names the bottleneck. It is the same for all variants that share the bottleneck. */
  readonly claim: string;
  readonly evidence: string;
  readonly advice: string;
}

/** @returns A sentence for each bottleneck, with its advice; "" if the bench cannot tell. */
export function describeBottlenecks(sides: readonly Side[]): string {
  const found = sides.flatMap((side) => {
    const bottleneck = findBottleneck(side, sides);
    return bottleneck ? { ...bottleneck, name: side.name } : [];
  });
  return [...Map.groupBy(found, ({ claim }) => claim).values()].map((group) => {
    const { claim, evidence, advice, name } = group.at(-1)!;
    const some = group.length < sides.length ? ` with ${joinWords(group.map(({ name }) => name))}` : "";
    const owner = group.some((each) => each.evidence !== evidence) ? `with ${name}, ` : "";
    return `${claim}${some}: ${owner}${evidence}. ${advice}`.trimEnd();
  }).join(" ");
}

function findBottleneck(side: Side, sides: readonly Side[]): Bottleneck | undefined {
  const { generator, cpu } = side.total;
  if (cpu?.quota?.wasLimit) {
    return {
      claim: "The CPU quota limited the run",
      evidence: `it allows ${formatQuota(cpu.quota.cores)}, and ${describeThrottling(cpu.quota.throttled)}`,
      advice: "Raise the CPU limit of this container or service.",
    };
  }
  if (generator?.saturated) {
    return {
      claim: "The bench's load generator limited the run",
      evidence: "it used a whole core",
      advice: adviseOnGenerator(side),
    };
  }
  const { mainThread = 0 } = cpu ?? {};
  if (mainThread >= saturatedShare && nameProduct(side).includes("Zoon")) {
    const percent = Math.min(100, Math.round(100 * mainThread));
    return {
      claim: "One core limited the run",
      evidence: `the main thread of a server used ${percent} % of a core`,
      advice: Object.keys(side.parameters.mix).some(isServedByWorkers)
        ? '"zoon server --workers" spreads reads over more cores.'
        : "More cores will not speed up this load.",
    };
  }
  // If the servers' processes cannot be identified, they count as other work.
  const isShared = cpu?.saturated && cpu.servers !== 0 &&
    cpu.generator + (cpu.servers ?? cpu.others) >= cpu.cores / 2;
  if (!isShared) return findSlowDisk(side, sides);
  const users = cpu.servers === null
    ? "the servers, the bench and any other work"
    : "the servers and the bench";
  const cores = nameUsableCores(cpu) ?? `this machine's ${formatCount(cpu.cores, "core")}`;
  return {
    claim: "Shared cores limited the run",
    evidence: `${users} saturated ${cores}`,
    advice: "Results will differ on dedicated machines.",
  };
}

/** A `sync` is no write, but it goes to the leader like one. */
function isServedByWorkers(operation: string): boolean {
  return !causesFsyncs(operation) && operation !== "sync";
}

/** @returns "" if the run accepts no more workers. */
function adviseOnGenerator({ parameters: { preset, mix, workers, connections }, machine }: Side): string {
  if (preset || Object.keys(mix).some(isLock) || workers >= Math.min(connections, workersMax)) return "";
  const { cores = Infinity, usableCores = cores, quotaCores = cores } = machine ?? {};
  return workers < Math.min(usableCores, quotaCores) ? "Try more --workers." : "Give the bench more cores.";
}

/** @returns The times of a write and of an fsync; undefined unless the disk limited the writes. */
export function measureDiskBoundWrite({ total: { fsyncMs, operations, cpu }, parameters }: Side) {
  const write = operations.find(({ operation }) => causesFsyncs(operation));
  if (!fsyncMs || !write?.p50Ms) return undefined;
  // A lock's latency includes waiting for all other connections, so use the time per hand-over instead.
  const writeMs = isLock(write.operation) ? 1000 / write.opsPerSecond : write.p50Ms;
  // A CPU-starved server also reports slow fsyncs. In that case trust only the delay of `--fsync-delay`.
  const isStarved = cpu?.saturated || cpu?.quota?.wasLimit;
  const diskMs = isStarved ? parameters.ensemble?.fsyncDelayMs ?? 0 : fsyncMs;
  return writeMs > fsyncsPerWriteMax * diskMs || diskMs < (parameters.ensemble?.networkDelayMs ?? 0)
    ? undefined
    : { operation: write.operation, writeMs, fsyncMs, diskMs };
}

function findSlowDisk(side: Side, sides: readonly Side[]): Bottleneck | undefined {
  const write = measureDiskBoundWrite(side);
  if (write === undefined) return undefined;
  const { fsyncMs, writeMs } = write;
  const writes = pluralizeOperations([write.operation]);
  const isTopic = sides.some(({ parameters: { ensemble } }) =>
    ensemble?.fsyncDelayMs || ensemble?.set.some((setting) => setting.startsWith("forceSync"))
  );
  const { ensemble, preset } = sides[0].parameters;
  const remedy = ensemble && !preset ? "add --set forceSync=no" : "set forceSync=no on test servers";
  return {
    claim: `The disk limited the ${writes}`,
    evidence: `fsyncs took ${formatMilliseconds(fsyncMs)} ms, ` +
      `and ${writes} ${formatMilliseconds(writeMs)} ms`,
    advice: isTopic ? "" : `To measure without fsyncs, ${remedy}.`,
  };
}
