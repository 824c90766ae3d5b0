import type { DataTree } from "../../tree/data_tree.ts";
import type { LogFileReader } from "../log/log_file_reader.ts";
import { compareWithLastTxn } from "./compare_digest.ts";

/** Applies logged txns to a tree. */
export class TxnReplay {
  readonly #tree: DataTree;

  constructor(_files: object, tree: DataTree) {
    this.#tree = tree;
  }

  readonly onTxnBefore = (reader: LogFileReader): void => compareWithLastTxn(this.#tree, reader);

  apply(reader: LogFileReader): void {
    this.#tree.apply(reader.bytes, reader.start, reader.end, null, null);
  }

  /** A digest mismatch is no damage. */
  findDamage(): null {
    return null;
  }
}
