/** A search for a leader that cannot end, and one that must not begin. */
import { expect, test } from "bun:test";
import { type LogFields, silentLogger } from "../../../src/base/log.ts";
import { MembershipTracker } from "../../../src/replication/membership_tracker.ts";
import { MemberElection, type MemberElectionHost } from "../../../src/server/member/member_election.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { emptyDisk, openDatabase } from "../../kit/storage/databases.ts";
import { load } from "../../kit/config/load_config.ts";
import { World } from "../../kit/memory/world.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

const host: MemberElectionHost = {
  wantsSnapshot: false,
  hasUnloggedTxns: false,
  hasQuorumTimedOut: false,
  onElected: () => {},
  onElectionStep: () => {},
  onPeerLooking: () => {},
  scheduleEnd: () => {},
  isFollowing: () => false,
  takeMembership: () => false,
};

/** @param listed Servers in its zoo.cfg. */
async function member(world: World, self: number, listed: readonly number[], warnings: LogFields[] = []) {
  const lines = listed.map((id) => `server.${id}=host${id}:2888:${3000 + id}`);
  const cfg = ["dataDir=/data", "initLimit=5", "syncLimit=2", ...lines].join("\n");
  const config = load({ cfg, serverId: self }).config.ensemble!;
  const disk = new MemoryDisk();
  const members = new MembershipTracker({
    self,
    config,
    zooCfg: undefined,
    writeAtStart: (work) => runNow(disk, work),
    logger: silentLogger,
    write() {},
    onRefused() {},
  });
  const log = { ...silentLogger, warn: (_message: string, fields: LogFields = {}) => warnings.push(fields) };
  const election = new MemberElection(
    self,
    { ...config, tickMs: 100 },
    members,
    { ...world, log },
    openDatabase(emptyDisk()).database,
    host,
  );
  await election.port.listen([{ host: `host${self}`, port: 3000 + self }]);
  return election;
}

test("a leader that the own list lacks is named once, with the line to add", async () => {
  const world = new World();
  const follower = await member(world, 1, [1, 2, 3]);
  follower.adoptDesignatedLeader("FOLLOWING", { leader: 2, zxid: 0, electionEpoch: 1, peerEpoch: 1 });
  const warnings: LogFields[] = [];
  const lost = await member(world, 3, [1, 3], warnings);
  lost.look();
  await world.pass(100);
  lost.onTimer();
  await world.pass(5000);
  expect(warnings).toEqual([{
    leader: 2,
    toldBy: 1,
    remedy: "add this to zoo.cfg and restart: server.2=host2:2888:3002:participant",
  }]);
});

test("a server that has stopped begins no election", async () => {
  for (const isClosed of [false, true]) {
    const election = await member(new World(), 1, [1, 2, 3]);
    if (isClosed) election.close();
    election.look();
    expect(election.deadlineMs === Infinity).toBe(isClosed);
  }
});
