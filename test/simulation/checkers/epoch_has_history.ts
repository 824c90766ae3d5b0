import type { TraceEvent } from "../../../src/base/trace.ts";
import { untrustedZxid } from "../../../src/consensus/vote.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import { begunEpoch } from "./_begun_epoch.ts";
import { type Checker, type EndOfProcess, type Fail, zxidText } from "./checker.ts";

/**
 * A server that claims an epoch has everything on its disk that the epoch began with. Elections compare
 * epochs first: with the epoch and without the history it would win, and the others would cut off committed
 * writes (ZOOKEEPER-4643).
 *
 * What an epoch began with is committed only when the epoch is established. Otherwise a later leader may
 * order it to be cut off.
 */
export class EpochHasHistory implements Checker {
  readonly property = "EpochHasHistory";
  readonly #fail: Fail;
  readonly #states = new Map<number, string>();
  /** The newest zxid in each server's log, and the newest one that it has fsynced. */
  readonly #logged = new Map<number, number>();
  readonly #durable = new Map<number, number>();
  /** The newest zxid that the leader of an epoch had when it began it. */
  readonly #beginnings = new Map<number, number>();
  readonly #established = new Set<number>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onEnded(server: number, _how: EndOfProcess): void {
    this.#states.delete(server);
  }

  onWiped(server: number): void {
    this.#logged.delete(server);
    this.#durable.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    switch (event.kind) {
      case "state":
        this.#states.set(server, event.state);
        return;
      case "load":
      case "log":
        this.#logged.set(server, event.zxid);
        return;
      case "durable":
        this.#logged.set(server, Math.max(event.zxid, this.#logged.get(server) ?? 0));
        this.#durable.set(server, event.zxid);
        return;
      case "truncate":
      case "refuse":
        this.#cut(server, event.kind === "refuse" ? event.zxid - 1 : event.zxid);
        return;
      case "established":
        this.#established.add(event.epoch);
        return;
      case "send": {
        const epoch = begunEpoch(event);
        if (epoch === undefined || this.#established.has(epoch)) return;
        return this.#onCurrentEpoch(server, epoch);
      }
      case "currentEpoch":
        return this.#onCurrentEpoch(server, event.epoch);
    }
  }

  #cut(server: number, zxid: number): void {
    for (const newest of [this.#logged, this.#durable]) {
      newest.set(server, Math.min(zxid, newest.get(server) ?? 0));
    }
  }

  #onCurrentEpoch(server: number, epoch: number): void {
    const state = this.#states.get(server);
    if (state === "LEADING") {
      for (const earlier of this.#beginnings.keys()) {
        if (earlier < epoch && !this.#established.has(earlier)) this.#beginnings.delete(earlier);
      }
      const newest = this.#logged.get(server) ?? 0;
      // Counter 0 marks the beginning of an epoch. No server has to have it.
      if (counterOf(newest) !== 0) this.#beginnings.set(epoch, newest);
      return;
    }
    // A server that starts claims the epoch of its files, unless it knows that its data is damaged. Then its
    // vote counts for nobody.
    if (state !== "FOLLOWING" && this.#logged.get(server) === untrustedZxid) return;
    const beginning = this.#beginnings.get(epoch) ?? 0;
    const durable = this.#durable.get(server) ?? 0;
    if (durable >= beginning) return;
    this.#fail(
      `server ${server} is in epoch ${epoch}, which began with ${zxidText(beginning)}, and has only ` +
        `${zxidText(durable)} on its disk`,
    );
  }
}
