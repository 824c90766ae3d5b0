import { createLoad } from "./load/choose_load.ts";
import type { Worker } from "./load/load.ts";
import { type BenchPlan, dividePlan } from "./load/plan.ts";
import { RemoteLoad } from "./load/remote_load.ts";
import type { Tick } from "./load/tick.ts";
import { findLocalProcesses, watchCpu } from "./machine.ts";
import { type Interval, Outcome } from "./outcome.ts";
import { RefreshTimes } from "./refresh_times.ts";
import { ServerMemory } from "./server_memory.ts";

export interface RoundOptions {
  /** Ends the run early. The outcome covers the time until then. */
  readonly signal: AbortSignal;
  /** Processes of the servers on this machine; null if they are not known. */
  readonly pids: readonly number[] | null;
  /** Called when all sessions are open and the warm-up starts. */
  onStart?(): void;
  onInterval(interval: Interval): void;
}

/**
 * Runs a plan once. The znodes it needs exist.
 *
 * @throws {Error} Sessions cannot be opened, or their caches cannot be filled.
 */
export async function runRound(plan: BenchPlan, options: RoundOptions): Promise<Outcome> {
  const { signal, pids, onStart, onInterval } = options;
  const findProcesses = () =>
    Promise.all(plan.servers.map(async (server) => pids?.length && await findLocalProcesses([server]) || []));
  using memory = new ServerMemory(await findProcesses());
  const shares = dividePlan(plan);
  const workers: Worker[] = plan.workers === 1
    ? [createLoad(plan, shares[0], () => {})]
    : linkWorkers(shares.map((share) => new RemoteLoad(plan, share)));
  const stop = () => workers.forEach((worker) => worker.stop());
  signal.addEventListener("abort", stop);
  const outcome = new Outcome(plan);
  const refreshTimes = new RefreshTimes();
  // Only a run with faults keeps a ledger. Its CPU use is sampled each interval, as a fault may replace a
  // server's process.
  const hasFaults = plan.keepsLedger;
  let cpuUse: ReturnType<typeof watchCpu> | undefined;
  // An interval is complete once each worker has reported it, or has ended.
  const queues = workers.map(() => ({ ticks: [] as Tick[], hasEnded: false }));
  const passOn = () => {
    while (queues.every(({ ticks, hasEnded }) => hasEnded || ticks.length > 0)) {
      const ticks = queues.flatMap((queue) => queue.ticks.shift() ?? []);
      if (ticks.length === 0) return;
      if (hasFaults) cpuUse?.();
      refreshTimes.add(ticks.flatMap(({ cacheRecords }) => cacheRecords ?? []));
      onInterval(outcome.add(ticks));
    }
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    signal.throwIfAborted();
    await Promise.all(workers.map((worker) => worker.connect()));
    onStart?.();
    timer = setTimeout(() => cpuUse = watchCpu(pids), plan.warmUpMs);
    outcome.ends = await Promise.all(queues.map(async (queue, index) => {
      const end = await workers[index].run((tick) => {
        queue.ticks.push(tick);
        passOn();
      });
      queue.hasEnded = true;
      passOn();
      return end;
    }));
    const restarted = hasFaults ? await findProcesses() : [];
    outcome.cpu = cpuUse?.(restarted.flat()) ?? null;
    outcome.peakMemoryBytes = memory.readPeaks(restarted);
    if (plan.watches > 0) {
      const checks = signal.aborted ? [] : await Promise.all(workers.map((worker) => worker.checkCaches!()));
      refreshTimes.add(checks.map(({ records }) => records));
      outcome.addCaches(refreshTimes.finish(), signal.aborted ? null : checks);
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    clearTimeout(timer);
    outcome.isStopped = signal.aborted;
    signal.removeEventListener("abort", stop);
    stop();
    await Promise.all(workers.map((worker) => worker.close()));
  }
  return outcome;
}

/**
 * Routes messages between workers: from the first to all others, and from each of the others to the first.
 */
function linkWorkers(loads: RemoteLoad[]): RemoteLoad[] {
  const [first, ...others] = loads;
  first.onCue = (cue) => {
    for (const other of others) other.onPeerCue(cue);
  };
  for (const other of others) other.onCue = (cue) => first.onPeerCue(cue);
  return loads;
}
