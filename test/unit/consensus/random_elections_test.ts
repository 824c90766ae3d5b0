import { describe, expect, test } from "bun:test";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { compare } from "../../../src/consensus/data_order.ts";
import type { Vote } from "../../../src/consensus/vote.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { ElectionWorld, mayLead, ranking, type Weather } from "../../kit/replication/election_world.ts";
import type { Disk } from "../../kit/replication/histories.ts";
import { countCases, slowTest } from "../../kit/runner/quick_run.ts";

const calm: Weather = { latencyMsMax: 5, breaks: 0, crashes: 0, pauses: 0 };

/**
 * 3 to 7 voters with few different epochs and zxids, so that all three parts of a vote decide now and then.
 */
function someVoters(random: Random): Map<ServerId, Disk> {
  const voters = new Map<ServerId, Disk>();
  for (let sid = 1, count = 3 + randomBelow(random, 5); sid <= count; sid++) {
    voters.set(sid, { zxid: 0x100000000 + randomBelow(random, 4), peerEpoch: 1 + randomBelow(random, 2) });
  }
  return voters;
}

/** Runs one seed after the other; a failure names the seed. */
function eachSeed(count: number, run: (random: Random) => void): void {
  for (let seed = 1; seed <= countCases(count); seed++) {
    try {
      run(seededRandom(seed));
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
}

describe("any number of servers", () => {
  slowTest(
    "elect the server with the best data when all lose their leader, and nobody decides otherwise",
    () => {
      eachSeed(60, (random) => {
        const voters = someVoters(random);
        const world = new ElectionWorld(random, voters, [8, 9], calm);
        for (const { sid } of world.servers) world.start(sid);
        world.linkAll();
        world.run(1000);
        const decisions: Vote[] = [];
        world.onDecided = (_sid, vote) => decisions.push(vote);
        for (const { sid } of world.servers) world.lookAgain(sid, randomBelow(random, 20));
        world.run(1000);
        expect(world.leader()).toBe(ranking(voters)[0]);
        expect(new Set(decisions.map((vote) => vote.leader))).toEqual(new Set([ranking(voters)[0]]));
        expect(decisions.length).toBe(world.servers.length);
      });
    },
  );

  test("decide within a few message delays once all remaining servers have voted", () => {
    eachSeed(60, (random) => {
      const voters = someVoters(random);
      const world = new ElectionWorld(random, voters, [], calm);
      for (const { sid } of world.servers) world.start(sid);
      world.linkAll();
      world.run(1000);
      const leader = world.leader()!;
      const startMs = world.nowMs;
      let lastMs = 0;
      world.onDecided = () => lastMs = world.nowMs;
      world.crash(leader);
      for (const { sid } of world.servers) if (sid !== leader) world.lookAgain(sid, 1);
      world.run(1000);
      voters.delete(leader);
      expect(world.leader()).toBe(ranking(voters)[0]);
      expect(lastMs - startMs).toBeLessThanOrEqual(1 + 4 * calm.latencyMsMax);
    });
  });

  slowTest(
    "never elect a server while a majority has better data, and agree on a leader once faults end",
    () => {
      let decisions = 0;
      eachSeed(120, (random) => {
        const voters = someVoters(random);
        const world = new ElectionWorld(random, voters, randomBelow(random, 2) === 0 ? [] : [9], {
          latencyMsMax: [5, 40, 300][randomBelow(random, 3)],
          breaks: randomBelow(random, 30),
          crashes: randomBelow(random, 10),
          pauses: randomBelow(random, 10),
        });
        world.onDecided = (_sid, vote) => {
          decisions++;
          expect(mayLead(vote.leader, voters)).toBe(true);
        };
        for (const { sid } of world.servers) world.start(sid);
        for (let part = 0; part < 5; part++) {
          world.cut(new Set(world.servers.map(({ sid }) => sid).filter(() => randomBelow(random, 3) === 0)));
          world.run(400);
        }
        world.heal(calm);
        world.run(5000);
        const leader = world.leader();
        expect(leader).toBeDefined();
        world.run(5000);
        expect(world.leader()).toBe(leader);
      });
      expect(decisions).toBeGreaterThan(countCases(1000));
    },
  );
});

describe("servers that cannot lead", () => {
  const stormy = (random: Random): Weather => ({
    latencyMsMax: [5, 40][randomBelow(random, 2)],
    breaks: randomBelow(random, 30),
    crashes: randomBelow(random, 10),
    pauses: randomBelow(random, 10),
  });

  /** Hinders each voter with a chance of one half. @returns The others. */
  function hinderSome(random: Random, voters: Map<ServerId, Disk>): ServerId[] {
    for (const [sid, disk] of voters) {
      const ineligibleReason = (["sick", "unreachable"] as const)[randomBelow(random, 4)];
      voters.set(sid, { ...disk, ineligibleReason });
    }
    return [...voters.keys()].filter((sid) => voters.get(sid)!.ineligibleReason === undefined);
  }

  test("are not elected while the others are a quorum, also in a new ensemble", () => {
    eachSeed(60, (random) => {
      const voters = someVoters(random);
      const empty = { zxid: 0, peerEpoch: 0, sender: { isNew: true, acknowledgedMax: null } };
      if (randomBelow(random, 4) === 0) { for (const sid of voters.keys()) voters.set(sid, empty); }
      const healthy = hinderSome(random, voters);
      const world = new ElectionWorld(random, voters, [], calm);
      for (const sid of voters.keys()) world.start(sid);
      world.linkAll();
      // An unreachable server is the last resort only after 5 s.
      const isAnyUnreachable = voters.values().some(({ ineligibleReason }) =>
        ineligibleReason === "unreachable"
      );
      world.run(isAnyUnreachable && healthy.length * 2 <= voters.size ? 6000 : 1500);
      expect(healthy.length * 2 > voters.size ? healthy : [...voters.keys()]).toContain(world.leader()!);
    });
  });

  test("never help to elect a server while a majority has better data, and leave nobody without a leader", () => {
    eachSeed(60, (random) => {
      const voters = someVoters(random);
      hinderSome(random, voters);
      const world = new ElectionWorld(random, voters, [], stormy(random));
      world.onDecided = (_sid, { leader }) => {
        const better = voters.values().filter((disk) => compare(disk, voters.get(leader)!) > 0);
        expect(better.toArray().length).toBeLessThan(voters.size / 2);
      };
      for (const sid of voters.keys()) world.start(sid);
      world.run(2000);
      world.heal(calm);
      world.run(8000);
      expect(world.leader()).toBeDefined();
    });
  });
});
