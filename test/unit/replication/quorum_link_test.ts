import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { PacketType, writePacket } from "../../../src/protocol/quorum_packet.ts";
import { QuorumLink, type TreeSending } from "../../../src/replication/quorum_link.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { TreeSnapshotCursor } from "../../../src/tree/tree_snapshot.ts";
import { create, entryOf, makeTree } from "../../kit/storage/txns.ts";
import { packetsIn, showPacket, zxid } from "../../kit/replication/zab.ts";
import { FakeHub, FakeOwner, FakeSocket, openLink } from "../../kit/replication/fake_link.ts";

const packetBytes = (type: PacketType, at: string, data: Uint8Array | null = null) => {
  const out = new JuteWriter();
  writePacket(out, type, zxid(at), data);
  return out.copy();
};

const sentBy = (socket: FakeSocket) => packetsIn(socket.take()).map(showPacket);

/** A tree whose bytes take several pieces. */
function largeTree(znodes = 20): DataTree {
  const tree = makeTree();
  for (let index = 1; index <= znodes; index++) {
    const entry = entryOf(create(`/n${index}`, { data: new Uint8Array(50_000).fill(index) }), {
      zxid: index,
    });
    tree.apply(entry, 0, entry.length, null, null);
  }
  return tree;
}

const noting = (lines: string[]): TreeSending => ({
  onPiece: () => lines.push("piece"),
  onSent: () => lines.push("sent"),
});

describe("a quorum link", () => {
  test("writes once an event-loop turn", () => {
    const { link, hub, socket } = openLink();
    link.send(PacketType.proposal, zxid("5.1"), new Uint8Array(10));
    link.sendEntry(PacketType.inform, zxid("5.2"), new Uint8Array(30), 10, 20);
    const data = new JuteWriter(4);
    data.int(0);
    link.sendWithIds(PacketType.request, -1, data, [{ scheme: "ip", id: "10.0.0.1" }]);
    link.write((out) => writePacket(out, PacketType.commit, zxid("5.1"), null));
    expect(socket.take()).toHaveLength(0);
    expect(hub.endTurn()).toBe(1);
    expect(sentBy(socket)).toEqual(["PROPOSAL 5.1", "INFORM 5.2", "REQUEST -1", "COMMIT 5.1"]);
    expect(hub.endTurn()).toBe(0);
    link.flush();
    expect(socket.take()).toHaveLength(0);
  });

  test("keeps bytes that arrive before it has an owner, up to a limit", () => {
    const socket = new FakeSocket();
    const link = new QuorumLink(new FakeHub(), socket, undefined);
    const bytes = packetBytes(PacketType.followerInfo, "4.0", new Uint8Array(20));
    link.onData(bytes.slice(0, 9));
    link.onData(bytes.slice(9));
    const owner = new FakeOwner();
    link.setOwner(owner);
    link.onData(packetBytes(PacketType.ack, "5.0"));
    expect(owner.take()).toEqual(["FOLLOWERINFO 4.0", "ACK 5.0"]);

    const noisy = new QuorumLink(new FakeHub(), socket, undefined);
    noisy.onData(new Uint8Array(limits.learnerGreetingBytesMax));
    expect(noisy.isClosed).toBe(false);
    noisy.onData(new Uint8Array(1));
    expect(noisy.isClosed).toBe(true);
    noisy.setOwner(owner);
    expect(owner.take()).toEqual([]);
  });
});

describe("a quorum link that sends a snapshot", () => {
  test("frees the snapshot when the connection ends", () => {
    const tree = largeTree();
    const walkers = countWalkers(tree);
    const { link, hub } = openLink();
    const told: string[] = [];
    link.sendTree(new TreeSnapshotCursor(tree), noting(told));
    hub.endTurn();
    expect(walkers()).toBe(1);
    link.onClose(null);
    hub.settle();
    expect([walkers(), told]).toEqual([0, ["piece"]]);
    link.sendTree(new TreeSnapshotCursor(tree), noting(told));
    hub.settle();
    expect([walkers(), told]).toEqual([0, ["piece"]]);
  });
});

/** @returns What tells how many cursors walk a tree. */
function countWalkers(tree: DataTree): () => number {
  let count = 0;
  const add = tree.addWalker.bind(tree);
  const forget = tree.forgetWalker.bind(tree);
  const walking = new Set<unknown>();
  tree.addWalker = (walker) => {
    walking.add(walker);
    count = walking.size;
    add(walker);
  };
  tree.forgetWalker = (walker) => {
    walking.delete(walker);
    count = walking.size;
    forget(walker);
  };
  return () => count;
}
