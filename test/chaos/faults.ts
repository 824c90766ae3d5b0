/**
 * Faults of a running ensemble. Each fault ends by itself. If the round ends first, the caller repairs the
 * network and restarts the servers.
 */
import type { Chance } from "../kit/memory/chance.ts";
import { clients, type Link, link, linkBothWays } from "../../src/local_ensemble/links.ts";
import type { Ensemble, Member } from "../kit/processes/ensemble.ts";
import type { Disturbance } from "./recording.ts";
import type { SmallDisk } from "./small_disk.ts";

/** What a fault uses. */
export interface FaultWorld {
  readonly ensemble: Ensemble;
  /** The first servers are voters, and the rest observers. */
  readonly voters: number;
  readonly chance: Chance;
  /** Disks that can be filled, by server. */
  readonly smallDisks: ReadonlyMap<number, SmallDisk>;
  /** Longest time without packets before servers disconnect from each other, ms: tickTime × syncLimit. */
  readonly syncMs: number;
  /** Waits, but not beyond the end of the round. */
  sleep(ms: number): Promise<void>;
  /** True if the round has ended. */
  readonly over: boolean;
  /** Records a period in which an old leader may not know of a new one. */
  disturb(name: string): Disturbance;
  /** Gives a server that is down an empty disk. */
  wipe(member: Member): void;
  /** Prints what happens. */
  say(text: string): void;
}

export interface Fault {
  readonly name: string;
  /** Weight for drawing it. */
  readonly weight: number;
  /** True if it needs a disk that can be filled. */
  readonly needsSmallDisk: boolean;
  run(world: FaultWorld): Promise<void>;
}

/** The leader, or any server while there is none. */
async function leaderOf(world: FaultWorld): Promise<number> {
  return (await world.ensemble.leader())?.id ?? world.chance.pick(world.ensemble.ids);
}

async function followerOf(world: FaultWorld): Promise<number> {
  const leader = (await world.ensemble.leader())?.id;
  return world.chance.pick(world.ensemble.ids.filter((id) => id !== leader));
}

/** Blocks links for a time. */
async function cut(world: FaultWorld, name: string, links: readonly Link[], ms: number): Promise<void> {
  const disturbance = world.disturb(name);
  world.ensemble.network.setBlocked(new Set(links));
  world.say(`${links.join(" ")} for ${ms} ms`);
  await world.sleep(ms);
  world.ensemble.network.setBlocked(new Set());
  disturbance.endedMs = performance.now();
}

async function killAll(world: FaultWorld, ids: readonly number[]): Promise<void> {
  await Promise.all(ids.map((id) => world.ensemble.member(id).kill()));
}

async function killFor(world: FaultWorld, ids: readonly number[], ms: number): Promise<void> {
  world.say(`server ${ids.join(", ")} for ${ms} ms`);
  await killAll(world, ids);
  await world.sleep(ms);
  for (const id of ids) world.ensemble.member(id).start();
}

async function stopFor(world: FaultWorld, id: number, ms: number): Promise<void> {
  world.say(`server ${id} for ${ms} ms`);
  await world.ensemble.member(id).stop();
  await world.sleep(ms);
  world.ensemble.member(id).start();
}

async function pauseFor(world: FaultWorld, id: number, ms: number): Promise<void> {
  const disturbance = world.disturb(`pause ${id}`);
  world.say(`server ${id} for ${ms} ms`);
  world.ensemble.member(id).pause();
  await world.sleep(ms);
  world.ensemble.member(id).resume();
  disturbance.endedMs = performance.now();
}

/** Links between a server and all other servers. */
function peerLinks(world: FaultWorld, id: number): Link[] {
  return world.ensemble.ids.filter((other) => other !== id).flatMap((other) => linkBothWays(id, other));
}

/** Duration of a cut: some are shorter than the servers' time limits, some longer. */
function cutMs(world: FaultWorld): number {
  return world.chance.happens(1 / 3)
    ? world.chance.whole(50, world.syncMs)
    : world.chance.whole(world.syncMs, world.syncMs * 3);
}

function fault(name: string, weight: number, run: Fault["run"], needsSmallDisk = false): Fault {
  return { name, weight, run, needsSmallDisk };
}

/** What Apache's server and Zoon log first after they have won an election. */
const isElected = /LEADING - LEADER ELECTION TOOK|Learner connected/;

/** All faults. */
export const faults: readonly Fault[] = [
  fault("kill leader", 6, async (world) => {
    await killFor(world, [await leaderOf(world)], world.chance.whole(0, 3000));
  }),
  fault("kill follower", 3, async (world) => {
    await killFor(world, [await followerOf(world)], world.chance.whole(0, 3000));
  }),
  fault("kill majority", 2, async (world) => {
    const leader = await leaderOf(world);
    const others = world.ensemble.ids.slice(0, world.voters).filter((id) => id !== leader);
    const victims = [leader, ...others.slice(0, world.voters >> 1)];
    await killFor(world, victims, world.chance.whole(0, 1500));
  }),
  fault("kill all", 2, async (world) => {
    await killFor(world, world.ensemble.ids, world.chance.whole(0, 500));
  }),
  fault("kill leader twice", 3, async (world) => {
    const first = await leaderOf(world);
    await killFor(world, [first], world.chance.whole(300, 1500));
    const second = await leaderOf(world);
    await killFor(world, [second], world.chance.whole(0, 1500));
  }),
  fault("kill leader while a follower catches up", 4, async (world) => {
    const follower = await followerOf(world);
    await killFor(world, [follower], world.chance.whole(500, 3000));
    await world.sleep(world.chance.whole(0, 400));
    await killFor(world, [await leaderOf(world)], world.chance.whole(0, 2000));
  }),
  fault("kill leader while it synchronizes", 4, async (world) => {
    const { ensemble, ensemble: { network, ids }, chance } = world;
    // The old leader logs txns that no other server gets.
    const old = await leaderOf(world);
    const disturbance = world.disturb("isolation");
    world.say(`server ${old}`);
    network.setBlocked(new Set(peerLinks(world, old)));
    await world.sleep(chance.whole(20, 300));
    await killAll(world, ids);
    network.setBlocked(new Set());
    disturbance.endedMs = performance.now();
    // Slow links let the next leader die in any step of the synchronization.
    const others = ids.filter((id) => id !== old);
    const quorum = [old, ...chance.shuffled(others.filter((id) => id <= world.voters))]
      .slice(0, (world.voters >> 1) + 1).map((id) => ensemble.member(id));
    network.setDelay(new Set(ids.flatMap((id) => peerLinks(world, id))), 150);
    for (const member of quorum) member.start();
    const endMs = performance.now() + 15_000;
    const hasLeader = () => quorum.some((member) => isElected.test(member.log()));
    while (!hasLeader() && performance.now() < endMs && !world.over) await world.sleep(50);
    await world.sleep(chance.whole(0, 1200));
    await killAll(world, ids);
    network.setDelay(new Set(), 0);
    for (const id of others) ensemble.member(id).start();
    await settles(world, 15_000);
    ensemble.member(old).start();
  }),
  fault("stop leader", 2, async (world) => {
    await stopFor(world, await leaderOf(world), world.chance.whole(0, 2000));
  }),
  fault("stop follower", 1, async (world) => {
    await stopFor(world, await followerOf(world), world.chance.whole(0, 2000));
  }),
  fault("hand over", 2, async (world) => {
    const [id, word] = world.chance.happens(0.5)
      ? [await leaderOf(world), "ydld"]
      : [await followerOf(world), "rqld"];
    world.say(`${word} to server ${id}`);
    await world.ensemble.member(id).word(word);
  }),
  fault("rolling restart", 1, async (world) => {
    for (const id of world.ensemble.ids) {
      if (world.over) return;
      await stopFor(world, id, world.chance.whole(0, 300));
      await settles(world, 10_000);
    }
  }),
  fault("pause leader", 4, async (world) => {
    await pauseFor(world, await leaderOf(world), cutMs(world));
  }),
  fault("pause follower", 2, async (world) => {
    await pauseFor(world, await followerOf(world), cutMs(world));
  }),
  fault("pause leader, kill the next", 2, async (world) => {
    const old = await leaderOf(world);
    const disturbance = world.disturb("pause");
    world.say(`server ${old} until there is another`);
    world.ensemble.member(old).pause();
    for (let waited = 0; waited < world.syncMs * 3 && !world.over; waited += 50) {
      if (await world.ensemble.leader() !== undefined) break;
      await world.sleep(50);
    }
    await world.sleep(world.chance.whole(0, 300));
    const next = (await world.ensemble.leader())?.id;
    world.ensemble.member(old).resume();
    disturbance.endedMs = performance.now();
    if (next !== undefined) await killFor(world, [next], world.chance.whole(0, 1500));
  }),
  fault("isolate leader from servers", 4, async (world) => {
    await cut(world, "isolation", peerLinks(world, await leaderOf(world)), cutMs(world));
  }),
  fault("isolate leader from all", 3, async (world) => {
    const leader = await leaderOf(world);
    await cut(
      world,
      "isolation",
      [...peerLinks(world, leader), ...linkBothWays(leader, clients)],
      cutMs(world),
    );
  }),
  fault("isolate follower", 2, async (world) => {
    await cut(world, "isolation", peerLinks(world, await followerOf(world)), cutMs(world));
  }),
  fault("cut one pair", 3, async (world) => {
    const leader = await leaderOf(world);
    const other = world.chance.pick(world.ensemble.ids.filter((id) => id !== leader));
    await cut(world, "cut", linkBothWays(leader, other), cutMs(world));
  }),
  fault("leader cannot be heard", 3, async (world) => {
    const leader = await leaderOf(world);
    const others = world.ensemble.ids.filter((id) => id !== leader);
    await cut(world, "one way", others.map((other) => link(leader, other)), cutMs(world));
  }),
  fault("leader hears nobody", 3, async (world) => {
    const leader = await leaderOf(world);
    const others = world.ensemble.ids.filter((id) => id !== leader);
    await cut(world, "one way", others.map((other) => link(other, leader)), cutMs(world));
  }),
  fault("one way between two", 2, async (world) => {
    const from = world.chance.pick(world.ensemble.ids);
    const to = world.chance.pick(world.ensemble.ids.filter((id) => id !== from));
    await cut(world, "one way", [link(from, to)], cutMs(world));
  }),
  fault("split", 2, async (world) => {
    const shuffled = world.chance.shuffled(world.ensemble.ids);
    const side = new Set(shuffled.slice(0, world.chance.whole(1, shuffled.length - 1)));
    const links = shuffled.flatMap((a) =>
      shuffled.filter((b) => side.has(a) !== side.has(b)).map((b) => link(a, b))
    );
    await cut(world, "split", links, cutMs(world));
  }),
  fault("all apart", 1, async (world) => {
    const { ids } = world.ensemble;
    const links = ids.flatMap((a) => ids.filter((b) => b !== a).map((b) => link(a, b)));
    await cut(world, "split", links, cutMs(world));
  }),
  fault("cut off clients", 2, async (world) => {
    const server = world.chance.pick(world.ensemble.ids);
    await cut(world, "clients cut", linkBothWays(server, clients), cutMs(world));
  }),
  fault("isolate leader, kill a follower", 2, async (world) => {
    const leader = await leaderOf(world);
    const disturbance = world.disturb("isolation");
    world.ensemble.network.setBlocked(new Set(peerLinks(world, leader)));
    await world.sleep(world.chance.whole(0, world.syncMs * 2));
    await killFor(world, [await followerOf(world)], world.chance.whole(0, 1000));
    await world.sleep(world.chance.whole(0, world.syncMs));
    world.ensemble.network.setBlocked(new Set());
    disturbance.endedMs = performance.now();
  }),
  fault("slow links", 2, async (world) => {
    const { ids } = world.ensemble;
    const links = ids.flatMap((a) => ids.filter((b) => b !== a).map((b) => link(a, b)))
      .filter(() => world.chance.happens(0.5));
    const delayMs = world.chance.whole(5, 100);
    world.say(`${links.join(" ")} by ${delayMs} ms`);
    world.ensemble.network.setDelay(new Set(links), delayMs);
    await world.sleep(world.chance.whole(500, 4000));
    world.ensemble.network.setDelay(new Set(), 0);
  }),
  fault("break connections", 2, async (world) => {
    const { ids } = world.ensemble;
    for (let count = world.chance.whole(1, 3); count > 0 && !world.over; count--) {
      const a = world.chance.pick([clients, ...ids]);
      const b = world.chance.pick(ids.filter((id) => id !== a));
      world.say(`between ${a} and ${b}`);
      world.ensemble.network.reset(a, b);
      await world.sleep(world.chance.whole(0, 500));
    }
  }),
  fault("full disk", 3, async (world) => {
    const [id, disk] = world.chance.pick([...world.smallDisks]);
    const ms = world.chance.whole(100, 4000);
    world.say(`server ${id}, ${await world.ensemble.member(id).mode()}, for ${ms} ms`);
    disk.fill();
    await world.sleep(ms);
    disk.free();
  }, true),
  fault("new disk", 2, async (world) => {
    // A server without its data may only return while a quorum has all of it.
    const member = world.chance.pick(world.ensemble.members);
    if (!await settles(world, 10_000, world.ensemble.members)) return;
    world.say(`server ${member.id}`);
    await member.kill();
    const wiped = await settles(world, 10_000, world.ensemble.members.filter((other) => other !== member));
    if (wiped) world.wipe(member);
    member.start();
    if (wiped) await settles(world, 30_000);
  }),
];

/** @returns False if the servers do not serve in time. The end of the round finds out whether that lasts. */
function settles({ ensemble }: FaultWorld, timeoutMs: number, among?: readonly Member[]): Promise<boolean> {
  return ensemble.settled(timeoutMs, among).then(() => true, () => false);
}

/** Draws faults: first each kind once, then by their weights. The seed decides the order. */
export class FaultDeck {
  readonly #chance: Chance;
  readonly #all: readonly Fault[];
  #deck: Fault[];

  /**
   * @param chosen Which kinds may be drawn.
   * @throws {Error} No kind is left.
   */
  constructor(chance: Chance, chosen: (fault: Fault) => boolean) {
    this.#chance = chance;
    this.#all = faults.filter(chosen);
    if (this.#all.length === 0) throw new Error("No fault is left to draw");
    this.#deck = chance.shuffled(this.#all);
  }

  /** The next one. */
  draw(): Fault {
    if (this.#deck.length === 0) {
      this.#deck = this.#chance.shuffled(
        this.#all.flatMap((fault) => Array.from({ length: fault.weight }, () => fault)),
      );
    }
    return this.#deck.pop()!;
  }
}
