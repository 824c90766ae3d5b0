/** Data that years of writes would leave: counters, versions and zxids near their end. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { openAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { Applier, create, makeTree, remove, setData } from "./txns.ts";
import { writeSnapshotNow } from "./log_files.ts";

export interface Age {
  /** The stored sequence counter of `/old`. */
  readonly counter?: number;
  /** The version of its data and of its ACL. */
  readonly version?: number;
  /** The newest txn. */
  readonly zxid?: number;
}

/** @returns A tree with the znode `/old`, which has no children. */
export function agedTree({ counter = 0, version = 0, zxid = 100 }: Age): DataTree {
  const tree = makeTree();
  const applier = new Applier(tree);
  applier.apply(create("/old"));
  applier.apply(create("/old/child", { parentCVersion: counter }));
  applier.apply(remove("/old/child"));
  applier.apply({ type: OpCode.setACL, path: "/old", acl: openAcl, aversion: version });
  // No txn makes a counter negative. The next txn brings the digest up to date.
  if (counter < 0) tree.store.setCversion(tree.store.findPath("/old"), counter);
  applier.zxid = zxid - 1;
  applier.apply(setData("/old", "x", version));
  return tree;
}

/** Makes `dataDir` the data directory of a standalone server with {@link agedTree}. @returns `dataDir`. */
export function writeAgedData(dataDir: string, age: Age): string {
  const directory = join(dataDir, "version-2");
  mkdirSync(directory, { recursive: true });
  const tree = agedTree(age);
  writeSnapshotNow({
    disk: nodeDisk,
    directory,
    tree,
    compression: "none",
    packer: null,
    withLastZxid: true,
  });
  return dataDir;
}
