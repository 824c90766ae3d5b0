import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody, TxnHeader } from "../../../src/protocol/txn.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import type { ClientEvent } from "./checker.ts";
import { ClientRequests, type Origin } from "./client_requests.ts";
import { decodeEntry, ZnodeHistory } from "./znode_history.ts";

/** A proposed txn. */
export interface Proposed {
  readonly zxid: number;
  readonly entry: Uint8Array;
  readonly leader: number;
}

/** A committed txn, in its place in the order of all. */
export interface Committed {
  readonly zxid: number;
  /** The zxid before it; 0 for the first. */
  readonly before: number;
  readonly entry: Uint8Array;
  readonly header: TxnHeader;
  readonly body: TxnBody;
  /** Null for a txn without a client, and for one that only records an error. */
  readonly origin: Origin | null;
}

/** The txns of one server, from its trace. */
interface Chain {
  isLeading: boolean;
  /** In broadcast. Then what it applies is committed. */
  isServing: boolean;
  /**
   * Zxids in its log or tree, ascending. After the first `length` of them come those that a restart may find
   * again: a crash can bring back what a failing disk had seemed to lose.
   */
  zxids: number[];
  length: number;
  /** The zxids before a leader sent its tree. A crash can bring them back, too. */
  replaced: readonly number[];
  /** The server that sends it a snapshot. */
  source: number;
}

/**
 * The one history that the ensemble agreed on, derived from the traces of its servers: the proposals, what
 * each server logged, and what was committed. It checks nothing: the checkers compare servers and clients
 * with it.
 */
export class AgreedHistory {
  readonly znodes = new ZnodeHistory();
  /** Committed txns that cannot follow those before them, by zxid. */
  readonly impossible = new Map<number, string>();
  readonly #proposed = new Map<number, Proposed>();
  readonly #committed: Committed[] = [];
  readonly #byZxid = new Map<number, Committed>();
  readonly #chains = new Map<number, Chain>();
  #requests = new ClientRequests();
  /** Sessions with a committed createSession. */
  readonly #begun = new Set<bigint>();
  /** Sessions with a proposed closeSession. */
  readonly #endsProposed = new Set<bigint>();
  /** Zxids that read-only servers began with, in order; by server and the last of them. */
  readonly #readOnly = new Map<string, { readonly zxids: readonly number[]; znodes?: ZnodeHistory }>();
  readonly #listeners: ((txn: Committed) => void)[] = [];

  /** Calls `listener` with each txn as soon as it is known to be committed, in order. */
  onCommitted(listener: (txn: Committed) => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Keeps only the present state and the newest txn. For histories that would fill the memory. No client may
   * go on, and no server may be asked for an earlier state.
   */
  forgetPast(): void {
    const last = this.#committed.at(-1);
    if (last === undefined) return;
    this.#committed.splice(0, Infinity, last);
    this.#byZxid.clear();
    this.#byZxid.set(last.zxid, last);
    this.#proposed.clear();
    this.#readOnly.clear();
    this.impossible.clear();
    this.#requests = new ClientRequests();
    this.znodes.forgetPast();
    for (const chain of this.#chains.values()) {
      chain.zxids = [last.zxid];
      chain.length = 1;
      chain.replaced = [];
    }
  }

  /** Zxid of the newest committed txn; 0 before the first. */
  get lastZxid(): number {
    return this.#committed.at(-1)?.zxid ?? 0;
  }

  /** Committed txns in order. */
  get txns(): readonly Committed[] {
    return this.#committed;
  }

  proposed(zxid: number): Proposed | undefined {
    return this.#proposed.get(zxid);
  }

  committed(zxid: number): Committed | undefined {
    return this.#byZxid.get(zxid);
  }

  /**
   * @returns True if a reply shows a txn that only the log of a read-only server has. The next leader decides
   *   about it.
   */
  isUndecided({ isReadOnly, zxid }: { readonly isReadOnly: boolean; readonly zxid: number }): boolean {
    return isReadOnly && counterOf(zxid) !== 0 && !this.#byZxid.has(zxid);
  }

  /** @returns The znodes of a read-only server at this zxid, by its log; undefined if it was never there. */
  znodesOf(server: number, zxid: number): ZnodeHistory | undefined {
    const held = this.#readOnly.get(`${server} ${zxid}`);
    if (held === undefined || held.znodes !== undefined) return held?.znodes;
    const znodes = held.znodes = new ZnodeHistory();
    for (const each of held.zxids) {
      const { header, body } = decodeEntry(this.#proposed.get(each)!.entry);
      znodes.apply(header, body);
    }
    return znodes;
  }

  /** @returns The newest committed zxid up to this one; 0 if there is none. */
  lastUpTo(zxid: number): number {
    return this.#committed.findLast((txn) => txn.zxid <= zxid)?.zxid ?? 0;
  }

  /** @returns True if the session is global. A local one begins and ends without a txn. */
  hasBegun(session: bigint): boolean {
    return this.#begun.has(session);
  }

  /** @returns True if a leader proposed the end of the session. */
  wasEndProposed(session: bigint): boolean {
    return this.#endsProposed.has(session);
  }

  /** @returns True if a client sent a write in that session. */
  hasAsked(session: bigint): boolean {
    return this.#requests.has(session);
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "invoked") this.#requests.onInvoked(event.operation);
  }

  onTrace(server: number, event: TraceEvent): void {
    const chain = this.#chainOf(server);
    switch (event.kind) {
      case "state":
        chain.isLeading = event.state === "LEADING";
        chain.isServing = false;
        return;
      case "propose":
        this.#onPropose(server, event.zxid, event.entry.slice());
        return append(chain, event.zxid);
      case "log":
        return append(chain, event.zxid);
      case "refuse":
        chain.length = chain.zxids.findLastIndex((held) => held < event.zxid) + 1;
        return;
      case "truncate":
        return cut(chain, event.zxid);
      case "load":
        if (event.from === "leader") replace(chain, this.#chainOf(chain.source));
        return reload(chain, event.zxid);
      case "sync":
        if (!chain.isLeading) chain.source = event.peer;
        return;
      case "commit":
        if (chain.isLeading) this.#extend(chain, event.zxid);
        return;
      case "upToDate":
        chain.isServing = true;
        return;
      case "established":
        chain.isServing = true;
        return this.#extend(chain, chain.zxids[chain.length - 1] ?? 0);
      case "readOnly":
        this.#readOnly.set(`${server} ${event.zxid}`, { zxids: chain.zxids.slice(0, chain.length) });
        return;
      case "apply":
        if (!this.#proposed.has(event.zxid)) this.#onPropose(server, event.zxid, event.entry.slice());
        if (chain.isServing) this.#extend(chain, event.zxid);
        return append(chain, event.zxid);
    }
  }

  #onPropose(leader: number, zxid: number, entry: Uint8Array): void {
    this.#proposed.set(zxid, { zxid, entry, leader });
    const { header } = decodeEntry(entry);
    if (header.type === OpCode.closeSession) this.#endsProposed.add(header.clientId);
  }

  /** All that the server holds up to this zxid is committed. */
  #extend(chain: Chain, zxid: number): void {
    const last = this.lastZxid;
    if (zxid <= last) return;
    const newer = chain.zxids.findLastIndex((held) => held <= last) + 1;
    for (const held of chain.zxids.slice(newer)) if (held < zxid) this.#commit(held);
    this.#commit(zxid);
  }

  #commit(zxid: number): void {
    const proposed = this.#proposed.get(zxid);
    if (proposed === undefined) return;
    const { entry } = proposed;
    const { header, body } = decodeEntry(entry);
    const origin = this.#requests.originOf(header, body);
    const txn: Committed = { zxid, before: this.lastZxid, entry, header, body, origin };
    this.#committed.push(txn);
    this.#byZxid.set(zxid, txn);
    if (body.type === OpCode.createSession) this.#begun.add(header.clientId);
    const problem = this.znodes.apply(header, body);
    if (problem !== null) this.impossible.set(zxid, problem);
    for (const listener of this.#listeners) listener(txn);
  }

  #chainOf(server: number): Chain {
    let chain = this.#chains.get(server);
    if (chain === undefined) {
      chain = { isLeading: false, isServing: false, zxids: [], length: 0, replaced: [], source: 0 };
      this.#chains.set(server, chain);
    }
    return chain;
  }
}

function append(chain: Chain, zxid: number): void {
  if (zxid <= (chain.zxids[chain.length - 1] ?? 0)) return;
  chain.zxids.length = chain.length;
  chain.zxids.push(zxid);
  chain.length++;
}

function replace(chain: Chain, source: Chain): void {
  chain.replaced = chain.zxids;
  chain.zxids = source.zxids.slice(0, source.length);
  chain.length = source.length;
}

/** A restart finds the visible txns up to a zxid, or all up to it if that txn itself had seemed lost. */
function reload(chain: Chain, zxid: number): void {
  if (!chain.zxids.includes(zxid) && chain.replaced.includes(zxid)) {
    chain.zxids = [...chain.replaced];
    chain.length = chain.zxids.length;
  }
  const found = chain.zxids.indexOf(zxid, chain.length);
  const seen = chain.zxids.slice(0, chain.length);
  chain.length = (found >= 0 ? found : seen.findLastIndex((held) => held <= zxid)) + 1;
}

function cut(chain: Chain, zxid: number): void {
  chain.length = chain.zxids.findLastIndex((held) => held <= zxid) + 1;
  chain.zxids.length = chain.length;
}
