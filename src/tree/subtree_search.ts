/**
 * Finds the subtree that takes most of a tree's bytes, without a long pause and without a cost for each
 * write.
 *
 * 1. Go through all znodes by number, some in each step, and add up their bytes.
 * 2. After about each thousandth of the tree's bytes, take the present znode's path as a sample.
 * 3. Choose the child of the root with the most samples. Go down while one child has most of its parent's.
 *
 * The tree may change between two steps.
 */
import { znodeBytes, znodeOverheadBytes } from "./tree_bytes.ts";
import type { ZnodeStore } from "./znode_store.ts";

/** A subtree, and an estimate of its bytes. */
export interface Subtree {
  readonly path: string;
  readonly bytes: number;
}

/** Number of znodes in one step. A step takes about 1 ms. */
export const stepZnodes = 20_000;
const sampleCount = 1000;
const depthMax = 10;
/** Varies the distance between samples, so that they do not fall in step with a pattern of writes. */
const goldenRatio = 0.618_033_988_75;

export class SubtreeSearch {
  readonly #store: ZnodeStore;
  readonly #sampleBytes: number;
  /** Sampled paths. Each sample stands for all bytes scanned since the previous sample. */
  readonly #samples: Subtree[] = [];
  #next = 1;
  #bytes = 0;
  #dueBytes = 0;

  constructor(store: ZnodeStore) {
    this.#store = store;
    this.#sampleBytes = (znodeOverheadBytes * store.size + store.approximateBytes) / sampleCount;
  }

  /** @returns The result; undefined if more steps are needed. */
  step(): Subtree | undefined {
    const store = this.#store;
    for (const end = Math.min(this.#next + stepZnodes, store.refsEnd); this.#next < end; this.#next++) {
      const ref = this.#next;
      if (!store.has(ref)) continue;
      this.#bytes += znodeBytes(store.pathLengthOf(ref), store.dataLengthOf(ref));
      if (this.#bytes < this.#dueBytes) continue;
      this.#samples.push({ path: store.pathOf(ref), bytes: this.#bytes });
      this.#bytes = 0;
      this.#dueBytes = this.#sampleBytes * (0.5 + this.#samples.length * goldenRatio % 1);
    }
    return this.#next < store.refsEnd ? undefined : findLargest(this.#samples);
  }
}

function findLargest(samples: readonly Subtree[]): Subtree {
  let largest = findLargestAtDepth(1, samples);
  for (let depth = 2; depth <= depthMax; depth++) {
    const child = findLargestAtDepth(
      depth,
      samples.filter(({ path }) => path.startsWith(`${largest.path}/`)),
    );
    if (child.bytes <= largest.bytes / 2) break;
    largest = child;
  }
  return largest;
}

/** @param depth 1 for the children of the root. */
function findLargestAtDepth(depth: number, samples: readonly Subtree[]): Subtree {
  let largest = { path: "/", bytes: 0 };
  for (const [path, below] of Map.groupBy(samples, (one) => one.path.split("/", depth + 1).join("/"))) {
    const bytes = below.reduce((sum, one) => sum + one.bytes, 0);
    if (bytes > largest.bytes) largest = { path, bytes };
  }
  return largest;
}
