/**
 * A znode is blank if it is open and has never had data. Libraries make a missing parent again in this form,
 * often within milliseconds of its delete. So a blank znode is no state of its own: it only stands in for the
 * znode that had its path before.
 */
import type { Acl } from "../../../../src/protocol/acl.ts";
import { isOpenAcl } from "../../kit/text/acl_text.ts";
import type { ZnodeChange } from "./history.ts";

export function isOpenAndEmpty({ data, acl }: { data?: Uint8Array | null; acl: readonly Acl[] }): boolean {
  return !data?.length && isOpenAcl(acl);
}

/** Follows the changes of a log. A znode that was created before the first change never counts as blank. */
export class BlankZnodes {
  readonly #paths = new Set<string>();

  /** @returns True if the change deletes a blank znode. */
  follow({ kind, path, txn }: ZnodeChange): boolean {
    const wasBlank = this.#paths.delete(path);
    if (kind === "create" && "acl" in txn && isOpenAndEmpty(txn)) this.#paths.add(path);
    return wasBlank && kind === "delete";
  }
}
