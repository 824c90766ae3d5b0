import { expect, test } from "bun:test";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { untrustedZxid } from "../../../src/consensus/vote.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { ElectionWorld, type Weather } from "../../kit/replication/election_world.ts";
import type { Disk } from "../../kit/replication/histories.ts";
import { countCases, slowTest } from "../../kit/runner/quick_run.ts";

const calm: Weather = { latencyMsMax: 5, breaks: 0, crashes: 0, pauses: 0 };
const committed = 0x200000009;

/**
 * 3 to 7 voters, of which a majority has acknowledged {@link committed}. Then any of them lose their data,
 * and know what they had or not. At least one that has the txn stays whole.
 */
function damagedVoters(random: Random): Map<ServerId, Disk> {
  const count = 3 + randomBelow(random, 5);
  const sids = Array.from({ length: count }, (_, index) => index + 1);
  const order = sids.toSorted(() => randomBelow(random, 2) - 0.5);
  const quorum = order.slice(0, Math.floor(count / 2) + 1);
  const whole = quorum[0];
  return new Map(sids.map((sid) => {
    // Others may be behind by some txns, or have missed the last leader.
    const peerEpoch = quorum.includes(sid) ? 2 : 1 + randomBelow(random, 2);
    const newest = peerEpoch === 2 ? committed : 0x100000009;
    const zxid = quorum.includes(sid) ? committed : newest - 1 - randomBelow(random, 5);
    if (sid === whole || randomBelow(random, 2) === 0) return [sid, { zxid, peerEpoch }];
    const isEmpty = randomBelow(random, 2) === 0;
    return [sid, {
      zxid: isEmpty ? 0 : untrustedZxid,
      peerEpoch: isEmpty ? 0 : peerEpoch,
      sender: { isNew: isEmpty, acknowledgedMax: isEmpty || randomBelow(random, 2) === 0 ? null : zxid },
    }];
  }));
}

slowTest(
  "servers that lost their data never help to elect one that lacks a committed txn, and find the whole one",
  () => {
    let decisions = 0;
    for (let seed = 1; seed <= countCases(100); seed++) {
      const random = seededRandom(seed);
      const voters = damagedVoters(random);
      const world = new ElectionWorld(random, voters, [], {
        latencyMsMax: [5, 40, 300][randomBelow(random, 3)],
        breaks: randomBelow(random, 30),
        crashes: randomBelow(random, 10),
        pauses: randomBelow(random, 10),
      });
      world.onDecided = (_sid, { leader }) => {
        decisions++;
        if (voters.get(leader)!.zxid !== committed) {
          throw new Error(`seed ${seed}: server ${leader} is elected`);
        }
      };
      for (const { sid } of world.servers) if (randomBelow(random, 3) > 0) world.start(sid);
      for (let part = 0; part < 4; part++) {
        world.cut(new Set(world.servers.map(({ sid }) => sid).filter(() => randomBelow(random, 3) === 0)));
        world.run(400);
      }
      world.heal(calm);
      world.run(5000);
      if (world.leader() === undefined) throw new Error(`seed ${seed}: nobody leads`);
    }
    expect(decisions).toBeGreaterThan(countCases(200));
  },
);

/** @returns The leader of these servers, whose ids are 1, 2 and so on. */
function leaderOf(...disks: Disk[]): ServerId | undefined {
  const voters = new Map(disks.map((disk, index) => [index + 1, disk]));
  const world = new ElectionWorld(seededRandom(1), voters, [], calm);
  for (const sid of voters.keys()) world.start(sid);
  world.linkAll();
  world.run(5000);
  return world.leader();
}

const empty: Disk = { zxid: 0, peerEpoch: 0, sender: { isNew: true, acknowledgedMax: null } };

test("new servers elect a server that has begun an epoch, even if it has logged no txn yet", () => {
  expect(leaderOf(empty, { zxid: 0, peerEpoch: 1 }, empty, empty)).toBe(2);
});

test("txns that a damaged server may have acked block an election only if a quorum may have acked them", () => {
  const whole: Disk = { zxid: committed, peerEpoch: 1 };
  const damaged: Disk = {
    zxid: untrustedZxid,
    peerEpoch: 1,
    sender: { isNew: false, acknowledgedMax: committed + 2 },
  };
  expect(leaderOf(empty, whole, whole, damaged)).toBe(3);
  expect(leaderOf(empty, whole, damaged)).toBeUndefined();
});

test("new servers elect a leader within a few message delays once all are there, and not before", () => {
  for (let seed = 1; seed <= countCases(50); seed++) {
    const random = seededRandom(seed);
    const isNew: Disk = {
      zxid: 0,
      peerEpoch: 0,
      sender: { isNew: true, acknowledgedMax: null },
    };
    const count = 3 + randomBelow(random, 3);
    const world = new ElectionWorld(
      random,
      new Map(Array.from({ length: count }, (_, index) => [index + 1, isNew])),
      [],
      calm,
    );
    for (let sid = 1; sid < count; sid++) world.start(sid);
    world.run(2000);
    expect(world.servers.every(({ driver }) => driver?.election.state !== "LEADING")).toBe(true);
    world.start(count);
    world.linkAll();
    const startMs = world.nowMs;
    let decidedMs = 0;
    world.onDecided = () => decidedMs = world.nowMs;
    world.run(1000);
    expect(world.leader()).toBe(count);
    expect(decidedMs - startMs).toBeLessThanOrEqual(6 * calm.latencyMsMax);
  }
});
