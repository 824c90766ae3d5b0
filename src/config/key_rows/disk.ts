import { defineSetting, markFileOnly } from "../key_row.ts";
import {
  decimalInteger,
  decimalLong,
  flag,
  hours,
  javaInteger,
  javaLong,
  ms,
  oneOf,
  path,
  yesOrNo,
} from "../values.ts";

/** Keys for the txn log and snapshots. */
export const diskKeys = {
  dataDir: defineSetting(markFileOnly(path("a directory")), {
    about: "directory for snapshots and `myid`. Required in every `zoo.cfg`",
  }),
  dataLogDir: defineSetting(markFileOnly(path("a directory")), {
    defaultText: "`dataDir`",
    about: "directory for transaction logs",
  }),
  "datadir.autocreate": defineSetting(flag, {
    default: true,
    about: "create `dataDir` and `dataLogDir` if they are missing",
  }),
  "db.autocreate": defineSetting(flag, {
    default: true,
    about: "start with an empty database if there is none",
  }),
  forceSync: defineSetting(yesOrNo("no"), {
    default: true,
    about: "with `no`, writes are acknowledged without an fsync, and a power failure can lose them",
  }),
  "fsync.warningthresholdms": defineSetting(javaLong({ min: 0, unit: ms }), {
    default: 1000,
    about: "log any fsync slower than this",
  }),
  flushDelay: defineSetting(javaLong({ min: 0, unit: ms }), {
    default: 0,
    about: "wait this long for more txns before an fsync. A lone write waits about three times as long " +
      "as in Apache",
  }),
  maxBatchSize: defineSetting(javaInteger({ min: 1 }), {
    default: 1000,
    about: "start the fsync before `flushDelay` has passed if this many txns are waiting",
  }),
  preAllocSize: defineSetting(decimalLong({ unit: "KB" }), {
    default: 65_536,
    about: "a transaction log is preallocated in steps of this size; 0 turns preallocation off",
  }),
  txnLogSizeLimitInKb: defineSetting(javaLong({ min: -1, unit: "KB" }), {
    default: -1,
    about: "maximum size of a txn log file, without its preallocated zeros; -1 is no limit",
  }),
  snapCount: defineSetting(javaInteger(), {
    default: 100_000,
    about: "maximum number of txns between two snapshots; a value below 2 counts as 2",
  }),
  snapSizeLimitInKb: defineSetting(javaLong({ min: -1, unit: "KB" }), {
    default: 4_194_304,
    about: "maximum size of the txns between two snapshots; -1 is no limit",
  }),
  "snapshot.compression.method": defineSetting(
    oneOf<"none" | "gzip" | "snappy">({
      "": "none",
      none: "none",
      gz: "gzip",
      snappy: "snappy",
    }),
    { default: "none", about: "compression of new snapshots" },
  ),
  "snapshot.trust.empty": defineSetting(flag, {
    default: false,
    about: "accept txn logs without a snapshot, as ZooKeeper 3.4 left them",
  }),
  "serializeLastProcessedZxid.enabled": defineSetting(flag, {
    default: true,
    about: "write the newest zxid into snapshots",
  }),
  "autopurge.purgeInterval": defineSetting(markFileOnly(hours), {
    default: 3_600_000,
    about: "time between two [purges](../guide/operations.md#disk)",
  }),
  "autopurge.snapRetainCount": defineSetting(markFileOnly(decimalInteger()), {
    default: 3,
    about: "number of snapshots a purge keeps; a value below 3 counts as 3",
  }),
  "autopurge.snapRetainDays": defineSetting(markFileOnly(decimalInteger({ min: 0 })), {
    about:
      "also keep the files that [history and undelete](../guide/look-back.md) need for this many days. " +
      "Only Zoon has this key",
  }),
};
