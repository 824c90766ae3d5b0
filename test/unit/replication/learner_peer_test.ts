/** How a follower gets its leader's state, and what it does if it cannot. */
import { describe, expect, test } from "bun:test";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { PacketType, writePacket } from "../../../src/protocol/quorum_packet.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import type { LearnerPeer } from "../../../src/replication/learner/learner_peer.ts";
import { dirs } from "../../kit/storage/log_files.ts";
import { PeerGroup, type PeerServer, quorumPortOf } from "../../kit/replication/peer_group.ts";
import { packetsIn } from "../../kit/replication/zab.ts";
import { runNow } from "../../../src/storage/disk_work.ts";

/** Three servers, of which the first leads. */
async function ensemble(writes = 0) {
  const group = new PeerGroup();
  const { leader, follower } = await group.leaderAndFollower();
  const third = group.server(3);
  for (let count = 1; count <= writes; count++) leader.write(`/n${count}`);
  await group.settle();
  return { group, leader, follower, third };
}

/** The second server leads in epoch 12, and the third has what it logged alone as the leader of epoch 11. */
async function forked() {
  const { group, leader: first, follower: second, third } = await ensemble(2);
  third.follow(1);
  await group.settle();
  for (const server of [first, second, third]) server.leave();
  await third.lead();
  second.follow(3);
  await group.settle();
  second.leave();
  await group.settle();
  third.write("/lost");
  await group.settle();
  third.leave();
  await second.lead();
  first.follow(2);
  await group.settle();
  for (const server of [second, third]) {
    server.take();
    server.takeSent();
  }
  return { group, leader: second, third };
}

const namesOn = ({ disk }: PeerServer) =>
  disk.list(dirs.snapshots).filter((name) => /^(log|snapshot)/.test(name)).sort();

describe("a follower", () => {
  test("that lacks a few txns gets them (DIFF)", async () => {
    const { group, leader, third } = await ensemble(5);
    leader.takeSent();
    third.follow(1);
    await group.settle();
    expect(leader.takeSent().slice(0, 4)).toEqual([
      "LEADERINFO 10.0",
      "DIFF 10.5",
      "NEWLEADER 10.0",
      "UPTODATE -1",
    ]);
    expect([third.has("/n5"), third.state]).toEqual([true, leader.state]);
  });

  test("may hold its clients only after a leader that marks moves of sessions", async () => {
    const { group, follower } = await ensemble();
    const peer = follower.peer as LearnerPeer;
    expect(peer.hold).toEqual({ heardMs: group.clock.nowMs });
    const out = new JuteWriter();
    // Apache's LEADERINFO has only the protocol version.
    writePacket(out, PacketType.leaderInfo, 0, Uint8Array.of(0, 1, 0, 0));
    peer.onPacket(packetsIn(out.view())[0]);
    expect(peer.hold).toEqual({ reason: "the last leader was Apache's" });
  });

  test("with txns that were never committed truncates them, on its disk, too (TRUNC)", async () => {
    const { group, leader, third } = await forked();
    expect(third.has("/lost")).toBe(true);
    third.follow(2);
    await group.settle();
    expect(leader.takeSent()).toContain("TRUNC 10.2");
    expect([third.has("/lost"), third.state]).toEqual([false, leader.state]);
    const again = group.server(3, third.disk);
    expect(again.has("/lost")).toBe(false);
  });

  test("that cannot truncate its log reconnects for a snapshot", async () => {
    const { group, leader, third } = await forked();
    // It was sent a snapshot of that state, say: it has no older one.
    runNow(third.disk, third.core.database.snapshots.takeAtOnce());
    third.disk.remove(`${dirs.snapshots}/snapshot.0`);
    third.follow(2);
    await group.settle();
    const reason = "it ordered this server to truncate the log to 0xa00000002, which is not on this disk";
    expect(third.take()).toEqual([`over: ${reason}; a snapshot next time`]);
    third.leave();
    expect(third.has("/lost")).toBe(true);
    leader.takeSent();
    third.follow(2, true);
    await group.settle();
    expect(leader.takeSent()).toContain("SNAP 12.0");
    expect([third.has("/lost"), third.state]).toEqual([false, leader.state]);
    expect(namesOn(third)).toEqual([`snapshot.${makeZxid(12, 0).toString(16)}`]);
  });

  test("that loses its leader before NEWLEADER goes back to its old state", async () => {
    const { group, leader, third } = await ensemble(5);
    const before = third.state;
    third.follow(1);
    while (!leader.sent.some((packet) => packet.startsWith("DIFF"))) await group.turn();
    // What is on its way does not come any more.
    leader.peer!.close("gone");
    third.leave();
    expect([third.state, third.core.database.currentEpoch]).toEqual([before, 0]);
    expect(group.server(3, third.disk).state).toBe(before);
  });
});

describe("a follower's disk", () => {
  test("that is full at NEWLEADER disconnects it: nothing is acked, no epoch begins", async () => {
    const { group, leader, third } = await ensemble(3);
    const before = third.state;
    third.disk.fault = ({ operation, path }) =>
      operation === "write" && path.includes("log.") ? "ENOSPC" : null;
    third.follow(1);
    await group.settle();
    expect(third.take().filter((line) => !line.startsWith("told"))).toEqual([
      "the disk failed",
      expect.stringContaining("over: the disk failed: "),
    ]);
    expect(third.takeSent()).toEqual(["ACKEPOCH 0.0"]);
    third.leave();
    expect([third.state, third.core.database.currentEpoch]).toEqual([before, 0]);
    third.disk.fault = null;
    third.follow(1);
    await group.settle();
    expect(third.state).toBe(leader.state);
  });

  test("that fails to write the accepted epoch disconnects the follower before the epoch is acked", async () => {
    const { group, third } = await ensemble();
    third.disk.fault = ({ path }) => path.includes("acceptedEpoch") ? "EIO" : null;
    third.follow(1);
    await group.settle();
    expect(third.take()).toEqual(["the disk failed", expect.stringContaining("over: the disk failed: ")]);
    expect([third.takeSent(), third.core.database.acceptedEpoch]).toEqual([[], 9]);
  });

  test("that refuses a txn of the previous role disconnects the follower before it reports that txn", async () => {
    const { group, leader, third } = await ensemble();
    third.follow(1);
    await group.settle();
    third.disk.defers = "all";
    third.disk.onLater = () => {};
    leader.write("/a");
    await group.settle();
    third.leave();
    third.take();
    third.takeSent();
    third.follow(1);
    third.disk.capacityBytes = third.disk.usedBytes;
    third.disk.settle();
    await group.settle();
    expect(third.takeSent()).toEqual([]);
    expect(third.take()).toEqual(["the disk failed", expect.stringContaining("over: the disk failed: ")]);
  });

  test("that is full in broadcast disconnects it, and only durable txns are kept", async () => {
    const { group, leader, follower, third } = await ensemble();
    third.follow(1);
    await group.settle();
    leader.write("/a");
    await group.settle();
    third.take();
    third.takeSent();
    third.disk.capacityBytes = third.disk.usedBytes;
    leader.write("/large", new Uint8Array(300_000));
    leader.write("/b");
    await group.settle();
    expect(third.take()).toEqual(["over: the disk does not take writes (ENOSPC)"]);
    expect(third.takeSent()).toEqual([]);
    third.leave();
    expect([third.has("/a"), third.has("/large"), third.has("/b")]).toEqual([true, false, false]);
    third.disk.capacityBytes = Infinity;
    third.follow(1);
    await group.settle();
    expect([third.has("/large"), third.state, follower.state]).toEqual([true, leader.state, leader.state]);
    expect(group.server(3, third.disk).has("/large")).toBe(true);
  });
});

describe("a leader that cannot be reached", () => {
  test("is tried a few times, then given up", async () => {
    const group = new PeerGroup();
    const follower = group.server(2);
    follower.follow(1);
    await group.settle();
    await group.pass(2000);
    expect(group.network.dials.filter((dial) => dial.startsWith("h1:"))).toHaveLength(9);
    expect(follower.take()).toEqual([expect.stringContaining("over: the leader cannot be reached: ")]);
    await group.pass(20_000);
    expect(follower.take()).toEqual([]);
  });

  test("at one of its addresses is followed at another one", async () => {
    const group = new PeerGroup();
    const [leader, follower] = [group.server(1), group.server(2)];
    await leader.lead();
    // The first does not answer in time, and the second refuses.
    group.network.silent.add(9001);
    follower.follow(1, false, [9001, 9002]);
    await group.settle();
    expect(follower.take().at(-1)).toBe("up to date in epoch 10");
    await group.network.listen("h1", 9001, (socket) => ({
      onData: () => expect.unreachable("a second connection says something"),
      onDrain() {},
      onClose: () => socket.end(),
    }));
    group.network.giveUpSilent();
    await group.settle();
    leader.write("/a");
    await group.settle();
    expect([follower.has("/a"), follower.take(), group.network.openConnections]).toEqual([true, [], 1]);
  });

  test("is tried for longer while it is connected on the election port", async () => {
    const group = new PeerGroup();
    const [leader, follower] = [group.server(1), group.server(2)];
    follower.linked = true;
    follower.follow(1);
    await group.settle();
    await group.pass(2500);
    expect(follower.take()).toEqual([]);
    await leader.lead();
    await group.pass(500);
    expect(follower.take().at(-1)).toBe("up to date in epoch 10");
  });

  test.each([
    ["Apache", 500, "up to date in epoch 10"],
    ["Apache", 3500, "over: the connection was closed"],
    ["Zoon", 500, "over: the connection was closed"],
  ])("behind a proxy, runs %s and listens after %d ms: %s", async (kind, lateMs, outcome) => {
    const group = new PeerGroup();
    const [leader, follower] = [group.server(1), group.server(2)];
    const proxy = await group.network.listen("h1", quorumPortOf(1), (socket) => ({
      onData: () => socket.end(),
      onDrain() {},
      onClose() {},
    }));
    follower.linked = true;
    follower.takesLeaderForApache = kind === "Apache";
    follower.follow(1);
    await group.settle();
    await group.pass(lateMs);
    proxy.close();
    await leader.lead();
    await group.pass(500);
    expect(follower.take().at(-1)).toBe(outcome);
  });

  test("is not followed if the connection succeeds after it was given up", async () => {
    const group = new PeerGroup();
    const [leader, follower] = [group.server(1), group.server(2)];
    await leader.lead();
    follower.follow(1).close("no longer wanted");
    await group.settle();
    expect([follower.take(), leader.take(), group.network.openConnections]).toEqual([[], [], 0]);
  });
});

describe("a leader that is silent", () => {
  test("after LEADERINFO is no longer reported as sending its data", async () => {
    const { group, third } = await ensemble();
    const peer = third.follow(1);
    expect(peer.isReceiving).toBe(false);
    while (peer.epoch === 0) await group.turn();
    expect(peer.isReceiving).toBe(true);
    for (const socket of group.network.sockets.slice(-2)) socket.stalled = true;
    await group.pass(2000);
    expect([peer.phaseName, peer.isReceiving]).toEqual(["synchronization", false]);
  });

  test("is left after initLimit during synchronization, and after syncLimit later", async () => {
    const { group, leader, third } = await ensemble();
    third.follow(1);
    while (third.sent.length === 0) await group.turn();
    for (const socket of group.network.sockets.slice(-2)) socket.stalled = true;
    await group.pass(9000);
    expect(third.take()).toEqual([]);
    await group.pass(1500);
    expect(third.take()).toEqual(["over: the leader was silent for 10000 ms"]);
    third.leave();

    third.follow(1);
    await group.settle();
    expect(third.take().at(-1)).toBe("up to date in epoch 10");
    for (const socket of group.network.sockets.slice(-2)) socket.stalled = true;
    await group.pass(5500);
    expect(third.take()).toEqual(["over: the leader was silent for 5000 ms"]);
    expect(leader.take()).toEqual(["established in epoch 10"]);
  });
});
