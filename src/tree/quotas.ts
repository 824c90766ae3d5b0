import { hasPrefix } from "../base/bytes.ts";
import type { Logger } from "../base/log.ts";
import { decodeText } from "../jute/reader.ts";
import { isValidStatsText, StatsTrack } from "./stats_track.ts";
import { forEachDescendant } from "./subtree.ts";
import { noZnode, type ZnodeRef, type ZnodeStore } from "./znode_store.ts";

const quotaRoot = "/zookeeper/quota";
const limitsName = "/zookeeper_limits";
const statsName = "/zookeeper_stats";

const textEncoder = new TextEncoder();
const quotaPrefix = textEncoder.encode(`${quotaRoot}/`);

/** @returns True for a path below /zookeeper/quota, where limits and usage are stored. */
export function isQuotaPath(bytes: Uint8Array, start: number, length: number): boolean {
  return length > quotaPrefix.length && hasPrefix(bytes, start, length, quotaPrefix);
}

/**
 * @returns False if a client may not write this data to a znode below /zookeeper/quota: limits or usage that
 *   are malformed, or are for the root (PrepRequestProcessor.validateQuotaData).
 */
export function isValidQuotaWrite(path: string, text: string | null): boolean {
  const name = [limitsName, statsName].find((name) => isQuotaZnode(path, name));
  return name === undefined ||
    (extractQuotaTargetPath(path, name) !== "" && text !== null && isValidStatsText(text));
}

/**
 * Quotas. The limits of a path are the data of `/zookeeper/quota<path>/zookeeper_limits`, and its usage that
 * of `/zookeeper/quota<path>/zookeeper_stats` (Quotas, DataTree).
 *
 * A znode counts for the deepest limited path at or above it. Each server writes the usage by itself, without
 * a txn, so version and mzxid do not change, and the tree digest does not include these znodes.
 *
 * A quota on / is ignored; only data of earlier servers can have one. If the limit of a path is deleted,
 * those of paths below it stay. Apache drops them until its next start (PathTrie.deletePath).
 */
export class Quotas {
  readonly #store: ZnodeStore;
  readonly #logger: Logger;
  readonly #beforeWrite: (ref: ZnodeRef) => void;
  readonly #limited = new Set<string>();

  /** @param beforeWrite Called with a `zookeeper_stats` znode before its data is updated. */
  constructor(store: ZnodeStore, logger: Logger, beforeWrite: (ref: ZnodeRef) => void) {
    this.#store = store;
    this.#logger = logger;
    this.#beforeWrite = beforeWrite;
  }

  /** True if any path has a limit. */
  get active(): boolean {
    return this.#limited.size > 0;
  }

  /** The paths that have a quota. */
  get paths(): ReadonlySet<string> {
    return this.#limited;
  }

  /** @returns The deepest path with a limit at or above `path`, or null. */
  #findDeepestQuotaPath(path: string): string | null {
    if (!this.active) return null;
    let prefix = path;
    while (prefix.length > 1) {
      if (this.#limited.has(prefix)) return prefix;
      prefix = prefix.slice(0, prefix.lastIndexOf("/"));
    }
    return null;
  }

  /**
   * @returns True if a request would exceed a hard limit. An exceeded soft limit is only logged. Pending txns
   *   do not count (ZooKeeperServer.checkQuota).
   * @param path The znode that is created or changed.
   * @param countDelta 1 for a create, 0 for a setData.
   * @param bytesDelta Bytes of data that are added; may be negative.
   */
  wouldExceedQuota(path: string, countDelta: number, bytesDelta: number): boolean {
    const limited = this.#findDeepestQuotaPath(path);
    if (limited === null) return false;
    const limits = this.#read(limited, limitsName);
    const usage = this.#read(limited, statsName);
    if (limits === null || usage === null) return false;
    return this.#checkLimitExceeded(
      limited,
      "count",
      usage.count,
      countDelta,
      limits.count,
      limits.countHardLimit,
    ) ||
      this.#checkLimitExceeded(limited, "bytes", usage.bytes, bytesDelta, limits.bytes, limits.byteHardLimit);
  }

  /** Adds a create, delete or setData to the usage. */
  addUsage(path: string, countDelta: number, bytesDelta: number): void {
    const limited = this.#findDeepestQuotaPath(path);
    if (limited === null) return;
    const ref = this.#store.findPath(quotaRoot + limited + statsName);
    // The stats znode may be missing, as a client that sets a quota creates the limits znode first.
    if (ref === noZnode) return;
    const usage = this.#readStatsTrack(ref);
    usage.count += BigInt(countDelta);
    usage.bytes += BigInt(bytesDelta);
    this.#write(ref, usage);
  }

  /** Must be called for every znode created below /zookeeper/quota: it may hold limits or usage. */
  onCreated(path: string): void {
    if (isQuotaZnode(path, limitsName)) this.#activate(extractQuotaTargetPath(path, limitsName));
    else if (isQuotaZnode(path, statsName)) this.#recount(extractQuotaTargetPath(path, statsName));
  }

  /** Must be called for every znode deleted: it may hold limits. */
  onDeleted(path: string): void {
    if (isQuotaZnode(path, limitsName)) this.#limited.delete(extractQuotaTargetPath(path, limitsName));
  }

  /** Reads all limits and counts all usage, after a snapshot was loaded (DataTree.setupQuota). */
  rebuild(): void {
    this.#limited.clear();
    const top = this.#store.findPath(quotaRoot);
    if (top === noZnode) return;
    const limited: string[] = [];
    forEachDescendant(this.#store, top, (ref) => {
      const path = this.#store.pathOf(ref);
      if (isQuotaZnode(path, limitsName)) limited.push(extractQuotaTargetPath(path, limitsName));
    });
    for (const path of limited) {
      this.#activate(path);
      this.#recount(path);
    }
  }

  clear(): void {
    this.#limited.clear();
  }

  #activate(path: string): void {
    if (path === "") {
      this.#logger.warn(
        "A quota on / is ignored. Delete its znode. Apache ZooKeeper before 3.9.7 cannot start on this data until a snapshot without it is written",
        { path: quotaRoot + limitsName },
      );
      return;
    }
    this.#limited.add(path);
  }

  #recount(path: string): void {
    if (path === "") return;
    const statsRef = this.#store.findPath(quotaRoot + path + statsName);
    if (statsRef === noZnode) {
      this.#logger.warn("The stats znode of a quota is missing", { path: quotaRoot + path + statsName });
      return;
    }
    let count = 0;
    let bytes = 0;
    const take = (ref: ZnodeRef) => {
      count++;
      bytes += Math.max(this.#store.dataLengthOf(ref), 0);
    };
    const top = this.#store.findPath(path);
    if (top !== noZnode) {
      take(top);
      forEachDescendant(this.#store, top, take);
    }
    this.#write(statsRef, new StatsTrack(`count=${count},bytes=${bytes}`));
  }

  #checkLimitExceeded(
    path: string,
    what: "count" | "bytes",
    used: bigint,
    delta: number,
    softLimit: bigint,
    hardLimit: bigint,
  ): boolean {
    const isHard = hardLimit > -1n;
    const limit = isHard ? hardLimit : softLimit;
    if (delta === 0 || limit < 0n) return false;
    const wanted = used + BigInt(delta);
    if (wanted <= limit) return false;
    this.#logger.warn(`Quota exceeded: ${what}`, {
      path,
      wanted: String(wanted),
      limit: String(limit),
      kind: isHard ? "hard" : "soft",
    });
    return isHard;
  }

  /** Lists all paths with limits. */
  *list(): Iterable<{ readonly path: string; readonly limits: StatsTrack; readonly usage: StatsTrack }> {
    for (const path of this.#limited) {
      const limits = this.#read(path, limitsName);
      const usage = this.#read(path, statsName);
      if (limits !== null && usage !== null) yield { path, limits, usage };
    }
  }

  #read(path: string, name: string): StatsTrack | null {
    const ref = this.#store.findPath(quotaRoot + path + name);
    return ref === noZnode ? null : this.#readStatsTrack(ref);
  }

  #readStatsTrack(ref: ZnodeRef): StatsTrack {
    const data = this.#store.copyDataOf(ref);
    return new StatsTrack(data === null ? "" : decodeText(data, 0, data.length));
  }

  #write(ref: ZnodeRef, usage: StatsTrack): void {
    const data = textEncoder.encode(usage.toString());
    this.#beforeWrite(ref);
    this.#store.setData(ref, data, 0, data.length);
  }
}

function isQuotaZnode(path: string, name: string): boolean {
  return path.startsWith(quotaRoot) && path.endsWith(name) &&
    (path.length === quotaRoot.length + name.length || path.charAt(quotaRoot.length) === "/");
}

/** @returns The path that a quota znode applies to; "" for the root. */
function extractQuotaTargetPath(path: string, name: string): string {
  return path.slice(quotaRoot.length, path.length - name.length);
}
