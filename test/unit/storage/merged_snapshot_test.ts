/** Exact snapshots that are made without loading all znodes: they must be what a server recovers. */
import { expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { packerFor } from "../../../src/io/disk/packers.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { loadBackup } from "../../../src/storage/snapshots/backup.ts";
import type { Compression } from "../../../src/storage/file_names.ts";
import { mergeSnapshot } from "../../../cli/data/backup/merged_snapshot.ts";
import { encodeTrailerParts, SnapshotBytes } from "../../../src/storage/snapshots/snapshot_bytes.ts";
import { SnapshotWriter } from "../../../src/storage/snapshots/snapshot_writer.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { dirs, join, record, recoverFrom } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, dump, entryOf, makeTree, setData } from "../../kit/storage/txns.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

/** A server's disk: a snapshot that was written while its tree changed, and the log behind it. */
class Server {
  readonly disk = new MemoryDisk();
  readonly tree = makeTree();
  readonly #entries: Uint8Array[] = [];
  #zxid = 0;

  constructor() {
    this.disk.makeDirectory(dirs.snapshots);
  }

  apply(body: TxnBody, session = 1n): void {
    const header = { zxid: ++this.#zxid, clientId: session };
    const bare = entryOf(body, header);
    this.tree.apply(bare, 0, bare.length, null, null);
    this.#entries.push(record(entryOf(body, header, this.tree.digest)));
    this.disk.put(`${dirs.logs}/log.1`, join(logHeader, ...this.#entries));
  }

  /** @param meanwhile Txns that come while it is written. */
  snapshot(compression: Compression, meanwhile: () => void): void {
    const { disk, tree } = this;
    const packer = packerFor(compression);
    const options = { disk, directory: dirs.snapshots, tree, compression, packer, withLastZxid: true };
    const writer = new SnapshotWriter({ ...options, schedule: disk.schedule }, () => {});
    writer.start();
    meanwhile();
    disk.settle();
  }

  merged(): { readonly tree: DataTree; readonly loaded: number; readonly znodes: number } | null {
    const tree = makeTree();
    const cursor = mergeSnapshot({ disk: this.disk, dirs, tree, fieldBytesMax: 1e6 });
    if (cursor === null) return null;
    const file = new JuteWriter(1024);
    const bytes = new SnapshotBytes(cursor, () => encodeTrailerParts({ tree, withLastZxid: true }));
    while (!bytes.isDone) file.raw(bytes.next());
    this.disk.put("/data/backup", file.copy());
    const all = makeTree();
    expect(loadBackup(this.disk, "/data/backup", all)).toMatchObject({ isExact: true, zxid: this.#zxid });
    return { tree: all, loaded: tree.store.size, znodes: cursor.znodes };
  }
}

const secret = [{ perms: 31, scheme: "digest", id: "me:secret" }];

test("a merged snapshot is the tree that a server recovers, for random txns", () => {
  for (let seed = 1; seed <= countCases(60); seed++) {
    const random = seededRandom(seed);
    const server = new Server();
    const pick = (count: number) => randomBelow(random, count);
    const known = new Set<string>();
    const act = () => {
      const parent = ["", "/p0", "/p1", "/p2"][pick(4)];
      const path = parent !== "" && known.has(parent) ? `${parent}/c${pick(12)}` : `/p${pick(3)}`;
      const hasChildren = [...known].some((other) => other.startsWith(`${path}/`));
      if (!known.has(path)) {
        const acl = pick(3) === 0 ? { acl: secret } : {};
        server.apply(create(path, { ...acl, ephemeral: path.includes("/c") && pick(4) === 0 }));
        known.add(path);
      } else if (pick(3) === 0 && !hasChildren) {
        server.apply({ type: OpCode.delete, path });
        known.delete(path);
      } else if (pick(4) === 0) {
        server.apply({ type: OpCode.setACL, path, acl: secret, aversion: 1 });
      } else {
        server.apply(setData(path, "x".repeat(pick(50)), 1));
      }
    };
    for (let txn = 0; txn < 30; txn++) act();
    server.snapshot((["none", "gz", "snappy"] as const)[pick(3)], () => {
      for (let txn = pick(8); txn > 0; txn--) act();
    });
    for (let txn = pick(8); txn > 0; txn--) act();
    const merged = server.merged();
    expect(merged).not.toBeNull();
    expect(dump(merged!.tree)).toBe(dump(recoverFrom(server.disk).tree));
    expect(merged!.znodes).toBe(merged!.tree.store.size);
  }
});

test("only znodes that the log changes are loaded, with those above them", () => {
  const server = new Server();
  for (const path of ["/a", "/a/b", "/a/b/c", "/z"]) server.apply(create(path));
  for (let index = 0; index < 100; index++) server.apply(create(`/z/${index}`));
  server.snapshot("none", () => {});
  server.apply(setData("/a/b/c", "new", 1));
  // The root, three of the system, /a, /a/b and /a/b/c.
  expect(server.merged()).toMatchObject({ loaded: 7, znodes: 108 });
});

test("all is loaded if the log is damaged, or does not name the ephemerals of a closed session", () => {
  const lacksPaths = new Server();
  lacksPaths.apply(create("/mine", { ephemeral: true }), 7n);
  lacksPaths.snapshot("none", () => {});
  lacksPaths.apply({ type: OpCode.closeSession, paths: null }, 7n);
  expect(lacksPaths.merged()).toBeNull();

  const damaged = new Server();
  damaged.apply(create("/a"));
  damaged.snapshot("none", () => {});
  for (const path of ["/b", "/c"]) damaged.apply(create(path));
  const log = damaged.disk.bytesOf(`${dirs.logs}/log.1`);
  log[log.length - 150] ^= 1;
  damaged.disk.put(`${dirs.logs}/log.1`, log);
  expect(damaged.merged()).toBeNull();
});
