/**
 * Zoon's locks, Curator 5.9 and kazoo 2.11 compete for one path: each gets the lock, and never two at once.
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { connect, NodeExistsError } from "../../mod.ts";
import { Mutex } from "../../src/recipes/mutex.ts";
import { ReadWriteLock } from "../../src/recipes/read_write_lock.ts";
import { Semaphore } from "../../src/recipes/semaphore.ts";
import type { Lockable } from "../../src/recipes/lock.ts";
import type { ZooKeeper } from "../../src/client/zookeeper.ts";
import { javaProgram, type Program, runProgram } from "./client_programs.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";
import { startTarget } from "./target.ts";

/** How often Zoon takes the lock in a round, once all compete. */
const turns = 100;

const contender = javaProgram("LockContender", ensureCurator59());
const kazooPath = ensureKazoo211();

function curator(kind: string, path: string): Program {
  return { ...contender, args: [...contender.args, kind, path] };
}

function kazoo(kind: string, path: string): Program {
  return { command: "python3", args: [join(import.meta.dir, "python/lock_contender.py"), kind, path] };
}

/** Lets programs and Zoon contend. @returns Per contender `[holds, overlaps]`, Zoon's first. */
async function contend(
  lockOf: (zk: ZooKeeper) => Pick<Lockable, "run">,
  programs: Program[],
): Promise<number[][]> {
  const server = await startTarget();
  const zk = await connect(server.address);
  try {
    let readyCount = 0;
    const { promise: round, resolve: begin } = Promise.withResolvers<void>();
    const { promise: over, resolve: end } = Promise.withResolvers<void>();
    const outputs = programs.map((program) => {
      let isReady = false;
      return runProgram(program, [server.address], {
        env: { PYTHONPATH: kazooPath },
        limitMs: 60_000,
        inputEnd: over,
        onOutput: (stdout) => {
          if (isReady || !stdout.includes("ready")) return;
          isReady = true;
          if (++readyCount === programs.length) begin();
        },
      });
    });
    await round;
    const own = [0, 0];
    for (let turn = 0; turn < turns; turn++) {
      await lockOf(zk).run(async () => {
        try {
          await zk.create("/in", null, { mode: "ephemeral" });
          await new Promise((resolve) => setTimeout(resolve, 2));
          await zk.delete("/in");
          own[0]++;
        } catch (error) {
          if (!(error instanceof NodeExistsError)) throw error;
          own[1]++;
        }
      }, { timeoutMs: 30_000 });
    }
    end();
    const ends = await Promise.all(outputs);
    return [
      own,
      ...ends.map(({ stdout, stderr }) => {
        const counts = /^(\d+) (\d+)$/m.exec(stdout);
        if (counts === null) throw new Error(`a contender failed:\n${stdout}${stderr}`);
        return [Number(counts[1]), Number(counts[2])];
      }),
    ];
  } finally {
    await zk.close();
    await server.stop();
  }
}

/** Every program had the lock several times, and never two at once. */
function expectTurns(counts: number[][]): void {
  for (const [holds] of counts) expect(holds).toBeGreaterThan(turns / 10);
  expect(counts.map(([, overlaps]) => overlaps)).toEqual(counts.map(() => 0));
}

test("Zoon, Curator and kazoo hold a mutex one after the other", async () => {
  const path = "/locks/all";
  expectTurns(await contend((zk) => new Mutex(zk, path), [curator("mutex", path), kazoo("curator", path)]));
});

test("Zoon and unchanged kazoo hold a mutex one after the other", async () => {
  const path = "/locks/kazoo";
  expectTurns(await contend((zk) => new Mutex(zk, path, { layout: "kazoo" }), [kazoo("stock", path)]));
});

test("Zoon and Curator hold a write lock one after the other", async () => {
  const path = "/locks/write";
  expectTurns(await contend((zk) => new ReadWriteLock(zk, path).write, [curator("write", path)]));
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
  expectTurns(await contend(lockOf, [curator("write", path)]));
});

test("Zoon and Curator hold a semaphore of one permit one after the other", async () => {
  const path = "/locks/semaphore";
  expectTurns(await contend((zk) => new Semaphore(zk, path, 1), [curator("semaphore", path)]));
});
