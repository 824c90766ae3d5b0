/**
 * Zoon's locks, Curator 5.9 and kazoo 2.11 compete for one path: each gets the lock, and never two at once.
 */
import { expect, test } from "bun:test";
import { connect } from "../../mod.ts";
import { Mutex } from "../../src/recipes/mutex.ts";
import { ReadWriteLock } from "../../src/recipes/read_write_lock.ts";
import { Semaphore } from "../../src/recipes/semaphore.ts";
import type { Lockable } from "../../src/recipes/lock.ts";
import type { ZooKeeper } from "../../src/client/zookeeper.ts";
import { startProcess } from "../kit/processes/process.ts";
import { untilMaxMs } from "../kit/wait.ts";
import { javaProgram, pythonProgram } from "./client_programs.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";
import { startTarget } from "./target.ts";

/** Zoon takes the lock at least this often. It goes on until each other program has printed "enough". */
const turnsMin = 100;

function curator(kind: string, path: string): string[] {
  return [...javaProgram("LockContender", ensureCurator59()), kind, path];
}

function kazoo(kind: string, path: string): string[] {
  return [...pythonProgram("lock_contender.py"), kind, path];
}

/** Lets Zoon and programs compete. Each holder creates /in for a moment, which fails if there are two. */
async function expectTurns(
  lockOf: (zk: ZooKeeper) => Pick<Lockable, "run">,
  programs: readonly string[][],
): Promise<void> {
  const options = { env: { PYTHONPATH: ensureKazoo211() }, keepsInputOpen: true };
  await using server = await startTarget();
  await using zk = await connect(server.address);
  const rivals = programs.map((program) => startProcess([...program, server.address], options));
  const hold = async () => {
    await zk.create("/in", null, { mode: "ephemeral" });
    await Bun.sleep(2);
    await zk.delete("/in");
  };
  let haveHadEnough = false;
  const takeTurns = async () => {
    for (let turn = 0; turn < turnsMin || !haveHadEnough; turn++) {
      await lockOf(zk).run(hold, { timeoutMs: untilMaxMs });
    }
  };
  const enough = Promise.all(rivals.map((rival) => rival.printed("enough")));
  await Promise.all([takeTurns(), enough.finally(() => haveHadEnough = true)]);
  for (const rival of rivals) rival.child.stdin!.end("\n");
  for (const rival of rivals) {
    const { out, err } = await rival.ended;
    expect(out, err).toBe("enough\n0 overlaps\n");
  }
}

test("Zoon, Curator and kazoo hold a mutex one after the other", async () => {
  const path = "/locks/all";
  await expectTurns((zk) => new Mutex(zk, path), [curator("mutex", path), kazoo("curator", path)]);
});

test("Zoon and unchanged kazoo hold a mutex one after the other", async () => {
  const path = "/locks/kazoo";
  await expectTurns((zk) => new Mutex(zk, path, { layout: "kazoo" }), [kazoo("stock", path)]);
});

test("Zoon and Curator hold a write lock one after the other", async () => {
  const path = "/locks/write";
  await expectTurns((zk) => new ReadWriteLock(zk, path).write, [curator("write", path)]);
});

test("a write lock that becomes a read lock keeps Curator's writers out", async () => {
  const path = "/locks/downgrade";
  const lockOf = (zk: ZooKeeper): Pick<Lockable, "run"> => {
    const lock = new ReadWriteLock(zk, path);
    return {
      async run(work, options) {
        const written = await lock.write.acquire(options);
        await using reading = await lock.downgrade(written);
        return await work(reading);
      },
    };
  };
  await expectTurns(lockOf, [curator("write", path)]);
});

test("Zoon and Curator hold a semaphore of one permit one after the other", async () => {
  const path = "/locks/semaphore";
  await expectTurns((zk) => new Semaphore(zk, path, 1), [curator("semaphore", path)]);
});
