/** `zoon diff --stats` is as strong as the digest. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { findDifferences } from "../../../../../cli/data/diff/find_differences.ts";
import { formatDifference } from "../../../../../cli/data/diff/run.ts";
import { randomBelow, seededRandom } from "../../../../../src/base/random.ts";
import { statAt, statPersistedBytes } from "../../../../../src/protocol/stat.ts";
import type { DataTree } from "../../../../../src/tree/data_tree.ts";
import { dirs, writeSnapshotNow } from "../../../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../../../kit/memory/memory_disk.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import { Applier, create, makeTree, pick, setData } from "../../../../kit/storage/txns.ts";

const paths = ["/", "/zookeeper", "/a", "/a/b", "/a/b/é", "/ephemeral", "/zookeeper-other"];

function buildTree(): DataTree {
  const applier = new Applier(makeTree({ digestEnabled: false }));
  for (const path of paths.slice(2)) applier.apply(create(path, { ephemeral: path === "/ephemeral" }));
  applier.apply(setData("/a/b", "changed", 1));
  // A snapshot leaves out znodes with a czxid above that of the newest create.
  applier.zxid = 2 ** 52;
  applier.apply(create("/newest"));
  return applier.tree;
}

function flipBit({ store }: DataTree, path: string, byte: number, bit: number): void {
  const ref = store.findPath(path);
  const stat = new Uint8Array(statPersistedBytes);
  store.copyStat(ref, new DataView(stat.buffer), 0);
  stat[byte] ^= 1 << bit;
  store.setStat(ref, stat, 0);
}

function save(tree: DataTree): string {
  const disk = new MemoryDisk();
  const directory = dirs.snapshots;
  disk.makeDirectory(directory);
  writeSnapshotNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: false });
  const file = makeTempPath();
  writeFileSync(file, disk.files().values().next().value!);
  return file;
}

const diff = async (before: string, after: string, stats?: true) => [
  ...await findDifferences(before, after, undefined, { stats }),
];

test("a change of any one field of any znode is found and named", async () => {
  const random = seededRandom(121);
  const right = save(buildTree());
  const fields = Object.entries(statAt);
  for (let round = 0; round < countCases(40) * fields.length; round++) {
    const [field, at] = fields[round % fields.length];
    // Zxids and times have 53 bits.
    const bytes = field.endsWith("version")
      ? [0, 1, 2, 3]
      : [...field === "owner" ? [0, 1] : [], 2, 3, 4, 5, 6, 7];
    const path = pick(random, paths);
    const tree = buildTree();
    flipBit(tree, path, at + pick(random, bytes), randomBelow(random, 8));
    expect(await diff(right, save(tree), true), `${field} of ${path}`).toMatchObject([
      { path, otherFields: [field === "owner" ? "ephemeralOwner" : field] },
    ]);
  }
});

test("a stat counts only with --stats, and not below /zookeeper", async () => {
  const tree = buildTree();
  flipBit(tree, "/a/b", statAt.version + 3, 1);
  flipBit(tree, "/a/b", statAt.mzxid + 7, 4);
  flipBit(tree, "/zookeeper/config", statAt.mtime + 7, 0);
  const [right, wrong] = [save(buildTree()), save(tree)];
  expect(await diff(right, wrong)).toEqual([]);
  expect((await diff(right, wrong, true)).map((each) => formatDifference(each, false))).toEqual([
    "changed  /a/b  mzxid 0x6 -> 0x16, version 1 -> 3",
  ]);
});
