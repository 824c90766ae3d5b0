/**
 * What a txn does to the tree, live and when it is replayed over state that has seen part of what follows.
 *
 * @see apache/zookeeper DataTree.java (processTxn, createNode, deleteNode), FileTxnSnapLog.java
 */
import { describe, expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { readAcl } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, type Stat } from "../../../src/protocol/stat.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import {
  Applier,
  create,
  duePaths,
  dump,
  entryOf,
  makeTree,
  remove,
  setData,
} from "../../kit/storage/txns.ts";

function statOf(tree: DataTree, path: string): Stat {
  const writer = new JuteWriter();
  tree.store.writeStat(tree.store.findPath(path), writer);
  return decodeStat(new JuteReader(writer.bytes, 0, writer.length));
}

function textOf(tree: DataTree, path: string): string | null {
  const data = tree.store.copyDataOf(tree.store.findPath(path));
  return data === null ? null : new TextDecoder().decode(data);
}

function has(tree: DataTree, path: string): boolean {
  return tree.store.findPath(path) !== noZnode;
}

const ipAcl = [{ perms: 31, scheme: "ip", id: "127.0.0.1" }];
const otherAcl = [{ perms: 1, scheme: "digest", id: "u:x" }];

const make = () => new Applier(makeTree());

describe("a new tree", () => {
  test("has the root, /zookeeper, its quota and its config, as Apache's", () => {
    const { tree } = make();
    expect(tree.store.size).toBe(4);
    expect(tree.store.approximateBytes).toBe(44);
    expect(tree.lastProcessedZxid).toBe(0);
    expect(statOf(tree, "/").cversion).toBe(-1);
    expect(statOf(tree, "/zookeeper").cversion).toBe(-2);
    expect(statOf(tree, "/zookeeper/config").aversion).toBe(-1);
    expect(textOf(tree, "/zookeeper/config")).toBe("");
    const aclOf = (path: string) => tree.acls.get(tree.store.aclKeyOf(tree.store.findPath(path)));
    expect(aclOf("/zookeeper/config")).toEqual(readAcl);
    expect(aclOf("/zookeeper/quota")[0].perms).toBe(31);
    expect(tree.countDescendants(tree.store.root)).toBe(3);
    expect(tree.countDescendants(tree.store.findPath("/zookeeper"))).toBe(2);
  });

  test("counts path and data of writes by the first part of the path", () => {
    const applier = make();
    const sums = () =>
      Array.from(applier.tree.traffic.summaries("writes"), ([name, { count, sum }]) => [name, count, sum]);
    applier.apply(create("/app"));
    applier.apply(create("/app/config"));
    applier.apply(create("/apple"));
    applier.apply(setData("/", "0123", 1));
    expect(sums()).toEqual([["app", 2, 17], ["apple", 1, 7]]);
    // The counts go with their znode, and the next znode gets its ref.
    applier.apply(remove("/apple"));
    applier.apply(create("/other"));
    expect(sums()).toEqual([["app", 2, 17], ["other", 1, 7]]);
  });

  test("has the digest 0x51c6d660", () => {
    expect(make().tree.digest).toBe(0x51c6d660n);
  });
});

describe("creates", () => {
  test("a create below a missing parent does nothing", () => {
    const at = make();
    const before = dump(at.tree);
    expect(at.apply(create("/no/b", { acl: ipAcl }))).toEqual([`1 ${ErrorCode.noNode} -`]);
    expect(at.told).toEqual([]);
    expect(dump(at.tree).replace("zxid 1", "zxid 0")).toBe(before);
  });

  for (const type of [OpCode.create, OpCode.create2] as const) {
    test(`a create (type ${type}) of an existing znode only sets its ACL and raises the parent's stat`, () => {
      const at = make();
      at.apply(create("/p"));
      at.apply(create("/p/a", { parentCVersion: 1, acl: otherAcl }));
      at.apply(setData("/p/a", "kept", 4));
      const before = statOf(at.tree, "/p/a");
      const body = {
        ...create("/p/a", { acl: ipAcl, parentCVersion: 5, ephemeral: true }),
        type,
      } as TxnBody;
      expect(at.apply(body)).toEqual([`${type} ${ErrorCode.nodeExists} /p/a`]);
      expect(statOf(at.tree, "/p/a")).toEqual(before);
      expect(textOf(at.tree, "/p/a")).toBe("kept");
      expect(at.tree.acls.get(at.tree.store.aclKeyOf(at.tree.store.findPath("/p/a")))).toEqual(ipAcl);
      // The list of before is used by nobody any more.
      expect(at.tree.acls.size).toBe(2);
      expect(at.tree.ephemerals.count).toBe(0);
      expect(at.tree.store.cversionOf(at.tree.store.findPath("/p"))).toBe(5);
      expect(statOf(at.tree, "/p").pzxid).toBe(4);
      expect(at.told.length).toBe(3);
    });
  }

  test("a parent's cversion and pzxid never decrease", () => {
    const at = make();
    at.apply(create("/p"));
    at.apply(create("/p/a", { parentCVersion: 9 }));
    at.apply(create("/p/b", { parentCVersion: 4 }));
    expect(at.tree.store.cversionOf(at.tree.store.findPath("/p"))).toBe(9);
    expect(statOf(at.tree, "/p").pzxid).toBe(2);
    expect(statOf(at.tree, "/p").numChildren).toBe(2);
  });

  test("without the parent's cversion (logs before 3.4) it is one more", () => {
    const at = make();
    at.apply(create("/p"));
    const full = entryOf(create("/p/a"), { zxid: 2 });
    at.zxid = 2;
    expect(at.applyEntry(full.subarray(0, full.length - 4))).toEqual(["1 0 /p/a"]);
    at.apply(create("/p/b", { parentCVersion: -1 }));
    expect(at.tree.store.cversionOf(at.tree.store.findPath("/p"))).toBe(2);
  });

  test("ephemerals, containers and TTL znodes are noted by kind, and forgotten when deleted", () => {
    const at = make();
    const common = { data: null, acl: [], parentCVersion: -1 };
    at.apply(create("/e", { ephemeral: true }), 77n);
    at.apply({ type: OpCode.createContainer, path: "/c", ...common });
    at.apply({ type: OpCode.createTTL, path: "/t", ...common, ttlMs: 1500 });
    expect([...at.tree.ephemerals.of(77n)]).toEqual(["/e"]);
    expect([...at.tree.ephemerals.sessions()]).toEqual([77n]);
    expect(statOf(at.tree, "/e").ephemeralOwner).toBe(77n);
    expect(statOf(at.tree, "/c").ephemeralOwner).toBe(0n);
    expect(at.tree.store.ownerOf(at.tree.store.findPath("/c"))).toBe(-0x8000000000000000n);
    expect(at.tree.store.ownerOf(at.tree.store.findPath("/t"))).toBe(-0x100000000000000n + 1500n);
    expect(duePaths(at.tree, 1e12, 1).sort()).toEqual(["/c", "/t"]);
    for (const path of ["/e", "/c", "/t"]) at.apply(remove(path));
    expect(duePaths(at.tree, 1e12, 1)).toEqual([]);
    expect(at.tree.ephemerals.count).toBe(0);
    expect([...at.tree.ephemerals.sessions()]).toEqual([]);
  });
});

describe("deletes", () => {
  test("the list of a session's ephemerals counts until the last one is deleted", () => {
    const at = make();
    const { ephemerals } = at.tree;
    // The replay onto a fuzzy snapshot can find children below an ephemeral.
    for (const path of ["/a", "/a/child", "/b"]) at.apply(create(path, { ephemeral: true }), 77n);
    const { bytes } = ephemerals;
    const counted: number[] = [];
    at.onDeleted = () => void counted.push(ephemerals.bytes);
    at.apply({ type: OpCode.closeSession, paths: null }, 77n);
    expect(counted).toEqual([bytes, bytes]);
    expect([ephemerals.bytes, ephemerals.count, [...ephemerals.sessions()]]).toEqual([0, 0, []]);
  });

  test("a deleted znode's ACL can still be read during onDeleted", () => {
    const at = make();
    at.apply(create("/a", { acl: ipAcl }));
    let seen: unknown;
    at.onDeleted = (_path, aclKey) => seen = at.tree.acls.get(aclKey);
    at.apply(remove("/a"));
    expect(seen).toEqual(ipAcl);
  });

  test("a delete of a missing znode still raises the parent's pzxid, and without a parent does nothing", () => {
    const at = make();
    at.apply(create("/p"));
    expect(at.apply(remove("/p/gone"))).toEqual([`2 ${ErrorCode.noNode} -`]);
    expect(statOf(at.tree, "/p").pzxid).toBe(2);
    expect(at.apply(remove("/no/gone"))).toEqual([`2 ${ErrorCode.noNode} -`]);
    expect(at.told.length).toBe(1);
  });

  test("a replayed delete never lowers the parent's pzxid", () => {
    const at = make();
    at.apply(create("/p"));
    at.zxid = 9;
    at.apply(create("/p/late", { parentCVersion: 1 }));
    at.zxid = 4;
    at.apply(remove("/p/early"));
    expect(statOf(at.tree, "/p").pzxid).toBe(10);
    expect(at.tree.lastProcessedZxid).toBe(10);
  });

  test("a delete also removes children from later txns in a snapshot, and replay creates them again", () => {
    const live = make();
    live.apply(create("/p"));
    live.apply(create("/p/x", { parentCVersion: 1, acl: ipAcl, ephemeral: true }), 5n);
    live.apply(create("/p/y", { parentCVersion: 2, acl: ipAcl }));
    const digestBefore = live.tree.digest;
    const before = dump(live.tree);
    // As if /p had been deleted and made again before its children came.
    live.zxid = -1;
    expect(live.apply(remove("/p"))).toEqual(["2 0 -"]);
    expect(live.tree.store.size).toBe(4);
    expect(live.tree.ephemerals.count).toBe(0);
    expect(live.tree.acls.size).toBe(1);
    live.apply(create("/p"));
    live.apply(create("/p/x", { parentCVersion: 1, acl: ipAcl, ephemeral: true }), 5n);
    live.apply(create("/p/y", { parentCVersion: 2, acl: ipAcl }));
    // Only the root's counter has seen one create more.
    expect(live.tree.digest).not.toBe(digestBefore);
    live.tree.store.setCversion(live.tree.store.root, 1);
    const normal = (text: string) => text.replace(/digest.*/, "");
    expect(normal(dump(live.tree))).toBe(normal(before));
  });
});

describe("setData and setACL", () => {
  test("reconfig writes as setData does", () => {
    const at = make();
    const data = new TextEncoder().encode("server.1=a");
    at.apply({ type: OpCode.reconfig, path: "/zookeeper/config", data, version: -1 });
    expect(textOf(at.tree, "/zookeeper/config")).toBe("server.1=a");
    expect(at.told).toEqual(["changed /zookeeper/config acl=1 zxid=1"]);
  });
});

describe("sessions", () => {
  test("createSession stores the timeout; closeSession deletes what its txn lists, and all else the session owns", () => {
    const at = make();
    expect(at.apply({ type: OpCode.createSession, timeoutMs: 4000 }, 5n)).toEqual(["-10 0 -"]);
    expect([...at.tree.sessions]).toEqual([[5n, 4000]]);
    for (const path of ["/e1", "/e2", "/e3"]) at.apply(create(path, { ephemeral: true }), 5n);
    at.apply(create("/other", { ephemeral: true }), 6n);
    at.told = [];
    const paths = ["/e2", "/gone/deeper", null, "/e1"];
    expect(at.apply({ type: OpCode.closeSession, paths }, 5n)).toEqual(["-11 0 -"]);
    expect(at.told).toEqual(
      ["/e2", "/e1", "/e3"].map((path) => `deleted ${path} acl=-1 in / acl=-1 zxid=6`),
    );
    expect(at.tree.sessions.size).toBe(0);
    expect([...at.tree.ephemerals.sessions()]).toEqual([6n]);
    expect(at.tree.ephemerals.count).toBe(1);
  });

  test("a second closeSession, which an Apache leader may write, leaves the new owner's znode alone", () => {
    const at = make();
    at.apply({ type: OpCode.createSession, timeoutMs: 4000 }, 5n);
    at.apply(create("/lock", { ephemeral: true }), 5n);
    at.apply({ type: OpCode.closeSession, paths: ["/lock"] }, 5n);
    at.apply(create("/lock", { ephemeral: true }), 6n);
    at.told = [];
    for (const paths of [[], null]) {
      expect(at.apply({ type: OpCode.closeSession, paths }, 5n)).toEqual(["-11 0 -"]);
    }
    expect(at.told).toEqual([]);
    expect([...at.tree.ephemerals.sessions()]).toEqual([6n]);
  });

  for (const digest of [undefined, 0x0000000200000003n]) {
    test(`closeSession without a body, ${digest === undefined ? "and without" : "but with"} a digest, deletes what it owns`, () => {
      const at = make();
      at.apply(create("/e1", { ephemeral: true }), 5n);
      at.zxid++;
      const header = { zxid: at.zxid, clientId: 5n };
      at.applyEntry(entryOf({ type: OpCode.closeSession, paths: null }, header, digest));
      expect(has(at.tree, "/e1")).toBe(false);
      expect(at.tree.digestMismatches).toBe(digest === undefined ? 0 : 1);
    });
  }

  test("closeSession of an empty list takes the digest behind it for a digest", () => {
    const at = make();
    at.applyEntry(
      entryOf({ type: OpCode.closeSession, paths: [] }, { zxid: 1, clientId: 5n }, 0x51c6d660n),
    );
    expect(at.tree.digestMismatches).toBe(0);
  });
});

describe("multis", () => {
  const multi = (...txns: TxnBody[]): TxnBody => ({ type: OpCode.multi, txns });

  test("a failed part stops all: results are 0 before it, its code, and -2 after it", () => {
    const at = make();
    const before = dump(at.tree);
    const outcomes = at.apply(
      multi(create("/a"), { type: OpCode.error, code: -103 }, remove("/b"), {
        type: OpCode.error,
        code: -2,
      }),
    );
    expect(outcomes).toEqual(["-1 0 -", "-1 -103 -", "-1 -2 -", "-1 -2 -"]);
    expect(at.told).toEqual([]);
    expect(dump(at.tree).replace("zxid 1", "zxid 0")).toBe(before);
  });

  test("a part of a type that no multi has stops it before anything is changed", () => {
    const at = make();
    const before = dump(at.tree);
    expect(() => at.apply(multi(create("/a"), { type: OpCode.createSession, timeoutMs: 1 }))).toThrow(
      "unknown",
    );
    expect(dump(at.tree)).toBe(before);
  });

  test("in replay, only the part of a multi that cannot be applied is skipped", () => {
    const at = make();
    at.apply(create("/a"));
    const outcomes = at.apply(multi(create("/a"), create("/b"), remove("/c/d"), setData("/a", "z", 7)));
    expect(outcomes).toEqual(["1 -110 /a", "1 0 /b", "2 -101 -", "5 0 /a"]);
    expect(textOf(at.tree, "/a")).toBe("z");
  });
});

describe("digests", () => {
  test("the digest a txn carries is compared once the txn is in; a difference only counts", () => {
    const right = make();
    right.apply(create("/a"));
    const expected = right.tree.digest;
    const at = make();
    at.applyEntry(entryOf(create("/a"), { zxid: 1 }, expected));
    expect(at.tree.digestMismatches).toBe(0);
    at.applyEntry(entryOf(setData("/a", "b", 1), { zxid: 2 }, expected));
    expect(at.tree.digestMismatches).toBe(1);
    expect(textOf(at.tree, "/a")).toBe("b");
  });

  test("a digest of another version is not compared", () => {
    const at = make();
    const entry = entryOf(create("/a"), { zxid: 1 }, 123n);
    entry[entry.length - 9] = 3;
    at.applyEntry(entry);
    expect(at.tree.digestMismatches).toBe(0);
  });

  test("znodes below /zookeeper do not count", () => {
    const at = make();
    const before = at.tree.digest;
    at.apply(setData("/zookeeper/config", "x", -1));
    at.apply(create("/zookeeper/quota/a", { parentCVersion: 1 }));
    expect(at.tree.digest).toBe(before);
    at.apply(create("/zookeeper/a", { parentCVersion: 1 }));
    expect(at.tree.digest).not.toBe(before);
  });

  test("after a snapshot nothing is compared or recorded until replay reaches the digest noted in it", () => {
    const at = make();
    at.tree.digestAudit.expectSnapshotDigest({ zxid: 3, version: 2, digest: 5n }, 1);
    at.applyEntry(entryOf(create("/a"), { zxid: 2 }, 99n));
    expect(at.tree.digestMismatches).toBe(0);
    expect(at.tree.digestAudit.recorded).toBe(null);
    at.applyEntry(entryOf({ type: OpCode.error, code: -1 }, { zxid: 3 }));
    expect(at.tree.digestMismatches).toBe(1); // 5n was wrong.
    expect(at.tree.digestAudit.recorded).toEqual({ zxid: 3, version: 2, digest: at.tree.digest });
    at.applyEntry(entryOf(create("/b"), { zxid: 4 }, 99n));
    expect(at.tree.digestMismatches).toBe(2);
  });

  test("a digest noted for the snapshot's own zxid is compared at once, an older one is ignored", () => {
    const at = make();
    at.tree.digestAudit.expectSnapshotDigest({ zxid: 7, version: 2, digest: 0x51c6d660n }, 7);
    expect(at.tree.digestMismatches).toBe(0);
    at.tree.digestAudit.expectSnapshotDigest({ zxid: 7, version: 2, digest: 1n }, 7);
    expect(at.tree.digestMismatches).toBe(1);
    at.tree.digestAudit.expectSnapshotDigest({ zxid: 6, version: 2, digest: 1n }, 7);
    expect(at.tree.digestMismatches).toBe(1);
  });

  test("every 128th zxid's digest is remembered, the newest 1024 of them", () => {
    const at = make();
    for (let index = 1; index <= 1030; index++) {
      at.applyEntry(entryOf({ type: OpCode.error, code: 0 }, { zxid: index * 128 - 1 }));
      at.applyEntry(entryOf({ type: OpCode.error, code: 0 }, { zxid: index * 128 }));
    }
    const history = at.tree.digestAudit.history;
    expect(history.length).toBe(1024);
    expect(history[0].zxid).toBe(7 * 128);
    expect(history[1023].zxid).toBe(1030 * 128);
  });

  test("what txns carried is remembered as the tree's own only if the tree agrees with a later one", () => {
    const live = make();
    const entries: Uint8Array[] = [];
    for (let zxid = 1; zxid <= 500; zxid++) {
      const body = zxid === 1 ? create("/a") : setData("/a", String(zxid), zxid);
      live.apply(body);
      entries.push(entryOf(body, { zxid }, live.tree.digest));
    }
    const replay = (from: readonly Uint8Array[]) => {
      const at = make();
      for (const entry of from) at.applyEntry(entry);
      return at.tree;
    };
    const zxids = (tree: DataTree) => tree.digestAudit.history.map(({ zxid }) => zxid);
    const right = replay(entries);
    expect(zxids(right)).toEqual([128, 256, 384]);
    expect(right.digestAudit.history).toEqual(live.tree.digestAudit.history);
    expect(right.digestAudit.agreedZxid).toBe(500);
    // It differs from the first txn on: what it has itself is remembered from then on.
    const wrong = replay([entryOf(create("/b"), { zxid: 1 }), ...entries]);
    expect(wrong.digestMismatches).toBe(1);
    expect(zxids(wrong)).toEqual([]);
    const at = new Applier(wrong);
    for (let zxid = 501; zxid <= 512; zxid++) {
      at.applyEntry(entryOf(setData("/a", "x", zxid), { zxid }, 5n));
    }
    expect(wrong.digestAudit.history).toEqual([{ zxid: 512, version: 2, digest: wrong.digest }]);
    expect(wrong.digestMismatches).toBe(2);
  });

  test("with digests off none is kept or compared", () => {
    const tree = makeTree({ digestEnabled: false });
    new Applier(tree).applyEntry(entryOf(create("/a"), { zxid: 1 }, 5n));
    expect(tree.digestMismatches).toBe(0);
    expect(tree.digest).toBe(0n);
  });
});

describe("malformed txns", () => {
  test("an unknown type throws and changes nothing, the zxid neither", () => {
    const at = make();
    const before = dump(at.tree);
    for (const type of [0, 3, 99, OpCode.check, OpCode.getData]) {
      const entry = entryOf({ type: OpCode.error, code: 0 }, { zxid: 1, type });
      expect(() => at.applyEntry(entry)).toThrow("txn");
    }
    expect(dump(at.tree)).toBe(before);
  });

  test("a txn cut short anywhere throws and changes nothing", () => {
    const bodies: TxnBody[] = [
      create("/a", { acl: ipAcl }),
      setData("/zookeeper/quota", "xyz", 1),
      remove("/zookeeper/quota"),
      { type: OpCode.setACL, path: "/zookeeper/quota", acl: ipAcl, aversion: 1 },
      { type: OpCode.createSession, timeoutMs: 1 },
      { type: OpCode.error, code: -1 },
      { type: OpCode.createTTL, path: "/t", data: null, acl: [], parentCVersion: 1, ttlMs: 9 },
    ];
    for (const body of bodies) {
      const entry = entryOf(body, { zxid: 1 });
      const at = make();
      const before = dump(at.tree);
      for (let length = 0; length < entry.length; length++) {
        // Without its last field a create is whole, in the form before 3.4.
        if (body.type === OpCode.create && length >= entry.length - 4) continue;
        expect(() => at.applyEntry(entry.subarray(0, length))).toThrow();
      }
      expect(dump(at.tree)).toBe(before);
    }
  });

  test("a path that cannot be is refused", () => {
    const at = make();
    for (const path of ["", "/", "a", "a/b"]) {
      expect(() => at.apply(create(path))).toThrow("invalid path");
      expect(() => at.apply(remove(path))).toThrow("invalid path");
    }
  });
});

test("without listeners there are no events", () => {
  const at = make();
  at.idle = true;
  at.apply(create("/a"));
  at.apply(setData("/a", "b", 1));
  at.apply(remove("/a"));
  expect(at.told).toEqual([]);
});
