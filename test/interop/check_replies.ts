/** Compares the trees of an ensemble with the replies that its clients got, while no request is in flight. */
import { until, untilMaxMs } from "../kit/wait.ts";
import { unlessLost } from "../wire/connection.ts";
import { differences, dumpsOf } from "./ensemble_checks.ts";
import type { Ensemble } from "../kit/processes/ensemble.ts";
import { brokenPromises, type StockLoad } from "./stock_load.ts";
import type { TreeDump } from "./tree_dump.ts";

/**
 * Compares all trees with each other, and one with the acknowledged writes of the load. Then the load
 * continues.
 *
 * @returns What is wrong, in words.
 */
export async function checkReplies(ensemble: Ensemble, load: StockLoad): Promise<string[]> {
  await load.pause();
  const dumps = await until("the trees to be read", () => readTrees(ensemble), 3 * untilMaxMs);
  const [[, tree]] = dumps;
  const broken = [...differences(dumps), ...brokenPromises(load.lines(), tree)];
  load.resume();
  return broken;
}

/** @returns undefined when an election closed a session meanwhile. */
async function readTrees(ensemble: Ensemble): Promise<Map<number, TreeDump> | undefined> {
  await ensemble.settled();
  return unlessLost(dumpsOf(ensemble));
}
