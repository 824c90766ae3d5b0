/** The states of a follower's synchronization, and that its tree equals its disk wherever that ends. */
import { expect, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { FollowerSync, type FollowerSyncOptions } from "../../../src/replication/learner/follower_sync.ts";
import type { QuorumLink } from "../../../src/replication/quorum_link.ts";
import { closeDatabase, emptyDisk, logTxns, openDatabase } from "../../kit/storage/databases.ts";
import { recoverFrom } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { PeerGroup, type PeerServer } from "../../kit/replication/peer_group.ts";
import { show, txn, zxid, zxids } from "../../kit/replication/zab.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const original = emptyDisk();
for (const txns of ["1.1-1.2", "1.3-1.4", "1.5-1.6"]) {
  const open = openDatabase(original, ["preAllocSize=1"]);
  logTxns(open, zxids([txns]));
  closeDatabase(open);
}

/** It has txns 1.1 to 1.6 in three logs, and has accepted epoch 9. Its disk waits for the test. */
class Follower {
  readonly group = new PeerGroup();
  readonly server: PeerServer;
  readonly sync: FollowerSync;
  acks = 0;
  hasEnded = false;

  constructor() {
    const disk = new MemoryDisk();
    for (const [path, bytes] of original.files()) disk.put(path, bytes);
    disk.onLater = () => {};
    const { core: { database, hub, metrics } } = this.server = this.group.server(2, disk);
    disk.defers = "all";
    const link = { leaderInfo: null, hold() {}, release() {}, send: () => this.acks++ };
    const world = { database, hub, metrics, clock: this.group.clock, logger: silentLogger };
    const parts = { ...world, leader: 1, isObserver: false, isLogged: true, membership: this.server };
    this.sync = new FollowerSync(parts as unknown as FollowerSyncOptions, {
      getLink: () => link as unknown as QuorumLink,
      hasEnded: () => this.hasEnded,
      onProgress() {},
      onSnapshot() {},
      onError: () => this.hasEnded = true,
    });
  }

  /** Ends the connection. @returns The newest txn of the tree, which a start must find, too. */
  finish(): string {
    const { disk: machine, core: { tree } } = this.server;
    this.hasEnded = true;
    disk(this);
    machine.fault = null;
    this.sync.finish(this.sync.state === "serving" ? { finish() {} } : null);
    disk(this);
    const stored = recoverFrom(machine).tree;
    expect([show(tree.lastProcessedZxid), tree.digest]).toEqual([
      show(stored.lastProcessedZxid),
      stored.digest,
    ]);
    return show(tree.lastProcessedZxid);
  }
}

type Event = (follower: Follower) => void;

const told = { data: undefined, replaces: false };
const disk: Event = ({ group: { clock }, server: { disk } }) => {
  do disk.settle(); while (clock.endTurn());
};
const diff: Event = ({ sync }) => sync.logAndApply(zxids(["1.7-1.8"]).map(txn));
const trunc = (last: string): Event => ({ sync }) => sync.truncate(zxid(last), told, () => {});
const snap: Event = ({ sync }) => {
  sync.startEmpty();
  for (const entry of zxids(["1.1", "2.1"]).map(txn)) sync.applyUnlogged(entry);
};
const persist: Event = ({ sync }) => sync.persistSnapshot(told, () => {});
const newLeader: Event = ({ sync }) => {
  sync.beginEpoch(9, told);
  sync.sendAck(zxid("9.0"));
};
const upToDate: Event = ({ sync }) => sync.beginServing(9, 0);
const withoutDisk: Event = ({ sync }) => sync.stopWaitingForDisk();
const fillDisk: Event = ({ server: { disk } }) => disk.capacityBytes = disk.usedBytes;

// The result has the state, the number of acks sent, and the newest txn if the connection ends there.
// deno-fmt-ignore
const table: [title: string, events: Event[], result: string][] = [
  ["nothing has come", [], "equal, 0 acks; 1.6"],
  ["NEWLEADER waits for the epoch", [newLeader], "equal, 0 acks; 1.6"],
  ["and is acked", [newLeader, disk], "equal, 1 acks; 1.6"],
  ["the epoch's own zxid is no txn", [newLeader, disk, upToDate], "serving, 1 acks; 1.6"],

  ["DIFF: the txns wait for the disk", [diff, newLeader], "logging, 0 acks; 1.8"],
  ["they are durable", [diff, newLeader, disk], "equal, 1 acks; 1.8"],
  ["they are refused", [fillDisk, diff, newLeader, disk], "logging, 0 acks; 1.6"],
  ["the leader does without this disk", [diff, newLeader, withoutDisk], "equal, 1 acks; 1.8"],
  ["the disk causes no second ack", [diff, newLeader, withoutDisk, disk], "equal, 1 acks; 1.8"],
  ["UPTODATE does not wait for the ack", [diff, newLeader, upToDate], "serving, 0 acks; 1.8"],

  ["TRUNC begins", [trunc("1.3")], "truncating, 0 acks; 1.3"],
  ["it is done", [trunc("1.3"), disk], "equal, 0 acks; 1.3"],
  ["the disk lacks that txn", [trunc("0.3"), disk], "equal, 0 acks; 1.6"],
  ["the disk is full", [fillDisk, trunc("1.3"), disk], "truncating, 0 acks; 1.6"],

  ["SNAP: the tree arrives", [snap], "receiving, 0 acks; 1.6"],
  ["it goes to the disk", [snap, persist], "replacing, 0 acks; 2.1"],
  ["it is durable", [snap, persist, disk, newLeader, disk], "equal, 1 acks; 2.1"],
  ["it does not fit", [fillDisk, snap, persist, disk], "replacing, 0 acks; 1.6"],
];

test.each(table)("%s", (_title, events, result) => {
  const follower = new Follower();
  for (const event of events) event(follower);
  expect(`${follower.sync.state}, ${follower.acks} acks; ${follower.finish()}`).toBe(result);
});

test.each<[string, Event[]]>([
  ["serve a tree that is not on the disk", [snap, upToDate]],
  ["begin the epoch before the snapshot is durable", [snap, persist, newLeader]],
  ["log txns during a TRUNC", [trunc("1.3"), diff]],
  ["truncate while serving", [upToDate, trunc("1.3")]],
])("it is a bug to %s", (_title, events) => {
  const follower = new Follower();
  expect(() => events.forEach((event) => event(follower))).toThrow("broken rule");
});

test("a DIFF that the next leader truncates leaves whole data, even if a snapshot was being written", () => {
  const follower = new Follower();
  const { database } = follower.server.core;
  database.snapshots.take();
  for (const event of [diff, withoutDisk, newLeader, disk, trunc("1.6"), disk]) event(follower);
  expect(database.damage).toBeNull();
  expect(follower.finish()).toBe("1.6");
});

test("a DIFF only postpones that snapshot, and lets an export go on", () => {
  const follower = new Follower();
  const { snapshots } = follower.server.core.database;
  snapshots.take();
  snapshots.export();
  for (const event of [diff, withoutDisk, newLeader, disk]) event(follower);
  expect([snapshots.last, snapshots.isDue, snapshots.export()]).toEqual([undefined, true, null]);
});

slowTest("the tree has only what the disk has, whichever call of a TRUNC fails", () => {
  const ends = new Set<string>();
  for (let good = 0, hasFailed = true; hasFailed; good++) {
    const follower = new Follower();
    const failing = follower.server.disk.calls + good;
    follower.server.disk.fault = ({ index }) => index === failing ? "ENOSPC" : null;
    trunc("1.3")(follower);
    disk(follower);
    hasFailed = follower.server.disk.calls > failing;
    ends.add(follower.finish());
  }
  expect([...ends]).toEqual(["1.6", "1.4", "1.3"]);
});
