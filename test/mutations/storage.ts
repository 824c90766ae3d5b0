import type { Mutation } from "./mutation.ts";

/** Log, snapshots, epoch files and recovery. */
export const storage: readonly Mutation[] = [
  {
    bug: "a server votes with txns that it read and never fsynced",
    file: "src/storage/database.ts",
    from: "      yield* fsyncingDataDirectory(disk, dirs, recovered.snapshotZxid ?? 0);\n",
    to: "",
    noticedBy: ["killed-before-its-fsync", "seeds"],
  },
  {
    bug: "a server that stopped during a synchronization claims its leader's epoch",
    file: "src/storage/recovery/verdict.ts",
    from: "const oldest = Math.max(current ?? 0, epochOf(zxid));",
    to: "const oldest = Math.max(current ?? 0, epochOf(zxid), accepted ?? 0);",
    noticedBy: ["zookeeper-2354", "test/unit/storage/verdict_test.ts", "seeds"],
  },
  {
    bug: "a small file is not fsynced",
    file: "src/storage/small_files.ts",
    from: '  yield { op: "fsync", file };\n',
    to: "",
    noticedBy: ["test/unit/storage/dynamic_config_test.ts"],
  },
  {
    bug: "the new name of a small file is not fsynced",
    file: "src/storage/small_files.ts",
    from: "  yield namesIn(parentOf(to));\n",
    to: "",
    noticedBy: ["test/unit/storage/dynamic_config_test.ts"],
  },
  {
    bug: "the txn log is not fsynced",
    file: "src/storage/log/log_file.ts",
    from: '? "writeAndFsync"',
    to: '? "write"',
    noticedBy: ["test/unit/storage/log_writer_test.ts", "seeds"],
  },
  {
    bug: "the name of a new txn log is not fsynced",
    file: "src/storage/log/log_writer.ts",
    from: "isNewFile && forceSync ?",
    to: "isNewFile && !forceSync ?",
    noticedBy: ["test/unit/storage/log_writer_test.ts", "seeds"],
  },
  {
    bug: "a fatal write cuts off the txns of the fsync before it, which are acknowledged all the same",
    file: "src/storage/log/server_log.ts",
    from: "    this.durableZxid = lastZxid;\n",
    to: "    this.#pacer.onDurable();\n    this.durableZxid = lastZxid;\n",
    noticedBy: ["test/unit/storage/database_test.ts"],
  },
  {
    bug: "a crash can bring back txns that a full disk refused",
    file: "src/storage/log/log_writer.ts",
    from: "truncating(forceSync)",
    to: "truncating(false)",
    noticedBy: ["test/unit/storage/log_writer_test.ts", "test/unit/storage/crash_test.ts"],
  },
  {
    bug: "a snapshot gets its name before it is fsynced",
    file: "src/storage/snapshots/snapshot_writer.ts",
    from: "yield* file.flushing()",
    to: "yield* file.writing()",
    noticedBy: ["test/unit/storage/snapshot_test.ts"],
  },
  {
    bug: "a follower votes with a leader's tree that is not on its disk yet",
    file: "src/storage/snapshots/received_snapshot.ts",
    from: "this.#file.flushing()",
    to: "this.#file.writing()",
    noticedBy: ["zookeeper-1653", "test/unit/storage/database_test.ts"],
  },
  {
    bug: "txns that a leader sends after its tree are not logged",
    file: "src/storage/snapshots/received_snapshot.ts",
    from: "    if (entry.zxid > this.zxid) this.txns.push(entry);\n",
    to: "",
    noticedBy: ["test/unit/storage/database_test.ts", "seeds"],
  },
  {
    bug: "a txn with a wrong checksum is read",
    file: "src/storage/log/log_file_reader.ts",
    from: "view.getUint32(at + 4) !== adler32(bytes, start, end)",
    to: "false",
    noticedBy: ["test/unit/storage/log_reader_test.ts"],
  },
];
