import { JuteWriter } from "../jute/writer.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import type { TxnResults } from "../tree/tree_observer.ts";
import { noZnode, type ZnodeRef, type ZnodeStore } from "../tree/znode_store.ts";
import { writeMultiEnd, writeMultiError, writeMultiHeader } from "../protocol/multi_header.ts";
import type { WriteReply } from "./op.ts";

/**
 * Writes the reply to a write. It does so while the txn is applied, so that the Stat does not have later
 * changes.
 */
export class WriteReplyBuilder implements TxnResults {
  readonly body: JuteWriter = new JuteWriter(256);
  /** Error in the reply's header. 0 for a failed multi, which has the error in its results. */
  error: ErrorCode = ErrorCode.ok;
  readonly #store: ZnodeStore;
  #reply: WriteReply = "nothing";
  #partCodes: readonly number[] | null = null;
  #resultCount = 0;

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  /**
   * Begins the reply to the next write.
   *
   * @param partCodes The opcodes of a multi's parts. Its txn does not tell which of its creates are create2.
   */
  begin(reply: WriteReply, partCodes: readonly number[] | null = null): void {
    this.body.reset(64 * 1024);
    this.error = ErrorCode.ok;
    this.#reply = reply;
    this.#partCodes = partCodes;
    this.#resultCount = 0;
  }

  onTxn(type: number, error: ErrorCode, ref: ZnodeRef): void {
    if (this.#reply === "results") return this.#addResult(type, error, ref);
    this.error = error;
    if (error !== ErrorCode.ok || ref === noZnode) return;
    if (this.#reply === "data and stat") this.#store.writeData(ref, this.body);
    if (this.#reply === "path" || this.#reply === "path and stat") this.#store.writePath(ref, this.body);
    if (this.#reply !== "nothing" && this.#reply !== "path") this.#store.writeStat(ref, this.body);
  }

  /** Finishes the reply, after the txn has been applied. */
  end(): void {
    if (this.#reply === "results") writeMultiEnd(this.body);
  }

  /**
   * Writes the result of one part of a multi. createContainer and createTTL reply like create2
   * (FinalRequestProcessor).
   */
  #addResult(type: number, error: ErrorCode, ref: ZnodeRef): void {
    const body = this.body;
    const isCreate2 = this.#partCodes?.[this.#resultCount++] === OpCode.create2;
    if (error !== ErrorCode.ok || type === OpCode.error) return writeMultiError(body, error);
    switch (isCreate2 ? OpCode.create2 : type) {
      case OpCode.create:
        writeMultiHeader(body, type, ErrorCode.ok);
        return this.#store.writePath(ref, body);
      case OpCode.create2:
      case OpCode.createContainer:
      case OpCode.createTTL:
        writeMultiHeader(body, OpCode.create2, ErrorCode.ok);
        this.#store.writePath(ref, body);
        return this.#store.writeStat(ref, body);
      case OpCode.setData:
        writeMultiHeader(body, type, ErrorCode.ok);
        return this.#store.writeStat(ref, body);
      default:
        writeMultiHeader(body, type, ErrorCode.ok);
    }
  }
}
