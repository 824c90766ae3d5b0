import type { Disk } from "../../../../src/base/disk.ts";
import { JuteReader } from "../../../../src/jute/reader.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import {
  decodeTxnBody,
  decodeTxnHeader,
  type TxnBody,
  type TxnHeader,
  txnTimeOf,
} from "../../../../src/protocol/txn.ts";
import { lookUpTxnType, type TxnType } from "../../../../src/protocol/txn_types.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { silentLogger } from "../../../../src/base/log.ts";
import { listByZxid } from "../../../../src/storage/file_names.ts";
import { LogFileReader } from "../../../../src/storage/log/log_file_reader.ts";
import { lacksTxns } from "../../../../src/storage/log/log_reader.ts";
import { counterStepName } from "../../kit/counter_step.ts";
import { findPlaceInLogs } from "./time_search.ts";

/** A change of one znode, from the txn log. */
export interface ZnodeChange {
  readonly header: TxnHeader;
  readonly kind: NonNullable<TxnType["change"]>;
  readonly path: string;
  /** The txn, or the part of a multi, that made the change. An ephemeral may be deleted by a closeSession. */
  readonly txn: TxnBody;
}

/** The parameters of {@link readChanges}. */
export interface HistorySearch {
  readonly disk: Disk;
  /** The version-2 directory of the logs. It may belong to a running server. */
  readonly directory: string;
  readonly path: string;
  /** True to include changes of znodes below the path. */
  readonly below: boolean;
  /** Leave out changes before this time, in ms since 1970. */
  readonly sinceMs?: number;
  /**
   * Called where an unbroken run of txns begins: at the start of the search (`before` is -1), and after each
   * gap (`before` is the last zxid before the gap).
   */
  onBegin?(before: Zxid, next: { readonly zxid: Zxid; readonly timeMs: number }): void;
  /** Called for each txn that may name the path, also if it changes nothing, before its changes are read. */
  onTxn?(header: TxnHeader, txn: TxnBody): void;
}

/**
 * Searches all logs of a directory for changes of a znode, oldest first. The logs go back to the oldest
 * snapshot that was not purged. On a member of an ensemble the newest txns may not be committed yet.
 * The steps that advance a sequence counter are left out.
 *
 * @throws {CorruptLogError | DiskError}
 */
export function* readChanges(search: HistorySearch): Generator<ZnodeChange> {
  const { disk, directory, path, below, sinceMs = 0 } = search;
  const logs = listByZxid(disk, directory, "log");
  using reader = new LogFileReader({ disk, logger: silentLogger });
  const pathBytes = new TextEncoder().encode(path);
  const prefix = path === "/" ? "/" : `${path}/`;
  const isWanted = (changed: string) =>
    (changed === path || (below && changed.startsWith(prefix))) && !changed.endsWith(`/${counterStepName}`);
  let newest: Zxid = -1;
  let hasBegun = false;
  const since = sinceMs > 0 ? findPlaceInLogs(disk, logs, sinceMs - 1) : { zxid: null, firstLog: 0 };
  for (let index = since.firstLog; index < logs.length; index++) {
    reader.open(logs[index].path, index === logs.length - 1);
    while (reader.next()) {
      if (reader.zxid <= newest) continue;
      const before = newest;
      newest = reader.zxid;
      const timeMs = txnTimeOf(reader.bytes, reader.start);
      // A later txn with an earlier time comes from a leader whose clock was late.
      if (timeMs < sinceMs && newest <= (since.zxid ?? -1)) continue;
      if (!hasBegun || lacksTxns(before, reader)) {
        search.onBegin?.(hasBegun ? before : -1, { zxid: newest, timeMs });
      }
      hasBegun = true;
      // Most txns are about other znodes. Searching for the path's bytes is faster than decoding them all.
      if (!hasBytes(reader.bytes, reader.start, reader.end, pathBytes)) continue;
      const fields = new JuteReader(reader.bytes, reader.start, reader.end);
      const header = decodeTxnHeader(fields);
      const txn = decodeTxnBody(header.type, fields);
      search.onTxn?.(header, txn);
      for (const change of listTxnChanges(txn)) {
        if (isWanted(change.path)) yield { header, ...change };
      }
    }
  }
}

/** @returns The changes of a txn. */
export function* listTxnChanges(txn: TxnBody): Generator<Omit<ZnodeChange, "header">> {
  if (txn.type === OpCode.closeSession) {
    for (const path of txn.paths ?? []) if (path !== null) yield { kind: "delete", path, txn };
  } else if (txn.type === OpCode.multi) {
    // A multi with a failed part changed nothing.
    if (txn.txns.some((part) => part.type === OpCode.error)) return;
    for (const part of txn.txns) yield* listTxnChanges(part);
  } else {
    const kind = lookUpTxnType(txn.type)?.change;
    if (kind !== undefined && "path" in txn) yield { kind, path: txn.path, txn };
  }
}

/** @returns True if `bytes[start, end)` contains the wanted bytes. */
export function hasBytes(bytes: Uint8Array, start: number, end: number, wanted: Uint8Array): boolean {
  const first = wanted[0];
  const last = end - wanted.length;
  for (let at = bytes.indexOf(first, start); at >= 0 && at <= last; at = bytes.indexOf(first, at + 1)) {
    let length = 1;
    while (length < wanted.length && bytes[at + length] === wanted[length]) length++;
    if (length === wanted.length) return true;
  }
  return false;
}
