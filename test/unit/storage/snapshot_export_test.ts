import { expect, test } from "bun:test";
import { SnapshotExport } from "../../../src/storage/snapshots/snapshot_export.ts";
import { join } from "../../kit/storage/log_files.ts";
import { Applier, create, makeTree, remove } from "../../kit/storage/txns.ts";

test("an exported snapshot has the digest of its tree, also before the first txn since the start", () => {
  const tree = makeTree();
  tree.lastProcessedZxid = 5;
  const exported = new SnapshotExport({ tree, withLastZxid: true }, () => {});
  const chunks: Uint8Array[] = [];
  for (let chunk = exported.next(); chunk !== null; chunk = exported.next()) chunks.push(chunk);
  const bytes = Buffer.from(join(...chunks));
  const digest = Buffer.alloc(8);
  digest.writeBigUInt64BE(BigInt.asUintN(64, tree.digest));
  expect(tree.digest).not.toBe(0n);
  expect([bytes.length, bytes.includes(digest)]).toEqual([exported.byteLength, true]);
});

test("an export ends if too many znodes change before they are read", () => {
  const applier = new Applier(makeTree());
  const paths = Array.from({ length: 20 }, (_, index) => `/${index}`);
  for (const path of paths) applier.apply(create(path));
  const ends: boolean[] = [];
  const exported = new SnapshotExport(
    { tree: applier.tree, withLastZxid: true },
    (isWhole) => ends.push(isWhole),
    1000,
  );
  for (const path of paths) applier.apply(remove(path));
  expect([exported.next(), ends]).toEqual([null, [false]]);
});
