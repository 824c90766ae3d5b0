import { logTexts } from "../../admin/log_texts.ts";
import { assert } from "../../base/assert.ts";
import { Deque } from "../../base/deque.ts";
import type { DiskError } from "../../base/disk.ts";
import { LastView } from "../../jute/byte_runs.ts";
import type { JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { TxnCopies } from "../../pipeline/txn_copies.ts";
import { closeSession } from "../../pipeline/ops/close_session.ts";
import { create2 } from "../../pipeline/ops/create.ts";
import { listOpCodes, multi } from "../../pipeline/ops/multi.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { multiHeaderBytes } from "../../protocol/multi_header.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { leaderHasFeature } from "../../protocol/peer_features.ts";
import { ofGlobalSession, PacketType, type QuorumPacket } from "../../protocol/quorum_packet.ts";
import { type SessionId, sessionIdHalves } from "../../protocol/session_id.ts";
import type { RefusedRequest } from "../../protocol/worker_packet.ts";
import { type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { Session } from "../../session/session_tracker.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { ClientRequest } from "../../serving/client_request.ts";
import type { Connection } from "../../serving/connection.ts";
import type { Database } from "../../storage/database.ts";
import { ApplySlices } from "../apply_slices.ts";
import { LearnerSessions } from "./learner_sessions.ts";
import type { QuorumLink } from "../quorum_link.ts";
import type { RequestNumbers } from "../request_numbers.ts";
import { TranslatedWrites } from "./translated_writes.ts";
import { TxnDelivery } from "./txn_delivery.ts";
import type { Role } from "../../serving/role.ts";
import type { SessionClaimant, SyncClaimant } from "../../serving/session_claimant.ts";
import type { PeerOptions, RoleOptions } from "../peer_options.ts";

export interface LearnerRoleOptions extends RoleOptions, Pick<PeerOptions, "makePreparation"> {
  readonly mode: "follower" | "observer";
  readonly tree: DataTree;
  readonly link: QuorumLink;
  readonly database: Pick<Database, "snapshots" | "cacheCommittedTxn" | "committedLog"> & {
    readonly log: Pick<Database["log"], "append">;
  };
  /** False for an observer that keeps no log (`syncEnabled=false`). */
  readonly isLogged: boolean;
  /** Newest zxid in the tree. */
  readonly lastZxid: Zxid;
  readonly requestNumbers: RequestNumbers;
  /** Called after the ack of the txns up to `zxid` is sent. `onCommit` may follow during the call. */
  onAcked(zxid: Zxid): void;
}

/** An answer of the leader. It is passed on right after txn `after` is applied. */
interface Answer {
  readonly after: Zxid;
  pass(): void;
}

/** Bytes before the request in a REQUEST packet: session id, request number and type. */
const requestHeadBytes = 16;
/** Interval at which the leader is told that a large proposal is still arriving, in ms. */
const partAckMs = 50;
/** Writes that a leader of Apache 3.4 would never answer. */
const writesSince35: readonly number[] = [OpCode.createContainer, OpCode.createTTL, OpCode.reconfig];

/**
 * The role of a follower or observer. It answers reads from its own tree and forwards everything else to the
 * leader (FollowerZooKeeperServer, ObserverZooKeeperServer, CommitProcessor).
 *
 * A follower's client sends a write:
 *
 * 1. {@link submit}: the request goes to the leader, under a number of its own ({@link RequestNumbers}).
 * 2. {@link onProposal}: the leader has proposed the request as a txn, which this server appends to its log.
 * 3. {@link onDurable}: the txn is durable on this server, which acks it.
 * 4. {@link onCommit}: the txn is durable on a quorum. The leader's COMMIT shows that, and so does its
 *    LEADERACK together with step 3.
 * 5. {@link TxnDelivery}: the txn is applied to the tree. Its request number identifies the write to answer.
 *
 * `applied <= committed` and `acked <= durable`. Step 5 does not wait for step 3, so a slow disk here delays
 * no client. An observer gets txns when they are committed ({@link onInform}).
 */
export class LearnerRole implements Role {
  readonly mode: "follower" | "observer";
  readonly asksForSync = true;
  readonly sessions: LearnerSessions;
  readonly #options: LearnerRoleOptions;
  readonly #delivery: TxnDelivery;
  readonly #copies = new TxnCopies();
  readonly #received = new LastView();
  /** Txns that are proposed and not applied. `oldest.zxid <= committed => applySlices.isPaused`. */
  readonly #entries = new Deque<LoggedEntry>(1024);
  /** Txns that are proposed and not acked. */
  readonly #unacked = new Deque<Zxid>(1024);
  #partAckedMs = -Infinity;
  #committed: Zxid;
  /** Syncs without an answer from the leader, oldest first. */
  readonly #syncsAsked = new Deque<[SyncClaimant, ClientRequest]>();
  /** Answers to syncs may wait for disks. They have their own queue, so that leases are renewed meanwhile. */
  readonly #syncAnswers = new Deque<Answer>();
  /** Answers to REVALIDATE and RENEW. Each waits for a txn: `entries.oldest.zxid <= after <= committed`. */
  readonly #sessionAnswers = new Deque<Answer>();
  readonly #out = new JuteWriter(256);
  #isApplying = false;
  readonly #applySlices: ApplySlices;
  readonly #translated: TranslatedWrites;
  /** The first txn that the disk refused: it and all later ones are never applied here. */
  #refusedFrom: Zxid = Infinity;
  #hasEnded = false;

  constructor(options: LearnerRoleOptions) {
    this.#options = options;
    this.mode = options.mode;
    this.sessions = new LearnerSessions(options.hub, options.link);
    this.#applySlices = new ApplySlices(options.hub);
    this.#translated = new TranslatedWrites({
      tree: options.tree,
      turn: options.hub.turn,
      makePreparation: () => options.makePreparation(options.tree.lastProcessedZxid),
      forward: (...write) => this.#forward(...write),
      sync: (claimant, request) => this.sync(claimant, request),
    });
    this.#delivery = new TxnDelivery(options.hub, this.#translated);
    this.#committed = options.lastZxid;
  }

  get outstandingCount(): number {
    return this.#entries.length;
  }

  /** Number of unanswered client syncs. */
  get pendingSyncs(): number {
    return this.#syncsAsked.length + this.#syncAnswers.length;
  }

  get takesKeeperWrites(): boolean {
    return leaderHasFeature(this.#options.link.leaderInfo, "keeperWrites");
  }

  get followsApache34(): boolean {
    return this.#options.link.isApache34;
  }

  submit(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode {
    if (this.followsApache34 && listOpCodes(op, body).some((code) => writesSince35.includes(code))) {
      return ErrorCode.unimplemented;
    }
    if (!this.takesKeeperWrites) {
      const error = this.#translated.interceptWrite(connection, op, request, body);
      if (error !== null) return error;
    }
    return this.#forward(connection, op, request, body);
  }

  /**
   * Sends a write to the leader, with each {@link create2} as a plain create.
   *
   * @returns 0, or an error if the client has another connection or the request is too large to forward.
   * @throws {JuteError} If a multi cannot be decoded.
   */
  #forward(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode {
    const session = connection.session!;
    if (this.sessions.isRevalidating(session.id)) return ErrorCode.sessionMoved;
    // The leader disconnects a server that sends more than it can read.
    if (body.remaining + requestHeadBytes > this.#options.link.peerFieldBytesMax) {
      return ErrorCode.marshallingError;
    }
    if (op === closeSession) session.closing = true;
    request.forwardedAs = this.#options.requestNumbers.next();
    const code = op === create2 ? OpCode.create : op.code;
    const out = this.#beginRequest(session.idHigh, session.idLow, request.forwardedAs, code);
    out.rawRangeWithView(body.bytes, body.dataView, body.position, body.end - body.position);
    if (op === multi) request.partCodes = replaceCreate2Parts(body, out);
    this.#options.link.sendWithIds(
      PacketType.request,
      session.isLocal ? -1 : ofGlobalSession,
      out,
      request.authIds,
    );
    return ErrorCode.ok;
  }

  createSession(session: Session): boolean {
    const out = this.#beginRequest(session.idHigh, session.idLow, 0, OpCode.createSession);
    out.int(session.timeoutMs);
    this.#options.link.send(PacketType.request, -1, out.view());
    return true;
  }

  revalidate(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void {
    this.sessions.revalidate(claimant, id, timeoutMs);
  }

  sync(claimant: SyncClaimant, request: ClientRequest): void {
    this.#syncsAsked.push([claimant, request]);
    const [high, low] = sessionIdHalves(claimant.sessionId);
    const out = this.#beginRequest(high, low, request.xid, OpCode.sync);
    out.raw(request.body!);
    this.#options.link.sendWithIds(PacketType.request, -1, out, claimant.authIds);
  }

  renew(sessions: readonly Session[], done: (ending: ReadonlySet<SessionId>) => void): void {
    this.sessions.renew(sessions, done);
  }

  /** Forwards a worker's REQUEST to the leader. */
  relay(packet: QuorumPacket): void {
    this.#options.link.relay(packet);
  }

  onTurnEnd(): void {
    if (this.#applySlices.resume()) this.#applyReady();
  }

  onDurable(zxid: Zxid): void {
    if (this.#hasEnded) return;
    const { link } = this.#options;
    while (this.#owesAck(zxid)) {
      const acked = this.#unacked.shift()!;
      // For a Zoon leader an ack covers all earlier txns, too. An Apache leader needs an ack for each txn.
      if (link.leaderInfo === null || !this.#owesAck(zxid)) link.send(PacketType.ack, acked, null);
    }
    // The ack leaves before any reply, so that the leader commits about as soon as this server does.
    link.flush();
    this.#options.onAcked(zxid);
  }

  #owesAck(durable: Zxid): boolean {
    return this.#unacked.length > 0 && this.#unacked.peek()! <= durable;
  }

  /**
   * Leaves the leader because the disk refused txns. If any of them is already applied, the tree is reloaded.
   */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.#options.logger.error(
      `${logTexts.diskRefuses}: this server stops following until the disk recovers`,
      {
        error: error.code,
        file: error.path,
        zxid: `0x${zxidToHex(firstZxid)}`,
      },
    );
    this.#refusedFrom = Math.min(this.#refusedFrom, firstZxid);
    while (this.#entries.length > 0 && this.#entries.at(this.#entries.length - 1)!.zxid >= firstZxid) {
      this.#entries.pop();
    }
    this.#options.link.close(`the disk does not take writes (${error.code})`);
  }

  /** PROPOSAL. `entry` is valid during the call only. */
  onProposal(entry: LoggedEntry): void {
    assert(this.mode === "follower", "only a follower acks proposals");
    const kept = this.#copyEntry(entry);
    this.#unacked.push(kept.zxid);
    this.#options.database.log.append(kept.bytes, kept.start, kept.end, kept.zxid);
    this.#options.metrics.learnerProposals.add(1);
    this.#options.metrics.txnsQueuedForLog.add(1);
  }

  /**
   * Tells the leader that a large packet is arriving, so that it can tell a slow link from a server that has
   * stopped. Sends nothing while an ack waits for the disk: a disk that hangs must not look like progress.
   *
   * @param epochZxid The epoch's zxid with counter 0. Neither Zoon's nor Apache's leaders count an ack of
   *   that zxid as the ack of a txn.
   */
  onPartOfPacket(epochZxid: Zxid): void {
    const { nowMs } = this.#options.hub.turn;
    if (this.mode === "observer" || this.#unacked.length > 0 || nowMs - this.#partAckedMs < partAckMs) return;
    this.#partAckedMs = nowMs;
    this.#options.link.send(PacketType.ack, epochZxid, null);
  }

  /** This txn and all earlier ones are committed. */
  onCommit(zxid: Zxid): void {
    this.#options.trace?.({ kind: "commit", zxid });
    this.#options.metrics.learnerCommits.add(1);
    this.#committed = zxid;
    this.#applySlices.begin();
    this.#applyReady();
  }

  /** INFORM: a committed txn, sent to observers. `entry` is valid during the call only. */
  onInform(entry: LoggedEntry): void {
    assert(this.mode === "observer", "a follower logs a txn before it is committed");
    const kept = this.#copyEntry(entry);
    if (this.#options.isLogged) {
      this.#options.database.log.append(kept.bytes, kept.start, kept.end, kept.zxid);
    }
    this.onCommit(kept.zxid);
  }

  /** Handles the leader's answer to the oldest pending sync, which also waits for txn `zxid`. */
  onSynced(zxid: Zxid): void {
    const asked = this.#syncsAsked.shift();
    if (asked === undefined) return;
    const after = Math.max(zxid, this.#committed);
    this.#syncAnswers.push({ after, pass: () => asked[0].onSyncDone(asked[1]) });
    this.#deliverAnswers();
  }

  /**
   * Handles the leader's answer to REVALIDATE, once all txns committed so far are applied. Otherwise the move
   * mark of this same reconnect, if already committed, could be applied later and close the new connection.
   */
  onRevalidated(id: SessionId, isValid: boolean, moveZxid?: Zxid): void {
    this.#afterCommitted(() => this.sessions.onRevalidated(id, isValid, moveZxid));
  }

  /**
   * Handles the leader's answer to the oldest renewal. Sessions that the leader ended earlier are closed here
   * first.
   */
  onRenewed(ending: ReadonlySet<SessionId>): void {
    this.#afterCommitted(() => this.sessions.onRenewed(ending));
  }

  /** Runs `pass` once all txns committed so far are applied. */
  #afterCommitted(pass: () => void): void {
    this.#sessionAnswers.push({ after: this.#committed, pass });
    this.#deliverAnswers();
  }

  onForwardRefused(request: RefusedRequest): void {
    this.#delivery.onRefused(request);
  }

  /**
   * Ends this role, once the log is idle. Applies every logged txn to the tree, committed or not, as a
   * restart would. The next leader decides whether the uncommitted txns are kept or truncated
   * (ZKDatabase.fastForwardDataBase).
   */
  finish(): void {
    assert(!this.#hasEnded && !this.#isApplying, "a role ends only once, and between two txns");
    this.#hasEnded = true;
    const { tree, database, trace } = this.#options;
    // A snapshot in progress would contain txns that may be truncated later, under an older zxid.
    if (this.#entries.length > 0) database.snapshots.stop();
    for (let next = this.#entries.shift(); next !== undefined; next = this.#entries.shift()) {
      if (!this.#options.isLogged && next.zxid > this.#committed) continue;
      this.#delivery.apply(next);
      database.cacheCommittedTxn(next);
    }
    trace?.({ kind: "load", zxid: tree.lastProcessedZxid, from: "disk", digest: tree.digest });
  }

  #copyEntry({ zxid, bytes, start, end }: LoggedEntry): LoggedEntry {
    assert(!this.#hasEnded, "no txn is logged after the role has ended");
    const copies = this.#copies;
    copies.copy(zxid, bytes, this.#received.of(bytes), start, end);
    const kept = { zxid, bytes: copies.bytes, start: copies.start, end: copies.end };
    this.#entries.push(kept);
    return kept;
  }

  #applyReady(): void {
    if (this.#isApplying || this.#applySlices.isPaused || this.#hasEnded) return;
    this.#isApplying = true;
    for (let next = this.#entries.peek(); next !== undefined; next = this.#entries.peek()) {
      if (next.zxid > this.#committed) break;
      // A sync that the client sent before this write is answered first.
      this.#deliverAnswers();
      this.#entries.shift();
      this.#apply(next);
      this.#applySlices.onApplied(next.end - next.start);
      if (this.#applySlices.isPaused) break;
    }
    this.#isApplying = false;
    this.#deliverAnswers();
  }

  #apply(entry: LoggedEntry): void {
    const { tree, database, hub, trace } = this.#options;
    const { bytes, start, end, zxid } = entry;
    this.#delivery.apply(entry);
    trace?.({ kind: "apply", zxid, entry: bytes.subarray(start, end), digest: tree.digest });
    hub.workers?.onApplied(zxid, bytes, start, end);
    database.cacheCommittedTxn(entry);
    this.#copies.onApplied(zxid, database.committedLog);
  }

  #deliverAnswers(): void {
    this.#deliverDue(this.#sessionAnswers);
    this.#deliverDue(this.#syncAnswers);
  }

  #deliverDue(answers: Deque<Answer>): void {
    for (let next = answers.peek(); next !== undefined; next = answers.peek()) {
      if (next.after > this.#committed || next.after >= this.#refusedFrom) return;
      if (this.#entries.length > 0 && this.#entries.peek()!.zxid <= next.after) return;
      answers.shift();
      next.pass();
    }
  }

  #beginRequest(idHigh: number, idLow: number, cxid: number, code: number): JuteWriter {
    const out = this.#out;
    out.reset();
    out.longHalves(idHigh, idLow);
    out.int(cxid);
    out.int(code);
    return out;
  }

  /** Checks the formulas beside the fields. They hold until the disk refuses a txn. Only tests call it. */
  checkInvariants(): void {
    this.sessions.checkInvariants();
    if (this.#refusedFrom < Infinity) return;
    const unapplied = this.#entries.peek()?.zxid ?? Infinity;
    assert(unapplied > this.#committed || this.#applySlices.isPaused, "a committed txn is applied at once");
    for (let index = 0; index < this.#sessionAnswers.length; index++) {
      const { after } = this.#sessionAnswers.at(index)!;
      assert(unapplied <= after && after <= this.#committed, "an answer waits only for committed txns");
    }
  }
}

/**
 * @param copy Ends with a copy of the multi. Each create2 in it becomes a plain create.
 * @returns The opcodes of the parts, as they were.
 */
function replaceCreate2Parts(body: JuteReader, copy: JuteWriter): number[] {
  return listOpCodes(multi, body, (part) => {
    if (part === create2) copy.intAt(copy.length - body.remaining - multiHeaderBytes, OpCode.create);
  });
}
