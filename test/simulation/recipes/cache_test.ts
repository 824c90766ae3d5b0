/** Caches beside the tree that the servers have, while it changes and connections and sessions end. */
import { expect, test } from "bun:test";
import { ConnectionLossError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { Cache } from "../../../src/recipes/cache.ts";
import { Chance } from "../../kit/memory/chance.ts";
import type { Actor, Task } from "./actor.ts";
import { read, textOf } from "./cache_play.ts";
import { RecipeStage, sessionTimeoutMs } from "./lock_stage.ts";

const root = "/tree";
const names = ["a", "b", "c"];

/** Changes znodes of a tree with three levels, as fast as the server answers. */
async function change(zk: ZooKeeper, chance: Chance, count: number): Promise<void> {
  for (; count > 0; count--) {
    const path = [root, ...Array.from({ length: chance.whole(0, 3) }, () => chance.pick(names))].join("/");
    const ops = [
      () => zk.create(path, String(count)),
      () => zk.create(path, String(count)),
      () => zk.setData(path, String(count)),
      () => zk.delete(path),
    ];
    await chance.pick<() => Promise<unknown>>(ops)().catch(() => {});
  }
}

/** A copy that only the changes of a cache keep up to date. */
class Replica {
  readonly nodes = new Map<string, string>();
  readonly following: Promise<void>;

  constructor(cache: Cache) {
    for (const path of cache.paths()) this.nodes.set(path, cache.get(path)!.text);
    this.following = this.#follow(cache);
  }

  async #follow(cache: Cache): Promise<void> {
    for await (const { path, node, before } of cache.changes()) {
      expect(this.nodes.get(path)).toBe(before?.text);
      if (node === null) this.nodes.delete(path);
      else this.nodes.set(path, node.text);
    }
  }
}

async function synced(cache: Cache): Promise<void> {
  try {
    await cache.sync();
  } catch (error) {
    if (!(error instanceof ConnectionLossError)) throw error;
    await synced(cache);
  }
}

/** Plays with one seed. `disturb` breaks the reader's connection or session, and mends it. */
function play(seed: number, disturb: (stage: RecipeStage, reader: Actor, chance: Chance) => void): void {
  const chance = new Chance(seed);
  const stage = new RecipeStage({ seed });
  const [writer, reader] = [stage.actor(), stage.actor()];
  const sessions = reader.openSessions();
  let opening: Task<readonly [Cache, Replica]> | null = null;
  for (let phase = 0; phase < 5; phase++) {
    const writing = writer.do((zk) => Promise.all(names.map(() => change(zk, chance, 50))));
    stage.pass(chance.between(0, 10));
    const fresh = writer.do((zk) => Cache.open(zk, root));
    opening ??= reader.do(async () => {
      const cache = await Cache.open(sessions, root);
      return [cache, new Replica(cache)] as const;
    });
    if (phase > 0 || chance.happens(0.5)) disturb(stage, reader, chance);
    stage.result(writing);
    const [cache, replica] = stage.result(opening);
    stage.result(reader.do(() => synced(cache)));
    expect(cache.isCurrent).toBe(true);
    const tree = stage.result(writer.do((zk) => read(zk, root)));
    expect(textOf(cache)).toBe(tree);
    stage.result(writer.do(() => fresh.result.sync()));
    expect(textOf(fresh.result)).toBe(tree);
    stage.result(writer.do(() => fresh.result.close()));
    stage.pass(1);
    expect([...replica.nodes].sort()).toEqual(
      cache.paths().map((path) => [path, cache.get(path)!.text] as [string, string]),
    );
  }
  const [cache, { following }] = opening!.result;
  stage.result(reader.do(() => cache.close()));
  stage.result(reader.do(() => following));
}

test("a cache is equal to the tree, though znodes appear while it opens and reconnects", () => {
  for (let seed = 1; seed <= 6; seed++) {
    play(seed, (stage, reader, chance) => {
      if (chance.happens(0.5)) return reader.loseAnswers();
      reader.cut();
      stage.pass(chance.between(0, 2 * sessionTimeoutMs / 3));
      reader.heal();
    });
  }
});

test("a cache on Sessions is equal to the tree after its session has expired, too", () => {
  for (let seed = 1; seed <= 2; seed++) {
    play(seed, (stage, reader) => {
      const { zk } = reader;
      reader.cut();
      stage.until("the end of the session", () => zk.state === "expired" || zk.sessionId === 0n);
      reader.heal();
    });
  }
});

test("a cache that was being opened when the connection broke is there after the reconnect", () => {
  const stage = new RecipeStage();
  const [one, two] = [stage.actor(), stage.actor()];
  stage.result(two.do((zk) => zk.create("/c", "1")));
  one.cut();
  const opening = one.do((zk) => Cache.open(zk, "/c"));
  stage.until("the loss", () => one.zk.state === "disconnected");
  one.heal();
  expect(textOf(stage.result(opening))).toBe("/c=1[]");
});
