import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { encodeAcl, openAcl, Perms } from "../protocol/acl.ts";
import { classifyOwner, CreateFlag } from "../protocol/create_mode.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import { statBytes } from "../protocol/stat.ts";
import {
  readMultiHeader,
  writeMultiEnd,
  writeMultiError,
  writeMultiHeader,
} from "../protocol/multi_header.ts";
import { findMultiOp, multi } from "./ops/multi.ts";
import type { Preparation, WriteOp, WriteOrigin } from "./preparation.ts";
import { partHeaderBytes } from "./txn_parts.ts";

/** A part of a request, and the number of parts that it becomes in the plain multi. */
interface Part {
  readonly type: number;
  readonly path: string;
  readonly count: number;
}

/** The first part of a request that failed. */
export interface Failure {
  readonly part: number;
  readonly error: ErrorCode;
}

/**
 * A write of ClickHouse Keeper (protocol/keeper_requests.ts), translated for a leader that knows only
 * ZooKeeper's requests.
 *
 * The translation uses this server's tree: for example, a removeRecursive becomes one delete per znode. If a
 * write has nothing to do, the plain multi checks that this is still true at the leader. ZooKeeper cannot
 * check that a znode is absent, so the multi creates and deletes it. That fires watches.
 */
export class PlainMulti {
  /** The body of the plain multi. */
  readonly body: JuteWriter = new JuteWriter(256);
  readonly #isMulti: boolean;
  readonly #parts: Part[] = [];
  #failure: Failure | null = null;

  /**
   * @param preparation Made for this request alone: nothing is pending in it.
   * @throws {JuteError} If the request cannot be decoded, or is too large.
   */
  constructor(
    preparation: Preparation,
    op: WriteOp,
    origin: WriteOrigin,
    request: JuteReader,
    timeMs: number,
  ) {
    this.#isMulti = op === multi;
    const translate = () => {
      preparation.inMulti = true;
      preparation.parts.begin();
      if (this.#isMulti) this.#translateParts(preparation, request);
      else this.#translate(preparation, op, request);
      return ErrorCode.ok;
    };
    preparation.prepare({ ...multi, prepare: translate }, origin, 0, request, timeMs);
    writeMultiEnd(this.body);
  }

  /** The failure that the request causes on this server's tree; null if the request succeeds. */
  get failure(): Failure | null {
    return this.#failure;
  }

  /** True if the translated multi has no parts, so that the leader has nothing to do. */
  get isEmpty(): boolean {
    return this.#parts.every(({ count }) => count === 0);
  }

  /** @param results The leader's reply to the plain multi. @returns The part that failed, or null. */
  findFailure(results: JuteWriter): Failure | null {
    const reader = new JuteReader(results.bytes, 0, results.length);
    for (const [part, { count }] of this.#parts.entries()) {
      for (let index = 0; index < count; index++) {
        if (readMultiHeader(reader) !== OpCode.error) return null;
        const error = reader.int() as ErrorCode;
        if (error !== ErrorCode.ok) return { part, error };
      }
    }
    return null;
  }

  /**
   * Writes the reply to the client's request.
   *
   * @param results The leader's reply to the plain multi; null if it was not sent.
   * @returns The error for the header of the reply.
   */
  writeReply(out: JuteWriter, results: JuteWriter | null, failure: Failure | null): ErrorCode {
    if (!this.#isMulti) {
      if (failure !== null) return failure.error;
      const [{ type, path }] = this.#parts;
      if (type === OpCode.createIfNotExists) out.string(path);
      return ErrorCode.ok;
    }
    const reader = new JuteReader(results?.bytes, 0, results?.length);
    for (const [index, part] of this.#parts.entries()) {
      if (failure !== null) {
        const later = index > failure.part ? ErrorCode.runtimeInconsistency : ErrorCode.ok;
        writeMultiError(out, index === failure.part ? failure.error : later);
        continue;
      }
      const start = reader.position;
      for (let skipped = 0; skipped < part.count; skipped++) skipResult(reader);
      if (isKeeperWrite(part.type)) writeResult(out, part);
      else out.rawRange(reader.bytes, start, reader.position - start);
    }
    writeMultiEnd(out);
    return ErrorCode.ok;
  }

  #translateParts(preparation: Preparation, request: JuteReader): void {
    for (let type; (type = readMultiHeader(request)) !== null;) {
      this.#translate(preparation, findMultiOp(type)!, request);
    }
  }

  /** Runs one part against the tree as the earlier parts left it, and writes its ZooKeeper equivalent. */
  #translate(preparation: Preparation, op: WriteOp, request: JuteReader): void {
    const { parts, txn, path } = preparation;
    const type = op.code;
    const start = request.position;
    const txnStart = txn.length;
    let count = 0;
    if (this.#failure !== null) op.validateAndSkip!(request);
    else {
      preparation.txnType = type;
      parts.beginPart();
      const error = op.prepare(preparation, request);
      parts.endPart(preparation.txnType);
      if (error !== ErrorCode.ok) this.#failure = { part: this.#parts.length, error };
      else if (isKeeperWrite(type) && preparation.txnType === OpCode.check) {
        // A single write that changes nothing needs no guards: no other part depends on it.
        count = this.#isMulti ? this.#writeGuards(preparation, type) : 0;
      } else if (type === OpCode.removeRecursive) count = this.#writeDeletes(txn, txnStart);
      else {
        writeMultiHeader(this.body, plainTypes.get(type) ?? type);
        this.body.rawRange(request.bytes, start, request.position - start);
        count = 1;
      }
    }
    this.#parts.push({ type, path: path.text, count });
  }

  /** Writes a delete for each part of the txn from `start` on. @returns The number of deletes. */
  #writeDeletes(txn: JuteWriter, start: number): number {
    const reader = new JuteReader(txn.bytes, start, txn.length);
    let count = 0;
    for (; reader.remaining > 0; count++) {
      reader.skip(partHeaderBytes);
      this.#writeVersioned(OpCode.delete, reader.string()!, -1);
    }
    return count;
  }

  /**
   * Writes parts that fail if the znode at the preparation's path has changed, or was created. A part that
   * the client has no permission for would fail always, and is left out.
   *
   * @returns Their number.
   */
  #writeGuards({ pending, path, access, authIds, settings }: Preparation, type: number): number {
    const znode = pending.find(path);
    if (znode !== null) {
      if (!access.allows(znode.acl, Perms.read, authIds)) return 0;
      this.#writeVersioned(OpCode.check, znode.path, type === OpCode.createIfNotExists ? -1 : znode.version);
      return 1;
    }
    // If the znode's parent is missing too, use the topmost missing ancestor.
    let text = path.text;
    let parent = pending.findParent(path);
    for (; parent === null; parent = pending.findParent(path)) {
      text = text.slice(0, text.lastIndexOf("/"));
      path.set(text);
    }
    const mayCreate = access.allows(parent.acl, Perms.create, authIds) &&
      access.allows(parent.acl, Perms.delete, authIds) &&
      classifyOwner(parent.owner, settings.ownerRules) !== "ephemeral";
    if (!mayCreate) return 0;
    writeMultiHeader(this.body, OpCode.create);
    this.body.string(text);
    this.body.buffer(null);
    this.body.vector(openAcl, encodeAcl);
    this.body.int(CreateFlag.persistent);
    this.#writeVersioned(OpCode.delete, text, -1);
    return 2;
  }

  #writeVersioned(type: number, path: string, version: number): void {
    writeMultiHeader(this.body, type);
    this.body.string(path);
    this.body.int(version);
  }
}

/** The ZooKeeper opcode that each Keeper write translates to. A removeRecursive becomes several deletes. */
const plainTypes: ReadonlyMap<number, number> = new Map([
  [OpCode.createIfNotExists, OpCode.create],
  [OpCode.tryRemove, OpCode.delete],
]);

/** True for the writes that only Keeper and Zoon have. */
export function isKeeperWrite(type: number): boolean {
  return type >= OpCode.checkNotExists && type <= OpCode.tryRemove;
}

/** Writes the result that a leader with support for this Keeper write would return. */
function writeResult(out: JuteWriter, { type, path }: Part): void {
  if (type === OpCode.createIfNotExists) {
    writeMultiHeader(out, OpCode.create, ErrorCode.ok);
    return out.string(path);
  }
  writeMultiHeader(out, type === OpCode.checkNotExists ? OpCode.check : OpCode.delete, ErrorCode.ok);
}

function skipResult(reader: JuteReader): void {
  const type = readMultiHeader(reader);
  if (type === OpCode.create || type === OpCode.create2) reader.skip(reader.fieldLength());
  if (type === OpCode.create2 || type === OpCode.setData) reader.skip(statBytes);
}
