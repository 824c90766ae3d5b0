import type { TraceEvent } from "../../../src/base/trace.ts";
import { epochOf, makeZxid } from "../../../src/protocol/zxid.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type EndOfProcess, type Fail, zxidText } from "./checker.ts";

/** The present voters. They may change in a simulation. */
export interface Voters {
  /** @returns True if these servers suffice. */
  isQuorum(servers: ReadonlySet<number>): boolean;
  /**
   * @param version Of the newest membership that their leader has put in force.
   * @returns True if they suffice to begin an epoch, as that leader takes the last change for proposed.
   */
  sufficeDuringChange?(servers: ReadonlySet<number>, version: number): boolean;
}

/**
 * What is committed is on the stable storage of a quorum: no power cut can take it away. A follower may
 * commit before its leader does. That leader must then not synchronize it, as that would take the txn away.
 *
 * A server's log is durable as far as it said so. After a mere kill what it finds on its disk is not durable
 * for being there; after a power cut it is.
 */
export class CommittedIsDurable implements Checker {
  readonly property = "CommittedIsDurable";
  readonly #history: AgreedHistory;
  readonly #voters: Voters;
  readonly #fail: Fail;
  readonly #durable = new Map<number, number>();
  readonly #leading = new Set<number>();
  /**
   * Servers that have not started since their disks were damaged. What they acknowledged before still counts.
   */
  readonly #damaged = new Set<number>();
  /** Servers with nothing but durable data on their disks. */
  readonly #clean = new Set<number>();
  /** The newest txn that each server has committed, also before a restart. A leader begins at counter 0. */
  readonly #committed = new Map<number, number>();
  #newestCommitted = 0;
  /** The epoch of each leader that has its quorum. */
  readonly #epochs = new Map<number, number>();

  constructor(history: AgreedHistory, voters: Voters, fail: Fail) {
    this.#history = history;
    this.#voters = voters;
    this.#fail = fail;
  }

  onEnded(server: number, how: EndOfProcess): void {
    this.#leading.delete(server);
    if (how === "power cut") this.#clean.add(server);
    else this.#clean.delete(server);
  }

  onWiped(server: number): void {
    this.#durable.delete(server);
  }

  onDamaged(server: number): void {
    this.#damaged.add(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    switch (event.kind) {
      case "state":
        this.#epochs.delete(server);
        if (event.state === "LEADING") this.#leading.add(server);
        else this.#leading.delete(server);
        return;
      case "durable":
        this.#durable.set(server, Math.max(event.zxid, this.#durable.get(server) ?? 0));
        return;
      case "truncate":
        this.#durable.set(server, Math.min(event.zxid, this.#durable.get(server) ?? 0));
        return;
      case "load":
        // With doubtful data a server loads nothing. What it acknowledged still counts.
        if (event.from !== "disk" || event.zxid < 0 || this.#damaged.delete(server)) return;
        if (this.#clean.has(server)) this.#durable.set(server, event.zxid);
        else this.#durable.set(server, Math.min(event.zxid, this.#durable.get(server) ?? 0));
        return;
      case "commit":
        if (this.#leading.has(server) || event.zxid > this.#newestCommitted) this.#judge(server, event.zxid);
        return this.#onCommitted(server, event.zxid);
      case "established":
        this.#epochs.set(server, event.epoch);
        this.#onCommitted(server, makeZxid(event.epoch, 0));
        return this.#judge(server, this.#history.lastZxid);
      case "sync":
        if (this.#leading.has(server)) this.#judgeSynchronization(server, event.peer);
    }
  }

  #onCommitted(server: number, zxid: number): void {
    this.#committed.set(server, zxid);
    this.#newestCommitted = Math.max(this.#newestCommitted, zxid);
  }

  #judgeSynchronization(leader: number, learner: number): void {
    const [own, theirs] = [leader, learner].map((server) => this.#committed.get(server) ?? 0);
    if (theirs <= own || epochOf(theirs) !== this.#epochs.get(leader)) return;
    this.#fail(
      `server ${leader} has committed up to ${zxidText(own)}, and synchronizes server ${learner}, ` +
        `which has committed ${zxidText(theirs)}`,
    );
  }

  #judge(server: number, zxid: number): void {
    const holders = new Set<number>();
    for (const [holder, durable] of this.#durable) if (durable >= zxid) holders.add(holder);
    if (zxid === 0 || this.#voters.isQuorum(holders)) return;
    this.#fail(
      `server ${server} committed ${zxidText(zxid)}, which is durable only on [${[...holders].join(", ")}]`,
    );
  }
}
