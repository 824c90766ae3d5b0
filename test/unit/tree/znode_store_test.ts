/** The store of znodes beside a plain map of them, and what a map cannot show: limits and memory. */
import { describe, expect, test } from "bun:test";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeTtlOwner } from "../../../src/protocol/create_mode.ts";
import { nodeName, parentPath } from "../../../src/protocol/path.ts";
import { containerOwner } from "../../../src/protocol/session_id.ts";
import { decodeStat, statPersistedBytes } from "../../../src/protocol/stat.ts";
import { znodeBytes } from "../../../src/tree/tree_bytes.ts";
import { noZnode, type ZnodeRef, ZnodeStore } from "../../../src/tree/znode_store.ts";
import { ownerRules, pick, utf8 } from "../../kit/storage/txns.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const makeStore = (seed = 1) => new ZnodeStore({ ownerRules, random: seededRandom(seed) });

/** The persisted fields of a znode. */
const noFields = {
  czxid: 0,
  mzxid: 0,
  ctimeMs: 0,
  mtimeMs: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  owner: 0n,
  pzxid: 0,
};
type Fields = typeof noFields;

function statOf(fields: Fields): Uint8Array {
  const writer = new JuteWriter();
  for (const long of [fields.czxid, fields.mzxid, fields.ctimeMs, fields.mtimeMs]) writer.longNumber(long);
  for (const int of [fields.version, fields.cversion, fields.aversion]) writer.int(int);
  writer.long(fields.owner);
  writer.longNumber(fields.pzxid);
  return writer.copy();
}

/** Adds a znode below one that is there, with its bytes away from their buffers' starts. */
function put(
  store: ZnodeStore,
  path: string,
  data: Uint8Array | null = new Uint8Array(0),
  fields: Partial<Fields> = {},
  aclKey = -1,
): ZnodeRef {
  const bytes = utf8.encode(`##${path}##`);
  const content = new Uint8Array((data?.length ?? 0) + 3);
  content.set(data ?? [], 3);
  const stat = new Uint8Array(statPersistedBytes + 9);
  stat.set(statOf({ ...noFields, ...fields }), 9);
  const parent = store.findPath(parentPath(path));
  return store.insert(parent, bytes, 2, bytes.length - 4, content, 3, data?.length ?? -1, aclKey, stat, 9);
}

/** What `write` appends to a writer that has something already. */
function written(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter(1);
  writer.int(7);
  write(writer);
  return writer.copy().subarray(4);
}

const readerOf = (write: (writer: JuteWriter) => void) => new JuteReader(written(write));

const childrenOf = (store: ZnodeStore, ref: ZnodeRef) =>
  readerOf((writer) => store.writeChildren(ref, writer)).vector((reader) => reader.string()!)!.sort();

/** A store, and the same znodes in a map. */
class Pair {
  readonly store: ZnodeStore;
  readonly znodes = new Map<string, { data: Uint8Array | null; fields: Fields; aclKey: number }>([
    ["/", { data: new Uint8Array(0), fields: noFields, aclKey: -1 }],
  ]);
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.store = makeStore(seed + 1);
  }

  step(lengths: readonly number[], insertions: number): void {
    const path = pick(this.#random, [...this.znodes.keys()]);
    const choice = randomBelow(this.#random, 10);
    if (choice < insertions) this.#insert(path, pick(this.#random, lengths));
    else if (choice < 7) this.#remove(path);
    else this.#change(path, pick(this.#random, lengths));
  }

  removeAll(): void {
    for (const path of [...this.znodes.keys()].toSorted().toReversed()) this.#remove(path);
    expect(this.store.size).toBe(1);
  }

  check(): void {
    const { store, znodes } = this;
    const children = Map.groupBy([...znodes.keys()].filter((path) => path !== "/"), parentPath);
    const names = (path: string) => (children.get(path) ?? []).map(nodeName).sort();
    let bytes = 0;
    for (const [path, { data, fields, aclKey }] of znodes) {
      const ref = store.findPath(path);
      expect(store.pathOf(ref)).toBe(path);
      expect(readerOf((writer) => store.writePath(ref, writer)).string()).toBe(path);
      expect(readerOf((writer) => store.writeName(ref, writer)).string()).toBe(nodeName(path));
      expect(store.parentOf(ref)).toBe(path === "/" ? noZnode : store.findPath(parentPath(path)));
      expect(store.aclKeyOf(ref)).toBe(aclKey);
      const [copy, reply] = [
        store.copyDataOf(ref),
        readerOf((writer) => store.writeData(ref, writer)).buffer(),
      ];
      for (const found of [copy, reply]) expect(found && Bun.hash(found)).toBe(data && Bun.hash(data));
      expect(store.pathLengthOf(ref)).toBe(utf8.encode(store.pathOf(ref)).length);
      expect(store.dataLengthOf(ref)).toBe(data?.length ?? -1);
      expect(childrenOf(store, ref)).toEqual(names(path));
      const walked: string[] = [];
      for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
        walked.push(nodeName(store.pathOf(child)));
      }
      expect(walked.sort()).toEqual(names(path));

      expect({
        czxid: store.czxidOf(ref),
        mzxid: store.mzxidOf(ref),
        ctimeMs: store.ctimeMsOf(ref),
        mtimeMs: store.mtimeMsOf(ref),
        version: store.versionOf(ref),
        cversion: store.cversionOf(ref),
        aversion: store.aversionOf(ref),
        owner: store.ownerOf(ref),
        pzxid: store.pzxidOf(ref),
      }).toEqual(fields);
      expect(written((writer) => store.writeStatPersisted(ref, writer))).toEqual(statOf(fields));
      expect(decodeStat(readerOf((writer) => store.writeStat(ref, writer)))).toEqual({
        czxid: fields.czxid,
        mzxid: fields.mzxid,
        ctime: fields.ctimeMs,
        mtime: fields.mtimeMs,
        version: fields.version,
        cversion: (2 * fields.cversion - names(path).length) | 0,
        aversion: fields.aversion,
        ephemeralOwner: fields.owner,
        dataLength: data?.length ?? 0,
        numChildren: names(path).length,
        pzxid: fields.pzxid,
      });

      const content = Buffer.concat([utf8.encode(path === "/" ? "" : path), data ?? new Uint8Array(0)]);
      expect(store.contentCrcOf(ref)).toBe(Bun.hash.crc32(content) | 0);
      const digested = new JuteWriter();
      digested.raw(content);
      for (const long of [fields.czxid, fields.mzxid, fields.pzxid, fields.ctimeMs, fields.mtimeMs]) {
        digested.longNumber(long);
      }
      for (const int of [fields.version, fields.cversion, fields.aversion]) digested.int(int);
      digested.long(fields.owner);
      expect(store.digestOf(ref)).toBe(Bun.hash.crc32(digested.view()) | 0);
      bytes += path.length + (data?.length ?? 0);
    }
    expect([store.size, store.approximateBytes]).toEqual([znodes.size, bytes]);
  }

  #insert(parent: string, length: number): void {
    const name = String.fromCharCode(97 + randomBelow(this.#random, 26)).repeat(1 + length % 40);
    const path = `${parent === "/" ? "" : parent}/${name}${randomBelow(this.#random, 1000)}`;
    if (this.znodes.has(path)) return;
    expect(this.store.findPath(path)).toBe(noZnode);
    const fields = {
      ...noFields,
      czxid: randomBelow(this.#random, 2 ** 31) * 2 ** 20,
      mtimeMs: this.#random.uint32(),
      cversion: this.#random.uint32() | 0,
      owner: randomBelow(this.#random, 4) === 0 ? BigInt(this.#random.uint32()) : 0n,
    };
    const data = this.#data(length);
    put(this.store, path, data, fields, length % 7 - 1);
    this.znodes.set(path, { data, fields, aclKey: length % 7 - 1 });
  }

  #remove(path: string): void {
    const ref = this.store.findPath(path);
    if (path === "/" || this.store.numChildrenOf(ref) > 0) return;
    this.store.remove(ref);
    this.znodes.delete(path);
    expect(this.store.findPath(path)).toBe(noZnode);
  }

  #change(path: string, length: number): void {
    const { store } = this;
    const ref = store.findPath(path);
    const data = this.#data(length);
    const value = this.#random.uint32() | 0;
    const changed = {
      mzxid: Math.abs(value) * 2 ** 19,
      mtimeMs: value,
      version: value,
      cversion: ~value,
      aversion: value ^ 0x5555,
      pzxid: Math.abs(value),
    };
    store.setData(ref, data ?? utf8.encode("unused"), 0, data?.length ?? -1);
    store.setModified(ref, changed.version, changed.mzxid, changed.mtimeMs);
    store.setPzxid(ref, changed.pzxid);
    store.setCversion(ref, changed.cversion);
    store.setAversion(ref, changed.aversion);
    store.setAclKey(ref, value & 0xff);
    const { fields } = this.znodes.get(path)!;
    this.znodes.set(path, { data, fields: { ...fields, ...changed }, aclKey: value & 0xff });
  }

  #data(length: number): Uint8Array | null {
    if (length === 13) return null;
    const start = randomBelow(this.#random, 100);
    return pattern.subarray(start, start + length);
  }
}

const pattern = Uint8Array.from({ length: 1_200_000 }, (_, index) => index * 7);
const smallLengths = [0, 1, 5, 13, 60, 100, 101, 150, 300];
const anyLengths = [...smallLengths, 999, 4000, 4100, 9000, 70_000, 1_100_000];

slowTest.each([1, 2, 3])(
  "after random changes the store has what a map has, and is empty in the end (seed %d)",
  (seed) => {
    const pair = new Pair(seed);
    for (let index = 0; index < 2000; index++) {
      pair.step(seed === 1 ? anyLengths : smallLengths, index % 1000 < 600 ? 6 : 2);
      if (index % 400 === 0) pair.check();
    }
    pair.check();
    pair.removeAll();
    for (let index = 0; index < 200; index++) pair.step(smallLengths, 7);
    pair.check();
    pair.store.clear();
    pair.znodes.clear();
    pair.znodes.set("/", { data: new Uint8Array(0), fields: noFields, aclKey: -1 });
    pair.check();
  },
);

test("a znode is found by its path's bytes, wherever they lie, and by nothing else", () => {
  const store = makeStore();
  const a = put(store, "/a");
  const ab = put(store, "/a/b");
  const request = utf8.encode("xx/a/byy");
  expect([store.find(request, 2, 4), store.find(request, 2, 2), store.find(request, 2, 1)]).toEqual([
    ab,
    a,
    store.root,
  ]);
  expect([store.findPath("/a/b"), store.findPath("/"), store.findPath("")]).toEqual([
    ab,
    store.root,
    store.root,
  ]);
  for (const absent of ["/b", "/a/", "/a/c", "/a/b/", "a", "/a/bb", "//a", "/A"]) {
    expect(store.findPath(absent)).toBe(noZnode);
  }
});

test("a stat can be replaced as a whole, and keeps bits that numbers cannot", () => {
  const store = makeStore();
  const ref = put(store, "/huge", utf8.encode("data"));
  const stat = statOf(noFields).map((_, index) => 0x7f + index);
  store.setStat(ref, stat, 0);
  const copy = new Uint8Array(stat.length + 2).fill(0xaa);
  store.copyStat(ref, new DataView(copy.buffer), 1);
  expect(copy).toEqual(Uint8Array.of(0xaa, ...stat, 0xaa));
  expect(store.copyDataOf(ref)).toEqual(utf8.encode("data"));
});

test("a Stat hides the owners of containers and TTL znodes", () => {
  const store = makeStore();
  for (const owner of [containerOwner, encodeTtlOwner(1000)]) {
    const ref = put(store, `/owner${owner}`, null, { owner });
    expect(decodeStat(readerOf((writer) => store.writeStat(ref, writer))).ephemeralOwner).toBe(0n);
    expect(store.ownerOf(ref)).toBe(owner);
  }
});

test("only a childless znode may be removed, and never the root", () => {
  const store = makeStore();
  const parent = put(store, "/p");
  put(store, "/p/c");
  expect(() => store.remove(parent)).toThrow("broken rule");
  expect(() => store.remove(store.root)).toThrow("broken rule");
  expect(store.size).toBe(3);
});

test("paths may hold any UTF-8 and be as long as a frame", () => {
  const store = makeStore();
  const long = `/${"n".repeat(1_000_000)}`;
  const paths = ["/ä", "/日本語", "/日本語/ゆ", "/with space", long, `${long}/child`];
  for (const path of paths) put(store, path, utf8.encode(path.slice(0, 5)));
  for (const path of paths) {
    const ref = store.findPath(path);
    expect(store.pathOf(ref) === path).toBe(true);
    expect(store.copyDataOf(ref)).toEqual(utf8.encode(path.slice(0, 5)));
  }
  expect(childrenOf(store, store.findPath("/日本語"))).toEqual(["ゆ"]);
  expect(childrenOf(store, store.findPath(long))).toEqual(["child"]);
});

test("the digest leaves out what is below /zookeeper", () => {
  const store = makeStore();
  const digests = ["/zookeeper", "/zookeeperx", "/zookeeper/x"].map((path) =>
    store.digestOf(put(store, path))
  );
  expect(digests.map((digest) => digest !== 0)).toEqual([true, true, false]);
});

describe("memory", () => {
  test("a new store takes less than 32 KB", () => {
    expect(makeStore().totalBytes).toBeLessThan(32 * 1024);
  });

  slowTest("many empty znodes take about what they count", () => {
    const store = makeStore();
    const count = 100_000;
    for (let index = 0; index < count; index++) put(store, `/${index}`);
    expect(store.totalBytes / count).toBeLessThan(znodeBytes("/99999".length, 0));
  });

  slowTest(
    "the table has room at once for the znodes that are expected, and finds all if there are fewer or more",
    () => {
      for (const expected of [0, 300, 3000, 1e9]) {
        const store = makeStore();
        for (let index = 0; index < 3000; index++) {
          store.setExpectedCount(expected);
          put(store, `/a${index}`);
        }
        store.setExpectedCount(0);
        for (let index = 0; index < 3000; index++) expect(store.findPath(`/a${index}`)).not.toBe(noZnode);
        expect(store.findPath("/a3000")).toBe(noZnode);
        expect(store.totalBytes).toBeLessThan(4e6);
      }
    },
  );

  slowTest("8000 znodes are all found while the table grows under them, and while it shrinks", () => {
    const store = makeStore();
    const count = 8000;
    put(store, "/bench");
    for (let index = 0; index < count; index++) {
      put(store, `/bench/a${index}`, new Uint8Array(100));
      const earlier = (index * 7919) % (index + 1);
      expect(store.findPath(`/bench/a${earlier}`)).not.toBe(noZnode);
      expect(store.findPath(`/bench/b${earlier}`)).toBe(noZnode);
    }
    expect(store.totalBytes / count).toBeLessThan(190);
    expect(childrenOf(store, store.findPath("/bench")).length).toBe(count);
    for (let index = 0; index < count; index++) {
      store.remove(store.findPath(`/bench/a${index}`));
      const later = index + 1 + (index * 7919) % (count - index);
      expect(store.findPath(`/bench/a${later}`) === noZnode).toBe(later === count);
      expect(store.findPath(`/bench/a${index}`)).toBe(noZnode);
    }
    expect(store.numChildrenOf(store.findPath("/bench"))).toBe(0);
  });

  test("a parent that was removed is not found again", () => {
    const store = makeStore();
    const child = new TextEncoder().encode("/parent/child");
    const parentOfChild = () => store.findParent(child, 0, child.length);
    for (const remove of [(ref: number) => store.remove(ref), () => store.clear()]) {
      const parent = put(store, "/parent");
      expect([parentOfChild(), parentOfChild()]).toEqual([parent, parent]);
      remove(parent);
      expect(parentOfChild()).toBe(noZnode);
    }
  });

  slowTest("deleting everything gives the memory back, and making it again takes no more than before", () => {
    const store = makeStore();
    const random = seededRandom(3);
    put(store, "/p");
    const lengths = Array.from({ length: 5000 }, () => randomBelow(random, 120));
    let first = 0;
    for (let round = 0; round < 3; round++) {
      lengths.forEach((length, index) => put(store, `/p/${index}`, new Uint8Array(length)));
      first = first || store.totalBytes;
      expect(store.totalBytes).toBeLessThanOrEqual(first * 1.05);
      lengths.forEach((_, index) => store.remove(store.findPath(`/p/${(index * 1237) % lengths.length}`)));
      // An empty first page of each size stays.
      expect(store.totalBytes).toBeLessThan(40 * 16 * 1024 + 50_000);
    }
    expect(store.size).toBe(2);
  });

  slowTest("after nine of ten are deleted the rest moves to fewer pages, unchanged", () => {
    const store = makeStore();
    const random = seededRandom(9);
    const kept = new Map<string, Uint8Array>();
    const all: string[] = [];
    put(store, "/p");
    for (let index = 0; index < 10_000; index++) {
      const path = `/p/${index}`;
      const data = utf8.encode(`${path} `.repeat(12)).subarray(0, 100);
      put(store, path, data);
      all.push(path);
      kept.set(path, data);
    }
    const full = store.totalBytes;
    for (const path of all) {
      if (randomBelow(random, 10) === 0) continue;
      store.remove(store.findPath(path));
      kept.delete(path);
    }
    expect(store.totalBytes).toBeLessThan(full * 0.4);
    for (const [path, data] of kept) {
      const ref = store.findPath(path);
      expect(store.pathOf(ref)).toBe(path);
      expect(store.copyDataOf(ref)).toEqual(data);
    }
    expect(childrenOf(store, store.findPath("/p")).length).toBe(kept.size);
  });

  slowTest("data that grows and shrinks many times does not take more and more memory", () => {
    const store = makeStore();
    const refs = Array.from({ length: 50 }, (_, index) => put(store, `/n${index}`));
    let most = 0;
    for (let round = 0; round < 120; round++) {
      for (const ref of refs) store.setData(ref, new Uint8Array(20_000), 0, (round % 60) * 331);
      if (round < 60) most = Math.max(most, store.totalBytes);
      expect(store.totalBytes).toBeLessThanOrEqual(most * 1.2);
    }
    for (const ref of refs) store.setData(ref, new Uint8Array(0), 0, 0);
    expect(store.totalBytes).toBeLessThan(most);
  });

  slowTest("paths with equal hash tags and neighbours in the table do not hide each other", () => {
    // Every key of the hash gives other collisions; a few hundred tables of a few hundred paths meet all
    // cases.
    for (let key = 0; key < 100; key++) {
      const store = makeStore(key);
      for (let index = 0; index < 190; index++) put(store, `/${index}`);
      for (let index = 0; index < 190; index += 2) store.remove(store.findPath(`/${index}`));
      for (let index = 0; index < 190; index++) {
        expect(store.findPath(`/${index}`) !== noZnode).toBe(index % 2 === 1);
      }
    }
  });
});
