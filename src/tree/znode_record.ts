import { copyInt64, copyWords } from "../jute/byte_runs.ts";
import { setLongNumber } from "../jute/writer.ts";
import { statAt } from "../protocol/stat.ts";
import type { Zxid } from "../protocol/zxid.ts";

/*
 * The record of a znode in a page of bytes:
 *
 *   0   next        4   next sibling, 0 for none
 *   4   previous    4   previous sibling. In a first child: the last sibling during a load, else unused
 *   8   dataLength  4   -1 for null; CellPages marks free cells here
 *   12  head        4   length of the path in 27 bits, and a bit for each group that is present
 *   16  path            near the front, so that a look-up reads one cache line
 *       czxid       8
 *       ctime       8
 *       groups          those that are present, in the order of {@link groups}
 *       data
 *
 *   group     fields                                values without the group
 *   children  firstChild 4  numChildren 4           0, 0
 *   modified  mzxid 8  mtime 8  version 4           czxid, ctime, 0
 *   lineage   cversion 4  pzxid 8                   0, czxid
 *   guarded   aclKey 4  aversion 4                  the open ACL, 0
 *   owned     ephemeralOwner 8                      0
 *
 * Most znodes keep most of the values that they were created with. So a group is added by the first change
 * that needs it, and then stays. Beside path and data a znode takes 32 bytes, 52 after a setData, and 88 with
 * all groups. Numbers of the stat are big-endian, as in snapshots; the others are little-endian. The parent
 * is found by its path.
 */

/**
 * A znode in its store, by number. The number stays while the znode exists, and is reused afterwards. 0 is no
 * znode.
 */
export type ZnodeRef = number;

export const noZnode: ZnodeRef = 0;

export const nextAt = 0;
export const previousAt = 4;
export const dataLengthAt = 8;
const headAt = 12;
export const pathAt = 16;
const bornBytes = 16;

const pathLengthBits = 27;
/** Maximum length of a path, in bytes. */
export const pathLengthMax: number = 2 ** pathLengthBits - 1;

/** The optional groups of stat fields in a record, each with its bit in the record's head. */
export const groups = { children: 1, modified: 2, lineage: 4, guarded: 8, owned: 16 } as const;
/** One of {@link groups}. */
export type Group = typeof groups[keyof typeof groups];

const openAclKey = -1;
const groupBytes = { children: 8, modified: 20, lineage: 12, guarded: 8, owned: 8 } as const;
const bytesInOrder = Object.values(groupBytes);
const setsOfGroups = 1 << bytesInOrder.length;
/** Total bytes of the optional field groups, indexed by the bit mask of the groups that are present. */
const bytesOfSet = new Uint8Array(setsOfGroups);
/** Offset of each optional field group, for each bit mask of groups that are present. */
const startInSet = new Uint8Array(setsOfGroups * setsOfGroups);
for (let set = 0; set < setsOfGroups; set++) {
  for (let index = 0; index < bytesInOrder.length; index++) {
    startInSet[set * setsOfGroups + (1 << index)] = bytesOfSet[set];
    if ((set & (1 << index)) !== 0) bytesOfSet[set] += bytesInOrder[index];
  }
}

/** @returns Size of an optional field group, in bytes. */
export function bytesOfGroup(group: Group): number {
  return bytesOfSet[group];
}

/** @returns The bit mask of the optional field groups that the record at `at` has. */
export function groupMaskIn(view: DataView, at: number): number {
  return view.getInt32(at + headAt, true) >>> pathLengthBits;
}

export function pathLengthIn(view: DataView, at: number): number {
  return view.getInt32(at + headAt, true) & pathLengthMax;
}

/** @returns Size in bytes of a record with these field groups, without the znode's data. */
export function bytesBeforeData(pathLength: number, set: number): number {
  return pathAt + pathLength + bornBytes + bytesOfSet[set];
}

/** @returns Where the data begins in the page. */
export function dataOffsetIn(view: DataView, at: number): number {
  const head = view.getInt32(at + headAt, true);
  return at + bytesBeforeData(head & pathLengthMax, head >>> pathLengthBits);
}

/** @returns Where a field group begins in the page, or would begin if the record lacks it. */
export function groupOffsetIn(view: DataView, at: number, group: Group): number {
  const head = view.getInt32(at + headAt, true);
  const start = startInSet[(head >>> pathLengthBits) * setsOfGroups + group];
  return at + pathAt + (head & pathLengthMax) + bornBytes + start;
}

/** Writes the fields before the path, for a znode without siblings. */
export function beginRecord(
  view: DataView,
  at: number,
  pathLength: number,
  dataLength: number,
  set: number,
): void {
  view.setInt32(at + nextAt, 0, true);
  view.setInt32(at + previousAt, 0, true);
  view.setInt32(at + dataLengthAt, dataLength, true);
  view.setInt32(at + headAt, pathLength | (set << pathLengthBits), true);
}

/** Adds a field group to a record, with default values. The caller must have made room for it. */
export function beginGroup(view: DataView, at: number, group: Group): void {
  view.setInt32(at + headAt, view.getInt32(at + headAt, true) | (group << pathLengthBits), true);
  const start = groupOffsetIn(view, at, group);
  const born = at + pathAt + pathLengthIn(view, at);
  for (let index = bytesOfGroup(group) - 4; index >= 0; index -= 4) view.setInt32(start + index, 0);
  if (group === groups.modified) copyWords(view, born, bornBytes, view, start);
  else if (group === groups.lineage) copyWords(view, born, 8, view, start + 4);
  else if (group === groups.guarded) view.setInt32(start, openAclKey, true);
}

/** @returns The bit mask of the field groups needed to store the StatPersisted at `stat[from]`. */
export function computeGroupMask(aclKey: number, stat: DataView, from: number): number {
  let set = 0;
  if (
    !isSameLong(stat, from + statAt.mzxid, from + statAt.czxid) ||
    !isSameLong(stat, from + statAt.mtime, from + statAt.ctime) || stat.getInt32(from + statAt.version) !== 0
  ) set |= groups.modified;
  if (
    !isSameLong(stat, from + statAt.pzxid, from + statAt.czxid) || stat.getInt32(from + statAt.cversion) !== 0
  ) set |= groups.lineage;
  if (aclKey !== openAclKey || stat.getInt32(from + statAt.aversion) !== 0) set |= groups.guarded;
  if ((stat.getInt32(from + statAt.owner) | stat.getInt32(from + statAt.owner + 4)) !== 0) {
    set |= groups.owned;
  }
  return set;
}

/** Copies a StatPersisted into a record, except for fields whose group the record lacks. */
export function setStatIn(view: DataView, at: number, stat: DataView, from: number): void {
  const set = groupMaskIn(view, at);
  const born = at + pathAt + pathLengthIn(view, at);
  copyInt64(stat, from + statAt.czxid, view, born);
  copyInt64(stat, from + statAt.ctime, view, born + 8);
  if ((set & groups.modified) !== 0) {
    const start = groupOffsetIn(view, at, groups.modified);
    copyInt64(stat, from + statAt.mzxid, view, start);
    copyWords(stat, from + statAt.mtime, 12, view, start + 8);
  }
  if ((set & groups.lineage) !== 0) {
    const start = groupOffsetIn(view, at, groups.lineage);
    copyWords(stat, from + statAt.cversion, 4, view, start);
    copyInt64(stat, from + statAt.pzxid, view, start + 4);
  }
  if ((set & groups.guarded) !== 0) {
    copyWords(stat, from + statAt.aversion, 4, view, groupOffsetIn(view, at, groups.guarded) + 4);
  }
  if ((set & groups.owned) !== 0) {
    copyInt64(stat, from + statAt.owner, view, groupOffsetIn(view, at, groups.owned));
  }
}

/**
 * Writes the stat to `target[to]`. Every read needs this, so it walks through the groups once and does not
 * look for each field.
 *
 * @param form "persisted": the 60 bytes of a snapshot. "client": the 68 bytes of a reply, where cversion
 *   counts deleted children too, and dataLength and numChildren stand before pzxid.
 */
export function copyRecordStat(
  view: DataView,
  at: number,
  target: DataView,
  to: number,
  form: "persisted" | "client",
): void {
  const set = groupMaskIn(view, at);
  const born = at + pathAt + pathLengthIn(view, at);
  let group = born + bornBytes;
  let numChildren = 0;
  if ((set & groups.children) !== 0) {
    numChildren = view.getInt32(group + 4, true);
    group += groupBytes.children;
  }
  let modified = born;
  let version = 0;
  if ((set & groups.modified) !== 0) {
    modified = group;
    version = view.getInt32(group + 16);
    group += groupBytes.modified;
  }
  let cversion = 0;
  let pzxid = born;
  if ((set & groups.lineage) !== 0) {
    cversion = view.getInt32(group);
    pzxid = group + 4;
    group += groupBytes.lineage;
  }
  let aversion = 0;
  if ((set & groups.guarded) !== 0) {
    aversion = view.getInt32(group + 4);
    group += groupBytes.guarded;
  }
  const isOwned = (set & groups.owned) !== 0;

  copyInt64(view, born, target, to + statAt.czxid);
  copyInt64(view, modified, target, to + statAt.mzxid);
  copyInt64(view, born + 8, target, to + statAt.ctime);
  copyInt64(view, modified + 8, target, to + statAt.mtime);
  target.setInt32(to + statAt.version, version);
  target.setInt32(to + statAt.aversion, aversion);
  target.setInt32(to + statAt.owner, isOwned ? view.getInt32(group) : 0);
  target.setInt32(to + statAt.owner + 4, isOwned ? view.getInt32(group + 4) : 0);
  if (form === "persisted") {
    target.setInt32(to + statAt.cversion, cversion);
    copyInt64(view, pzxid, target, to + statAt.pzxid);
  } else {
    target.setInt32(to + statAt.cversion, (2 * cversion - numChildren) | 0);
    target.setInt32(to + statAt.pzxid, Math.max(view.getInt32(at + dataLengthAt, true), 0));
    target.setInt32(to + statAt.pzxid + 4, numChildren);
    copyInt64(view, pzxid, target, to + statAt.pzxid + 8);
  }
}

export function numChildrenIn(view: DataView, at: number): number {
  return (groupMaskIn(view, at) & groups.children) === 0
    ? 0
    : view.getInt32(groupOffsetIn(view, at, groups.children) + 4, true);
}

export function firstChildIn(view: DataView, at: number): number {
  return (groupMaskIn(view, at) & groups.children) === 0
    ? 0
    : view.getInt32(groupOffsetIn(view, at, groups.children), true);
}

export function aclKeyIn(view: DataView, at: number): number {
  if ((groupMaskIn(view, at) & groups.guarded) === 0) return openAclKey;
  return view.getInt32(groupOffsetIn(view, at, groups.guarded), true);
}

export function aversionIn(view: DataView, at: number): number {
  return (groupMaskIn(view, at) & groups.guarded) === 0
    ? 0
    : view.getInt32(groupOffsetIn(view, at, groups.guarded) + 4);
}

export function versionIn(view: DataView, at: number): number {
  return (groupMaskIn(view, at) & groups.modified) === 0
    ? 0
    : view.getInt32(groupOffsetIn(view, at, groups.modified) + 16);
}

export function cversionIn(view: DataView, at: number): number {
  return (groupMaskIn(view, at) & groups.lineage) === 0
    ? 0
    : view.getInt32(groupOffsetIn(view, at, groups.lineage));
}

export function czxidIn(view: DataView, at: number): Zxid {
  return longAt(view, at + pathAt + pathLengthIn(view, at));
}

export function ctimeIn(view: DataView, at: number): number {
  return longAt(view, at + pathAt + pathLengthIn(view, at) + 8);
}

export function mzxidIn(view: DataView, at: number): Zxid {
  if ((groupMaskIn(view, at) & groups.modified) === 0) return czxidIn(view, at);
  return longAt(view, groupOffsetIn(view, at, groups.modified));
}

export function mtimeIn(view: DataView, at: number): number {
  if ((groupMaskIn(view, at) & groups.modified) === 0) return ctimeIn(view, at);
  return longAt(view, groupOffsetIn(view, at, groups.modified) + 8);
}

export function pzxidIn(view: DataView, at: number): Zxid {
  if ((groupMaskIn(view, at) & groups.lineage) === 0) return czxidIn(view, at);
  return longAt(view, groupOffsetIn(view, at, groups.lineage) + 4);
}

export function ownerIn(view: DataView, at: number): bigint {
  if ((groupMaskIn(view, at) & groups.owned) === 0) return 0n;
  return view.getBigInt64(groupOffsetIn(view, at, groups.owned));
}

/** This setter and those below require that the record has the field group: see {@link beginGroup}. */
export function setModifiedIn(view: DataView, at: number, version: number, zxid: Zxid, timeMs: number): void {
  const start = groupOffsetIn(view, at, groups.modified);
  setLongNumber(view, start, zxid);
  setLongNumber(view, start + 8, timeMs);
  view.setInt32(start + 16, version);
}

export function setCversionIn(view: DataView, at: number, cversion: number): void {
  view.setInt32(groupOffsetIn(view, at, groups.lineage), cversion);
}

export function setPzxidIn(view: DataView, at: number, zxid: Zxid): void {
  setLongNumber(view, groupOffsetIn(view, at, groups.lineage) + 4, zxid);
}

export function setAclKeyIn(view: DataView, at: number, aclKey: number): void {
  view.setInt32(groupOffsetIn(view, at, groups.guarded), aclKey, true);
}

export function setAversionIn(view: DataView, at: number, aversion: number): void {
  view.setInt32(groupOffsetIn(view, at, groups.guarded) + 4, aversion);
}

/** Sets the first child, and adds `by` to the number of children. */
export function setChildrenIn(view: DataView, at: number, first: number, by: number): void {
  const start = groupOffsetIn(view, at, groups.children);
  view.setInt32(start, first, true);
  view.setInt32(start + 4, view.getInt32(start + 4, true) + by, true);
}

/** @returns The big-endian long at `at`, which is exact up to 2^53. */
export function longAt(view: DataView, at: number): number {
  return view.getInt32(at) * 0x100000000 + view.getUint32(at + 4);
}

function isSameLong(view: DataView, one: number, other: number): boolean {
  return view.getInt32(one + 4, true) === view.getInt32(other + 4, true) &&
    view.getInt32(one, true) === view.getInt32(other, true);
}
