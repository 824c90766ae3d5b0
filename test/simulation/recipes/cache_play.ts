import { ClientClosedError, ZkError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { Cache } from "../../../src/recipes/cache.ts";
import type { Actor } from "./actor.ts";
import type { ChaosWorld, Play } from "./chaos.ts";

const root = "/cached";

/**
 * One actor changes a subtree, the others keep it in memory. Cache: when all is quiet, each of them holds
 * what the servers hold, and says that it is current.
 */
export class CachePlay implements Play {
  #isQuiet = false;

  async act(actor: Actor, world: ChaosWorld): Promise<void> {
    if (actor === world.actors[0]) await this.#change(actor, world);
    else await this.#follow(actor, world);
    await actor.zk.close();
  }

  async #change(actor: Actor, world: ChaosWorld): Promise<void> {
    const { chance } = world;
    const paths = [
      root,
      ...["a", "b"].flatMap((name) => [name, `${name}/x`, `${name}/y`]).map((path) => `${root}/${path}`),
    ];
    for (let count = 0; !world.isOver || count % 20 !== 0; count++) {
      await actor.pause(chance.exponential(20));
      if (actor.zk.state === "expired") actor.reconnect();
      const path = chance.pick(paths);
      const change = chance.pick([
        () => actor.zk.create(path, String(count)),
        () => actor.zk.create(path, String(count)),
        () => actor.zk.setData(path, String(count)),
        () => actor.zk.delete(path),
      ]);
      await change().catch(ignoreAnswer);
    }
    this.#isQuiet = true;
  }

  async #follow(actor: Actor, world: ChaosWorld): Promise<void> {
    let cache: Cache | null = null;
    while (!this.#isQuiet) {
      await actor.pause(world.chance.exponential(100));
      if (isExpired(actor)) {
        actor.reconnect();
        cache = null;
      }
      cache ??= await Cache.open(actor.zk, root).catch((error) => ignoreAnswer(error) ?? null);
    }
    if (isExpired(actor)) return;
    while (cache !== null && !isExpired(actor)) {
      if (await cache.sync().then(() => true, ignoreAnswer) === true) break;
    }
    if (cache === null || isExpired(actor)) return;
    const [held, expected] = [textOf(cache), await read(actor.zk, root)];
    if (held !== expected) world.report("Cache", `${actor.name} holds ${held} and not ${expected}`);
    if (!cache.isCurrent) world.report("Cache", `${actor.name} does not come to rest`);
  }
}

function isExpired({ zk }: Actor): boolean {
  return zk.state === "expired";
}

/** Each znode with its data and its children. */
export function textOf(cache: Cache): string {
  return cache.paths().map((path) => `${path}=${cache.get(path)?.text}[${cache.children(path)}]`)
    .sort().join(" ");
}

/** @returns What {@linkcode textOf} gives for a cache that is whole. */
export async function read(zk: ZooKeeper, path: string): Promise<string> {
  const found: string[] = [];
  const visit = async (at: string): Promise<void> => {
    const node = await zk.getData(at).catch(() => null);
    if (node === null) return;
    const children = (await zk.getChildren(at)).children.sort();
    found.push(`${at}=${node.text}[${children}]`);
    for (const name of children) await visit(`${at}/${name}`);
  };
  await visit(path);
  return found.sort().join(" ");
}

/** Ignores the result and errors. */
function ignoreAnswer(error: unknown): null {
  if (error instanceof ZkError && !(error instanceof ClientClosedError)) return null;
  throw error;
}
