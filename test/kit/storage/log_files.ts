/** Logs and recoveries for the tests of storage: on a disk in memory, with a clock that stands still. */
import type { Disk, DiskError } from "../../../src/base/disk.ts";
import { type Logger, silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { adler32 } from "../../../src/storage/adler32.ts";
import type { DataDirs } from "../../../src/storage/data_dirs.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { type LogEffects, LogWriter, type LogWriterOptions } from "../../../src/storage/log/log_writer.ts";
import { RecoveryError } from "../../../src/storage/errors.ts";
import { inspect, type InspectOptions } from "../../../src/storage/recovery/inspect.ts";
import type { DataVerdict } from "../../../src/storage/recovery/verdict.ts";
import { prepareDataDirectory } from "../../../src/storage/recovery/prepare.ts";
import { RollPolicy } from "../../../src/storage/log/roll_policy.ts";
import { logEntryEnd, logHeader } from "../../../src/storage/log/txn_log_format.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { stillClock } from "../memory/manual_clock.ts";
import type { MemoryDisk } from "../memory/memory_disk.ts";
import { create, entryOf, makeTree, utf8 } from "./txns.ts";
import { runAndPassResult, runCallBlocking, wrapDisk } from "../../../src/base/file_calls.ts";
import { runLater, runNow } from "../../../src/storage/disk_work.ts";
import type { SnapshotSource } from "../../../src/storage/snapshots/snapshot_bytes.ts";
import type { SnapshotTarget } from "../../../src/storage/snapshots/snapshot_file.ts";
import { SnapshotWriter } from "../../../src/storage/snapshots/snapshot_writer.ts";

/** One directory for logs and snapshots, as without a dataLogDir. */
export const dirs: DataDirs = { snapshots: "/data/version-2", logs: "/data/version-2" };

/** Never due, unless limits say so. */
export function rollPolicy(snapCount = 1e9, snapSizeLimitBytes = 0): RollPolicy {
  return new RollPolicy({ snapCount, snapSizeLimitBytes }, seededRandom(5));
}

/** Writes down what a log asks of its host. */
export class RecordedEffects implements LogEffects {
  readonly lines: string[] = [];
  /** Newest zxid told to be durable. */
  durable: Zxid = 0;
  refusedFrom: Zxid | null = null;
  fatal: DiskError | null = null;

  onDurable(lastZxid: Zxid): void {
    this.durable = lastZxid;
    this.lines.push(`durable ${lastZxid}`);
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.refusedFrom = firstZxid;
    this.lines.push(`refused ${firstZxid} ${error.code}`);
  }

  onSnapshotWanted(): void {
    this.lines.push("snapshot wanted");
  }

  onFatal(error: DiskError): void {
    this.fatal = error;
    this.lines.push(`fatal ${error.code}`);
  }

  /** What was recorded since the last call. */
  take(): string[] {
    return this.lines.splice(0);
  }
}

/** When the fsyncs that a log starts end: at once, or when the test tells the disk. */
export type FsyncEnd = "at once" | "later";

/** @returns The same disk, on which every call has ended when `start` returns. */
function withQuickFsyncs(disk: Disk): Disk {
  return wrapDisk(disk, { start: (call, done) => runAndPassResult(() => runCallBlocking(disk, call), done) });
}

/** Writes a whole snapshot, blocking. @returns Its zxid. */
export function writeSnapshotNow(options: SnapshotSource & SnapshotTarget & { disk: Disk }): Zxid {
  return runNow(options.disk, SnapshotWriter.writeAtOnce(options));
}

/** Closes a log, and lets the disk finish that. */
export function closeLog(log: LogWriter, disk: MemoryDisk): void {
  runLater(disk, log.closeInSteps(), () => {});
  disk.settle();
}

/** A log in {@link dirs} that preallocates 64 KiB. By default its fsyncs end at once. */
export function openLog(
  disk: Disk,
  effects: LogEffects,
  { fsyncEnd = "at once", ...options }: Partial<LogWriterOptions> & { fsyncEnd?: FsyncEnd } = {},
): LogWriter {
  return new LogWriter({
    disk: fsyncEnd === "later" ? disk : withQuickFsyncs(disk),
    directory: dirs.logs,
    logger: silentLogger,
    clock: stillClock,
    effects,
    rollPolicy: rollPolicy(),
    preallocBytes: 64 * 1024,
    forceSync: true,
    fileBytesLimit: 0,
    fsyncWarningMs: 1000,
    ...options,
  });
}

/** The path that txn `zxid` of {@link entryFor} creates. */
export function pathFor(zxid: Zxid): string {
  return `/n${zxid.toString(16)}`;
}

/** A txn entry that creates a znode named for its zxid. */
export function entryFor(zxid: Zxid, dataBytes = 5): Uint8Array {
  return entryOf(create(pathFor(zxid), { data: utf8.encode("d".repeat(dataBytes)) }), { zxid });
}

/** Appends the entry of {@link entryFor}, away from its buffer's start. */
export function append(log: LogWriter, zxid: Zxid, dataBytes?: number): void {
  const entry = entryFor(zxid, dataBytes);
  const moved = new Uint8Array(entry.length + 9).fill(0xee);
  moved.set(entry, 4);
  log.append(moved, 4, 4 + entry.length, zxid);
  moved.fill(0xdd);
}

/** The bytes of a log entry around `content`, built without the writer. */
export function record(content: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(content.length + 13);
  const view = new DataView(bytes.buffer);
  view.setUint32(4, adler32(content, 0, content.length));
  view.setInt32(8, content.length);
  bytes.set(content, 12);
  bytes[bytes.length - 1] = logEntryEnd;
  return bytes;
}

/** One array of many. */
export function join(...parts: readonly (Uint8Array | Readonly<Uint8Array>)[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part as Uint8Array, at);
    at += part.length;
  }
  return bytes;
}

/** A log file that holds the entries of these zxids, and `tailBytes` zeros. */
export function logFile(zxids: readonly Zxid[], tailBytes = 0): Uint8Array {
  return join(logHeader, ...zxids.map((zxid) => record(entryFor(zxid))), new Uint8Array(tailBytes));
}

/** The zxids that a reader hands out. */
export function readZxids(disk: Disk, fromZxid: Zxid = 0, logger: Logger = silentLogger): Zxid[] {
  const reader = new LogReader({ disk, directory: dirs.logs, fromZxid, logger });
  const zxids: Zxid[] = [];
  try {
    while (reader.next()) zxids.push(reader.zxid);
  } finally {
    reader.close();
  }
  return zxids;
}

/** What {@link recoverFrom} found. */
export interface Recovered {
  readonly tree: DataTree;
  readonly verdict: DataVerdict;
  readonly snapshotZxid: Zxid | null;
  readonly lastZxid: Zxid;
  readonly txnsReplayed: number;
}

/**
 * Repairs {@link dirs} and loads what is there into a new tree, as a server does at its start.
 * @throws Damage, unless it is a member.
 */
export function recoverFrom(disk: Disk, options: Partial<InspectOptions> = {}): Recovered {
  const { tree = makeTree(), logger = silentLogger, isMember = false } = options;
  prepareDataDirectory({ disk, dirs, logger, isMember });
  let txnsReplayed = 0;
  const { verdict, damages, snapshot } = inspect({
    disk,
    dirs,
    tree,
    logger,
    isMember,
    trustEmptySnapshot: false,
    fieldBytesMax: 2_097_150,
    ...options,
    onTxn(...txn) {
      txnsReplayed++;
      options.onTxn?.(...txn);
    },
  });
  if (verdict.state === "damaged" && !isMember) throw damages[0] ?? new RecoveryError(verdict.problems[0]);
  return { tree, verdict, snapshotZxid: snapshot?.zxid ?? null, lastZxid: verdict.zxid, txnsReplayed };
}

/** Keeps warnings and errors. */
export class RecordedLogger implements Logger {
  readonly lines: string[] = [];
  /** Lines of the level "info". Those above it are in {@link lines}. */
  readonly infos: string[] = [];
  debug(): void {}
  info(message: string): void {
    this.infos.push(message);
  }
  warn(message: string): void {
    this.lines.push(`warn ${message}`);
  }
  error(message: string): void {
    this.lines.push(`error ${message}`);
  }
}

/** Names in the directory of {@link dirs}, sorted. The history is left out, as a timer writes it. */
export function namesIn(disk: MemoryDisk): string[] {
  return disk.list(dirs.logs).filter((name) => name !== ".zoon.epochs" && name !== "epochHistory").sort();
}
