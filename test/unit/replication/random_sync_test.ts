/**
 * Leaders come and go, synchronize followers in every way, and lose them half-way. Servers that are up to
 * date have the leader's tree, and no committed write is ever missing. A failure names its seed.
 */
import { expect } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { emptyDisk } from "../../kit/storage/databases.ts";
import { PeerGroup, type PeerServer } from "../../kit/replication/peer_group.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

/** `SYNC_SEEDS=10000` runs more of them, `SYNC_SEED=7` begins with another one. */
const seeds = Number(process.env.SYNC_SEEDS ?? 40);
const firstSeed = Number(process.env.SYNC_SEED ?? 1);
const leaderships = 10;
/** The leader remembers few txns and writes snapshots often, so that all ways of synchronizing occur. */
const cfg = ["commitLogCount=3", "snapCount=6"];

slowTest("followers end up with the leader's tree, however they are synchronized", async () => {
  const seen = { DIFF: 0, TRUNC: 0, SNAP: 0, crashes: 0 };
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    try {
      await run(seed, seen);
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
  for (const [what, count] of Object.entries(seen)) expect([what, count > 0]).toEqual([what, true]);
});

async function run(seed: number, seen: Record<"DIFF" | "TRUNC" | "SNAP" | "crashes", number>): Promise<void> {
  const random = seededRandom(seed);
  const chance = (outOf: number) => randomBelow(random, outOf) === 0;
  const disks = [1, 2, 3].map((id) => emptyDisk(id));
  const committed: string[] = [];
  let count = 0;
  for (let leadership = 0; leadership < leaderships; leadership++) {
    const group = new PeerGroup(cfg);
    const start = (id: number) => group.server(id, disks[id - 1]);
    const absent = randomBelow(random, 4);
    const servers = [1, 2, 3].filter((id) => id !== absent).map(start);
    // As an election would choose.
    const newest = (
      { core: { database, tree } }: PeerServer,
    ) => [database.currentEpoch, tree.lastProcessedZxid];
    const leader = servers.toSorted((one, other) => {
      const [epochs, zxids] = [0, 1].map((at) => newest(other)[at] - newest(one)[at]);
      return epochs || zxids || other.id - one.id;
    })[0];
    await leader.lead();
    for (const server of servers) if (server !== leader) server.follow(leader.id);
    await group.settle();
    expect(committed.filter((path) => !leader.has(path))).toEqual([]);
    const expectEqual = () =>
      expect(servers.map(({ state }) => state)).toEqual(servers.map(() => leader.state));
    expectEqual();

    const written: string[] = [];
    for (let writes = randomBelow(random, 8); writes > 0; writes--) {
      written.push(`/${++count}`);
      leader.write(written.at(-1)!);
      if (chance(2)) await group.settle();
    }
    if (chance(2)) {
      if (absent > 0) {
        servers.push(start(absent));
        servers.at(-1)!.follow(leader.id);
      }
      await group.settle();
      expectEqual();
      committed.push(...written);
    } else await group.turn();
    for (const packet of leader.takeSent()) {
      const [name] = packet.split(" ");
      if (name === "DIFF" || name === "TRUNC" || name === "SNAP") seen[name]++;
    }
    for (const disk of disks) {
      // The next group has a network of its own.
      disk.onLater = null;
      if (chance(2)) disk.kill(random);
      else {
        disk.crash(random);
        seen.crashes++;
      }
    }
  }
}
