/**
 * Keeps restarts from ending the history of `zoon undelete` and `zoon at`.
 *
 * A start that has replayed txns writes a snapshot, and a purge keeps the newest three. So three restarts
 * would leave no older state. Therefore the snapshot after a short replay is an _interim_ one: the next such
 * start removes it, once its own snapshot is durable. Each twelfth in a row stays, so that old logs can still
 * be purged.
 *
 * The file `.zoon.interim` names the interim snapshot. It is only a hint: recovery never reads it, and
 * without it nothing is removed. It has one line:
 *
 *     1 COUNT NAME PRINT
 *
 * - `1`: the version of the format.
 * - COUNT: the number of interim snapshots in a row, including this one.
 * - NAME: the name of the snapshot.
 * - PRINT: the CRC-32 of its last 64 bytes, which include its checksum. Apache or an operator may put another
 *   snapshot under the same name, and that one must stay.
 */
import type { DiskWork, ReadWork } from "../disk_work.ts";
import {
  type DatedFile,
  interimHintName,
  joinPath,
  listByZxidInSteps,
  nameOf,
  parentOf,
  parseZxidFromName,
} from "../file_names.ts";
import { computeFingerprint } from "../recovery/history_file.ts";
import { readBytes, readTextUnlessDamaged, removeIfExists, writeAtomically } from "../small_files.ts";

const inRowMax = 12;
const tailBytes = 64;

/** Call it before a snapshot is written to `path`: it may equal the interim one. @throws {DiskError} */
export function* removeHintFor(path: string): DiskWork {
  if ((yield* readHint(parentOf(path)))?.name !== nameOf(path)) return;
  yield* removeIfExists(joinPath(parentOf(path), interimHintName));
}

/** Removes the last interim snapshot. The new one must be durable. @throws {DiskError} */
export function* replaceInterimSnapshot({ zxid, path }: Omit<DatedFile, "name">): DiskWork {
  const directory = parentOf(path);
  const hint = yield* readHint(directory);
  const older = (yield* listByZxidInSteps(directory, "snapshot")).filter((each) => each.zxid < zxid);
  // The oldest snapshot stays: the history begins with it.
  const last = older.slice(1).find(({ name }) => name === hint?.name);
  if (last !== undefined && (yield* readFingerprint(last.path)) === hint!.fingerprint) {
    yield* removeIfExists(last.path);
  }
  const count = hint !== null && older.every((each) => each.zxid <= hint.zxid) ? hint.count + 1 : 1;
  const hintPath = joinPath(directory, interimHintName);
  if (count >= inRowMax) yield* removeIfExists(hintPath);
  else yield* writeAtomically(hintPath, `1 ${count} ${nameOf(path)} ${yield* readFingerprint(path)}\n`);
}

/** @returns Null if the file is missing or damaged, or has another version. */
function* readHint(directory: string) {
  const text = yield* readTextUnlessDamaged(joinPath(directory, interimHintName));
  const [, count, name = "", fingerprint] = /^1 (\d+) (\S+) (\d+)\n$/.exec(text ?? "") ?? [];
  const zxid = parseZxidFromName(name, "snapshot");
  return zxid === null ? null : { count: Number(count), name, zxid, fingerprint: Number(fingerprint) };
}

function* readFingerprint(path: string): ReadWork<number> {
  return computeFingerprint(yield* readBytes(path, tailBytes, -tailBytes));
}
