/**
 * Checks real servers with the simulator's checkers, round after round.
 *
 * The checkers need txns and client events in one order, but the times in the logs cannot be compared with
 * those of the clients. So each txn is placed as late as possible: just before the first event that proves it
 * committed. If even this order breaks a property, the clocks are not the reason.
 */
import type { TraceEvent } from "../../src/base/trace.ts";
import { ErrorCode } from "../../src/protocol/error_code.ts";
import { OpCode } from "../../src/protocol/op_code.ts";
import { AgreedHistory } from "../simulation/checkers/agreed_history.ts";
import { clientCheckers } from "../simulation/checkers/all_checkers.ts";
import type { Checker, ClientEvent } from "../simulation/checkers/checker.ts";
import type { Znodes } from "../simulation/checkers/equal_trees.ts";
import { ReferenceTree } from "../simulation/checkers/reference_tree.ts";
import { decodeEntry } from "../simulation/checkers/znode_history.ts";
import type { Operation } from "../simulation/clients/operation.ts";
import { Recording, type SessionRecord } from "./recording.ts";
import { SessionTimes } from "./session_times.ts";
import type { LoggedTxn, TakenTxns } from "./txn_logs.ts";

/** A broken property. */
export interface Violation {
  readonly property: string;
  readonly message: string;
}

/** All that is known of a round. */
export interface Evidence {
  readonly recording: Recording;
  /** Those since the round before. */
  readonly txns: TakenTxns;
  /** The znodes of each server after all was healed. */
  readonly trees: ReadonlyMap<number, Znodes>;
}

/** Settings of a {@link Judge}. */
export interface JudgeOptions {
  readonly tickMs: number;
  /**
   * How long an Apache leader may answer syncs and reconnects without the newest txns, ms. Null if all
   * servers are Zoon's: then nothing is excused.
   */
  readonly staleMs: number | null;
  /** The ids of Apache's servers (default: none). */
  readonly apacheServers?: readonly number[];
}

/** The server that is said to have proposed and committed all agreed txns. It always leads. */
const everyServer = 0;
/**
 * The server that is said to have proposed the ends of sessions that clients were told of. It always leads,
 * and commits nothing.
 */
const anyLeader = -1;

export class Judge {
  /** Stale syncs that were excused. */
  syncsExcused = 0;
  readonly #options: JudgeOptions;
  readonly #history = new AgreedHistory();
  readonly #reference = new ReferenceTree(this.#history);
  readonly #checkers: readonly Checker[];
  readonly #repliedMs = new WeakMap<Operation, number>();
  #violations: Violation[] = [];
  #evidence: Evidence = { recording: new Recording(), txns: { agreed: [], dropped: [] }, trees: new Map() };
  #nextTxn = 0;
  #nowMs = 0;

  constructor(options: JudgeOptions) {
    this.#options = options;
    const report = (property: string, message: string) => this.#violations.push({ property, message });
    const reference = this.#reference;
    const clients = {
      // An Apache leader also expires a session whose closeSession it has proposed but not yet applied. After
      // a pause, it can expire a session before it has proposed its createSession, and then drop that.
      mayEndUnopened: options.staleMs !== null,
      isSyncExcused: (sync: Operation, missed: Operation) => this.#isExcused(sync, missed),
      trees: () => this.#evidence.trees,
    };
    const clock = {
      tickMs: options.tickMs,
      nowMs: () => this.#nowMs,
      session: (id: bigint) => this.#evidence.recording.sessions.get(id),
      mayBeUnknown: (session: SessionRecord) => this.#mayBeUnknown(session),
      findCommittedEndMs: (id: bigint) => this.#findCommittedEndMs(id),
    };
    this.#checkers = [
      ...clientCheckers(this.#history, reference, clients, report),
      new SessionTimes(this.#history, clock, (message) => report("SessionTimes", message)),
    ];
    for (const server of [everyServer, anyLeader]) this.#tell({ kind: "state", state: "LEADING" }, server);
  }

  /** Names of the properties. */
  get properties(): string[] {
    return this.#checkers.map(({ property }) => property);
  }

  /** Judges the next round. All its clients are new. */
  judge(evidence: Evidence): readonly Violation[] {
    this.#evidence = evidence;
    this.#violations = [];
    this.#nextTxn = 0;
    const ends = findEnds([...evidence.txns.dropped, ...evidence.txns.agreed]);
    for (const { atMs, event } of evidence.recording.events) {
      if (event.kind === "broken" && event.skipped && this.#maySkipReply(event.skipped)) continue;
      this.#nowMs = atMs;
      this.#commitUpTo(getProvenZxid(event));
      if (event.kind === "replied") this.#repliedMs.set(event.operation, atMs);
      else if (event.kind === "ended" && event.how === "told expired") {
        // That end may have been dropped with its leader. Then a later txn ends the session once more.
        const end = ends.get(event.session);
        if (end !== undefined) this.#tell({ kind: "propose", ...end }, anyLeader);
      }
      this.#history.onClient(event);
      for (const checker of this.#checkers) checker.onClient?.(event);
    }
    this.#commitUpTo(Infinity);
    for (const checker of this.#checkers) checker.onQuiet?.();
    this.#forgetPast();
    return this.#violations;
  }

  /** A long run would fill the memory. The next round needs the present state only. */
  #forgetPast(): void {
    this.#history.forgetPast();
    this.#reference.forgetPast();
    for (const checker of this.#checkers) checker.onForgotten?.();
  }

  #commitUpTo(zxid: number): void {
    const { agreed } = this.#evidence.txns;
    for (; this.#nextTxn < agreed.length && agreed[this.#nextTxn].zxid <= zxid; this.#nextTxn++) {
      const txn = agreed[this.#nextTxn];
      this.#tell({ kind: "propose", ...txn });
      this.#tell({ kind: "commit", zxid: txn.zxid });
    }
  }

  #tell(event: TraceEvent, server = everyServer): void {
    this.#history.onTrace(server, event);
    for (const checker of this.#checkers) checker.onTrace?.(server, event);
  }

  /**
   * A leader of Apache's answers syncs from its own state, and may lack a write that was acknowledged a
   * moment before. It applies a write after its followers may have done so, and does not wait for that if the
   * sync is of its own client (ProposalRequestProcessor.java). And it asks no quorum, so it may have been
   * replaced without knowing (Leader.java, processSync). It notices that within a time limit, unless servers
   * were stopped or cut off.
   */
  #isExcused(sync: Operation, missed: Operation): boolean {
    const { staleMs } = this.#options;
    if (staleMs === null) return false;
    const isExcused = this.#nowMs - this.#repliedMs.get(missed)! <= staleMs ||
      this.#evidence.recording.disturbances.some(({ beganMs, endedMs }) =>
        beganMs <= this.#nowMs && sync.invokedMs <= endedMs + staleMs
      );
    if (isExcused) this.syncsExcused++;
    return isExcused;
  }

  /**
   * Such a replaced leader also answers reconnects from its own state. So it calls a session expired that
   * began under the next leader, while it was itself stopped or cut off.
   */
  #mayBeUnknown(session: SessionRecord): boolean {
    const { staleMs } = this.#options;
    return staleMs !== null &&
      this.#evidence.recording.disturbances.some(({ beganMs, endedMs }) =>
        beganMs <= session.beganMs && this.#nowMs <= endedMs + staleMs
      );
  }

  /**
   * A write that the leader refuses with SESSIONMOVED gets no reply, and its server closes the connection.
   * Apache's server may still send the replies to later reads first. The write has changed nothing.
   */
  #maySkipReply({ server, session, xid }: Operation): boolean {
    if (!this.#options.apacheServers?.includes(server)) return false;
    return this.#evidence.txns.agreed.some(({ entry }) => {
      const { header, body } = decodeEntry(entry);
      const parts = body.type === OpCode.multi ? body.txns : [body];
      return header.clientId === session && header.cxid === xid &&
        parts.some((part) => part.type === OpCode.error && part.code === ErrorCode.sessionMoved);
    });
  }

  #findCommittedEndMs(id: bigint): number {
    const { txns, recording } = this.#evidence;
    // The first end counts, if there are two.
    const zxid = findEnds(txns.agreed.toReversed()).get(id)?.zxid ?? Infinity;
    return recording.events.find(({ event }) => getProvenZxid(event) >= zxid)?.atMs ?? Infinity;
  }
}

/** @returns The zxid up to which an event proves the txns committed; 0 if it proves nothing. */
function getProvenZxid(event: ClientEvent): number {
  if (event.kind === "replied") return event.operation.zxid;
  return event.kind === "notified" ? event.notification.zxid : 0;
}

/** @returns For each session, the last of these txns that ends it. */
function findEnds(txns: readonly LoggedTxn[]): ReadonlyMap<bigint, LoggedTxn> {
  const ends = new Map<bigint, LoggedTxn>();
  for (const txn of txns) {
    const { header } = decodeEntry(txn.entry);
    if (header.type === OpCode.closeSession) ends.set(header.clientId, txn);
  }
  return ends;
}
