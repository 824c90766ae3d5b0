/**
 * Keeps the txn logs of running servers, also those that the servers move away.
 *
 * A server moves its logs away when its leader sends it a snapshot. After some faults every server has done
 * so, and no txn from before is left. So each log gets a second name, a hard link, soon after it appears. The
 * server writes and cuts the same file under both names, and moves only the first.
 */
import { existsSync, linkSync, mkdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "../../src/base/log.ts";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { counterOf } from "../../src/protocol/zxid.ts";
import { type DatedFile, listByZxid } from "../../src/storage/file_names.ts";
import { LogFileReader } from "../../src/storage/log/log_file_reader.ts";
import type { Member } from "../kit/processes/ensemble.ts";
import { type TakenTxns, TxnLogs } from "./txn_logs.ts";

/**
 * Where a server has its logs, and where they are kept: on the same file system, which a hard link cannot
 * leave.
 */
export interface LogPlace {
  readonly server: number;
  readonly logs: string;
  readonly kept: string;
}

/** @returns The place of a member's logs. */
export function logPlaceOf({ id, home, versionDir }: Member): LogPlace {
  return { server: id, logs: versionDir, kept: join(home, "kept-logs") };
}

interface KeptLog {
  readonly path: string;
  readonly inode: number;
  /** The log that it continues; null if the server had none when this one appeared. */
  readonly previous: KeptLog | null;
  /**
   * Zxids of the snapshots that its server had beside it. One from a leader stands for txns that no log of
   * the server has.
   */
  snapshots: readonly number[];
  /** Its newest txn; that of the log before it if it has none; null if unknown. */
  lastZxid: number | null;
}

/**
 * A log appears, and may be deleted, between two looks. A server that needs a snapshot has to find a leader
 * first.
 */
const lookEveryMs = 20;

export class LogKeeper {
  readonly #places: readonly LogPlace[];
  readonly #txnLogs = new TxnLogs();
  /** The logs that each server had at the last look, by name. */
  readonly #present = new Map<number, ReadonlyMap<string, KeptLog>>();
  #kept: KeptLog[] = [];
  #count = 0;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(places: readonly LogPlace[]) {
    this.#places = places;
    for (const { kept } of places) mkdirSync(kept, { recursive: true });
  }

  /** Looks for new logs until {@link stop}. */
  start(): void {
    this.#timer = setInterval(() => this.look(), lookEveryMs);
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Keeps the logs that are new. Call it before a server's data is deleted. */
  look(): void {
    for (const place of this.#places) {
      const before = this.#present.get(place.server);
      const present = new Map<string, KeptLog>();
      let previous: KeptLog | null = null;
      const exists = existsSync(place.logs);
      const logs = exists ? listByZxid(nodeDisk, place.logs, "log") : [];
      const snapshots = exists ? listByZxid(nodeDisk, place.logs, "snapshot").map(({ zxid }) => zxid) : [];
      for (const log of logs) {
        let kept = before?.get(log.name) ?? null;
        // A server with a full disk removes the log that it has just created, and later creates another one
        // of that name.
        const isOther = log === logs.at(-1) && kept?.inode !== inodeOf(log.path);
        if (kept === null || isOther) kept = this.#keep(place, log, previous);
        if (kept === null) continue;
        kept.snapshots = snapshots;
        present.set(log.name, kept);
        previous = kept;
      }
      this.#present.set(place.server, present);
    }
  }

  /** See {@link TxnLogs.take}. Afterwards only the logs that servers still write are kept. */
  take(): TakenTxns {
    this.look();
    const reader = new LogFileReader({ disk: nodeDisk, logger: silentLogger });
    for (const kept of this.#kept) {
      kept.lastZxid = kept.previous?.lastZxid ?? null;
      reader.open(kept.path, true);
      while (reader.isOpen && reader.next()) {
        const { zxid } = reader;
        const before = txnBefore(zxid, kept);
        this.#txnLogs.add(zxid, reader.bytes.slice(reader.start, reader.end), before);
        kept.lastZxid = newer(kept.lastZxid, zxid);
      }
      reader.close();
    }
    const txns = this.#txnLogs.take();
    const written = new Set([...this.#present.values()].map((logs) => [...logs.values()].at(-1)));
    for (const kept of this.#kept) if (!written.has(kept)) rmSync(kept.path);
    this.#kept = this.#kept.filter((kept) => written.has(kept));
    return txns;
  }

  /** @returns Null if the server has deleted it already. */
  #keep({ kept }: LogPlace, { name, path }: DatedFile, previous: KeptLog | null) {
    const link = join(kept, `${++this.#count}-${name}`);
    try {
      linkSync(path, link);
    } catch (error) {
      if ((error as { code?: string }).code === "ENOENT") return null;
      throw error;
    }
    const log: KeptLog = { path: link, inode: inodeOf(link), previous, snapshots: [], lastZxid: null };
    this.#kept.push(log);
    return log;
  }
}

function inodeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.ino ?? 0;
}

/**
 * @returns The txn that a server had before `zxid`: from its log, or from a leader's snapshot. Null if
 *   unknown. A snapshot from the start of an epoch does not tell its last txn, and Apache's server keeps
 *   uncommitted txns in the log before it.
 */
function txnBefore(zxid: number, { lastZxid, snapshots }: KeptLog): number | null {
  const newest = newer(lastZxid, snapshots.findLast((one) => one < zxid) ?? null);
  return newest === null || (newest > 0 && counterOf(newest) === 0) ? null : newest;
}

function newer(a: number | null, b: number | null): number | null {
  return a === null || b === null ? a ?? b : Math.max(a, b);
}
