/** Warns that the files of a server may lack the ensemble's newest txns. */
import { DiskError } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { txnTimeOf } from "../../../src/protocol/txn.ts";
import { findMember } from "../../../src/quorum/membership.ts";
import { isDamage } from "../../../src/storage/errors.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { LogReader } from "../../../src/storage/log/log_reader.ts";
import { writeErr } from "../kit/output.ts";
import { formatDuration } from "../kit/text/quantities.ts";
import { showTime } from "../kit/text/times.ts";
import { findProcessUsingData, findRunningServerPid } from "./data_user.ts";
import { isMember, isSetAside, type ServerStorage } from "./server_storage.ts";

export const notRunning = "is not running";
export const logsNothing = "is an observer that logs no txns (syncEnabled=false)";

export function isRunning(storage: ServerStorage): boolean {
  return (findRunningServerPid(storage.config.storage.dataDir) ?? findProcessUsingData(storage)) !==
    undefined;
}

/** True for an observer with `syncEnabled=false`. Its files are old even while it serves. */
export function isUnloggedObserver(storage: ServerStorage): boolean {
  const { ensemble, serverId = -1 } = storage.config;
  return ensemble?.observerSync === false && !isSetAside(storage) &&
    findMember(ensemble.membership, serverId)?.observer === true;
}

export function warnOfStaleData(storage: ServerStorage): void {
  if (isUnloggedObserver(storage)) warnOfUnloggedObserver(storage);
  else if (isMember(storage) && !isRunning(storage)) {
    writeErr(`zoon: warning: ${describeStaleData(storage, notRunning)}\n`);
  }
}

export function warnOfUnloggedObserver(storage: ServerStorage): void {
  writeErr(`zoon: warning: ${describeStaleData(storage, logsNothing)}. Use a voter\n`);
}

/** @param state The server's problem, such as {@link notRunning}. */
export function describeStaleData(storage: ServerStorage, state: string): string {
  const timeMs = readLastTxnTimeMs(storage);
  const age = timeMs === undefined
    ? ""
    : `. Its last txn is ${formatDuration(Math.max(0, Date.now() - timeMs))} old (${showTime(timeMs)})`;
  return `the server of ${storage.config.storage.dataDir} ${state}, so its data may be out of date${age}`;
}

/** @returns The time of the last txn; undefined if the newest log has no readable txn. */
function readLastTxnTimeMs({ dirs: { logs }, config }: ServerStorage): number | undefined {
  let timeMs;
  try {
    using reader = new LogReader({
      disk: nodeDisk,
      directory: logs,
      fromZxid: listByZxid(nodeDisk, logs, "log").at(-1)?.zxid ?? 0,
      logger: silentLogger,
      entryBytesMax: config.limits.fieldBytesMax,
    });
    while (reader.next()) timeMs = txnTimeOf(reader.bytes, reader.start);
  } catch (error) {
    // The command reports damage and disk errors when it reads the data.
    if (!isDamage(error) && !(error instanceof DiskError)) throw error;
  }
  return timeMs;
}
