import { logTexts } from "../admin/log_texts.ts";
import { type TreeSizeStatus, treeWarningPart } from "../admin/status_view.ts";
import type { LogFields, Logger } from "../base/log.ts";
import { type SessionId, sessionIdToHex } from "../protocol/session_id.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { stepZnodes, type Subtree, SubtreeSearch } from "../tree/subtree_search.ts";
import type { PeriodicTask } from "./periodic/periodic_tasks.ts";

/**
 * The largest subtree is searched again after this time, in ms, or when the tree's size has changed by 5 %.
 */
const searchEveryMs = 60_000;

/**
 * In each interval a session gets one line in the log, and the children of one znode get a few. So a leak
 * leaves lines for the other clients, even if it opens new sessions.
 */
const refusalLog = { everyMs: 10_000, linesMax: 50, linesPerParentMax: 5 };

/** Tells operators that the tree is near `maxTreeBytes` or has reached it, and which subtree fills it. */
export class TreeSize implements PeriodicTask {
  readonly everyMs = 100;
  /** The value of `maxTreeBytes`; Infinity for no limit. */
  readonly bytesMax: number;
  readonly #tree: DataTree;
  readonly #log: Pick<Logger, "warn">;
  #search: SubtreeSearch | null = null;
  /** The largest subtree found by the last search; undefined while the tree is far from the limit. */
  #largest: Subtree | undefined;
  #searchedMs = 0;
  #searchedBytes = 0;
  #isWarned = false;
  #refusedWrites = 0;
  /** Sessions named in the log since {@link #loggedSinceMs}, and the parent of each refused path. */
  readonly #logged = new Map<SessionId, string>();
  #loggedSinceMs = 0;

  constructor(tree: DataTree, bytesMax: number, log: Pick<Logger, "warn">) {
    this.#tree = tree;
    this.bytesMax = bytesMax;
    this.#log = log;
  }

  get status(): TreeSizeStatus {
    return {
      bytes: this.#tree.bytes,
      bytesMax: this.bytesMax === Infinity ? 0 : this.bytesMax,
      refusedWrites: this.#refusedWrites,
      largestSubtree: this.#isNearLimit ? this.#findLargest() : undefined,
    };
  }

  run(nowMs: number): void {
    if (nowMs >= this.#loggedSinceMs + refusalLog.everyMs) this.#logged.clear();
    if (this.#logged.size === 0) this.#loggedSinceMs = nowMs;
    if (!this.#isNearLimit) {
      this.#search = null;
      this.#largest = undefined;
      // Allow a new warning only well below the threshold, since a tree may stay near it.
      if (this.#tree.bytes < 0.9 * treeWarningPart * this.bytesMax) this.#isWarned = false;
      return;
    }
    const { bytes, store } = this.#tree;
    const isFresh = nowMs < this.#searchedMs + searchEveryMs &&
      Math.abs(bytes / this.#searchedBytes - 1) < 0.05;
    if (this.#largest !== undefined && this.#search === null && isFresh) return;
    const found = (this.#search ??= new SubtreeSearch(store)).step();
    if (found === undefined) return;
    this.#search = null;
    this.#largest = found;
    this.#searchedMs = nowMs;
    this.#searchedBytes = bytes;
    if (!this.#isWarned) this.#log.warn("The tree has reached 80 % of maxTreeBytes", this.#makeLogFields());
    this.#isWarned = true;
  }

  /** Counts and logs a write that this leader refused because the tree is full. */
  onRefused(path: string, session: SessionId): void {
    this.#refusedWrites++;
    const logged = this.#logged;
    if (logged.has(session) || logged.size >= refusalLog.linesMax) return;
    const parent = path.slice(0, path.lastIndexOf("/"));
    if ([...logged.values()].filter((one) => one === parent).length >= refusalLog.linesPerParentMax) return;
    logged.set(session, parent);
    this.#log.warn(logTexts.treeFull, {
      path,
      session: sessionIdToHex(session),
      ...this.#makeLogFields(),
    });
  }

  get #isNearLimit(): boolean {
    return this.#tree.bytes >= treeWarningPart * this.bytesMax;
  }

  /** @returns The largest subtree found. If there is none yet, searches now, but only in a small tree. */
  #findLargest(): Subtree | undefined {
    const { store } = this.#tree;
    return this.#largest ??= store.refsEnd <= stepZnodes ? new SubtreeSearch(store).step() : undefined;
  }

  #makeLogFields(): LogFields {
    const largest = this.#findLargest();
    return {
      treeBytes: this.#tree.bytes,
      maxTreeBytes: this.bytesMax,
      znodes: this.#tree.store.size,
      ...(largest && { largestSubtree: largest.path, subtreeBytes: largest.bytes }),
      remedy: "delete znodes, or give all servers more memory and raise maxTreeBytes",
    };
  }
}
