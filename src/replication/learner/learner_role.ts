import type { ServerMetrics } from "../../metrics/server_metrics.ts";
import { Deque } from "../../base/deque.ts";
import type { DiskError } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import type { Trace } from "../../base/trace.ts";
import { LastView } from "../../jute/byte_runs.ts";
import { int32At, int64At } from "../../jute/int_at.ts";
import type { JuteReader } from "../../jute/reader.ts";
import { RunCopies } from "../../jute/run_copies.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import type { Preparation } from "../../pipeline/preparation.ts";
import { closeSession } from "../../pipeline/ops/close_session.ts";
import { WriteReplyBuilder } from "../../pipeline/write_reply.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { ofGlobalSession, PacketType, type QuorumPacket } from "../../protocol/quorum_packet.ts";
import { type SessionId, sessionIdHalves } from "../../protocol/session_id.ts";
import { txnTypeOf } from "../../protocol/txn.ts";
import type { RefusedRequest } from "../../protocol/worker_packet.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { Session } from "../../session/session_tracker.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { TreeEvents } from "../../tree/tree_observer.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { ClientRequest } from "../../serving/client_request.ts";
import { Connection } from "../../serving/connection.ts";
import type { Database } from "../../storage/database.ts";
import { ApplySlices } from "../apply_slices.ts";
import { LearnerSessions } from "./learner_sessions.ts";
import type { QuorumLink } from "../quorum_link.ts";
import type { RequestNumbers } from "../request_numbers.ts";
import { TranslatedWrites } from "./translated_writes.ts";
import type { Role } from "../../serving/role.ts";
import type { SessionClaimant, SyncClaimant } from "../../serving/session_claimant.ts";
import type { RoleHost } from "../../serving/role_host.ts";

/** A learner's own log. */
export interface LearnerLog {
  readonly snapshots: Database["snapshots"];
  /** Takes a copy of the entry `bytes[start, end)`. */
  append(bytes: Uint8Array, start: number, end: number, zxid: Zxid): void;
  /** Keeps a committed txn in memory, for learners of this server if it is elected. */
  remember(entry: LoggedEntry): void;
}

export interface LearnerRoleParts {
  readonly mode: "follower" | "observer";
  readonly tree: DataTree;
  /** Hears of every change of the tree, in order. */
  readonly events: TreeEvents;
  readonly link: QuorumLink;
  readonly log: LearnerLog;
  /** False for an observer that keeps no log (`syncEnabled=false`). */
  readonly isLogged: boolean;
  /** Newest zxid in the tree, all of it durable. */
  readonly lastZxid: Zxid;
  readonly requestNumbers: RequestNumbers;
  /** See LeaderPeerParts. Here it tries out writes that the leader does not know. */
  makePreparation(lastZxid: Zxid): Preparation;
  readonly metrics: ServerMetrics;
  readonly logger: Logger;
  readonly host: RoleHost;
  readonly trace?: Trace;
}

/** Session id, number and type, before the request in a REQUEST. */
const requestHeadBytes = 16;
/** While a large proposal arrives, the leader hears of that this often, ms. */
const partAckMs = 50;

/**
 * The role of a follower or observer. It answers reads from its own tree and forwards everything else to the leader
 * (FollowerZooKeeperServer, ObserverZooKeeperServer, CommitProcessor).
 *
 * A follower's client sends a write:
 *
 * 1. {@link submit}: the request goes to the leader, under a number of its own ({@link RequestNumbers}).
 * 2. {@link onProposal}: the leader made a txn of it, which goes to the log here.
 * 3. {@link onDurable}: the disk has the txn, and the leader gets the ack.
 * 4. {@link onCommit}: a quorum of disks has it.
 * 5. `#apply`: the tree shows it. The number in the txn tells which client is answered.
 *
 * Memory is never ahead of the disk: `applied <= min(committed, durable)`. An observer gets txns when they are committed
 * ({@link onInform}).
 */
export class LearnerRole implements Role {
  readonly mode: "follower" | "observer";
  readonly asksForSync = true;
  readonly sessions: LearnerSessions;
  readonly #parts: LearnerRoleParts;
  readonly #reply: WriteReplyBuilder;
  readonly #copies = new RunCopies();
  readonly #received = new LastView();
  /** Proposed and not applied. */
  readonly #entries = new Deque<LoggedEntry>(1024);
  /** Proposed and not acked. */
  readonly #unacked = new Deque<Zxid>(1024);
  #partAckedMs = -Infinity;
  #committed: Zxid;
  #durable: Zxid;
  /** Syncs without an answer from the leader, oldest first. */
  readonly #syncsAsked = new Deque<[SyncClaimant, ClientRequest]>();
  /** Syncs that the leader answered, and the zxid that must be applied before their clients are answered. */
  readonly #syncsAnswered = new Deque<[SyncClaimant, ClientRequest, Zxid]>();
  /** Clients whose createSession is not applied yet. */
  readonly #creating = new Map<SessionId, Connection>();
  readonly #out = new JuteWriter(256);
  #isApplying = false;
  readonly #applySlices: ApplySlices;
  readonly #translated: TranslatedWrites;
  /** The first txn that the disk refused: it and all later ones are never applied here. */
  #refusedFrom: Zxid = Infinity;
  #hasEnded = false;

  constructor(parts: LearnerRoleParts) {
    this.#parts = parts;
    this.mode = parts.mode;
    this.sessions = new LearnerSessions(parts.host, parts.link);
    this.#reply = new WriteReplyBuilder(parts.tree.store);
    this.#applySlices = new ApplySlices(parts.host);
    this.#translated = new TranslatedWrites({
      tree: parts.tree,
      turn: parts.host.turn,
      makePreparation: () => parts.makePreparation(parts.tree.lastProcessedZxid),
      forward: (...write) => this.#forward(...write),
      sync: (claimant, request) => this.sync(claimant, request),
    });
    this.#committed = parts.lastZxid;
    this.#durable = parts.lastZxid;
  }

  get outstandingCount(): number {
    return this.#entries.length;
  }

  /** Syncs of clients that are not answered. */
  get pendingSyncs(): number {
    return this.#syncsAsked.length + this.#syncsAnswered.length;
  }

  get takesKeeperWrites(): boolean {
    return this.#parts.link.peerTakesKeeperWrites;
  }

  submit(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): number {
    if (!this.#parts.link.peerTakesKeeperWrites) {
      const error = this.#translated.take(connection, op, request, body);
      if (error !== null) return error;
    }
    return this.#forward(connection, op, request, body);
  }

  /** @returns 0, or an error if the client has another connection, or the leader cannot read so much. */
  #forward(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): number {
    const session = connection.session!;
    if (this.sessions.isAsked(session.id)) return ErrorCode.sessionMoved;
    // The leader disconnects a server that sends more than it can read.
    if (body.remaining + requestHeadBytes > this.#parts.link.peerFieldBytesMax) {
      return ErrorCode.marshallingError;
    }
    if (op === closeSession) session.closing = true;
    request.forwardedAs = this.#parts.requestNumbers.next();
    const out = this.#beginRequest(session.idHigh, session.idLow, request.forwardedAs, op.code);
    out.rawRun(body.bytes, body.dataView, body.position, body.end - body.position);
    this.#parts.link.sendWithIds(
      PacketType.request,
      session.isLocal ? -1 : ofGlobalSession,
      out,
      request.authIds,
    );
    return ErrorCode.ok;
  }

  createSession(session: Session, connection: Connection | null): boolean {
    if (connection !== null) this.#creating.set(session.id, connection);
    const out = this.#beginRequest(session.idHigh, session.idLow, 0, OpCode.createSession);
    out.int(session.timeoutMs);
    this.#parts.link.send(PacketType.request, -1, out.view());
    return true;
  }

  /** Only the leader ends sessions. */
  closeSession(): boolean {
    return false;
  }

  submitOwn(): boolean {
    return false;
  }

  revalidate(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void {
    this.sessions.revalidate(claimant, id, timeoutMs);
  }

  sync(claimant: SyncClaimant, request: ClientRequest): void {
    this.#syncsAsked.push([claimant, request]);
    const [high, low] = sessionIdHalves(claimant.sessionId);
    const out = this.#beginRequest(high, low, request.xid, OpCode.sync);
    out.raw(request.body!);
    this.#parts.link.sendWithIds(PacketType.request, -1, out, claimant.authIds);
  }

  /** Forwards a worker's REQUEST to the leader. */
  relay(packet: QuorumPacket): void {
    this.#parts.link.relay(packet);
  }

  tick(): void {}

  onTurnEnd(): void {
    if (!this.#applySlices.isPaused) return;
    this.#applySlices.begin(this.#parts.host.turn.nowMs);
    this.#applyReady();
  }

  onDurable(zxid: Zxid): void {
    if (this.#hasEnded) return;
    this.#durable = Math.max(this.#durable, zxid);
    for (let next = this.#unacked.peek(); next !== undefined && next <= zxid; next = this.#unacked.peek()) {
      this.#unacked.shift();
      this.#parts.link.send(PacketType.ack, next, null);
    }
    this.#continueApplying();
  }

  #continueApplying(): void {
    if (this.#applySlices.isPaused) return;
    this.#applySlices.begin(this.#parts.host.turn.nowMs);
    this.#applyReady();
  }

  /** What is not in the log must not get into the tree: this server leaves its leader. */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#parts.logger.error("The disk does not take writes: this server leaves its leader until it does", {
      error: error.code,
      file: error.path,
      zxid: `0x${zxidToHex(firstZxid)}`,
    });
    this.#refusedFrom = Math.min(this.#refusedFrom, firstZxid);
    while (this.#entries.length > 0 && this.#entries.at(this.#entries.length - 1)!.zxid >= firstZxid) {
      this.#entries.pop();
    }
    this.#parts.link.close(`the disk does not take writes (${error.code})`);
  }

  /** PROPOSAL. `entry` is valid during the call only. */
  onProposal(entry: LoggedEntry): void {
    const kept = this.#keep(entry);
    this.#unacked.push(kept.zxid);
    this.#parts.log.append(kept.bytes, kept.start, kept.end, kept.zxid);
    this.#parts.metrics.learnerProposals.add(1);
    this.#parts.metrics.txnsQueuedForLog.add(1);
  }

  /**
   * Tells the leader that a large packet is arriving, so that it can tell a slow link from a server that has stopped. Not while
   * an ack waits for the disk: a disk that hangs must not look like progress.
   *
   * @param epochZxid Counter 0 of the epoch. Leaders of every kind take that for no txn.
   */
  onPartOfPacket(epochZxid: Zxid): void {
    const { nowMs } = this.#parts.host.turn;
    if (this.mode === "observer" || this.#unacked.length > 0 || nowMs - this.#partAckedMs < partAckMs) return;
    this.#partAckedMs = nowMs;
    this.#parts.link.send(PacketType.ack, epochZxid, null);
  }

  /** COMMIT of this txn, and so of all before it. */
  onCommit(zxid: Zxid): void {
    this.#parts.trace?.({ kind: "commit", zxid });
    this.#parts.metrics.learnerCommits.add(1);
    this.#committed = zxid;
    this.#continueApplying();
  }

  /** INFORM: a committed txn, sent to observers. `entry` is valid during the call only. */
  onInform(entry: LoggedEntry): void {
    const kept = this.#keep(entry);
    if (this.#parts.isLogged) this.#parts.log.append(kept.bytes, kept.start, kept.end, kept.zxid);
    else this.#durable = kept.zxid;
    this.onCommit(kept.zxid);
  }

  /** The leader answers the oldest sync: its client is answered when all that is committed by now is applied. */
  onSynced(): void {
    const asked = this.#syncsAsked.shift();
    if (asked === undefined) return;
    this.#syncsAnswered.push([...asked, this.#committed]);
    this.#finishSyncs();
  }

  /** The leader's disk did not take a request of this worker: no txn follows. */
  onForwardRefused({ sessionId, cxid, error }: RefusedRequest): void {
    const { host, tree } = this.#parts;
    const session = host.clients.find(...sessionIdHalves(sessionId));
    if (session === undefined) return;
    const newClient = this.#creating.get(sessionId);
    if (newClient !== undefined) {
      this.#creating.delete(sessionId);
      return host.clients.onSessionRefused(session, newClient);
    }
    const connection = session.owner instanceof Connection ? session.owner : null;
    const request = this.#requestOf(connection, cxid);
    if (request === null) return connection?.close();
    session.closing = false;
    this.#reply.begin("nothing");
    this.#reply.end();
    connection!.requests.onWriteDone(request, tree.lastProcessedZxid, error, this.#reply.body);
  }

  /**
   * Ends this role, once the log is at rest. The tree takes all that the log has, committed or not, as after a restart; the
   * next leader decides what becomes of it (ZKDatabase.fastForwardDataBase).
   */
  finish(): void {
    this.#hasEnded = true;
    const { tree, log, trace } = this.#parts;
    // A snapshot that is being written would hold txns that may be cut off later, under an older zxid.
    if (this.#entries.length > 0) log.snapshots.stop();
    for (let next = this.#entries.shift(); next !== undefined; next = this.#entries.shift()) {
      if (!this.#parts.isLogged && next.zxid > this.#committed) continue;
      tree.apply(next.bytes, next.start, next.end, null, null);
      log.remember(next);
    }
    trace?.({ kind: "load", zxid: tree.lastProcessedZxid, from: "disk", digest: tree.digest });
  }

  #keep({ zxid, bytes, start, end }: LoggedEntry): LoggedEntry {
    const copies = this.#copies;
    copies.copy(bytes, this.#received.of(bytes), start, end);
    const kept = { zxid, bytes: copies.bytes, start: copies.start, end: copies.end };
    this.#entries.push(kept);
    return kept;
  }

  #applyReady(): void {
    if (this.#isApplying || this.#applySlices.isPaused || this.#hasEnded) return;
    this.#isApplying = true;
    for (let next = this.#entries.peek(); next !== undefined; next = this.#entries.peek()) {
      if (next.zxid > this.#committed || next.zxid > this.#durable) break;
      // A sync that its client sent before this write is answered before it.
      this.#finishSyncs();
      this.#entries.shift();
      this.#apply(next);
      this.#applySlices.onApplied(next.end - next.start);
      if (this.#applySlices.isPaused) break;
    }
    this.#isApplying = false;
    this.#finishSyncs();
  }

  #apply(entry: LoggedEntry): void {
    const { tree, events, log, host } = this.#parts;
    const { bytes, start, end, zxid } = entry;
    const session = host.clients.find(int32At(bytes, start), int32At(bytes, start + 4));
    const connection = session?.owner instanceof Connection ? session.owner : null;
    const request = this.#requestOf(connection, int32At(bytes, start + 8));
    const type = txnTypeOf(bytes, start);
    const reply = this.#reply;
    const isTranslated = this.#translated.isTranslated(connection, request);
    // If the leader refused a multi before it looked at its parts, the txn has no results.
    const contents = isTranslated ? "results" : (request?.op as WriteOp | undefined)?.reply;
    reply.begin(type === OpCode.error ? "nothing" : contents ?? "nothing");
    tree.apply(bytes, start, end, request === null ? null : reply, events);
    this.#traceApply(entry);
    reply.end();
    host.workers?.onApplied(zxid, bytes, start, end);
    log.remember(entry);
    if (type === OpCode.createSession) this.#onCreated(int64At(bytes, start), session ?? null);
    const ended = type === OpCode.closeSession ? session : undefined;
    if (ended !== undefined) ended.closing = true;
    if (isTranslated) this.#translated.onApplied(connection!, zxid, reply.error, reply.body);
    else if (request !== null) connection!.requests.onWriteDone(request, zxid, reply.error, reply.body);
    if (ended !== undefined) host.clients.onSessionClosed(ended);
  }

  /** @returns The write that this connection waits for, if it was forwarded under that number. */
  #requestOf(connection: Connection | null, cxid: number): ClientRequest | null {
    const oldest = connection?.requests.oldestWrite ?? null;
    return oldest !== null && oldest.forwardedAs === cxid ? oldest : null;
  }

  #onCreated(id: SessionId, session: Session | null): void {
    const connection = this.#creating.get(id) ?? null;
    this.#creating.delete(id);
    if (session !== null && connection !== null) {
      this.#parts.host.clients.onSessionCreated(session, connection);
    }
  }

  #finishSyncs(): void {
    for (let next = this.#syncsAnswered.peek(); next !== undefined; next = this.#syncsAnswered.peek()) {
      const [claimant, request, upTo] = next;
      if (upTo >= this.#refusedFrom) return;
      if (this.#entries.length > 0 && this.#entries.peek()!.zxid <= upTo) return;
      this.#syncsAnswered.shift();
      claimant.onSyncDone(request);
    }
  }

  #traceApply({ zxid, bytes, start, end }: LoggedEntry): void {
    const { trace, tree } = this.#parts;
    trace?.({ kind: "apply", zxid, entry: bytes.subarray(start, end), digest: tree.digest });
  }

  #beginRequest(idHigh: number, idLow: number, cxid: number, code: number): JuteWriter {
    const out = this.#out;
    out.reset();
    out.longHalves(idHigh, idLow);
    out.int(cxid);
    out.int(code);
    return out;
  }
}
