import { describe, expect, test } from "bun:test";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { readAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { statPersistedBytes } from "../../../src/protocol/stat.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { ExactSnapshotCursor } from "../../../src/tree/exact_snapshot.ts";
import { TreeSnapshotCursor, TreeSnapshotLoader } from "../../../src/tree/tree_snapshot.ts";
import { flipStat, flipValue } from "../../kit/storage/bad_memory.ts";
import { Chance } from "../../kit/memory/chance.ts";
import { Applier, create, entryOf, makeTree, remove, setData } from "../../kit/storage/txns.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
} from "../pipeline/pipeline_bench.ts";

const prepare = (tree: DataTree, ...request: Parameters<PipelineBench["prepare"]>) =>
  new PipelineBench({}, tree).prepare(...request);

// deno-fmt-ignore
const steps: Record<string, (tree: DataTree, applier: Applier) => unknown> = {
  "a snapshot": (tree) => new TreeSnapshotCursor(tree).writeSome(new JuteWriter(), Infinity),
  "a backup": (tree) => new ExactSnapshotCursor(tree).writeSome(new JuteWriter(), Infinity),
  "a new child": (_, applier) => applier.apply(create("/a/new", { parentCVersion: 99 })),
  "a deleted child": (_, applier) => applier.apply(remove("/a/old")),
  "a new ACL": (_, applier) => applier.apply({ type: OpCode.setACL, path: "/a", acl: readAcl, aversion: 1 }),
  "the proposal of a child": (tree) => prepare(tree, OpCode.create, createBody("/a/new")),
  "the proposal of a delete": (tree) => prepare(tree, OpCode.delete, pathAndVersion("/a/old")),
  "the proposal of an ACL": (tree) => prepare(tree, OpCode.setACL, setAclBody("/a", readAcl, -1)),
  "the proposal of a multi": (tree) => prepare(tree, OpCode.multi, multiBody([OpCode.create, createBody("/a/new")])),
};

describe("a znode that has changed in memory", () => {
  test.each(Object.keys(steps))("halts %s", (step) => {
    for (const what of ["value", "czxid", "mtime", "version", "cversion", "pzxid"] as const) {
      const tree = makeTree();
      const applier = new Applier(tree);
      for (const txn of [create("/a"), setData("/a", "right", 1), create("/a/old")]) applier.apply(txn);
      tree.digestAudit.compareNewest();
      if (what === "value") flipValue(tree, "/a");
      else flipStat(tree, "/a", what);
      expect(() => steps[step](tree, applier), what).toThrow("The znode /a has changed in memory");
    }
  });
});

test("a loaded znode passes the check, whatever its stat is", () => {
  const chance = new Chance(1);
  const snapshot = new JuteWriter();
  snapshot.long(0n);
  const paths = ["", ...Array.from({ length: 200 }, (_, index) => `/é${index}`)];
  for (const path of paths) {
    snapshot.string(path);
    snapshot.buffer(chance.pick([null, new Uint8Array(0), new Uint8Array(700)]));
    snapshot.long(-1n);
    for (let at = 0; at < statPersistedBytes; at += 4) {
      snapshot.int(chance.pick([0, 0, -1, chance.uint32() | 0]));
    }
  }
  snapshot.string("/");
  const tree = makeTree();
  new TreeSnapshotLoader(tree).push(snapshot.bytes, 0, snapshot.length);
  expect(tree.store.size).toBe(paths.length);
  for (const path of paths) tree.verify(tree.store.findPath(path));
});

test("after a leader's snapshot, mismatches count from the txn that completes it", () => {
  for (const [completeZxid, counts] of [[2, [0, 1, 2, 3]], [4, [0, 0, 0, 1]]] as const) {
    const tree = makeTree();
    tree.digestAudit.onLeaderSnapshot();
    const seen = [1, 2, 3, 4].map((zxid) => {
      const entry = entryOf(create(`/n${zxid}`), { zxid }, 7n);
      tree.apply(entry, 0, entry.length, null, null);
      if (zxid === 2) tree.digestAudit.expectCompleteAt(completeZxid);
      return tree.digestMismatches;
    });
    expect(seen).toEqual([...counts]);
  }
});
