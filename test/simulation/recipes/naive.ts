/** Locks with common mistakes, to test that the checkers find them. */
import { environmentOf } from "../../../src/client/internals.ts";
import {
  BadVersionError,
  ConnectionLossError,
  NodeExistsError,
  ZkError,
} from "../../../src/client/errors.ts";
import type { Created } from "../../../src/client/types.ts";
import type { Transaction, ZooKeeper } from "../../../src/client/zookeeper.ts";
import type { WaitOptions } from "../../../src/recipes/_deadline.ts";
import type { Lock } from "../../../src/recipes/lock.ts";
import { Mutex } from "../../../src/recipes/mutex.ts";
import { Counter } from "../../../src/recipes/counter.ts";
import { counterPath, CounterPlay } from "./count_play.ts";
import type { Play } from "./chaos.ts";
import { type Acquires, lockPath, LockPlay } from "./lock_play.ts";

/** A correct lock that never tells its holder of a loss: the holder trusts `isHeld`. */
class Believed implements Acquires {
  readonly #zk: ZooKeeper;
  readonly #isHeld: (zk: ZooKeeper) => boolean;

  constructor(zk: ZooKeeper, isHeld: (zk: ZooKeeper) => boolean) {
    this.#zk = zk;
    this.#isHeld = isHeld;
  }

  async acquire(options?: WaitOptions): Promise<Lock> {
    const lock = await new Mutex(this.#zk, lockPath).acquire(options);
    return new BelievedLock(
      lock.path,
      lock.token,
      () => this.#isHeld(this.#zk),
      this.#zk,
      () => lock.release(),
    );
  }
}

/** Creates a znode, again if there is no reply, and checks every few ms whether it is the first. */
class Repeating implements Acquires {
  readonly #zk: ZooKeeper;

  constructor(zk: ZooKeeper) {
    this.#zk = zk;
  }

  async acquire(): Promise<Lock> {
    const zk = this.#zk;
    for (const path of ["/locks", lockPath]) await insist(() => zk.create(path)).catch(ignoreExisting);
    const { path, stat }: Created = await insist(() =>
      zk.create(`${lockPath}/lock-`, null, { mode: "ephemeral", sequential: true })
    );
    for (;;) {
      const { children } = await insist(() => zk.getChildren(lockPath));
      if (`${lockPath}/${children.sort()[0]}` === path) break;
      await new Promise<void>((resolve) => environmentOf(zk).clock.setTimer(20, resolve));
    }
    const release = () => insist(() => zk.delete(path)).catch(() => {});
    // Apart from the repeated create it is careful: it counts on half of the session timeout only.
    const { clock } = environmentOf(zk);
    const isHeld = () => clock.monotonicMs() < zk.leaseEndMs - zk.sessionTimeoutMs / 2;
    return new BelievedLock(path, stat.czxid, isHeld, zk, release);
  }
}

/** Adds 1, again if there is no reply. */
async function addNaively(zk: ZooKeeper): Promise<void> {
  const node = await insist(() => zk.getData(counterPath)).catch(() => null);
  if (node === null) return void await new Counter(zk, counterPath).add();
  await insist(async () => {
    const { text, stat } = await zk.getData(counterPath);
    await zk.setData(counterPath, String(Number(text) + 1), stat.version);
  });
}

/** Repeats a request until there is a reply, though an earlier one may have been done. */
async function insist<T>(request: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof ConnectionLossError || error instanceof BadVersionError)) throw error;
    }
  }
}

class BelievedLock implements Lock {
  readonly path: string;
  readonly token: number;
  readonly #isHeld: () => boolean;
  readonly #zk: ZooKeeper;
  readonly #release: () => Promise<void>;
  readonly signal: AbortSignal = new AbortController().signal;

  constructor(
    path: string,
    token: number,
    isHeld: () => boolean,
    zk: ZooKeeper,
    release: () => Promise<void>,
  ) {
    this.path = path;
    this.token = token;
    this.#isHeld = isHeld;
    this.#zk = zk;
    this.#release = release;
  }

  get held(): boolean {
    return this.#isHeld();
  }

  multi(): Transaction {
    return this.#zk.multi();
  }

  release(): Promise<void> {
    return this.#release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}

function ignoreExisting(error: ZkError): void {
  if (!(error instanceof NodeExistsError)) throw error;
}

function naive(make: (zk: ZooKeeper) => Acquires): () => Play {
  const options = { judgesSignal: false, longHolds: 0.5 };
  return () => new LockPlay((zk) => ({ claim: "exclusive", lock: make(zk) }), options);
}

/** Naive plays, the property that each breaks, and the first seed to try. */
export const naivePlays: Readonly<
  Record<string, { readonly make: () => Play; readonly breaks: string; readonly seed: number }>
> = {
  "believes-its-flag": {
    make: naive((zk) => new Believed(zk, () => true)),
    breaks: "Exclusion",
    seed: 12,
  },
  "believes-until-expired": {
    make: naive((zk) => new Believed(zk, ({ state }) => state !== "expired")),
    breaks: "Exclusion",
    seed: 315,
  },
  "adds-again-without-an-answer": { make: () => new CounterPlay(addNaively), breaks: "Counts", seed: 14 },
  "repeats-lost-creates": { make: naive((zk) => new Repeating(zk)), breaks: "Progress", seed: 155 },
};
