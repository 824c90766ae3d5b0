/**
 * The fields of a stat that the digest covers, as a server stores them. A client sees two of them in another
 * form: its `cversion` also counts deletes, and its `ephemeralOwner` hides containers and TTLs.
 */
import { encodeTtlOwner } from "../../../src/protocol/create_mode.ts";
import { containerOwner } from "../../../src/protocol/session_id.ts";
import { statAt, statPersistedBytes } from "../../../src/protocol/stat.ts";
import { hex } from "../../lib/kit/text/hex.ts";
import { nextSequenceNumber } from "../../lib/subtrees/sequence_counters.ts";
import type { ZnodeCopy } from "../../lib/subtrees/subtree_copy.ts";

const fields = {
  czxid: { at: statAt.czxid, type: "id" },
  mzxid: { at: statAt.mzxid, type: "id" },
  pzxid: { at: statAt.pzxid, type: "id" },
  ctime: { at: statAt.ctime, type: "time" },
  mtime: { at: statAt.mtime, type: "time" },
  version: { at: statAt.version, type: "int" },
  cversion: { at: statAt.cversion, type: "int" },
  aversion: { at: statAt.aversion, type: "int" },
  ephemeralOwner: { at: statAt.owner, type: "id" },
} as const;

export type StatField = keyof typeof fields;

export const statFields = Object.keys(fields) as readonly StatField[];

/** Zxids and the owner are hexadecimal text, and times are ms since 1970. */
export type StoredStat = Readonly<Record<StatField, string | number>>;

/** @param stat A StatPersisted. */
export function decodeStoredStat(stat: DataView): StoredStat {
  return Object.fromEntries(statFields.map((name) => {
    const { at, type } = fields[name];
    if (type === "int") return [name, stat.getInt32(at)];
    return [name, type === "id" ? hex(stat.getBigInt64(at)) : Number(stat.getBigInt64(at))];
  })) as StoredStat;
}

/** @returns The StatPersisted of a znode that a client has read. */
export function encodeStoredStat({ stat, kind = "persistent" }: ZnodeCopy): Uint8Array {
  const owner = kind === "persistent"
    ? stat.ephemeralOwner
    : kind === "container"
    ? containerOwner
    : encodeTtlOwner(kind.ttlMs);
  const stored = { ...stat, cversion: nextSequenceNumber(stat), ephemeralOwner: owner };
  const view = new DataView(new ArrayBuffer(statPersistedBytes));
  for (const name of statFields) {
    const { at, type } = fields[name];
    if (type === "int") view.setInt32(at, Number(stored[name]));
    else view.setBigInt64(at, BigInt(stored[name]));
  }
  return new Uint8Array(view.buffer);
}
