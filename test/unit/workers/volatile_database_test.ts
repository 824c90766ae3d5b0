import { expect, test } from "bun:test";
import { memoryBudget } from "../../../src/base/memory_budget.ts";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { VolatileDatabase } from "../../../src/workers/volatile_database.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { load } from "../../kit/config/load_config.ts";
import { stillClock } from "../../kit/memory/manual_clock.ts";
import { dirs } from "../../kit/storage/log_files.ts";
import { makeTree } from "../../kit/storage/txns.ts";
import { fill, finish, RecordedUser } from "../../kit/storage/databases.ts";

test("a worker's database keeps epochs in memory, knows when it needs a snapshot, and never touches its disk", () => {
  const disk = new MemoryDisk(1);
  const tree = makeTree();
  const database = new VolatileDatabase({
    budget: memoryBudget(),
    config: load({ cfg: "dataDir=/data" }).config,
    disk,
    dirs,
    tree,
    logger: silentLogger,
    clock: stillClock,
    random: seededRandom(1),
    metrics: new ServerMetrics(),
    trace: undefined,
    packerFor: () => null,
  }, new RecordedUser());
  expect(database.needsTree).toBe(true);
  database.saveEpochLater("acceptedEpoch", 7);
  database.saveEpochLater("currentEpoch", 6);
  expect([database.acceptedEpoch, database.currentEpoch]).toEqual([7, 6]);
  database.beginReceiving();
  expect(database.receiveTree()).toBeNull();
  fill(tree, [1, 2]);
  database.replaceWithLeaderTree(null, (error) => expect(error).toBeNull());
  expect(database.needsTree).toBe(false);
  // A second tree is on its way when the link breaks.
  database.beginReceiving();
  database.reload();
  expect(database.needsTree).toBe(true);
  database.replaceWithLeaderTree(null, (error) => expect(error).toBeNull());
  expect(finish<boolean>(disk, (done) => database.truncate(1, undefined, done))).toBe(false);
  expect(database.needsTree).toBe(true);
  expect(database.openCatchUpLog()).toBeNull();
  database.log.onTurnEnd();
  database.log.flush();
  database.close(() => {});
  expect(disk.calls).toBe(0);
});
