import { type ConfigInput, makeWarning } from "./config_input.ts";
import { diskKeys } from "./key_rows/disk.ts";
import type { KnownKey } from "./keys.ts";

/** Settings of txn log and snapshots. */
export type StorageConfig = Readonly<ReturnType<typeof buildStorage>>;

export function buildStorage(input: ConfigInput) {
  const { values, notices } = input;
  const dataDir = values.dataDir ?? "";
  const dataLogDir = values.dataLogDir ?? dataDir;
  for (const directory of new Set([dataDir, dataLogDir])) {
    if (isRelative(directory)) {
      notices.push(
        makeWarning(
          "This path is relative. If that is intended, write ./ before it",
          { path: directory },
          "if it is not intended, write the absolute path of the directory that the server has used so far",
        ),
      );
    }
  }
  // Under two names, the files of one directory would count twice, and seem to be in the wrong place.
  const isShared = dataLogDir === dataDir ||
    input.isSameDirectory(`${dataDir}/version-2`, `${dataLogDir}/version-2`);
  const snapshotEveryKb = values.snapSizeLimitInKb;
  const logFileKb = values.txnLogSizeLimitInKb;
  return {
    /** Directory that contains `myid` and the `version-2` directory for snapshots. */
    dataDir,
    /** Directory that contains the `version-2` directory for txn logs; `dataDir` if they share that. */
    dataLogDir: isShared ? dataDir : dataLogDir,
    /** Create the `version-2` directories if they are missing. */
    createDirectories: values["datadir.autocreate"],
    /** Start with an empty database if there is none. */
    createDatabase: values["db.autocreate"],
    /**
     * Maximum number of txns between two snapshots. The actual number is random, from half of this to all.
     */
    snapshotEveryTxns: raiseToMinimum(input, "snapCount", values.snapCount, 2),
    /**
     * Maximum log bytes between two snapshots, randomized like `snapshotEveryTxns`; undefined for no limit.
     */
    snapshotEveryBytes: snapshotEveryKb > 0 ? snapshotEveryKb * 1024 : undefined,
    /** Maximum size of a log file; undefined for no limit. */
    logFileBytesMax: logFileKb > 0 ? logFileKb * 1024 : undefined,
    /** A log file is preallocated in steps of this many bytes; 0 turns that off. */
    logPreallocateBytes: Math.max(0, values.preAllocSize) * 1024,
    /** Fsync the log before a txn is acknowledged. */
    forceSync: values.forceSync,
    /** An fsync that takes longer than this is logged as a warning. */
    syncWarningMs: values["fsync.warningthresholdms"],
    /** Compression of new snapshots. Snapshots with any other compression can still be read. */
    snapshotCompression: values["snapshot.compression.method"],
    /** Accept logs without a snapshot, to upgrade from 3.4. */
    trustEmptySnapshot: values["snapshot.trust.empty"],
    /** Write the last processed zxid into snapshots. */
    serializeLastProcessedZxid: values["serializeLastProcessedZxid.enabled"],
    /** Number of committed txns that are kept in memory for learners that lag. */
    committedTxnsKept: raiseToMinimum(input, "commitLogCount", values.commitLogCount, 500),
    /**
     * A learner that lags gets txns from the log instead of a snapshot, if they have at most this share of
     * its size. Below 0 never.
     */
    snapshotSizeFactor: values.snapshotSizeFactor,
    /** Settings for purging old snapshots and logs; undefined if purging is off. */
    purge: buildPurge(input),
  };
}

/** Raises a value to its minimum, with a notice, as Apache does. */
function raiseToMinimum(input: ConfigInput, key: KnownKey, value: number, minimum: number): number {
  if (value >= minimum) return value;
  input.notices.push(
    makeWarning(
      "A value is too small; the minimum is used",
      { key, value, minimum },
      `set ${key} to ${minimum} or more`,
    ),
  );
  return minimum;
}

/**
 * True for a relative path. One that begins with `./` is intended, and does not count (VerifyingFileFactory).
 */
function isRelative(path: string): boolean {
  return !/^(?:\/|\.\/|\.\\|[A-Za-z]:[\\/])/.test(path);
}

/** Removal of old snapshots and logs. */
export interface PurgeConfig {
  /** Number of snapshots to keep, at least 3 (`autopurge.snapRetainCount`). */
  readonly keepSnapshots: number;
  /** Set if `autopurge.purgeInterval` turns purges on explicitly, rather than by default. */
  readonly isConfigured?: true;
  /**
   * Files are also kept that are needed to restore any state of the last `keepMs`
   * (`autopurge.snapRetainDays`).
   */
  readonly keepMs?: number;
  /** Time between two purges, ms (`autopurge.purgeInterval`). */
  readonly everyMs: number;
}

const hourMs = 3_600_000;

export const purgeDefaults = {
  keepSnapshots: diskKeys["autopurge.snapRetainCount"].default,
  everyMs: diskKeys["autopurge.purgeInterval"].default,
};

/** Unlike Apache, Zoon purges by default. */
function buildPurge(input: ConfigInput): PurgeConfig | undefined {
  const { values } = input;
  const everyMs = values["autopurge.purgeInterval"];
  const kept = values["autopurge.snapRetainCount"];
  const keepSnapshots = raiseToMinimum(input, "autopurge.snapRetainCount", kept, 3);
  const keepDays = values["autopurge.snapRetainDays"];
  const keepMs = keepDays === undefined ? undefined : keepDays * 24 * hourMs;
  const isConfigured = input.whereOf.has("autopurge.purgeInterval") || undefined;
  return everyMs <= 0 ? undefined : { keepSnapshots, keepMs, everyMs, isConfigured };
}
