import type { TraceEvent } from "../../../src/base/trace.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import { begunEpoch } from "./_begun_epoch.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";

/** How new the data of a server is: its current epoch and its newest zxid. */
interface Data {
  epoch: number;
  zxid: number;
}

/**
 * A leader begins its epoch only if no learner that has acked the epoch has newer data. Else it would tell
 * that learner to cut off txns that may be committed.
 */
export class LeaderHasNewestData implements Checker {
  readonly property = "LeaderHasNewestData";
  readonly #fail: Fail;
  readonly #data = new Map<number, Data>();
  readonly #accepted = new Map<number, number>();
  /** By leader: the data of learners that are connected, have acked the epoch and are ahead of the leader. */
  readonly #ahead = new Map<number, Map<number, Data>>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#ahead.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    const data = this.#dataOf(server);
    const ahead = this.#ahead.get(server);
    switch (event.kind) {
      case "state":
        if (event.state === "LEADING") this.#ahead.set(server, new Map());
        else this.#ahead.delete(server);
        return;
      case "log":
      case "load":
      case "truncate":
        data.zxid = event.zxid;
        return;
      case "apply":
        // Txns that follow a leader's tree are applied without being logged.
        data.zxid = Math.max(data.zxid, event.zxid);
        return;
      case "ackEpoch":
        if (event.epoch !== -1 && isNewer(event, data)) ahead?.set(event.peer, event);
        return;
      case "learnerLeft":
        ahead?.delete(event.peer);
        return;
      case "acceptedEpoch":
        this.#accepted.set(server, event.epoch);
        return;
      case "currentEpoch":
        data.epoch = event.epoch;
    }
    // Discovery ends with the first synchronization. After a snapshot, NEWLEADER comes much later.
    const begun = event.kind === "sync" ? this.#accepted.get(server) : begunEpoch(event);
    if (begun === undefined) return;
    for (const [learner, { epoch, zxid }] of ahead ?? []) {
      this.#fail(
        `server ${server} begins epoch ${begun} with ${zxidText(data.zxid)}, and server ${learner} ` +
          `acked it with ${zxidText(zxid)} of epoch ${epoch}`,
      );
    }
    // Later acks do not count, and the leader decides alone what a learner has to cut off.
    this.#ahead.delete(server);
  }

  #dataOf(server: number): Data {
    const known = this.#data.get(server) ?? { epoch: 0, zxid: 0 };
    this.#data.set(server, known);
    return known;
  }
}

/** Counter 0 marks the beginning of an epoch, and is no txn. */
function isNewer(one: Data, other: Data): boolean {
  return one.epoch > other.epoch ||
    (one.epoch === other.epoch && one.zxid > other.zxid && counterOf(one.zxid) !== 0);
}
