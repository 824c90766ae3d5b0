/** A leader and its followers, over connections in memory. */
import { describe, expect, test } from "bun:test";
import type { LeaderRole } from "../../../src/replication/leader/leader_role.ts";
import { limits } from "../../../src/base/limits.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { isMoveMark } from "../../../src/protocol/session_move.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import {
  learnerProtocolVersion,
  PacketType,
  type QuorumPacket,
  writeLearnerInfo,
  writePacket,
} from "../../../src/protocol/quorum_packet.ts";
import { LearnerFeature } from "../../../src/protocol/peer_features.ts";
import { portProbes } from "../../../src/protocol/port_probe.ts";
import { containerOwner, noSession } from "../../../src/protocol/session_id.ts";
import { txnTypeOf, txnZxidOf } from "../../../src/protocol/txn.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import type { LeaderPeer } from "../../../src/replication/leader/leader_peer.ts";
import { packetsIn, showPacket, zxid } from "../../kit/replication/zab.ts";
import { MemorySocket } from "../../kit/memory/memory_network.ts";
import { PeerGroup, type PeerServer, quorumPortOf } from "../../kit/replication/peer_group.ts";
import type { Raw } from "../../kit/memory/world.ts";
import { pickCases, slowTest } from "../../kit/runner/quick_run.ts";

async function ensemble(cfg: readonly string[] = []) {
  const group = new PeerGroup(cfg);
  return { group, ...await group.leaderAndFollower() };
}

/** A learner whose packets a test writes itself. */
class RawLearner {
  readonly group: PeerGroup;
  /** Bits of `LearnerFeature`. They are sent only along with a size limit. */
  features: number | undefined;
  #raw!: Raw;

  constructor(group: PeerGroup) {
    this.group = group;
  }

  async connect(): Promise<this> {
    this.#raw = await this.group.raw(quorumPortOf(1));
    return this;
  }

  get closed(): boolean {
    return this.#raw.closed;
  }

  close(): void {
    this.#raw.socket.destroy();
  }

  async send(write: (out: JuteWriter) => void): Promise<void> {
    const out = new JuteWriter();
    write(out);
    this.#raw.socket.write(out.view());
    await this.group.settle();
  }

  /** FOLLOWERINFO or OBSERVERINFO. */
  introduce(
    serverId: number,
    fieldBytesMax?: number,
    isObserver = false,
  ): Promise<void> {
    const { features } = this;
    const info = {
      serverId,
      protocolVersion: learnerProtocolVersion,
      configVersion: 0,
      fieldBytesMax,
      features,
    };
    const type = isObserver ? PacketType.observerInfo : PacketType.followerInfo;
    return this.send((out) => writeLearnerInfo(out, type, zxid("9.0"), info));
  }

  /** ACKEPOCH. @param newest Its newest txn (default: it has none). */
  acceptEpoch(newest = "0.0"): Promise<void> {
    return this.send((out) => writePacket(out, PacketType.ackEpoch, zxid(newest), new Uint8Array(4)));
  }

  ack(at: string): Promise<void> {
    return this.send((out) => writePacket(out, PacketType.ack, zxid(at), null));
  }

  /** Says who it is, accepts the epoch and acks what it is sent, up to being up to date. */
  async join(serverId: number, fieldBytesMax?: number): Promise<void> {
    await this.introduce(serverId, fieldBytesMax);
    await this.acceptEpoch();
    await this.ack("10.0");
  }

  packets(): QuorumPacket[] {
    return packetsIn(Uint8Array.from(Buffer.concat(this.#raw.received.splice(0))));
  }

  received(): string[] {
    return this.packets().map(showPacket);
  }
}

test("the name of a port probe is not read as feature bits, so the first answer is LEADERINFO", async () => {
  const { group } = await ensemble();
  const probe = await new RawLearner(group).connect();
  await probe.send((out) => out.raw(portProbes.quorum.encodeRequest()));
  expect(probe.received()).toEqual(["LEADERINFO 10.0"]);
});

describe("a leader and a follower", () => {
  test("exchange these packets until clients are served", async () => {
    const { leader, follower } = await ensemble();
    expect(follower.takeSent().concat(leader.takeSent())).toEqual([
      "ACKEPOCH 0.0",
      "ACK 10.0",
      "ACK 10.0",
      "LEADERINFO 10.0",
      "DIFF 0.0",
      "NEWLEADER 10.0",
      "UPTODATE -1",
    ]);
    expect(leader.take()).toEqual(["established in epoch 10"]);
    expect(follower.take()).toEqual(['told "the configuration"', "up to date in epoch 10"]);
    for (const { core: { database } } of [leader, follower]) {
      expect([database.acceptedEpoch, database.currentEpoch]).toEqual([10, 10]);
    }
  });

  test("log, ack and commit writes, and end with equal trees", async () => {
    const { group, leader, follower } = await ensemble();
    leader.takeSent();
    follower.takeSent();
    leader.write("/a");
    leader.write("/b");
    await group.settle();
    expect(leader.takeSent()).toEqual([
      "PROPOSAL 10.1",
      "PROPOSAL 10.2",
      "LEADERACK 10.2",
      "COMMIT 10.1",
      "COMMIT 10.2",
    ]);
    expect(follower.takeSent()).toEqual(["ACK 10.2"]);
    expect([follower.has("/b"), follower.state]).toEqual([true, leader.state]);
  });

  slowTest("keep the newest committed txns unchanged while they use their buffers again", async () => {
    const { group, leader, follower } = await ensemble(["commitLogCount=500"]);
    for (let count = 0; count < 1500; count++) {
      leader.write("/a", new Uint8Array(1000));
      if (count % 50 === 49) await group.settle();
    }
    for (const { core: { database: { committedLog } } } of [leader, follower]) {
      const entries = Array.from({ length: 500 }, (_, at) => committedLog.at(at));
      expect(entries.filter(({ zxid, bytes, start }) => txnZxidOf(bytes, start) !== zxid)).toEqual([]);
    }
  });

  slowTest(
    "accept writes that both can read, and only what Apache's server reads while one is among them",
    async () => {
      const { group, leader, follower } = await ensemble(["jute.maxbuffer=8388608"]);
      const large = new Uint8Array(3_000_000);
      leader.write("/a", large);
      await group.settle();
      expect(follower.has("/a")).toBe(true);
      const apache = await new RawLearner(group).connect();
      await apache.join(3);
      expect(() => leader.write("/b", large)).toThrow("more than 2097150 bytes");
      leader.write("/b", new Uint8Array(2_000_000));
      await group.settle();
      expect(follower.has("/b")).toBe(true);
      apache.close();
      await group.settle();
      leader.write("/c", large);
    },
  );

  test("stay connected by PINGs alone, until one of them is silent", async () => {
    const { group, leader, follower } = await ensemble();
    leader.take();
    follower.take();
    await group.pass(20_000);
    expect([leader.take(), follower.take()]).toEqual([[], []]);
    for (const socket of group.network.sockets) socket.stalled = true;
    await group.pass(6000);
    expect(follower.take()).toEqual(["over: the leader was silent for 5000 ms"]);
    expect(leader.take()).toEqual(["over: only servers 1 are left, which is not a quorum"]);
  });

  test("go back to the zxid before an epoch that had no txn", async () => {
    const { leader, follower } = await ensemble();
    expect([leader, follower].map(({ state }) => state.split(" ")[0])).toEqual(["10.0", "10.0"]);
    for (const server of [leader, follower]) server.leave();
    expect([leader, follower].map(({ state }) => state.split(" ")[0])).toEqual(["0.0", "0.0"]);
  });
});

describe("a txn that is proposed but not committed when the leadership ends", () => {
  test("is committed by the next leader if it has the txn", async () => {
    const { group, leader, follower } = await ensemble();
    leader.write("/a");
    await group.settle();
    follower.leave();
    await group.settle();
    leader.write("/b");
    leader.write("/c");
    await group.settle();
    expect(leader.has("/b")).toBe(false);
    leader.leave();
    expect([leader.has("/b"), leader.has("/c")]).toEqual([true, true]);
    leader.takeSent();
    await leader.lead();
    follower.follow(1);
    await group.settle();
    expect(leader.takeSent()).toEqual([
      "LEADERINFO 11.0",
      "DIFF 10.3",
      "NEWLEADER 11.0",
      "UPTODATE -1",
    ]);
    expect([follower.has("/c"), follower.state]).toEqual([true, leader.state]);
  });

  test("is truncated from the logs if the next leader lacks it", async () => {
    const { group, leader, follower } = await ensemble();
    leader.write("/a");
    await group.settle();
    follower.leave();
    await group.settle();
    leader.write("/lost");
    await group.settle();
    leader.leave();
    const before = leader.state;
    follower.takeSent();
    // Server 2, with 3, makes an epoch of its own; then 1 comes back.
    await follower.lead();
    const third = group.server(3);
    third.follow(2);
    await group.settle();
    follower.write("/b");
    await group.settle();
    leader.take();
    leader.follow(2);
    await group.settle();
    expect(follower.takeSent()).toContain("TRUNC 10.1");
    expect(leader.take()).toEqual([
      "a tree is loaded at 10.1",
      'told "the configuration"',
      "up to date in epoch 11",
    ]);
    expect([leader.has("/lost"), leader.has("/b"), leader.state]).toEqual([false, true, follower.state]);
    expect([third.state, leader.state]).toEqual([follower.state, third.state]);
    expect(before).not.toBe(leader.state);
  });
});

test("an observer that joins gets a txn in flight only once it is committed", async () => {
  const { group, leader, follower } = await ensemble();
  const voter = await new RawLearner(group).connect();
  await voter.join(3);
  follower.leave();
  leader.write("/a");
  await group.settle();
  const observer = await new RawLearner(group).connect();
  await observer.introduce(4, undefined, true);
  await observer.acceptEpoch();
  expect(observer.received().join()).toMatch(/^LEADERINFO 10.0,DIFF \S+,NEWLEADER 10.0$/);
  await voter.ack("10.1");
  expect(observer.received()).toEqual(["INFORM 10.1"]);
});

test("an Apache follower that reconnects with a proposal commits it by its ACKEPOCH, and gets DIFF", async () => {
  const { group, leader } = await ensemble();
  // Holds the acks of the other follower.
  group.network.sockets[0].pause();
  leader.write("/a");
  leader.write("/b");
  await group.settle();
  const learner = await new RawLearner(group).connect();
  await learner.introduce(3);
  await learner.acceptEpoch("10.1");
  expect(learner.received()).toEqual(["LEADERINFO 10.0", "DIFF 10.1", "PROPOSAL 10.2", "NEWLEADER 10.0"]);
  expect(leader.core.tree.lastProcessedZxid).toBe(zxid("10.1"));
});

test("the ACKEPOCH of an Apache follower also counts if its old connection ends only afterwards", async () => {
  const { group, leader } = await ensemble();
  const old = await new RawLearner(group).connect();
  await old.join(3);
  group.network.sockets[0].pause();
  leader.write("/a");
  await group.settle();
  const learner = await new RawLearner(group).connect();
  await learner.introduce(3);
  await learner.acceptEpoch("10.1");
  expect(learner.received()).toEqual(["LEADERINFO 10.0"]);
  old.close();
  await group.pass(1000);
  expect(learner.received()).toEqual(["DIFF 10.1", "NEWLEADER 10.0"]);
});

test("an Apache observer that reconnects with a proposal gets DIFF once others have committed it", async () => {
  const { group, leader } = await ensemble();
  group.network.sockets[0].pause();
  leader.write("/a");
  await group.settle();
  const observer = await new RawLearner(group).connect();
  await observer.introduce(4, undefined, true);
  await observer.acceptEpoch("10.1");
  expect(observer.received()).toEqual(["LEADERINFO 10.0"]);
  group.network.sockets[0].resume();
  await group.pass(1000);
  expect(observer.received()).toEqual(["DIFF 10.1", "NEWLEADER 10.0"]);
});

test("an Apache follower that lacks a txn above Apache's default limit still gets DIFF", async () => {
  const { group, leader } = await ensemble(["jute.maxbuffer=3000000"]);
  leader.write("/a");
  leader.write("/large", new Uint8Array(2_200_000));
  await group.settle();
  const learner = await new RawLearner(group).connect();
  await learner.introduce(3);
  await learner.acceptEpoch("10.1");
  expect(leader.trace.findLast(({ kind }) => kind === "sync")).toMatchObject({ how: "DIFF", peer: 3 });
});

test("an Apache follower with txns that a new leader lacks gets a snapshot with a zxid above them", async () => {
  const { group, leader, follower } = await ensemble();
  for (const server of [leader, follower]) server.leave();
  await leader.lead();
  const learner = await new RawLearner(group).connect();
  await learner.introduce(3);
  await learner.acceptEpoch("9.5");
  expect(leader.trace.findLast(({ kind }) => kind === "sync")).toMatchObject({
    how: "SNAP",
    zxid: zxid("11.0"),
  });
});

describe("a snapshot that is sent during writes", () => {
  slowTest("is followed by all txns that it may show in part, and only then by NEWLEADER", async () => {
    const { group, leader, follower } = await ensemble();
    const large = new Uint8Array(100_000);
    for (let index = 0; index < 40; index++) leader.write(`/n${index}`, large.fill(index));
    await group.settle();
    // It has forgotten its committed txns, so it cannot send a DIFF.
    leader.core.database.committedLog.clear(leader.core.tree.lastProcessedZxid);
    leader.takeSent();

    const third = group.server(3);
    third.follow(1);
    let turns = 0;
    while (!third.lines.some((line) => line.startsWith("up to date"))) {
      expect(++turns).toBeLessThan(50);
      await group.turn();
      if (
        leader.sent.some((packet) => packet.startsWith("SNAP")) && !leader.sent.includes("NEWLEADER 10.0")
      ) {
        for (const at of [0, 39]) leader.write(`/n${at}`, large.fill(100 + turns));
      }
    }
    const sent = leader.takeSent();
    const newLeader = sent.indexOf("NEWLEADER 10.0");
    expect(sent.filter((packet) => packet.startsWith("SNAP"))).toHaveLength(1);
    // Some of it was committed while the tree was on its way.
    expect(sent.slice(0, newLeader).filter((packet) => packet.startsWith("COMMIT")).length).toBeGreaterThan(
      2,
    );
    const upToDate = third.trace.findIndex(({ kind }) => kind === "upToDate");
    const applied = third.trace.slice(0, upToDate).filter((event) => event.kind === "apply");
    // What it begins to serve is a state that the leader was in, too.
    const served = applied.at(-1)!;
    const same = leader.trace.find((event) => event.kind === "apply" && event.zxid === served.zxid);
    expect(same).toMatchObject({ digest: served.digest });
    await group.settle();
    expect([third.state, follower.state]).toEqual([leader.state, leader.state]);
  });

  slowTest("keeps both connected, however long it takes", async () => {
    const { group, leader } = await ensemble();
    for (let index = 0; index < 40; index++) leader.write(`/n${index}`, new Uint8Array(100_000));
    await group.settle();
    leader.takeSent();
    leader.core.database.committedLog.clear(leader.core.tree.lastProcessedZxid);
    const third = group.server(3);
    third.follow(1);
    while (!leader.sent.some((packet) => packet.startsWith("SNAP"))) await group.turn();
    const toThird = group.network.sockets.at(-1)!;
    let pieces = 0;
    while (!leader.sent.includes("NEWLEADER 10.0") || toThird.stalled) {
      // Some pieces every seven seconds, and initLimit is ten.
      toThird.stalled = true;
      await group.pass(7000);
      toThird.drain();
      expect(++pieces).toBeLessThan(20);
    }
    await group.settle();
    expect(pieces).toBeGreaterThan(3);
    expect(third.take().filter((line) => line.startsWith("over"))).toEqual([]);
    expect(third.state).toBe(leader.state);
  });

  test("gives the learner time to write it to its disk, beyond initLimit if it is large", async () => {
    const { group, leader } = await ensemble();
    leader.write("/n");
    await group.settle();
    const { tree, database } = leader.core;
    database.committedLog.clear(tree.lastProcessedZxid);
    Object.defineProperty(tree.store, "approximateBytes", { value: 200_000_000 });
    const learner = await new RawLearner(group).connect();
    await learner.introduce(3);
    await learner.acceptEpoch();
    expect(leader.sent.some((packet) => packet.startsWith("SNAP"))).toBe(true);
    await group.pass(13_000);
    expect(learner.closed).toBe(false);
    await group.pass(2000);
    expect(learner.closed).toBe(true);
  });

  slowTest("is given up after initLimit without progress", async () => {
    const { group, leader } = await ensemble();
    for (let index = 0; index < 40; index++) leader.write(`/n${index}`, new Uint8Array(100_000));
    await group.settle();
    leader.takeSent();
    leader.core.database.committedLog.clear(leader.core.tree.lastProcessedZxid);
    const third = group.server(3);
    const before = third.state;
    third.follow(1);
    while (!leader.sent.some((packet) => packet.startsWith("SNAP"))) await group.turn();
    await group.turn();
    group.network.sockets.at(-1)!.stalled = true;
    await group.pass(11_000);
    expect(third.take()).toEqual(["over: the leader was silent for 10000 ms"]);
    expect(third.state).not.toBe(before);
    third.leave();
    expect([third.state, third.take()]).toEqual([before, ["a tree is loaded at 0.0"]]);
  });
});

describe("a membership that was proposed by the last leader", () => {
  test("is in force once the next leader is established", async () => {
    const group = new PeerGroup();
    const leader = group.server(1);
    await leader.lead([new Majority([1, 2, 3]), new Majority([1, 4, 5])]);
    const [old, fresh] = [await new RawLearner(group).connect(), await new RawLearner(group).connect()];
    const learners = [old, fresh];
    await old.introduce(2);
    expect(old.received()).toEqual([]);
    await fresh.introduce(4);
    for (const learner of learners) await learner.acceptEpoch();
    await old.ack("10.0");
    expect(leader.take()).toEqual([]);
    await fresh.ack("10.0");
    expect(leader.take()).toEqual(["established in epoch 10"]);
    for (const learner of learners) learner.packets();

    leader.write("/a");
    await group.settle();
    // With the leader two of the old three.
    await old.ack("10.1");
    expect(old.received()).toEqual(["PROPOSAL 10.1"]);
    await fresh.ack("10.1");
    expect(fresh.received()).toEqual(["PROPOSAL 10.1", "COMMIT 10.1"]);
  });
});

describe("writes that are not sent yet", () => {
  /** @returns A leader that holds its next writes back until `resume`, and its follower. */
  async function batching() {
    const all = await ensemble();
    const { group, leader } = all;
    for (const path of ["/a", "/b", "/c", "/d"]) leader.write(path);
    await group.settle();
    leader.takeSent();
    return { ...all, resume: (leader.role as LeaderRole).pause() };
  }

  test("reach a learner that connects meanwhile exactly once", async () => {
    const { group, leader, resume } = await batching();
    leader.write("/e");
    await group.settle();
    const third = group.server(3);
    third.follow(1);
    await group.settle();
    resume();
    await group.settle();
    expect([third.has("/e"), third.state]).toEqual([true, leader.state]);
    expect(leader.takeSent().filter((packet) => packet === "PROPOSAL 10.5")).toHaveLength(2);
  });

  test("leave no trace if the leadership ends before they are sent", async () => {
    const { group, leader, follower } = await batching();
    const { state } = leader;
    leader.write("/e");
    await group.settle();
    leader.leave();
    expect([leader.has("/e"), leader.state]).toEqual([false, state]);
    follower.leave();
    await leader.lead();
    follower.follow(1);
    await group.settle();
    leader.write("/f");
    await group.settle();
    await group.pass(1);
    expect([follower.has("/f"), follower.state]).toEqual([true, leader.state]);
  });
});

describe("acks that arrive together", () => {
  test("commit all txns up to the newest, and the ack of UPTODATE among them does no harm", async () => {
    const group = new PeerGroup();
    const leader = group.server(1);
    await leader.lead();
    const learner = await new RawLearner(group).connect();
    await learner.introduce(2);
    await learner.acceptEpoch();
    await learner.ack("10.0");
    for (const path of ["/a", "/b", "/c"]) leader.write(path);
    await group.settle();
    learner.packets();
    await learner.send((out) => {
      for (const at of ["10.0", "10.1", "10.2", "10.3"]) writePacket(out, PacketType.ack, zxid(at), null);
    });
    expect(learner.received()).toEqual(["COMMIT 10.1", "COMMIT 10.2", "COMMIT 10.3"]);
    expect(leader.has("/c")).toBe(true);
  });

  test("keep the entries for learners that lag, but not the client connections", async () => {
    const { group, leader } = await ensemble();
    leader.write("/a");
    await group.settle();
    const { committedLog } = leader.core.database;
    expect(Object.keys(committedLog.at(committedLog.length - 1)).toSorted()).toEqual([
      "bytes",
      "end",
      "start",
      "zxid",
    ]);
  });
});

describe("learners that do not read", () => {
  test("and are not in the membership share a memory limit: the one with the most unsent bytes is disconnected", async () => {
    const { group, leader } = await ensemble();
    const joined: RawLearner[] = [];
    const sockets: MemorySocket[] = [];
    for (const id of [3, 98, 99]) {
      // Non-members are synchronized every half tick at most.
      await group.pass(500);
      const learner = await new RawLearner(group).connect();
      await learner.join(id);
      const socket = group.network.sockets.at(-1)!;
      socket.stalled = true;
      joined.push(learner);
      sockets.push(socket);
    }
    const look = async (...megabytes: number[]) => {
      for (const [index, socket] of sockets.entries()) socket.backlog = megabytes[index] * 1024 * 1024;
      leader.write("/a");
      await group.settle();
      await group.pass(500);
      return joined.map(({ closed }) => closed);
    };
    expect(await look(200, 129, 126)).toEqual([false, false, false]);
    expect(await look(200, 129, 128)).toEqual([false, true, false]);
  });
});

describe("learners that send more requests than can be committed", () => {
  const session = 0x300000000000001n;
  /** A create whose data takes a megabyte. */
  const megabyte = (cxid: number) => (out: JuteWriter) => {
    const body = new JuteWriter();
    body.long(session);
    body.int(cxid);
    body.int(OpCode.create);
    body.string(`/${cxid}`);
    body.buffer(new Uint8Array(1024 * 1024));
    body.vector(openAcl, encodeAcl);
    body.int(0);
    writePacket(out, PacketType.request, -1, body.copy());
  };
  const question = (id: number) => (out: JuteWriter) => {
    const data = new JuteWriter();
    data.longNumber(id);
    data.int(5000);
    writePacket(out, PacketType.revalidate, -1, data.copy());
  };

  /** The follower's acks come when the test wants. */
  async function withLearner(id: number) {
    const { group, leader, follower } = await ensemble();
    await group.pass(500);
    const learner = await new RawLearner(group).connect();
    await learner.join(id);
    const socket = group.network.sockets.at(-1)!;
    const [followers] = group.network.sockets;
    const hold = () => followers.pause();
    const release = async () => {
      followers.resume();
      await group.settle();
    };
    return { group, leader, follower, learner, socket, hold, release };
  }

  slowTest("and are not in the membership are not read until half of them are committed", async () => {
    const { leader, learner, socket, hold, release } = await withLearner(99);
    hold();
    for (let cxid = 1; cxid <= 20; cxid++) await learner.send(megabyte(cxid));
    expect([leader.role!.outstandingCount, socket.paused, learner.closed]).toEqual([4, true, false]);
    await release();
    expect([leader.core.tree.lastProcessedZxid, socket.paused]).toEqual([zxid("10.20"), false]);
  });

  slowTest("and are members are still read, because their acks commit the requests", async () => {
    const { leader, learner, socket, hold } = await withLearner(3);
    hold();
    for (let cxid = 1; cxid <= 20; cxid++) await learner.send(megabyte(cxid));
    expect([leader.role!.outstandingCount, socket.paused]).toEqual([20, false]);
    await learner.ack("10.20");
    expect(leader.core.tree.lastProcessedZxid).toBe(zxid("10.20"));
  });

  slowTest("and become members are read again at once", async () => {
    const { group, leader, learner, socket, hold } = await withLearner(99);
    hold();
    for (let cxid = 1; cxid <= 8; cxid++) await learner.send(megabyte(cxid));
    expect(socket.paused).toBe(true);
    group.memberIds = [1, 2, 3, 99];
    (leader.peer as LeaderPeer).setMembership([new Majority([1, 99])], 0);
    await group.settle();
    expect([leader.role!.outstandingCount, socket.paused]).toEqual([8, false]);
    for (let cxid = 9; cxid <= 20; cxid++) await learner.send(megabyte(cxid));
    expect([leader.role!.outstandingCount, socket.paused]).toEqual([20, false]);
  });

  slowTest("to look up sessions are limited in the same way if they are not in the membership", async () => {
    const { group, learner, socket, hold, release } = await withLearner(99);
    hold();
    for (let chunk = 0; chunk < 20; chunk++) {
      await learner.send((out) => {
        for (let id = 1; id <= 1000; id++) question(id)(out);
      });
    }
    expect(socket.paused).toBe(true);
    learner.packets();
    await release();
    await group.settle();
    expect(socket.paused).toBe(false);
    expect(learner.packets().filter(({ type }) => type === PacketType.revalidate).length).toBe(20_000);
  });

  test("to look up sessions do not make the leader skip one of its own renewals", async () => {
    const { group, leader, hold, release } = await withLearner(3);
    hold();
    while ((leader.peer as LeaderPeer).check.whenConfirmed(() => {}));
    // A worker matches the answers to its renewals by their order.
    const answered: number[] = [];
    for (const number of [1, 2]) leader.role!.renew([], () => answered.push(number));
    await group.settle();
    expect(answered).toEqual([]);
    await release();
    expect(answered).toEqual([1, 2]);
  });

  slowTest("to look up sessions are disconnected at the limit, members too", async () => {
    const { leader, follower, learner, hold } = await withLearner(3);
    hold();
    const chunk = (out: JuteWriter) => {
      for (let id = 1; id <= 1000; id++) question(id)(out);
    };
    let chunks = 0;
    while (!learner.closed && chunks < 100) {
      await learner.send(chunk);
      chunks++;
    }
    expect(chunks).toBe(Math.ceil((limits.unconfirmedAnswersMax + 1) / 1000));
    expect([leader.take(), follower.take().at(-1)]).toEqual([
      ["established in epoch 10"],
      "up to date in epoch 10",
    ]);
  });
});

describe("a second connection in the name of a follower", () => {
  test("replaces the first one after that was silent for a tick, not earlier", async () => {
    const { group, leader, follower } = await ensemble();
    const other = await new RawLearner(group).connect();
    await other.introduce(2);
    await other.acceptEpoch();
    await group.pass(5000);
    expect(other.received()).toEqual(["LEADERINFO 10.0"]);
    leader.write("/a");
    await group.settle();
    expect([follower.has("/a"), follower.take().at(-1)]).toEqual([true, "up to date in epoch 10"]);
    group.network.sockets[0].stalled = true;
    await group.pass(2000);
    expect(other.received()).toEqual(["DIFF 10.1", "PROPOSAL 10.1", "COMMIT 10.1", "NEWLEADER 10.0"]);
    await other.ack("10.0");
    expect([other.received().at(-1), leader.take()]).toEqual(["UPTODATE -1", ["established in epoch 10"]]);
  });
});

describe("a learner that breaks the protocol", () => {
  /** What it sends once it is up to date, or at first; the leader and its other follower go on. */
  async function costsOneLink(send: (learner: RawLearner) => Promise<void>): Promise<void> {
    const { group, leader, follower } = await ensemble();
    const learner = await new RawLearner(group).connect();
    await send(learner);
    expect(learner.closed).toBe(true);
    leader.take();
    leader.write("/after");
    await group.settle();
    expect([follower.has("/after"), leader.take()]).toEqual([true, []]);
  }

  const raw = (type: PacketType, at: string, data: Uint8Array | null = null) => (out: JuteWriter) =>
    writePacket(out, type, zxid(at), data);

  test("in its first packet is disconnected, and no other learner is", async () => {
    await costsOneLink((learner) => learner.send(raw(PacketType.ack, "5.0")));
    await costsOneLink((learner) => learner.send((out) => out.raw(new Uint8Array(100).fill(0x7f))));
    await costsOneLink((learner) => learner.send(raw(99 as PacketType, "5.0")));
    await costsOneLink((learner) =>
      learner.send((out) => {
        writeLearnerInfo(out, PacketType.followerInfo, zxid("0.0"), {
          serverId: 3,
          protocolVersion: learnerProtocolVersion,
          configVersion: 0,
        });
        // Of an epoch that no number holds.
        out.bytes.fill(0x7f, 4, 8);
      })
    );
  });

  test("by an ack out of turn is disconnected, and the ack does not count", async () => {
    const info = { serverId: 3, protocolVersion: learnerProtocolVersion, configVersion: 0 };
    const hello = (out: JuteWriter) => writeLearnerInfo(out, PacketType.followerInfo, zxid("9.0"), info);
    await costsOneLink(async (learner) => {
      await learner.send(hello);
      await learner.send(hello);
    });
    await costsOneLink(async (learner) => {
      await learner.send(hello);
      await learner.send(raw(PacketType.ack, "10.1"));
    });
    await costsOneLink(async (learner) => {
      await learner.send(hello);
      await learner.send(raw(PacketType.ackEpoch, "0.0"));
    });
    await costsOneLink(async (learner) => {
      await learner.send(hello);
      await learner.send(raw(PacketType.ackEpoch, "0.0", new Uint8Array(4)));
      await learner.send(raw(PacketType.request, "-1", new Uint8Array(16)));
    });
  });

  test("by packets that are allowed only after UPTODATE is disconnected", async () => {
    const touch = new Uint8Array(12);
    for (const send of [raw(PacketType.ping, "5.0", touch), raw(PacketType.revalidate, "-1", touch)]) {
      const steps = [
        (learner: RawLearner) => learner.introduce(3),
        (learner: RawLearner) => learner.acceptEpoch(),
      ];
      for (let count = 1; count <= steps.length; count++) {
        await costsOneLink(async (learner) => {
          for (const step of steps.slice(0, count)) await step(learner);
          await learner.send(send);
        });
      }
    }
  });

  test("by a large packet before it is up to date is disconnected", async () => {
    for (const bytes of [5000, 100_000]) {
      await costsOneLink((learner) =>
        learner.send(raw(PacketType.followerInfo, "9.0", new Uint8Array(bytes)))
      );
    }
  });

  slowTest("after it is up to date is disconnected, too", async () => {
    for (
      const packet of [
        // Of an epoch to come, of a txn to come, of one that never was.
        raw(PacketType.ack, "11.0"),
        raw(PacketType.ack, "10.1"),
        raw(PacketType.ack, "10.4294967295"),
        raw(PacketType.ping, "5.0"),
        raw(PacketType.ping, "5.0", new Uint8Array(11)),
        raw(PacketType.proposal, "10.1", new Uint8Array(40)),
        raw(PacketType.request, "-1", new Uint8Array(3)),
        raw(PacketType.revalidate, "-1", new Uint8Array(8)),
        raw(PacketType.upToDate, "-1"),
      ]
    ) {
      await costsOneLink(async (learner) => {
        await learner.join(3);
        expect(learner.received().at(-1)).toBe("UPTODATE -1");
        await learner.send(packet);
      });
    }
  });
});

describe("a request of a learner", () => {
  const request = (
    sessionId: bigint,
    cxid: number,
    code: number,
    write: (out: JuteWriter) => void = () => {},
  ) => {
    const body = new JuteWriter();
    body.long(sessionId);
    body.int(cxid);
    body.int(code);
    write(body);
    return (out: JuteWriter) => writePacket(out, PacketType.request, -1, body.copy());
  };

  async function withLearner() {
    const { group, leader, follower } = await ensemble();
    const learner = await new RawLearner(group).connect();
    await learner.join(3);
    learner.packets();
    return { group, leader, follower, learner };
  }

  const pong = (out: JuteWriter) => writePacket(out, PacketType.ping, -1, new Uint8Array(0));

  test("for a sync is answered once a quorum has confirmed, after all earlier txns are committed", async () => {
    const { group, leader, follower, learner } = await withLearner();
    await learner.send(request(1n, 1, OpCode.sync));
    expect(learner.received()).toEqual(["PING 10.0", "SYNC 0.0"]);
    await learner.send(pong);
    follower.leave();
    await group.settle();
    // Nobody else can say so now.
    await learner.send(request(1n, 2, OpCode.sync));
    expect(learner.received()).toEqual(["PING 10.0"]);
    await learner.send(pong);
    expect(learner.received()).toEqual(["SYNC 0.0"]);
    leader.write("/a");
    await group.settle();
    await learner.send(request(1n, 3, OpCode.sync));
    await learner.send(pong);
    expect(learner.received()).toEqual(["PROPOSAL 10.1", "PING 10.1"]);
    await learner.ack("10.1");
    expect(learner.received()).toEqual(["COMMIT 10.1", "SYNC 0.0"]);
  });

  test("for a sync is answered at once, with the last proposal, if the learner supports LEADERACK", async () => {
    const { group, leader, follower } = await ensemble();
    const learner = await new RawLearner(group).connect();
    learner.features = LearnerFeature.leaderAcks;
    await learner.join(3, 1_048_575);
    follower.leave();
    await group.settle();
    learner.packets();
    leader.write("/a");
    await group.settle();
    await learner.send(request(1n, 1, OpCode.sync));
    expect(learner.received()).toEqual(["PROPOSAL 10.1", "LEADERACK 10.1", "SYNC 10.1"]);
  });

  test("for a sync is answered when a later txn is acked, and before that txn is committed", async () => {
    const { group, leader, follower, learner } = await withLearner();
    follower.leave();
    await group.settle();
    leader.write("/a");
    await group.settle();
    await learner.send(request(1n, 1, OpCode.sync));
    await learner.ack("10.1");
    // They may have been on their way when it was asked.
    expect(learner.received()).toEqual(["PROPOSAL 10.1", "PING 10.1", "COMMIT 10.1"]);
    leader.write("/b");
    await group.settle();
    await learner.ack("10.2");
    expect(learner.received()).toEqual(["PROPOSAL 10.2", "SYNC 0.0", "COMMIT 10.2"]);
  });

  slowTest("may be as large as jute.maxbuffer allows, and snapshots carry such znodes, too", async () => {
    const group = new PeerGroup(["jute.maxbuffer=4000000"]);
    const leader = group.server(1);
    await leader.lead();
    const learner = await new RawLearner(group).connect();
    await learner.join(2, 8_000_000);
    const id = 0x200000000000001n;
    await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(4000)));
    await learner.ack("10.1");
    await learner.send(request(id, 1, OpCode.create, (out) => {
      out.string("/large");
      out.buffer(new Uint8Array(3_500_000));
      out.vector(openAcl, encodeAcl);
      out.int(0);
    }));
    await learner.ack("10.2");
    expect(leader.has("/large")).toBe(true);

    leader.core.database.committedLog.clear(leader.core.tree.lastProcessedZxid);
    const third = group.server(3);
    third.follow(1);
    await group.settle();
    expect([third.has("/large"), third.state]).toEqual([true, leader.state]);
  });

  test("for a session that is closing, or with an id that no session has, is refused by an error txn", async () => {
    const { group, leader, follower, learner } = await withLearner();
    const id = 0x300000000000001n;
    const begin = (session: bigint) => request(session, 0, OpCode.createSession, (out) => out.int(4000));
    await learner.send(begin(id));
    await learner.ack("10.1");
    // Without the follower, the session is closing until the learner acks.
    follower.leave();
    await learner.send(request(id, 1, OpCode.closeSession));
    learner.packets();
    const sessions = leader.core.hub.clients.global;
    for (const session of [id, noSession, containerOwner]) {
      await learner.send(begin(session));
      const txn = learner.packets().find(({ type }) => type === PacketType.proposal)!;
      expect(txnTypeOf(txn.bytes, txn.dataStart)).toBe(OpCode.error);
    }
    await learner.ack("10.5");
    await group.settle();
    expect([sessions.size, leader.core.tree.sessions.size]).toEqual([0, 0]);
  });

  test("to close a session that is closing or closed is refused by an error txn", async () => {
    const { leader, follower, learner } = await withLearner();
    const id = 0x300000000000001n;
    let counter = 0;
    const sendAndSee = async (write: Parameters<typeof learner.send>[0]) => {
      await learner.send(write);
      const txn = learner.packets().find(({ type }) => type === PacketType.proposal)!;
      await learner.ack(`10.${++counter}`);
      learner.packets();
      return txnTypeOf(txn.bytes, txn.dataStart);
    };
    await sendAndSee(request(id, 0, OpCode.createSession, (out) => out.int(4000)));
    const sessions = leader.core.hub.clients.global;
    // Without the follower, nothing is committed until the learner acks.
    follower.leave();
    await learner.send(request(id, 1, OpCode.closeSession));
    learner.packets();
    expect(sessions.get(id)!.closing).toBe(true);
    counter++;
    expect(await sendAndSee(request(id, 2, OpCode.closeSession))).toBe(OpCode.error);
    expect(sessions.get(id)).toBeUndefined();
    expect(await sendAndSee(request(id, 3, OpCode.closeSession))).toBe(OpCode.error);
  });

  test("to continue an unknown session is answered after a quorum has confirmed", async () => {
    const { group, leader, follower, learner } = await withLearner();
    follower.leave();
    await group.settle();
    const data = new JuteWriter();
    data.long(7n);
    data.int(5000);
    const ask = () => learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
    const pong = () =>
      learner.send((out) => writePacket(out, PacketType.ping, zxid("10.0"), new Uint8Array(0)));
    await ask();
    await ask();
    expect(learner.received()).toEqual(["PING 10.0"]);
    await pong();
    expect(learner.received()).toEqual(["REVALIDATE -1", "PING 10.0"]);
    await pong();
    expect(learner.received()).toEqual(["REVALIDATE -1"]);

    await ask();
    expect(learner.received()).toEqual(["PING 10.0"]);
    leader.leave();
    await group.settle();
    expect(learner.received()).toEqual([]);
  });

  test("to continue a session that is created meanwhile succeeds", async () => {
    const { group, leader, follower, learner } = await withLearner();
    follower.leave();
    await group.settle();
    const id = 0x300000000000001n;
    const data = new JuteWriter();
    data.long(id);
    data.int(5000);
    await learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
    await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(6000)));
    learner.packets();
    await learner.send((out) => writePacket(out, PacketType.ping, zxid("10.0"), new Uint8Array(0)));
    await learner.ack("10.2");
    const answer = learner.packets().find(({ type }) => type === PacketType.revalidate)!.data();
    expect([answer.long(), answer.bool()]).toEqual([id, true]);
    expect(leader.core.hub.clients.global.get(id)?.timeoutMs).toBe(5000);
  });

  test("to continue sessions is answered in order, as Apache's observer masters require", async () => {
    const { group, follower, learner } = await withLearner();
    follower.leave();
    await group.settle();
    const [open, unknown, ending] = [0x300000000000001n, 0x300000000000002n, 0x300000000000003n];
    for (const id of [open, ending]) {
      await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(5000)));
    }
    await learner.ack("10.2");
    const ask = (id: bigint) => {
      const data = new JuteWriter();
      data.long(id);
      data.int(5000);
      return learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
    };
    const answers = () =>
      learner.packets().filter(({ type }) => type === PacketType.revalidate).map((packet) => {
        const data = packet.data();
        return [data.long(), data.bool()];
      });

    // The answer for the unknown session is ready first.
    await ask(open);
    await ask(unknown);
    await learner.send(pong);
    await learner.send(pong);
    expect(answers()).toEqual([]);
    await learner.ack("10.3");
    expect(answers()).toEqual([[open, true], [unknown, false]]);

    // The answer for the open session is ready first, and the session is closed while that answer waits.
    await ask(unknown);
    await ask(ending);
    await learner.send(request(ending, 1, OpCode.closeSession, () => {}));
    await learner.ack("10.5");
    expect(answers()).toEqual([]);
    await learner.send(pong);
    expect(answers()).toEqual([[unknown, false], [ending, false]]);
  });

  const states = ["open", "unknown", "closed meanwhile"];
  test.each(pickCases(states).flatMap((first) => states.map((second) => [first, second])))(
    "to continue two sessions is answered for each by its own state: %s, %s",
    async (...pair) => {
      // The answer for an unknown session waits for a PING, and the others for a commit.
      for (const steps of [["ping", "ping", "commit"], ["commit", "ping", "ping"]]) {
        const { group, leader, follower, learner } = await withLearner();
        follower.leave();
        await group.settle();
        const commit = () => {
          const { lastProposed } = leader.core.hub.role as LeaderRole;
          return learner.send((out) => writePacket(out, PacketType.ack, lastProposed, null));
        };
        const sessions = pair.map((state, at) => ({ state, id: 0x300000000000001n + BigInt(at) }));
        for (const { id } of sessions.filter(({ state }) => state !== "unknown")) {
          await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(5000)));
        }
        await commit();
        for (const { id } of sessions) {
          const data = new JuteWriter();
          data.long(id);
          data.int(5000);
          await learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
        }
        for (const { id } of sessions.filter(({ state }) => state === "closed meanwhile")) {
          await learner.send(request(id, 1, OpCode.closeSession));
        }
        for (const step of steps) await (step === "ping" ? learner.send(pong) : commit());
        const answers = learner.packets().filter(({ type }) => type === PacketType.revalidate)
          .map((packet) => packet.data()).map((data) => [data.long(), data.bool()]);
        expect(answers).toEqual(sessions.map(({ id, state }) => [id, state === "open"]));
      }
    },
  );

  test("to renew leases is answered with the sessions that are ending", async () => {
    const { group, follower, learner } = await withLearner();
    follower.leave();
    await group.settle();
    const [open, ending] = [0x300000000000001n, 0x300000000000002n];
    const data = new JuteWriter();
    for (const id of [open, ending]) {
      await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(4000)));
      data.long(id);
      data.int(4000);
    }
    await learner.send(request(ending, 1, OpCode.closeSession, () => {}));
    learner.packets();
    await learner.send((out) => writePacket(out, PacketType.renew, -1, data.copy()));
    // The two are a quorum, so the answer waits neither for a PING nor for a commit.
    const [answer, ...others] = learner.packets();
    const ids = answer.data();
    expect([answer.type, ids.long(), ids.remaining, others]).toEqual([PacketType.renew, ending, 0, []]);
  });

  test("to continue an open session succeeds and keeps it from expiring", async () => {
    const { group, leader, learner } = await withLearner();
    const id = 0x300000000000001n;
    await learner.send(request(id, 0, OpCode.createSession, (out) => out.int(6000)));
    await learner.ack("10.1");
    learner.packets();
    expect(leader.core.hub.clients.global.get(id)?.timeoutMs).toBe(6000);
    const data = new JuteWriter();
    data.long(id);
    data.int(5000);
    await learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
    // This learner does not know early answers, so its answer follows the commit of the move's mark.
    const [mark, , valid] = learner.packets().filter(({ type }) => type !== PacketType.ping);
    expect(isMoveMark(mark.bytes, mark.dataStart)).toBe(true);
    await learner.ack("10.2");
    const reader = valid.data();
    expect([valid.type, reader.long(), reader.bool()]).toEqual([PacketType.revalidate, id, true]);
    expect(leader.core.hub.clients.global.get(id)?.timeoutMs).toBe(5000);
    data.reset();
    data.long(id + 1n);
    data.int(5000);
    await learner.send((out) => writePacket(out, PacketType.revalidate, -1, data.copy()));
    // Not before another follower, or this one, has said that it follows still.
    const [ping, answer] = learner.packets();
    const unknown = answer.data();
    expect([ping.type, answer.type]).toEqual([PacketType.ping, PacketType.revalidate]);
    expect([unknown.long(), unknown.bool()]).toEqual([id + 1n, false]);

    // Heard of in a PING, it lives on; then it expires.
    const heard = async () => {
      data.reset();
      data.long(id);
      data.int(5000);
      await learner.send((out) => writePacket(out, PacketType.ping, zxid("10.1"), data.copy()));
    };
    for (let round = 0; round < 4; round++) {
      await group.pass(3000);
      await heard();
      leader.core.hub.tick();
      await group.settle();
      expect(leader.core.hub.clients.global.get(id)?.closing).toBe(false);
    }
    await group.pass(4000);
    await learner.send((out) => writePacket(out, PacketType.ping, zxid("10.1"), new Uint8Array(0)));
    await group.pass(4000);
    leader.core.hub.tick();
    await group.settle();
    expect(leader.core.hub.clients.global.get(id)?.closing ?? true).toBe(true);
  });
});

describe("a leader's disk", () => {
  const failing = (server: PeerServer, path: string) => {
    server.disk.fault = (call) => call.operation !== "read" && call.path.includes(path) ? "ENOSPC" : null;
  };

  test("that fails to write the accepted epoch ends the leadership before a learner hears of that epoch", async () => {
    for (const path of ["acceptedEpoch", "currentEpoch"]) {
      const group = new PeerGroup();
      const leader = group.server(1);
      failing(leader, path);
      await leader.lead();
      const learner = await new RawLearner(group).connect();
      await learner.join(2);
      expect(leader.take().map((line) => line.split(":")[0])).toEqual(["the disk failed", "over"]);
      expect(learner.received()).toEqual(
        path === "acceptedEpoch" ? [] : ["LEADERINFO 10.0", "DIFF 0.0", "NEWLEADER 10.0"],
      );
    }
  });
});
