import { fileOnly, setting } from "../key_row.ts";
import { decimalInteger, flag, hours, javaInteger, ms, oneOf, path, word } from "../values.ts";

/** Keys for the txn log and snapshots. */
export const diskKeys = {
  dataDir: setting(fileOnly(path("a directory")), {
    about: "directory of the snapshots and `myid`. Every `zoo.cfg` needs this key",
  }),
  dataLogDir: setting(fileOnly(path("a directory")), {
    defaultText: "`dataDir`",
    about: "directory of the transaction logs",
  }),
  "datadir.autocreate": setting(flag, {
    default: true,
    about: "create `dataDir` and `dataLogDir` if they are missing",
  }),
  "db.autocreate": setting(flag, { default: true, about: "start with an empty database if there is none" }),
  forceSync: setting(word("no"), {
    default: true,
    about: "with `no`, writes are acknowledged without an fsync, and a power failure loses some",
  }),
  "fsync.warningthresholdms": setting(javaInteger({ min: 0, unit: ms }), {
    default: 1000,
    about: "log any fsync slower than this",
  }),
  flushDelay: setting(javaInteger({ min: 0, unit: ms }), {
    default: 0,
    about: "wait this long for more txns before an fsync",
  }),
  maxBatchSize: setting(javaInteger({ min: 1 }), {
    default: 1000,
    about: "start the fsync before `flushDelay` has passed if this many txns are waiting",
  }),
  preAllocSize: setting(decimalInteger({ unit: "KB" }), {
    default: 65_536,
    about: "a transaction log is preallocated in steps of this size",
  }),
  txnLogSizeLimitInKb: setting(javaInteger({ min: -1, unit: "KB" }), {
    default: -1,
    about: "largest transaction log file; -1 is no limit",
  }),
  snapCount: setting(javaInteger(), {
    default: 100_000,
    about: "maximum number of txns between two snapshots",
  }),
  snapSizeLimitInKb: setting(javaInteger({ min: -1, unit: "KB" }), {
    default: 4_194_304,
    about: "maximum size of the log between two snapshots; -1 is no limit",
  }),
  "snapshot.compression.method": setting(
    oneOf<"none" | "gzip" | "snappy">({
      "": "none",
      none: "none",
      gz: "gzip",
      snappy: "snappy",
    }),
    { default: "none", about: "compression of new snapshots" },
  ),
  "snapshot.trust.empty": setting(flag, {
    default: false,
    about: "accept txn logs without a snapshot, as ZooKeeper 3.4 left them",
  }),
  "serializeLastProcessedZxid.enabled": setting(flag, {
    default: true,
    about: "write the newest zxid into snapshots",
  }),
  "autopurge.purgeInterval": setting(fileOnly(hours), {
    default: 3_600_000,
    about: "time between two [purges](operations.md#disk)",
  }),
  "autopurge.snapRetainCount": setting(fileOnly(decimalInteger()), {
    default: 3,
    about: "snapshots that a purge keeps; at least 3",
  }),
  "autopurge.snapRetainDays": setting(fileOnly(decimalInteger({ min: 0 })), {
    about: "also keep the files that [history and undelete](look-back.md) need for this many days. " +
      "Only Zoon has this key",
  }),
};
