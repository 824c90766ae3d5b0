import { ConnectionLossError, SessionExpiredError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { Counter } from "../../../src/recipes/counter.ts";
import { Queue } from "../../../src/recipes/queue.ts";
import { NotHeldError, WaitTimeoutError } from "../../../src/recipes/errors.ts";
import type { Actor } from "./actor.ts";
import type { ChaosWorld, Play } from "./chaos.ts";

/** True for errors of a lost session or a time limit. */
function isBroken(error: unknown): boolean {
  return error instanceof ConnectionLossError || error instanceof SessionExpiredError ||
    error instanceof WaitTimeoutError;
}

/** Opens another session if the last one has ended. */
function renew(actor: Actor): void {
  if (actor.zk.state === "expired" || actor.zk.state === "closed") actor.reconnect();
}

/**
 * Actors add 1 to one counter. Counts: each addition that was acknowledged is in the sum once, any other at
 * most once.
 */
export class CounterPlay implements Play {
  readonly #add: (zk: ZooKeeper) => Promise<unknown>;
  #certain = 0;
  #uncertain = 0;

  constructor(add: (zk: ZooKeeper) => Promise<unknown>) {
    this.#add = add;
  }

  async act(actor: Actor, world: ChaosWorld): Promise<void> {
    while (!world.isOver) {
      await actor.pause(world.chance.exponential(20));
      renew(actor);
      try {
        await this.#add(actor.zk);
        this.#certain++;
      } catch (error) {
        if (!isBroken(error)) throw error;
        this.#uncertain++;
      }
    }
    await actor.zk.close();
  }

  async judge(actor: Actor, world: ChaosWorld): Promise<void> {
    await actor.zk.sync();
    const sum = await new Counter(actor.zk, counterPath).get();
    if (sum >= this.#certain && sum <= this.#certain + this.#uncertain) return;
    world.report("Counts", `${sum} after ${this.#certain} additions and ${this.#uncertain} of unknown fate`);
  }
}

/** Where the counter of a {@linkcode CounterPlay} is. */
export const counterPath = "/counters/one";

/**
 * Some actors put items in, others take them, and give some back. Items: each that was acknowledged is done
 * in the end, and none comes back once it is done.
 */
export class QueuePlay implements Play {
  readonly #put: (zk: ZooKeeper, text: string) => Promise<unknown>;
  readonly #certain = new Set<string>();
  readonly #done = new Set<string>();
  readonly #maybeDone = new Set<string>();
  #count = 0;

  constructor(put: (zk: ZooKeeper, text: string) => Promise<unknown>) {
    this.#put = put;
  }

  async act(actor: Actor, world: ChaosWorld): Promise<void> {
    const puts = world.actors.indexOf(actor) % 2 === 0;
    while (!world.isOver) {
      await actor.pause(world.chance.exponential(puts ? 60 : 20));
      renew(actor);
      try {
        if (puts) await this.#putOne(actor);
        else await this.#takeOne(actor, world, 200);
      } catch (error) {
        if (!isBroken(error)) throw error;
      }
    }
    await actor.zk.close();
  }

  async judge(actor: Actor, world: ChaosWorld): Promise<void> {
    // Claims of abandoned sessions end with them.
    await actor.pause(60_000);
    while (await new Queue(actor.zk, queuePath).size() > 0) await this.#takeOne(actor, world, 10_000);
    const lost = [...this.#certain].filter((text) => !this.#done.has(text) && !this.#maybeDone.has(text));
    if (lost.length > 0) world.report("Items", `${lost.join()} were never done`);
  }

  async #putOne(actor: Actor): Promise<void> {
    const text = `item ${++this.#count}`;
    await this.#put(actor.zk, text);
    this.#certain.add(text);
  }

  async #takeOne(actor: Actor, world: ChaosWorld, timeoutMs: number): Promise<void> {
    const item = await new Queue(actor.zk, queuePath).take({ timeoutMs });
    if (this.#done.has(item.text)) world.report("Items", `${item.text} comes back, and was done`);
    await actor.pause(world.chance.exponential(10));
    if (!world.isOver && world.chance.happens(0.2)) return void item.release();
    try {
      await item.done();
      this.#done.add(item.text);
    } catch (error) {
      if (error instanceof NotHeldError) return;
      this.#maybeDone.add(item.text);
      throw error;
    }
  }
}

/** Where the queue of a {@linkcode QueuePlay} is. */
export const queuePath = "/queues/one";
