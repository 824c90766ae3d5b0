import { assert } from "../base/assert.ts";
import { hasPrefix } from "../base/bytes.ts";
import { crc32 } from "../base/crc32.ts";
import { JuteReader } from "../jute/reader.ts";
import { LastView } from "../jute/byte_runs.ts";
import { JuteWriter } from "../jute/writer.ts";
import { type Acl, decodeAcl, encodeAcl, openAcl } from "../protocol/acl.ts";
import { openAclBytes } from "../protocol/txn_fields.ts";
import { aclBytes } from "./tree_bytes.ts";

/** The key of world:anyone:cdrwa, which is never stored or counted (ReferenceCountedACLCache). */
export const openAclKey = -1;

/**
 * The key of a znode whose ACL is unknown. If a setACL came while a snapshot was written, the snapshot's ACL
 * map may lack the new ACL. Replaying that txn sets it.
 */
export const unknownAclKey = -2;

const nobodyAcl: readonly Acl[] = [{ perms: 0, scheme: "world", id: "anyone" }];

/** Maximum encoded bytes of the ACLs that are cached as objects, which take several times as much memory. */
const decodedBytesMax = 4 * 2 ** 20;

interface AclEntry {
  readonly key: number;
  /** The ACL as a jute vector. ACLs with equal bytes share one entry. */
  readonly bytes: Uint8Array;
  readonly hash: number;
  /** Number of znodes with this ACL. */
  references: number;
}

/**
 * ACLs by key. A znode stores the key, and equal ACLs share a key.
 *
 * An ACL is removed with the last znode that has it. Keys are not reused, so that a snapshot that is being
 * written can tell old ACLs from new ones.
 */
export class AclCache {
  readonly #byKey = new Map<number, AclEntry>();
  readonly #byHash = new Map<number, AclEntry[]>();
  /** Cache of decoded ACLs, by key. It is emptied when it is full. */
  readonly #decoded = new Map<number, readonly Acl[]>();
  #decodedBytes = 0;
  readonly #reader = new JuteReader();
  readonly #writer = new JuteWriter(256);
  readonly #lists = new LastView();
  #lastKey = 0;
  #bytes = 0;

  /** Number of distinct ACLs, not counting the open ACL. */
  get size(): number {
    return this.#byKey.size;
  }

  /** Bytes that the ACLs count towards `maxTreeBytes`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** @returns The amount by which {@link bytes} grows if a znode gets the ACL in `bytes[start, end)`. */
  computeGrowth(bytes: Uint8Array, start: number, end: number): number {
    const isKnown = isOpen(bytes, start, end) ||
      this.#find(crc32(this.#lists.of(bytes), start, end, 0), bytes, start, end) !== undefined;
    return isKnown ? 0 : aclBytes(end - start);
  }

  /** The most recently assigned key. Keys only increase. */
  get lastKey(): number {
    return this.#lastKey;
  }

  /**
   * Finds or adds an ACL for one more znode. Call {@link release} when the znode loses it.
   * @returns Its key.
   */
  intern(list: readonly Acl[]): number {
    const writer = this.#writer;
    writer.reset(4096);
    writer.vector(list, encodeAcl);
    return this.internBytes(writer.bytes, 0, writer.length);
  }

  /** {@link intern} for an ACL as a jute vector in `bytes[start, end)`. A null vector is the open ACL. */
  internBytes(bytes: Uint8Array, start: number, end: number): number {
    if (isOpen(bytes, start, end)) return openAclKey;
    const entry = this.#findOrAdd(bytes, start, end);
    entry.references++;
    return entry.key;
  }

  /** Increments the reference count of an ACL. */
  retain(key: number): void {
    if (key === openAclKey) return;
    const entry = this.#byKey.get(key);
    if (entry !== undefined) entry.references++;
  }

  /**
   * A znode no longer has this ACL. After the last one the ACL is removed. Does nothing for open and unknown
   * ACLs.
   */
  release(key: number): void {
    if (key === openAclKey) return;
    const entry = this.#byKey.get(key);
    if (entry === undefined) return;
    entry.references--;
    if (entry.references <= 0) this.#forget(entry);
  }

  /**
   * @returns The ACL with this key. For {@link unknownAclKey} it permits nothing to anybody but the super
   *   user, who can set the right one if replay did not.
   */
  get(key: number): readonly Acl[] {
    if (key === openAclKey) return openAcl;
    if (key === unknownAclKey) return nobodyAcl;
    return this.#decoded.get(key) ?? this.#decode(key);
  }

  #decode(key: number): readonly Acl[] {
    const entry = this.#byKey.get(key);
    assert(entry !== undefined, "a znode's ACL key is in the cache");
    if (this.#decodedBytes > decodedBytesMax) this.#clearDecoded();
    // Decode a copy: a DataView on the stored array would permanently allocate an ArrayBuffer for it.
    this.#reader.reset(entry.bytes.slice());
    const acl = this.#reader.vector(decodeAcl) ?? openAcl;
    this.#decoded.set(key, acl);
    this.#decodedBytes += entry.bytes.length;
    return acl;
  }

  #clearDecoded(): void {
    this.#decoded.clear();
    this.#decodedBytes = 0;
  }

  /**
   * Finds or adds an ACL from a snapshot, without counting a reference.
   *
   * @returns The ACL's key in this cache, which may differ from its key in the file.
   */
  load(bytes: Uint8Array, start: number, end: number): number {
    const key = this.internBytes(bytes, start, end);
    const entry = this.#byKey.get(key);
    if (entry !== undefined) entry.references--;
    return key;
  }

  /** Removes ACLs that no znode has, after a snapshot was loaded. */
  purgeUnused(): void {
    for (const entry of [...this.#byKey.values()]) {
      if (entry.references <= 0) this.#forget(entry);
    }
  }

  /** @returns All ACLs but the open one, as in snapshots: the key, and the bytes of the jute vector. */
  entries(): { readonly key: number; readonly bytes: Uint8Array }[] {
    return [...this.#byKey.values()];
  }

  clear(): void {
    this.#byKey.clear();
    this.#byHash.clear();
    this.#clearDecoded();
    this.#bytes = 0;
  }

  #find(hash: number, bytes: Uint8Array, start: number, end: number): AclEntry | undefined {
    const length = end - start;
    for (const entry of this.#byHash.get(hash) ?? []) {
      if (entry.bytes.length === length && hasPrefix(bytes, start, length, entry.bytes)) return entry;
    }
    return undefined;
  }

  #findOrAdd(bytes: Uint8Array, start: number, end: number): AclEntry {
    const hash = crc32(this.#lists.of(bytes), start, end, 0);
    const known = this.#find(hash, bytes, start, end);
    if (known !== undefined) return known;
    this.#lastKey++;
    const entry = { key: this.#lastKey, bytes: bytes.slice(start, end), hash, references: 0 };
    this.#byHash.set(hash, [...this.#byHash.get(hash) ?? [], entry]);
    this.#bytes += aclBytes(end - start);
    this.#byKey.set(entry.key, entry);
    return entry;
  }

  #forget(entry: AclEntry): void {
    this.#byKey.delete(entry.key);
    if (this.#decoded.delete(entry.key)) this.#decodedBytes -= entry.bytes.length;
    this.#bytes -= aclBytes(entry.bytes.length);
    const sameHash = this.#byHash.get(entry.hash);
    if (sameHash === undefined) return;
    sameHash.splice(sameHash.indexOf(entry), 1);
    if (sameHash.length === 0) this.#byHash.delete(entry.hash);
  }
}

/** True for the open ACL and for a null vector. */
function isOpen(bytes: Uint8Array, start: number, end: number): boolean {
  const length = end - start;
  if (length === 4) return bytes[start] === 0xff;
  return length === openAclBytes.length && hasPrefix(bytes, start, length, openAclBytes);
}
