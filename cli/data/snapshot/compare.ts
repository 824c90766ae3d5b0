import { basename } from "node:path";
import { streamStdin } from "../../../src/io/disk/read_input.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode, type ZnodeRef } from "../../../src/tree/znode_store.ts";
import { readBackup } from "../../lib/server_data/read_backup.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { newTree } from "../../lib/server_data/new_tree.ts";
import { LineOutput } from "../../lib/kit/output.ts";
import { decodeLines } from "../../lib/kit/text/lines.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { CompareFlags } from "./command.ts";

const interactiveHelp = `- Press enter to move to print current depth layer;
- Type a number to jump to and print all nodes at a given depth;
- Enter an ABSOLUTE path to print the immediate subtree of a node. Path must start with '/'.
`;

/**
 * Compares the sizes of the subtrees of two snapshots, with the output of Apache's SnapshotComparer.
 *
 * @returns The exit code. @throws {CliError} If a file is not a complete snapshot.
 */
export async function compareSnapshots(flags: CompareFlags): Promise<ExitCode> {
  const output = new LineOutput();
  output.print("Successfully parsed options!\n");
  const left = loadSubtreeSizes(flags.left, output);
  const right = loadSubtreeSizes(flags.right, output);
  output.print(`${left.formatSummary()}\n${right.formatSummary()}\n`);
  const comparison = new Comparison(left, right, flags, output);
  if (flags.interactive) await comparison.runInteractively(decodeLines(streamStdin()));
  else comparison.printAll();
  output.end();
  return ExitCode.done;
}

function loadSubtreeSizes(file: string, output: LineOutput): MeasuredTree {
  const name = showText(basename(file));
  const tree = runTimed(
    output,
    `Deserialized snapshot in ${name}`,
    () => readBackup(file, newTree(false)).tree,
  );
  return runTimed(output, "Processed data tree", () => new MeasuredTree(tree));
}

function runTimed<T>(output: LineOutput, what: string, work: () => T): T {
  const beganMs = performance.now();
  const result = work();
  output.print(`${what} in ${((performance.now() - beganMs) / 1000).toFixed(6)} seconds\n`);
  return result;
}

/** A znode with the size of its subtree. */
interface MeasuredZnode {
  /** The znode's path; "" for the root. */
  readonly path: string;
  bytes: number;
  /** Number of descendants. */
  count: number;
  readonly parent: MeasuredZnode | null;
}

class MeasuredTree {
  /** The znodes by their depth below the root. A comparison sorts each layer by path. */
  readonly layers: MeasuredZnode[][] = [];

  constructor({ store }: DataTree) {
    const waiting: [ZnodeRef, MeasuredZnode | null, number][] = [[store.root, null, 0]];
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
      const [ref, parent, depth] = next;
      const path = ref === store.root ? "" : store.pathOf(ref);
      const znode = { path, bytes: Math.max(store.dataLengthOf(ref), 0), count: 0, parent };
      (this.layers[depth] ??= []).push(znode);
      for (let child = store.firstChildOf(ref); child !== noZnode; child = store.nextSiblingOf(child)) {
        waiting.push([child, znode, depth + 1]);
      }
    }
    for (const layer of this.layers.toReversed()) {
      for (const { bytes, count, parent } of layer) {
        if (parent === null) continue;
        parent.bytes += bytes;
        parent.count += count + 1;
      }
    }
  }

  listChildren(path: string): MeasuredZnode[] | null {
    const own = path === "/" ? "" : path;
    const depth = own.split("/").length - 1;
    const znode = this.layers[depth]?.find((each) => each.path === own);
    return znode === undefined
      ? null
      : (this.layers[depth + 1] ?? []).filter(({ parent }) => parent === znode);
  }

  formatSummary(): string {
    const [[root]] = this.layers;
    const lines = [
      `Node count: ${root.count + 1}`,
      `Total size: ${root.bytes}`,
      `Max depth: ${this.layers.length}`,
      ...this.layers.map((layer, depth) => `Count of nodes at depth ${depth}: ${layer.length}`),
    ];
    return `${lines.join("\n")}\n`;
  }
}

class Comparison {
  readonly #left: MeasuredTree;
  readonly #right: MeasuredTree;
  readonly #flags: CompareFlags;
  readonly #output: LineOutput;
  readonly #depths: number;

  constructor(left: MeasuredTree, right: MeasuredTree, flags: CompareFlags, output: LineOutput) {
    this.#left = left;
    this.#right = right;
    this.#flags = flags;
    this.#output = output;
    this.#depths = Math.max(left.layers.length, right.layers.length);
  }

  printAll(): void {
    this.#printThresholds();
    for (let depth = 0; depth < this.#depths; depth++) this.#printLayer(depth);
    this.#print("All layers compared.\n");
  }

  /** Prints the layer or subtree that each input line names, until the last layer or the end of input. */
  async runInteractively(lines: AsyncIterator<string>): Promise<void> {
    for (let depth = 0; depth < this.#depths;) {
      this.#print(`Current depth is ${depth}\n${interactiveHelp}`);
      this.#output.end();
      const { value: line, done } = await lines.next();
      if (done) return;
      this.#printThresholds();
      if (line === "") this.#printLayer(depth++);
      else if (line.startsWith("/")) this.#printChildren(line);
      else depth = this.#jumpToDepth(line) ?? depth;
      this.#print("\n");
    }
    this.#print("All layers compared.\n");
  }

  /** @returns Null if there is no such layer. */
  #jumpToDepth(text: string): number | null {
    const range = `Depth must be in range [0, ${this.#depths - 1}]`;
    if (!/^[+-]?\d+$/.test(text)) {
      const rule = `${range}. Path must be an absolute path which starts with '/'.`;
      this.#print(`Input ${showText(text)} is not valid. ${rule}\n`);
      return null;
    }
    const depth = Number(text);
    if (depth < 0 || depth >= this.#depths) {
      this.#print(`${range}\n`);
      return null;
    }
    this.#printLayer(depth);
    return depth;
  }

  #printThresholds(): void {
    const { bytes, nodes } = this.#flags;
    this.#print(
      `Printing analysis for nodes difference larger than ${bytes} bytes or node count difference larger than ${nodes}.\n`,
    );
  }

  #printLayer(depth: number): void {
    this.#print(`Analysis for depth ${depth}\n`);
    this.#compare(this.#left.layers[depth] ?? [], this.#right.layers[depth] ?? []);
  }

  #printChildren(path: string): void {
    const shown = showText(path);
    this.#print(`Analysis for node ${shown}\n`);
    const [left, right] = [this.#left.listChildren(path), this.#right.listChildren(path)];
    if (left !== null || right !== null) this.#compare(left ?? [], right ?? []);
    else this.#print(`Path ${shown} is neither found in left tree nor right tree.\n`);
  }

  #compare(left: MeasuredZnode[], right: MeasuredZnode[]): void {
    const byPath = (one: MeasuredZnode, other: MeasuredZnode) => one.path < other.path ? -1 : 1;
    left.sort(byPath);
    right.sort(byPath);
    for (let [at, to] = [0, 0]; at < left.length || to < right.length;) {
      const [old, now] = [left[at], right[to]];
      const order = old === undefined
        ? 1
        : now === undefined
        ? -1
        : old.path === now.path
        ? 0
        : byPath(old, now);
      if (this.#flags.debug && old !== undefined && now !== undefined) {
        const result = order < 0 ? "left is less" : order > 0 ? "right is less" : "same";
        this.#print(`Comparing ${showText(old.path)} to ${showText(now.path)}\n${result}\n`);
      }
      if (order === 0) this.#printBoth(old, now);
      else if (order < 0) this.#printOneSided("left", old);
      else this.#printOneSided("right", now);
      if (order <= 0) at++;
      if (order >= 0) to++;
    }
  }

  #printOneSided(side: "left" | "right", { path, bytes, count }: MeasuredZnode): void {
    const shown = showText(path);
    if (bytes > this.#flags.bytes || count > this.#flags.nodes) {
      this.#print(
        `Node ${shown} found only in ${side} tree. Descendant size: ${bytes}. Descendant count: ${count}\n`,
      );
    } else if (this.#showsAll) this.#print(`Filtered ${side} node ${shown} of size ${bytes}\n`);
  }

  #printBoth(left: MeasuredZnode, right: MeasuredZnode): void {
    const [bytes, count] = [right.bytes - left.bytes, right.count - left.count];
    const shown = showText(left.path);
    if (Math.abs(bytes) > this.#flags.bytes || Math.abs(count) > this.#flags.nodes) {
      this.#print(`Node ${shown} found in both trees. Delta: ${bytes} bytes, ${count} descendants\n`);
    } else if (this.#showsAll) {
      this.#print(`Filtered node ${shown} of left size ${left.bytes}, right size ${right.bytes}\n`);
    }
  }

  get #showsAll(): boolean {
    return this.#flags.debug === true || this.#flags.interactive === true;
  }

  #print(text: string): void {
    this.#output.print(text);
  }
}
