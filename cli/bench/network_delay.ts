/** Refuses a `--network-delay` that this machine cannot keep, or that the servers cannot bear. */
import { timeouts } from "../../src/base/timeouts.ts";
import { sleepExactly } from "../../src/io/faults/delay_line.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { localSettings } from "../lib/local_ensemble/server_zoo_cfg.ts";
import { type EnsemblePlan, readSettings } from "./load/plan.ts";

/** A round trip may be too long by this share, or by this time if that is more. */
const tolerance = { share: 0.1, ms: 0.5 };
/** An answer takes a round trip and an fsync, so a time limit must allow for this many round trips. */
const roundTripsPerLimit = 2;

/** A leader does not hand over to a follower whose acks lag by more. The rest is for its fsync. */
const siteDelayMaxMs = timeouts.handOver.lagMs - 50;

/** @throws {CliError} If the sites are too far apart to move the leader between them. */
export function checkLeaderCanMove({ sites, networkDelayMs = 0 }: EnsemblePlan): void {
  if (sites === undefined || networkDelayMs <= siteDelayMaxMs) return;
  throw wrongUsage(
    `With --network-delay ${networkDelayMs}ms the leader may not hand over to the first site. ` +
      `Use at most ${siteDelayMaxMs}ms between sites`,
  );
}

/** @throws {CliError} If `syncLimit` or `initLimit` is too short for the delay. */
export function checkQuorumHolds({ networkDelayMs = 0, set }: EnsemblePlan): void {
  const settings = new Map([...localSettings, ...readSettings(set)]);
  for (const key of ["syncLimit", "initLimit"]) {
    const limitMs = Number(settings.get("tickTime")) * Number(settings.get(key));
    const neededMs = roundTripsPerLimit * networkDelayMs;
    // The servers themselves refuse a value that is no positive number.
    if (!(limitMs > 0 && limitMs < neededMs)) continue;
    throw wrongUsage(
      `With --network-delay ${networkDelayMs}ms the servers cannot be sure of a quorum: tickTime × ${key} is ` +
        `${limitMs} ms. Raise it to ${neededMs} ms with --set, or use a shorter delay`,
    );
  }
}

/**
 * @param sleep Waits as the servers do.
 * @throws {CliError} If the timers of this machine are too coarse for the delay.
 */
export async function checkTimers(delayMs: number, sleep = sleepExactly): Promise<void> {
  using _keepsProcessAlive = setInterval(() => {}, 60_000);
  const askedMs = 0.5;
  // This wait ends at a tick of a coarse timer, so that no later one ends early by chance.
  await sleep(askedMs);
  // The shortest wait shows the timer. The others also show what else the machine does.
  let lateMs = Infinity;
  for (let tries = 0; tries < 20; tries++) {
    const beganMs = performance.now();
    await sleep(askedMs);
    lateMs = Math.min(lateMs, performance.now() - beganMs - askedMs);
    if (2 * lateMs <= Math.max(tolerance.ms, tolerance.share * delayMs)) return;
  }
  const leastMs = Math.ceil(2 * lateMs / tolerance.share);
  throw wrongUsage(
    `This machine cannot keep --network-delay ${delayMs}ms: its timers are ${lateMs.toFixed(1)} ms late. ` +
      `Use at least ${leastMs}ms`,
  );
}
