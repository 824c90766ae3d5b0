/**
 * The txns that the ensemble agreed on, from the logs of all its servers.
 *
 * No single log has them all: a server lacks the txns that it got in a snapshot, and may keep txns that were
 * never committed. So the txns are followed backwards from the newest one. Within an epoch, the previous txn
 * has a counter that is lower by one. The first txn of an epoch follows the last txn that its leader had. A
 * server logs it only when it has all those txns, too, some perhaps from a snapshot. So the previous txn is
 * the newest one that any log has before it.
 */
import { counterOf } from "../../src/protocol/zxid.ts";
import { zxidText } from "../simulation/checkers/checker.ts";

/** A txn in a log. */
export interface LoggedTxn {
  readonly zxid: number;
  readonly entry: Uint8Array;
}

/** What {@link TxnLogs.take} finds. */
export interface TakenTxns {
  /** In order. */
  readonly agreed: readonly LoggedTxn[];
  /** Those that a leader proposed, and that were never committed. */
  readonly dropped: readonly LoggedTxn[];
}

export class TxnLogs {
  readonly #entries = new Map<number, Uint8Array>();
  /** First txn of an epoch → the txn before it. */
  readonly #before = new Map<number, number>();
  #agreedZxid = 0;

  /**
   * Adds a txn.
   *
   * @param before The newest txn in front of it in a server's log; 0 if there is none, null if unknown. A log
   * may repeat txns, and then have newer ones there, which say nothing about the order.
   */
  add(zxid: number, entry: Uint8Array, before: number | null): void {
    if (zxid <= this.#agreedZxid) return;
    this.#entries.set(zxid, entry);
    if (counterOf(zxid) !== 1 || before === null || before >= zxid) return;
    this.#before.set(zxid, Math.max(before, this.#before.get(zxid) ?? 0));
  }

  /**
   * Takes the txns since the last call. The ensemble must be quiet.
   *
   * @throws {Error} An agreed txn is in no log, or they do not continue those of the last call.
   */
  take(): TakenTxns {
    const agreed: LoggedTxn[] = [];
    const before = this.#agreedZxid;
    let newest = before;
    for (const zxid of this.#entries.keys()) newest = Math.max(newest, zxid);
    let at = newest;
    for (; at > before; at = this.#zxidBefore(at)) {
      const entry = this.#entries.get(at);
      if (entry === undefined) throw new Error(`txn ${zxidText(at)} is in no server's log`);
      agreed.push({ zxid: at, entry });
    }
    if (at < before) throw new Error(`the logs continue after ${zxidText(at)} and lack ${zxidText(before)}`);
    for (const { zxid } of agreed) this.#entries.delete(zxid);
    const dropped = Array.from(this.#entries, ([zxid, entry]) => ({ zxid, entry }));
    this.#agreedZxid = newest;
    this.#entries.clear();
    this.#before.clear();
    return { agreed: agreed.reverse(), dropped };
  }

  #zxidBefore(zxid: number): number {
    if (counterOf(zxid) > 1) return zxid - 1;
    const before = this.#before.get(zxid);
    if (before === undefined) throw new Error(`no log shows the txn before ${zxidText(zxid)}`);
    return before;
  }
}
