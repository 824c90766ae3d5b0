/** A server's database on a disk in memory. */
import { memoryBudget } from "../../../src/base/memory_budget.ts";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import type { Clock } from "../../../src/base/clock.ts";
import { DiskError } from "../../../src/base/disk.ts";
import { type Logger, silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import { packerFor } from "../../../src/io/disk/packers.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { Database, type DatabaseEffects } from "../../../src/storage/database.ts";
import type { WorkDone } from "../../../src/storage/disk_work.ts";
import type { EpochName } from "../../../src/storage/recovery/epoch_files.ts";
import type { LoggedEntry } from "../../../src/consensus/committed_log.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { MemoryDisk } from "../memory/memory_disk.ts";
import { load } from "../config/load_config.ts";
import { stillClock } from "../memory/manual_clock.ts";
import { dirs } from "./log_files.ts";
import { makeTree } from "./txns.ts";
import { show, txn } from "../replication/zab.ts";

/** Records what a database says about its log. */
export class RecordedUser implements DatabaseEffects {
  readonly lines: string[] = [];

  onDurable(lastZxid: Zxid): void {
    this.lines.push(`durable ${show(lastZxid)}`);
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.lines.push(`refused ${show(firstZxid)} ${error.code}`);
  }

  onFatal(error: DiskError): void {
    this.lines.push(`fatal ${error.code}`);
  }

  take(): string[] {
    return this.lines.splice(0);
  }
}

/** A database of a member of an ensemble, loaded. */
export interface OpenDatabase {
  readonly disk: MemoryDisk;
  readonly database: Database;
  readonly user: RecordedUser;
  readonly tree: DataTree;
  readonly trace: TraceEvent[];
}

/** Where a database's files are, for new disks. */
export function emptyDisk(seed = 1): MemoryDisk {
  const disk = new MemoryDisk(seed);
  disk.put(`${dirs.logs}/acceptedEpoch`, new TextEncoder().encode("9"));
  disk.put(`${dirs.logs}/currentEpoch`, new TextEncoder().encode("0"));
  return disk;
}

/**
 * Loads what is on `disk`.
 *
 * @param settings More lines of the zoo.cfg.
 * @param ids The members; none for a standalone server.
 */
export function openDatabase(
  disk: MemoryDisk,
  settings: readonly string[] = [],
  logger: Logger = silentLogger,
  ids = [1, 2, 3],
  clock: Clock = stillClock,
): OpenDatabase {
  const members = ids.map((id) => `server.${id}=h${id}:2888:3888`);
  const cfg = [
    "dataDir=/data",
    "initLimit=5",
    "syncLimit=2",
    "clientPort=2181",
    "preAllocSize=64",
    ...members,
    ...settings,
  ];
  const { config } = load({ cfg: cfg.join("\n"), serverId: 1 });
  const user = new RecordedUser();
  const tree = makeTree();
  const trace: TraceEvent[] = [];
  const database = new Database({
    budget: memoryBudget(),
    config,
    disk,
    dirs,
    tree,
    logger,
    clock,
    random: seededRandom(3),
    metrics: new ServerMetrics(),
    trace: (event) => trace.push(event),
    packerFor,
  }, user);
  database.load(disk);
  return { disk, database, user, tree, trace };
}

/** Begins some work of a database, and lets the disk finish it. @returns Its result. @throws Its error. */
export function finish<Result = void>(disk: MemoryDisk, begin: (done: WorkDone<Result>) => void): Result {
  let outcome: Parameters<WorkDone<Result>> | undefined;
  begin((...ended) => outcome = ended);
  disk.settle();
  // A log that has failed calls nobody back.
  const [error, result] = outcome ?? [new DiskError("EIO", dirs.logs, "finishing work in")];
  if (error !== null) throw error;
  return result!;
}

export function closeDatabase({ disk, database }: Pick<OpenDatabase, "disk" | "database">): void {
  finish(disk, (done) => database.close(() => done(null)));
}

export function saveEpoch({ disk, database }: OpenDatabase, name: EpochName, epoch: number): void {
  finish(disk, (done) => database.saveEpochLater(name, epoch, done));
}

export function truncate({ disk, database }: OpenDatabase, zxid: Zxid): boolean {
  return finish<boolean>(disk, (done) => database.truncate(zxid, undefined, done));
}

/** Logs txns, durably. @throws {DiskError} If the log refuses them, or fails. */
export function appendDurably(
  { disk, database: { log } }: OpenDatabase,
  entries: readonly LoggedEntry[],
): void {
  for (const { bytes, start, end, zxid } of entries) log.append(bytes, start, end, zxid);
  log.flush();
  disk.settle();
  if (log.error !== null) throw log.error;
}

/** Logs the txns of these zxids, and applies and remembers them, as a learner does behind DIFF. */
export function logTxns(open: OpenDatabase, zxids: readonly Zxid[]): void {
  const { database, tree } = open;
  const entries = zxids.map(txn);
  appendDurably(open, entries);
  for (const entry of entries) {
    tree.apply(entry.bytes, entry.start, entry.end, null, null);
    database.cacheCommittedTxn(entry);
  }
}

/** Puts into a tree what these txns make of it. */
export function fill(tree: DataTree, zxids: readonly Zxid[]): void {
  for (const zxid of zxids) {
    const { bytes, start, end } = txn(zxid);
    tree.apply(bytes, start, end, null, null);
  }
}

/** A tree of these txns. */
export function treeOf(zxids: readonly Zxid[]): DataTree {
  const tree = makeTree();
  fill(tree, zxids);
  return tree;
}
