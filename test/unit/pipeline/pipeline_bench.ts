import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { deleteContainer } from "../../../src/pipeline/ops/delete.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import { listOpCodes } from "../../../src/pipeline/ops/multi.ts";
import type { Preparation, PreparationSettings, WriteOrigin } from "../../../src/pipeline/preparation.ts";
import { WriteReplyBuilder } from "../../../src/pipeline/write_reply.ts";
import { type Acl, type AuthId, openAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { makePreparation, makeTree, testAccess } from "../../kit/serving/pipeline.ts";
import { createBody } from "../../kit/serving/request_bodies.ts";

export {
  createBody,
  createTtlBody,
  multiBody,
  pathAndVersion,
  setAclBody,
  setDataBody,
} from "../../kit/serving/request_bodies.ts";

/** @returns The txn that was prepared last, as bytes of its own. */
export function entryOf({ entry }: Preparation): Uint8Array {
  return entry.bytes.slice(entry.start, entry.end);
}

/** A request's outcome: the error in the reply's header, and its body. */
export interface Outcome {
  readonly error: number;
  readonly body: JuteReader;
}

/**
 * A tree with the pipeline in front of it and no log behind: requests in, txns prepared, applied when told.
 */
export class PipelineBench {
  readonly tree: DataTree;
  readonly preparation: Preparation;
  readonly session = 0x100n;
  /** Wall time of the next requests. Default: it rises with the zxid. */
  timeMs: number | undefined;
  authIds: AuthId[] = [{ scheme: "ip", id: "127.0.0.1" }];
  readonly #entries: { zxid: number; bytes: Uint8Array; op: WriteOp; partCodes: number[] }[] = [];

  constructor(options: Partial<PreparationSettings> = {}, tree: DataTree = makeTree()) {
    this.tree = tree;
    this.preparation = makePreparation(this.tree, testAccess(), options);
  }

  /** Prepares a request and leaves its txn pending. @returns The error it was given. */
  prepare(code: number, write: (body: JuteWriter) => void, origin: Partial<WriteOrigin> = {}): number {
    const op = code === OpCode.deleteContainer ? deleteContainer : findOp(code);
    if (op?.kind !== "write") throw new Error(`${code} is no write`);
    const body = new JuteWriter();
    write(body);
    const reader = new JuteReader(body.bytes, 0, body.length);
    const partCodes = listOpCodes(op, reader);
    const error = this.preparation.prepare(
      op,
      { sessionId: this.session, authIds: this.authIds, ...origin },
      1,
      reader,
      this.timeMs ?? 1000 + this.preparation.zxid,
    );
    this.#entries.push({ zxid: this.preparation.zxid, bytes: entryOf(this.preparation), op, partCodes });
    return error;
  }

  /** Applies every pending txn, or the oldest few. @returns What each client would be told. */
  applyAll(count: number = this.#entries.length): Outcome[] {
    return this.#entries.splice(0, count).map(({ zxid, bytes, op, partCodes }) => {
      const reply = new WriteReplyBuilder(this.tree.store);
      reply.begin(op.reply, partCodes);
      this.tree.apply(bytes, 0, bytes.length, reply, null);
      this.tree.digestAudit.compareNewest();
      reply.end();
      this.preparation.onApplied(zxid);
      return { error: reply.error, body: new JuteReader(reply.body.copy()) };
    });
  }

  /** Prepares and applies one request. */
  run(code: number, write: (body: JuteWriter) => void, origin: Partial<WriteOrigin> = {}): Outcome {
    this.prepare(code, write, origin);
    return this.applyAll().at(-1)!;
  }

  create(path: string, flags = 0, acl: readonly Acl[] = openAcl): Outcome {
    return this.run(OpCode.create, createBody(path, flags, acl));
  }
}

/** The body of a deletion by the server itself, for the znode that is at `path` now. */
export function reapBody({ tree: { store } }: PipelineBench, path: string) {
  const czxid = store.czxidOf(store.findPath(path));
  return (body: JuteWriter) => {
    body.string(path);
    body.longNumber(czxid);
  };
}
