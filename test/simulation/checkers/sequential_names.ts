import { describe } from "./acknowledged_writes.ts";
import type { AgreedHistory, Committed } from "./agreed_history.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";

/**
 * The numbers of sequential znodes rise with their txns, and none is used twice, also after the znode was
 * deleted.
 */
export class SequentialNames implements Checker {
  readonly property = "SequentialNames";
  readonly #history: AgreedHistory;
  readonly #fail: Fail;
  /** The newest number below each parent; a parent that is created anew begins anew. */
  readonly #newest = new Map<string, number>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#history = history;
    this.#fail = fail;
    history.onCommitted((txn) => this.#onTxn(txn));
  }

  #onTxn({ zxid, body, origin }: Committed): void {
    const operation = origin?.operation;
    if (operation?.request.kind !== "create" || !operation.request.sequential || !("path" in body)) return;
    const path = body.path ?? "";
    const parent = path.slice(0, path.lastIndexOf("/")) || "/";
    const key = `${this.#history.znodes.at(parent, zxid)?.czxid} ${parent}`;
    const number = Number(path.slice(-digits));
    const newest = this.#newest.get(key) ?? -1;
    if (number <= newest) {
      this.#fail(`${describe(operation)} made ${path} in ${zxidText(zxid)}, after number ${newest}`);
    }
    this.#newest.set(key, Math.max(number, newest));
  }
}

const digits = 10;
