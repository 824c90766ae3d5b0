import { classifyOwner } from "../../protocol/create_mode.ts";
import { statPersistedBytes } from "../../protocol/stat.ts";
import { digestVersion } from "../../protocol/txn.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { contentCrc, DigestSum, isDigested, pathCrc, znodeDigest } from "../../tree/digest.ts";
import { LocaleDigests } from "../../tree/locale_digests.ts";
import { openAclKey } from "../../tree/acl_cache.ts";
import { BadSnapshotError } from "../errors.ts";
import { slash, type SnapshotInput } from "./snapshot_input.ts";

/** What a snapshot file holds. */
export interface SnapshotSummary {
  /** The newest txn whose changes are in the file, in whole or in part. */
  readonly zxid: Zxid;
  /**
   * True if the file has all txns up to {@link zxid} completely, so that it needs no txn log. Null if it has
   * no digest by which to check that.
   */
  readonly isExact: boolean | null;
  readonly znodes: number;
  readonly dataBytes: number;
  readonly sessions: number;
  readonly ephemerals: number;
  /**
   * When a znode was last created or changed, in ms since 1970; 0 if the file has only the server's own
   * znodes.
   */
  readonly newestChangeMs: number;
}

/** A path, ACL or data that is longer than this, in bytes, counts as damage. */
const fieldBytesMax = 256 * 1024 * 1024;
const ownerRules = { extendedTypes: true, emulate353Ttl: false };

/**
 * Gets a znode of a snapshot: its path is `bytes[path, path + pathLength)`, its data
 * `bytes[data, data + dataLength)`. Then follow 8 bytes with the key of its ACL, and its stat.
 */
export type OnZnode = (
  bytes: Uint8Array,
  path: number,
  pathLength: number,
  data: number,
  dataLength: number,
) => void;

/**
 * Checks a snapshot. It builds no tree, so it needs little memory. All methods throw a
 * {@link BadSnapshotError} if the file is cut short or damaged.
 */
export class SnapshotCheck {
  readonly #input: SnapshotInput;
  readonly #digest = new DigestSum();
  readonly #localeDigests = new LocaleDigests();
  readonly #aclKeys = new Set([openAclKey]);
  readonly #found = { zxid: 0, sessions: 0, znodes: 0, dataBytes: 0, ephemerals: 0, newestChangeMs: 0 };
  #lacksAcl = false;

  /** Reads the sessions and the ACLs. */
  constructor(input: SnapshotInput) {
    this.#input = input;
    this.#found.sessions = this.#readInt();
    for (let left = this.#found.sessions; left > 0; left--) input.consumeBytes(12);
    for (let left = this.#readInt(); left > 0; left--) {
      input.ensureBuffered(8);
      this.#aclKeys.add(input.longAt(input.at));
      input.consumeBytes(8);
      for (let entries = this.#readInt(); entries > 0; entries--) {
        // Skip the entry's permissions, scheme and id.
        input.consumeBytes(4);
        input.consumeBytes(4 + this.#peekFieldLength(0));
        input.consumeBytes(4 + this.#peekFieldLength(0));
      }
    }
  }

  /** Reads the next znode. @returns False if there is none. */
  nextZnode(onZnode?: OnZnode): boolean {
    const input = this.#input;
    const pathLength = this.#peekFieldLength(0);
    input.ensureBuffered(4 + pathLength);
    if (pathLength === 1 && input.bytes[input.at + 4] === slash) return false;
    const dataLength = this.#peekFieldLength(4 + pathLength);
    const size = 8 + pathLength + dataLength + 8 + statPersistedBytes;
    input.ensureBuffered(size);
    const path = input.at + 4;
    const data = path + pathLength + 4;
    onZnode?.(input.bytes, path, pathLength, data, dataLength);
    this.#addZnode(path, pathLength, data, dataLength);
    input.consumeBytes(size);
    return true;
  }

  /** Reads the rest of the file. */
  finish(): SnapshotSummary {
    while (this.nextZnode());
    // Skip the end marker of the znodes: the string "/".
    this.#input.consumeBytes(5);
    const end = this.#input.readTrailer();
    const digest = end.digest?.version === digestVersion ? end.digest : null;
    // A zxid of 0 means that there was no txn since the server started. The snapshot then has no digest, but
    // it is exact.
    const agrees = digest === null
      ? null
      : digest.zxid === 0 || this.#localeDigests.matches(this.#digest.value, digest.digest);
    const zxid = Math.max(end.lastZxid ?? digest?.zxid ?? 0, this.#found.zxid);
    return { ...this.#found, zxid, isExact: this.#lacksAcl ? false : agrees };
  }

  #addZnode(path: number, pathLength: number, data: number, dataLength: number): void {
    const input = this.#input;
    const { bytes, view } = input;
    const found = this.#found;
    const stat = data + dataLength + 8;
    found.znodes++;
    found.dataBytes += dataLength;
    found.newestChangeMs = Math.max(found.newestChangeMs, input.longAt(stat + 24));
    found.zxid = Math.max(found.zxid, input.longAt(stat + 8), input.longAt(stat + 52));
    // The ACL was set after the snapshot's list of ACLs had been written.
    if (!this.#aclKeys.has(input.longAt(stat - 8))) this.#lacksAcl = true;
    const hasOwner = view.getInt32(stat + 44) !== 0 || view.getInt32(stat + 48) !== 0;
    if (hasOwner && classifyOwner(view.getBigInt64(stat + 44), ownerRules) === "ephemeral") {
      found.ephemerals++;
    }
    if (!isDigested(bytes, path, pathLength)) return;
    const content = contentCrc(pathCrc(view, path, pathLength), view, data, dataLength);
    this.#digest.add(znodeDigest(content, view, stat));
    this.#localeDigests.add(view, path, pathLength, data, dataLength, stat);
  }

  #readInt(): number {
    this.#input.consumeBytes(4);
    return this.#input.view.getInt32(this.#input.at - 4);
  }

  /** @returns The length of the field `offset` bytes ahead; 0 for null. */
  #peekFieldLength(offset: number): number {
    const input = this.#input;
    input.ensureBuffered(offset + 4);
    const length = input.view.getInt32(input.at + offset);
    if (length < -1 || length > fieldBytesMax) {
      throw new BadSnapshotError(`a field has an invalid length of ${length}`);
    }
    return Math.max(length, 0);
  }
}
