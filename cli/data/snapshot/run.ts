import { basename } from "node:path";
import { DiskError } from "../../../src/base/disk.ts";
import { nodeName } from "../../../src/protocol/path.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { BadSnapshotError } from "../../../src/storage/errors.ts";
import { parseZxidFromName } from "../../../src/storage/file_names.ts";
import { loadSnapshot } from "../../../src/storage/snapshots/snapshot_reader.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { forEachDescendant } from "../../../src/tree/subtree.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { newTree } from "../../lib/server_data/new_tree.ts";
import { LineOutput } from "../../lib/kit/output.ts";
import { readDisk } from "../../lib/server_data/reading_progress.ts";
import { formatLikeJavaDate } from "../../lib/kit/text/java_date.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { SnapshotFlags } from "./command.ts";

/** @returns The exit code. @throws {CliError} If the file is not an intact snapshot, or lacks the path. */
export function runSnapshot(file: string, path: string, depth: number, flags: SnapshotFlags): ExitCode {
  const printer = new SnapshotPrinter(load(file));
  if (flags.sizes) printer.printSizes(path, depth);
  else if (flags.json) printer.printJson();
  else printer.printZnodes(flags.data === true);
  printer.end();
  return ExitCode.done;
}

function load(path: string): DataTree {
  const tree = newTree();
  const name = basename(path);
  try {
    loadSnapshot(readDisk, { name, path, zxid: parseZxidFromName(name, "snapshot") ?? 0 }, tree);
  } catch (error) {
    if (error instanceof DiskError && error.code === "ENOENT") {
      throw wrongUsage(`File '${path}' does not exist.`);
    }
    if (!(error instanceof DiskError) && !(error instanceof BadSnapshotError)) throw error;
    throw failure(`${path} cannot be read as a snapshot: ${error.message}`);
  }
  return tree;
}

/** Prints a tree in the formats of Apache's SnapshotFormatter and SnapshotRecursiveSummary. */
class SnapshotPrinter extends LineOutput {
  readonly #tree: DataTree;

  constructor(tree: DataTree) {
    super();
    this.#tree = tree;
  }

  printZnodes(withData: boolean): void {
    const { store, sessions, ephemerals, lastProcessedZxid } = this.#tree;
    // Apache counts the root twice.
    this.print(`ZNode Details (count=${store.size + 1}):\n`);
    this.#printZnode(store.root, withData);
    forEachDescendant(store, store.root, (ref) => this.#printZnode(ref, withData));
    this.print("----\nSession Details (sid, timeout, ephemeralCount):\n");
    for (const [id, timeoutMs] of sessions) {
      this.print(`${sessionIdToHex(id)}, ${timeoutMs}, ${ephemerals.refsOf(id).size}\n`);
    }
    this.print(`----\nLast zxid: 0x${zxidToHex(lastProcessedZxid)}\n`);
  }

  /** Prints the tree as JSON. Znodes are numbered from 1001. */
  printJson(): void {
    const { store } = this.#tree;
    const head = { progname: "SnapshotFormatter.java", progver: "0.01", timestamp: Date.now() };
    let number = 1000;
    const print = (ref: ZnodeRef) => {
      const first = store.firstChildOf(ref);
      const bytes = Math.max(store.dataLengthOf(ref), 0);
      const name = ref === store.root ? "/" : nodeName(store.pathOf(ref));
      const fields = JSON.stringify({ name, asize: bytes, dsize: bytes, dev: 0, ino: ++number });
      this.print(first === noZnode ? `,${fields}` : `,[${fields}`);
      for (const child of this.#listChildrenBackwards(ref)) print(child);
      if (first !== noZnode) this.print("]");
    };
    this.print(`[1,0,${JSON.stringify(head)}`);
    print(store.root);
    this.print("]");
  }

  /** @param depth Levels to print below the first; 0 is all. */
  printSizes(path: string, depth: number): void {
    const top = this.#tree.store.findPath(path);
    if (top === noZnode) throw wrongUsage(`The snapshot has no znode ${path}`);
    this.#printSizes(top, 0, depth === 0 ? Infinity : depth);
    this.print("\n");
  }

  #printSizes(ref: ZnodeRef, level: number, depth: number): void {
    const { store } = this.#tree;
    if (level > depth || store.firstChildOf(ref) === noZnode) return;
    let count = 0;
    let bytes = Math.max(store.dataLengthOf(ref), 0);
    forEachDescendant(store, ref, (each) => {
      count++;
      bytes += Math.max(store.dataLengthOf(each), 0);
    });
    const indent = "-- ".repeat(level).trimEnd();
    const path = showText(store.pathOf(ref));
    this.print(`${indent} ${path}\n${indent}   children: ${count}\n${indent}   data: ${bytes}\n`);
    for (const child of this.#listChildrenBackwards(ref)) this.#printSizes(child, level + 1, depth);
  }

  #printZnode(ref: ZnodeRef, withData: boolean): void {
    const { store } = this.#tree;
    const data = withData
      ? `data = ${(store.copyDataOf(ref) ?? new Uint8Array(0)).toBase64()}`
      : `dataLength = ${Math.max(store.dataLengthOf(ref), 0)}`;
    this.print(
      `----\n${showText(store.pathOf(ref))}\n` +
        `  cZxid = ${formatPaddedHex(BigInt(store.czxidOf(ref)))}\n` +
        `  ctime = ${formatLikeJavaDate(store.ctimeMsOf(ref))}\n` +
        `  mZxid = ${formatPaddedHex(BigInt(store.mzxidOf(ref)))}\n` +
        `  mtime = ${formatLikeJavaDate(store.mtimeMsOf(ref))}\n` +
        `  pZxid = ${formatPaddedHex(BigInt(store.pzxidOf(ref)))}\n  cversion = ${store.cversionOf(ref)}\n` +
        `  dataVersion = ${store.versionOf(ref)}\n  aclVersion = ${store.aversionOf(ref)}\n` +
        `  ephemeralOwner = ${formatPaddedHex(store.ownerOf(ref))}\n  ${data}\n`,
    );
  }

  #listChildrenBackwards(ref: ZnodeRef): ZnodeRef[] {
    const { store } = this.#tree;
    const children: ZnodeRef[] = [];
    for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
      children.push(child);
    }
    return children.reverse();
  }
}

function formatPaddedHex(value: bigint): string {
  return `0x${BigInt.asUintN(64, value).toString(16).padStart(14, "0")}`;
}
