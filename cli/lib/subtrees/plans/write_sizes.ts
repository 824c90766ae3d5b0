/**
 * The size of a multi, as a request and as a txn.
 *
 * A server refuses a request above its `jute.maxbuffer`. But the txn can be far larger than the request,
 * since each `auth` entry of an ACL grows there. Apache writes such a txn to its log, and then cannot start
 * again. Every Apache reads back `jute.maxbuffer` and 1,024 bytes, so no txn may be larger than that.
 */
import type { Acl, CreateOptions, DataInput, ZooKeeper } from "../../../../mod.ts";
import { limits } from "../../../../src/base/limits.ts";
import { txnDigestBytes, txnHeaderBytes } from "../../../../src/protocol/txn.ts";
import { isAuthEntry } from "../acls.ts";
import type { Logins } from "../logins.ts";

/** Bytes for the operations of one multi: the default `jute.maxbuffer`, less a margin for headers. */
export const multiBytesMax = limits.frameBytesMax - 256;

/** Overhead in bytes: the header and end of a request; the header, count and digest of a txn. */
const requestFrameBytes = 8 + 9;
const txnFrameBytes = txnHeaderBytes + 4 + txnDigestBytes;

const txnExtraBytes = 1024;

/** Bytes of an ACL entry without its scheme and id. */
const entryFrameBytes = 12;

/** Maximum bytes of a digest id after the user name: a colon, and the longest hash in base64. */
const hashBytesMax = 1 + 88;

/** Assumed size of an `auth` entry in bytes, if the server does not report the logins. */
const unknownLoginsBytes = 4096;

/** Digits that the server appends to a sequential name. */
const sequenceBytes = 10;

export interface Size {
  readonly requestBytes: number;
  /** An upper bound on the number of bytes that the operations take in the txn. */
  readonly txnBytes: number;
}

export const noSize: Size = { requestBytes: 0, txnBytes: 0 };

export function addSizes(one: Size, other: Size): Size {
  return { requestBytes: one.requestBytes + other.requestBytes, txnBytes: one.txnBytes + other.txnBytes };
}

/** @returns The `jute.maxbuffer` that a multi needs for operations of this size. */
export function computeNeededBufferBytes({ requestBytes, txnBytes }: Size): number {
  return Math.max(requestBytes + requestFrameBytes, txnBytes + txnFrameBytes - txnExtraBytes);
}

/** Measures the operations of one session. */
export class WriteSizes {
  readonly #chroot: string;
  /** Size of an `auth` entry after the server has expanded it, in bytes. */
  readonly #authBytes: number;

  constructor({ chroot }: ZooKeeper, logins: Logins) {
    this.#chroot = chroot;
    this.#authBytes = logins?.reduce(
      (sum, { scheme, user }) => sum + entryFrameBytes + Buffer.byteLength(scheme + user) + hashBytesMax,
      0,
    ) ?? unknownLoginsBytes;
  }

  /** Measures an operation in a multi. Only a create has options. */
  measure(path: string, data?: DataInput, { acl, ttlMs, sequential }: CreateOptions = {}): Size {
    // The 17 bytes are the header, the length of the path, and the version or flags.
    let bytes = 17 + Buffer.byteLength(this.#chroot + path) + (ttlMs === undefined ? 0 : 8);
    if (data !== undefined) {
      bytes += 4 + (typeof data === "string" ? Buffer.byteLength(data) : data?.length ?? 0);
    }
    let growth = sequential ? sequenceBytes : 0;
    if (acl !== undefined) {
      bytes += aclSizes.getOrInsertComputed(acl, measureAcl);
      for (const entry of acl) if (isAuthEntry(entry)) growth += this.#authBytes;
    }
    return { requestBytes: bytes, txnBytes: bytes + growth };
  }
}

const aclSizes = new WeakMap<readonly Acl[], number>();

function measureAcl(acl: readonly Acl[]): number {
  return acl.reduce((sum, { scheme, id }) => sum + entryFrameBytes + Buffer.byteLength(`${scheme}${id}`), 4);
}
