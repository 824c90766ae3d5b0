import { logTexts } from "../../admin/log_texts.ts";
import type { ServerMode } from "../../admin/status_view.ts";
import { assert } from "../../base/assert.ts";
import { Deque } from "../../base/deque.ts";
import type { DiskError } from "../../base/disk.ts";
import { limits } from "../../base/limits.ts";
import type { CommitTrackerEffects } from "../../consensus/commit_tracker.ts";
import type { LearnerProgress } from "../../consensus/learner_progress.ts";
import { JuteError, JuteReader } from "../../jute/reader.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { closeSession } from "../../pipeline/ops/close_session.ts";
import { listOpCodes, multi } from "../../pipeline/ops/multi.ts";
import { WriteReplyBuilder } from "../../pipeline/write_reply.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { noSession, type SessionId } from "../../protocol/session_id.ts";
import { moveMarkCxid } from "../../protocol/session_move.ts";
import { counterOf, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import { makeQuorum } from "../../quorum/membership.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { ClientRequest } from "../../serving/client_request.ts";
import type { Connection } from "../../serving/connection.ts";
import { PendingSyncs } from "../../serving/pending_syncs.ts";
import type { Role } from "../../serving/role.ts";
import type { SessionClaimant, SyncClaimant } from "../../serving/session_claimant.ts";
import type { Forwarder, LearnerId, SessionOwner } from "../../session/session_owner.ts";
import { listClosingIds, type Session } from "../../session/session_tracker.ts";
import type { Database } from "../../storage/database.ts";
import { ApplySlices } from "../apply_slices.ts";
import { checkSession, type ForwardedRequest, isSessionId } from "./forwarded_request.ts";
import type { LeaderRoleOptions } from "./leader_role_options.ts";
import { Proposal } from "../proposal.ts";
import { type Move, PendingMoves } from "./pending_moves.ts";
import { ProposalBatching } from "./proposal_batching.ts";
import { RefusedWrites } from "./refused_writes.ts";

const noBody = new JuteReader();

type WriteState =
  /** Writes become proposals. */
  | "proposing"
  /**
   * The disk refused txns of a standalone server. A new write would be checked against a state that contains
   * them, so it fails with SYSTEMERROR.
   */
  | "rollingBack"
  /**
   * The disk refused txns that followers may have. Only the next leader can decide whether these txns commit,
   * so this leadership ends. New writes stay pending for the next leader, and acks are ignored.
   */
  | "steppingDown";

/**
 * The role of a leader, and of a standalone server, which is the leader of an ensemble of one.
 *
 * A write takes these steps, and never in another order:
 *
 * 1. {@link submit}: the request becomes a txn, a {@link Proposal}.
 * 2. `#sendBatch`: the proposal goes to the log and to the followers.
 * 3. {@link onDurable}, {@link onLearnerAck}: the txn is durable on the leader, or on a follower.
 * 4. {@link commit}: the txn is durable on a quorum. The commit is sent to the learners at once.
 * 5. `#apply`: the txn is applied to the tree, and the client is answered: `applied <= committed`. The
 *    leader's own disk need not be in that quorum.
 *
 * The write path is in one of three states ({@link WriteState}):
 *
 * | from        | event                                        | to                     |
 * | ----------- | -------------------------------------------- | ---------------------- |
 * | proposing   | {@link onRefused} at a standalone server     | rollingBack            |
 * | rollingBack | `#onAllApplied`: all older txns are applied  | proposing              |
 * | proposing   | {@link onRefused} at a leader of an ensemble | steppingDown, for good |
 *
 * If the leadership ends for another reason, for example because the epoch has no zxids left, the state does
 * not change.
 *
 * The sessions in `hub.clients.global` are the sessions of the tree, plus those whose createSession is in
 * flight. While proposing, `session.closing => applied < session.lastZxid`: the closeSession is in flight.
 *
 * Bound: limits.proposalsOutstandingMax.
 */
export class LeaderRole implements Role, CommitTrackerEffects {
  readonly mode: ServerMode;
  readonly asksForSync: boolean;
  readonly takesKeeperWrites = true;
  readonly #options: LeaderRoleOptions;
  readonly #reply: WriteReplyBuilder;
  /** Txns proposed and not applied, in zxid order. The first {@link #committedCount} are committed. */
  readonly #proposals = new Deque<Proposal>(1024);
  /**
   * `committedCount = proposals.length - commits.outstandingCount`, and `committedCount > 0 =>
   * applySlices.isPaused`.
   */
  #committedCount = 0;
  /**
   * Number of proposals at the end of the queue that have not been passed to the log and the followers yet.
   * `batchCount <= commits.outstandingCount`.
   */
  #batchCount = 0;
  /** Number of {@link pause} calls that are in force. */
  #pauses = 0;
  #batching = new ProposalBatching();
  /** Pending syncs from this server's own clients. */
  readonly #syncs = new PendingSyncs<{ readonly claimant: SyncClaimant; readonly request: ClientRequest }>(
    ({ claimant, request }) => claimant.onSyncDone(request),
  );
  readonly #moves = new PendingMoves();
  /**
   * Clients of a standalone server that reconnect while a txn of their session is in flight. They wait until
   * that txn is applied, or a read could miss an earlier write of the same session. In an ensemble, such a
   * client waits for its move mark instead.
   * `reconnects is not empty => standalone, and proposals is not empty`.
   */
  readonly #reconnects = new Deque<{ readonly zxid: Zxid; answer(): void }>();
  #isApplying = false;
  readonly #applySlices: ApplySlices;
  /** True if the disk refused the last txn. Only the first refusal is logged. */
  #isDiskFull = false;
  readonly #refused: RefusedWrites;
  /** `state = rollingBack => standalone, and proposals is not empty`. */
  #state: WriteState = "proposing";

  constructor(options: LeaderRoleOptions) {
    this.#options = options;
    this.mode = options.learners === null ? "standalone" : "leader";
    this.asksForSync = options.learners !== null;
    this.#reply = new WriteReplyBuilder(options.tree.store);
    this.#applySlices = new ApplySlices(options.hub);
    this.#refused = new RefusedWrites(options.hub);
  }

  /** Txns proposed and not applied. */
  get outstandingCount(): number {
    return this.#proposals.length;
  }

  get lastProposed(): Zxid {
    return this.#options.commits.lastProposed;
  }

  get lastCommitted(): Zxid {
    return this.#options.commits.lastCommitted;
  }

  /** The newest proposal that was passed to the log and the followers. */
  get lastSent(): Zxid {
    return this.lastProposed - this.#batchCount;
  }

  /**
   * From now on new proposals go neither to the log nor to the followers. If the leadership ends meanwhile,
   * their writes are still pending at their servers, which send them to the next leader.
   *
   * @returns Ends this pause. To be called once at most.
   */
  pause(): () => void {
    this.#pauses++;
    return () => {
      assert(this.#pauses > 0, "each pause is ended only once");
      this.#pauses--;
      this.#options.hub.turn.begin();
    };
  }

  /** @returns The newest zxid that a voter has acked; -1 for a server without a vote. */
  ackedBy(server: ServerId): Zxid {
    return this.#options.commits.ackedBy(server);
  }

  /**
   * Proposals that are sent and not applied, oldest first. Those up to {@link lastCommitted} are committed.
   */
  *listUnapplied(): Iterable<Proposal> {
    const count = this.#proposals.length - this.#batchCount;
    for (let index = 0; index < count; index++) yield this.#proposals.at(index)!;
  }

  /**
   * Proposes a client's write; `ConnectionRequests.onWriteDone` follows.
   *
   * @returns 0, or an error if nothing was proposed.
   * @throws {JuteError} If the body cannot be decoded.
   */
  submit(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode {
    const { preparation, hub } = this.#options;
    // Leave the write pending: the next leader will handle it.
    if (this.#stepDownIfDue()) return ErrorCode.ok;
    if (this.#state === "rollingBack") return ErrorCode.systemError;
    if (this.#proposals.length >= limits.proposalsOutstandingMax) return ErrorCode.throttledOp;
    const session = connection.session!;
    // After a leader change, a session has no owner until its client sends a request.
    session.owner ??= connection;
    if (session.owner !== connection) return ErrorCode.sessionMoved;
    if (op === multi) request.partCodes = listOpCodes(op, body);
    preparation.prepare(op, connection, request.xid, body, hub.turn.wallMs);
    this.#countQuotaRefusal();
    const proposal = new Proposal(preparation, hub.turn.nowMs);
    proposal.op = op;
    proposal.client = connection;
    proposal.request = request;
    if (op === closeSession) {
      session.closing = true;
      proposal.session = session;
    }
    this.#propose(proposal, session);
    return ErrorCode.ok;
  }

  /**
   * Proposes a write that a learner forwarded. If anything is wrong with it, an error txn is proposed, since
   * the learner waits for a txn (PrepRequestProcessor.pRequest).
   */
  submitForwarded(request: ForwardedRequest): void {
    const { preparation, hub } = this.#options;
    const { sessionId, session, cxid, op, body, from } = request;
    if (this.#stepDownIfDue()) return;
    if (this.#state === "rollingBack") {
      this.#refused.add(request);
      return;
    }
    let error = checkSession(request, this.#options);
    if (error === ErrorCode.ok) {
      // The learner reports active sessions only with the next PING, which may be too late for this session.
      if (session !== null) session.heardMs = hub.turn.nowMs;
      try {
        preparation.prepare(op!, request, cxid, body, hub.turn.wallMs);
        this.#countQuotaRefusal();
      } catch (thrown) {
        if (!(thrown instanceof JuteError)) throw thrown;
        error = ErrorCode.marshallingError;
      }
    }
    if (error !== ErrorCode.ok) preparation.prepareError(sessionId, cxid, error, hub.turn.wallMs);
    const proposal = new Proposal(preparation, hub.turn.nowMs);
    proposal.op = op;
    proposal.from = from;
    if (op === closeSession && error === ErrorCode.ok) {
      session!.closing = true;
      proposal.session = session;
    }
    this.#propose(proposal, session);
  }

  /** Counts the write that was just prepared, if a hard quota has refused it. */
  #countQuotaRefusal(): void {
    const { preparation: { quotaExceededAt }, metrics } = this.#options;
    if (quotaExceededAt !== null) metrics.quotaExceeded.add(quotaExceededAt.split("/")[1], 1);
  }

  /** Proposes the session of a learner's client. */
  createForwardedSession(sessionId: SessionId, timeoutMs: number, from: Forwarder): void {
    const { hub, preparation } = this.#options;
    if (this.#stepDownIfDue()) return;
    if (this.#state === "rollingBack") {
      return hub.workers?.onRefused(from, { sessionId, cxid: 0, error: ErrorCode.systemError });
    }
    // A session that is created after its closeSession would never end.
    if (!isSessionId(sessionId) || hub.clients.global.get(sessionId)?.closing === true) {
      preparation.prepareError(sessionId, 0, ErrorCode.sessionExpired, hub.turn.wallMs);
      return this.#propose(new Proposal(preparation, hub.turn.nowMs));
    }
    const session = hub.clients.global.add(sessionId, timeoutMs, hub.turn.nowMs);
    session.owner = from;
    this.#proposeCreateSession(session, null, from);
  }

  createSession(session: Session, connection: Connection | null): boolean {
    // Leave the upgrade of the local session pending, along with the write that follows it.
    if (this.#stepDownIfDue()) return true;
    if (!this.#mayPropose()) return false;
    this.#proposeCreateSession(session, connection);
    return true;
  }

  closeSession(session: Session): boolean {
    return this.#proposeInternalWrite(closeSession, session.id, noBody, session);
  }

  submitInternalWrite(op: WriteOp, body: JuteReader): boolean {
    return this.#proposeInternalWrite(op, 0n, body, null);
  }

  /** Proposes an error txn without a session. It changes nothing, and its acks show which disks work. */
  proposeNoOp(): void {
    if (!this.#mayPropose()) return;
    const { preparation, hub: { turn } } = this.#options;
    turn.begin();
    preparation.prepareError(noSession, 0, ErrorCode.unimplemented, turn.wallMs);
    this.#propose(new Proposal(preparation, turn.nowMs));
  }

  /**
   * A leader that was replaced, and does not know it yet, may lack sessions that the new leader has created.
   * So "expired" is answered only after a quorum has confirmed that it still follows. (Apache's leader
   * answers at once.)
   */
  revalidate(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void {
    const { hub, learners } = this.#options;
    const answer = () => {
      const session = hub.clients.global.get(id);
      if (session === undefined) hub.clients.refuseSession(claimant, id, "expired or unknown");
      else if (session.closing) hub.clients.refuseSession(claimant, id, "closing");
      else if (learners === null) {
        const zxid = Math.min(session.lastZxid, this.lastProposed);
        if (zxid <= hub.tree.lastProcessedZxid) return hub.clients.reattach(claimant, id, timeoutMs);
        if (claimant.awaitEarlierWrite !== undefined) {
          this.#reconnects.push({ zxid, answer: claimant.awaitEarlierWrite() });
          return hub.clients.reattach(claimant, id, timeoutMs);
        }
        hub.clients.move(session, timeoutMs, claimant.sessionOwner);
        this.#reconnects.push({ zxid, answer: () => claimant.isClosed || answer() });
      } else {
        const move = this.moveSession(session, timeoutMs, claimant.sessionOwner);
        if (move === null) claimant.close();
        else this.#moves.add(move, () => claimant.onSessionReady(session, move.zxid));
      }
    };
    if (learners === null || hub.clients.global.get(id)?.closing === false) return answer();
    const waits = learners.check.whenConfirmed(() => {
      if (!claimant.isClosed) answer();
    });
    if (!waits) claimant.close();
  }

  /**
   * Gives a session a new owner, and proposes the mark of that move: see protocol/session_move.ts.
   *
   * @param asker The learner to which the session moves.
   * @returns Null if this leader proposes nothing more.
   */
  moveSession(
    session: Session,
    timeoutMs: number,
    owner: SessionOwner | LearnerId,
    asker?: LearnerProgress,
  ): Move | null {
    const { preparation, tree, learners, hub: { clients, turn } } = this.#options;
    // A client's leases rely on its granted timeout, so the next leader must know if the timeout grew.
    if (timeoutMs > session.recordedTimeoutMs && !this.#stepDownIfDue()) {
      session.recordedTimeoutMs = timeoutMs;
      preparation.prepareCreateSession(session.id, timeoutMs, turn.wallMs);
      this.#propose(new Proposal(preparation, turn.nowMs), session);
    }
    if (this.#stepDownIfDue()) return null;
    const hasTxnInFlight = session.lastZxid > tree.lastProcessedZxid;
    clients.move(session, timeoutMs, owner);
    turn.continue();
    preparation.prepareError(session.id, moveMarkCxid, ErrorCode.sessionMoved, turn.wallMs);
    this.#propose(new Proposal(preparation, turn.nowMs), session);
    const zxid = session.moveZxid = this.lastProposed;
    learners!.confirmAfterPause();
    if (hasTxnInFlight || this.#pauses > 0) return { zxid, round: null };
    this.#sendBatch();
    return { zxid, round: learners!.check.isConfirmedBy(asker) ? 0 : learners!.check.start() };
  }

  /**
   * A sync waits for every txn that a learner's clients may already have seen. This server may not have
   * applied such a txn yet, or even committed it (see consensus/leader_acks.ts).
   */
  sync(claimant: SyncClaimant, request: ClientRequest): void {
    const { learners } = this.#options;
    assert(learners !== null, "a standalone server answers sync at once");
    // A local session has no move mark, so any proposal may be a write from its previous connection.
    const moveZxid = this.#options.hub.clients.global.get(claimant.sessionId)?.moveZxid ??
      (this.#options.localSessions ? this.lastProposed : -1);
    this.#syncs.push(
      { claimant, request },
      Math.max(this.lastCommitted, learners.highestTold, moveZxid),
      this.lastProposed,
      learners.check.start(),
    );
    this.#answerSyncs();
  }

  /**
   * No renewal may be dropped, since a worker matches the answers by their order. Few can wait: a process
   * with an open renewal asks again only at its regular interval, and a leader without a quorum steps down.
   */
  renew(sessions: readonly Session[], done: (ending: ReadonlySet<SessionId>) => void): void {
    const { learners } = this.#options;
    const ending = listClosingIds(sessions);
    if (learners === null) done(ending);
    else learners.check.afterNextRound(() => done(ending));
  }

  /**
   * Called when a quorum has confirmed that it still followed this leader at the start of `round` (see
   * `Learners.confirm`).
   */
  onConfirmed(round: number): void {
    this.#moves.onConfirmed(round);
    this.#syncs.onConfirmed(round);
    this.#answerSyncs();
  }

  tick(): void {
    this.#options.hub.clients.expireSessions();
  }

  onTurnEnd(): void {
    const { hub, learners } = this.#options;
    if (this.#applySlices.resume()) this.#applyReady();
    if (this.#batchCount === 0) return;
    learners?.confirmAfterPause();
    if (this.#pauses > 0) return;
    if (this.#batching.shouldWait(hub.turn.nowMs)) hub.turn.soon.set();
    else this.#sendBatch();
  }

  /** Gives the log and the learners all proposals that they do not have yet. */
  #sendBatch(): void {
    const { learners, log, commits, hub } = this.#options;
    this.#batching.onSent(commits.lastProposed, commits.outstandingCount, hub.turn.nowMs);
    for (; this.#batchCount > 0; this.#batchCount--) {
      const proposal = this.#proposals.at(this.#proposals.length - this.#batchCount)!;
      learners?.broadcast.onProposed(proposal);
      log.append(proposal.bytes, proposal.start, proposal.end, proposal.zxid);
    }
    learners?.broadcast.checkBacklog();
  }

  onDurable(zxid: Zxid): void {
    if (this.#state === "steppingDown") return;
    this.#isDiskFull = false;
    this.#onAck(this.#options.serverId, zxid);
    if (zxid > this.lastCommitted) this.#options.learners?.onDurable(zxid);
  }

  /** Called when a learner acks that all txns up to `zxid` are durable on its disk. */
  onLearnerAck(from: ServerId, zxid: Zxid): void {
    if (this.#state !== "steppingDown") this.#onAck(from, zxid);
  }

  /** Called when a learner has resynchronized. It has no txns after `zxid`, even if it acked them earlier. */
  onLearnerResynced(from: ServerId, zxid: Zxid): void {
    this.#options.commits.onResynced(from, zxid);
  }

  commit(zxid: Zxid): void {
    const proposal = this.#proposals.at(this.#committedCount);
    assert(proposal?.zxid === zxid, "txns are committed in the order they were proposed");
    this.#committedCount++;
    const { learners, metrics, hub, trace, commits, log } = this.#options;
    this.#batching.onCommitted(zxid, log.lastFsyncMs, hub.turn.nowMs);
    metrics.commits.add(1);
    metrics.quorumAckLatency.record(hub.turn.nowMs - proposal.proposedMs);
    trace?.({ kind: "commit", zxid });
    learners?.broadcast.onCommitted(proposal);
    if (proposal.membership !== null) commits.onReconfigCommitted(this);
    this.#applyReady();
  }

  reject(from: ServerId, reason: string): void {
    this.#options.trace?.({ kind: "violation", peer: from, reason });
    this.#options.logger.error("A server broke the quorum protocol", { server: from, reason });
  }

  /**
   * The disk refused txn `firstZxid` and all later ones. On a standalone server these writes never happened:
   * they are answered with an error, and the server continues. In an ensemble the followers may have logged
   * them, so this leader steps down, and the next leader decides whether they commit.
   */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    const { commits, logger, learners } = this.#options;
    if (!this.#isDiskFull) {
      logger.error(`${logTexts.diskRefuses}: client writes are refused until it recovers`, {
        error: error.code,
        file: error.path,
        zxid: `0x${zxidToHex(firstZxid)}`,
      });
    }
    this.#isDiskFull = true;
    const refused: Proposal[] = [];
    while (this.#proposals.length > 0 && this.#proposals.at(this.#proposals.length - 1)!.zxid >= firstZxid) {
      refused.push(this.#proposals.pop()!);
    }
    this.#batchCount = 0;
    this.#batching = new ProposalBatching();
    if (learners !== null) {
      this.#state = "steppingDown";
      return learners.stepDown(`the disk does not take writes (${error.code})`);
    }
    commits.onRefused(firstZxid);
    for (const proposal of refused.reverse()) this.#refused.add(proposal);
    this.#state = "rollingBack";
    if (this.#proposals.length === 0) this.#onAllApplied();
  }

  /**
   * Ends this leadership, once the log is idle. Applies every logged txn to the tree, committed or not, as a
   * restart would. The next leader decides whether the uncommitted txns are kept or truncated
   * (ZKDatabase.fastForwardDataBase).
   */
  finish(database: Pick<Database, "cacheCommittedTxn" | "snapshots">): void {
    assert(!this.#isApplying, "leadership never ends while a txn is being applied");
    this.#isApplying = true;
    for (; this.#batchCount > 0; this.#batchCount--) this.#proposals.pop();
    // A snapshot in progress would contain txns that may be truncated later, under an older zxid.
    if (this.#proposals.length > 0) database.snapshots.stop();
    const { tree, trace } = this.#options;
    for (let next = this.#proposals.shift(); next !== undefined; next = this.#proposals.shift()) {
      if (next.request !== null) next.connection.requests.answerSyncsBeforeWrite(next.request, next.zxid);
      this.#deliver(next);
      database.cacheCommittedTxn(next.entry);
    }
    trace?.({ kind: "load", zxid: tree.lastProcessedZxid, from: "disk", digest: tree.digest });
  }

  #mayPropose(): boolean {
    return this.#state === "proposing" && this.#proposals.length < limits.proposalsOutstandingMax &&
      !this.#stepDownIfDue();
  }

  /**
   * Steps down before the counter of the zxids would overflow (ZOOKEEPER-1277).
   * @returns True if this leader proposes nothing more, for this reason or another.
   */
  #stepDownIfDue(): boolean {
    const { learners, commits, zxidCounterMax } = this.#options;
    if (this.#state === "steppingDown") return true;
    if (learners === null || counterOf(commits.lastProposed) < zxidCounterMax) return false;
    learners.stepDown("the epoch has no zxids left");
    return true;
  }

  #proposeCreateSession(
    session: Session,
    connection: Connection | null,
    from: Forwarder | null = null,
  ): void {
    const { preparation, hub } = this.#options;
    preparation.prepareCreateSession(session.id, session.timeoutMs, hub.turn.wallMs);
    const proposal = new Proposal(preparation, hub.turn.nowMs);
    proposal.session = session;
    proposal.client = connection;
    proposal.from = from;
    this.#propose(proposal);
  }

  #proposeInternalWrite(
    op: WriteOp,
    sessionId: SessionId,
    body: JuteReader,
    session: Session | null,
  ): boolean {
    if (!this.#mayPropose()) return false;
    const { preparation, hub } = this.#options;
    preparation.prepare(op, { sessionId, authIds: [] }, 0, body, hub.turn.wallMs);
    const proposal = new Proposal(preparation, hub.turn.nowMs);
    proposal.op = op;
    proposal.session = session;
    this.#propose(proposal);
    return true;
  }

  #propose(proposal: Proposal, session = proposal.session): void {
    const { commits, metrics, trace } = this.#options;
    const { zxid, bytes, start, end, membership } = proposal;
    if (session !== null) session.lastZxid = zxid;
    this.#proposals.push(proposal);
    this.#batchCount++;
    this.#batching.add(session, end - start, proposal.proposedMs);
    commits.propose(zxid);
    if (membership !== null) commits.onReconfigProposed(zxid, makeQuorum(membership));
    trace?.({ kind: "propose", zxid, entry: bytes.subarray(start, end) });
    // A new membership takes effect as soon as it is proposed, so send it at once.
    if (membership !== null) this.#sendBatch();
    metrics.proposals.add(1);
    metrics.txnsQueuedForLog.add(1);
    metrics.proposalSize.record(end - start);
  }

  #onAck(from: ServerId, zxid: Zxid): void {
    this.#applySlices.begin();
    this.#options.commits.onAck(from, zxid, this);
  }

  /** Applies the committed txns. */
  #applyReady(): void {
    // Applying a txn may lead to further commits, which re-enter this method.
    if (this.#isApplying || this.#applySlices.isPaused) return;
    this.#isApplying = true;
    for (let next = this.#proposals.peek(); next !== undefined; next = this.#proposals.peek()) {
      if (this.#committedCount === 0) break;
      // A sync that the client sent before this write is answered first.
      this.#answerSyncs();
      this.#proposals.shift();
      this.#committedCount--;
      this.#apply(next);
      this.#applySlices.onApplied(next.end - next.start);
      if (this.#applySlices.isPaused) break;
    }
    this.#isApplying = false;
    this.#answerSyncs();
    this.#answerReconnects(this.#options.tree.lastProcessedZxid);
    if (this.#proposals.length === 0) this.#onAllApplied();
  }

  #apply(proposal: Proposal): void {
    const { tree, metrics, hub, trace, preparation, learners } = this.#options;
    const { zxid, bytes, start, end } = proposal;
    assert(tree.lastProcessedZxid < zxid && zxid <= this.lastCommitted, "applied <= committed, in order");
    metrics.appendToSyncedTime.record(hub.turn.nowMs - proposal.proposedMs);
    this.#deliver(proposal);
    this.#moves.answer(zxid);
    trace?.({ kind: "apply", zxid, entry: bytes.subarray(start, end), digest: tree.digest });
    preparation.entry.onApplied(zxid, learners?.committedLog);
  }

  /** Applies a txn to the tree, and answers its client. */
  #deliver(proposal: Proposal): void {
    const { tree, preparation, hub } = this.#options;
    const { zxid, bytes, start, end, request, op, session } = proposal;
    const reply = this.#reply;
    reply.begin(op?.reply ?? "nothing", request?.partCodes);
    tree.apply(bytes, start, end, request === null ? null : reply, hub.watches);
    reply.end();
    hub.workers?.onApplied(zxid, bytes, start, end);
    preparation.onApplied(zxid);
    if (session !== null && op === null) proposal.client?.onSessionReady(session);
    if (request !== null) proposal.connection.requests.onWriteDone(request, zxid, reply.error, reply.body);
    if (session !== null && op !== null) hub.clients.onSessionClosed(session);
  }

  #answerSyncs(): void {
    this.#syncs.answer(this.#options.tree.lastProcessedZxid, this.lastCommitted);
  }

  #onAllApplied(): void {
    if (this.#state !== "rollingBack") return;
    this.#state = "proposing";
    this.#options.preparation.forgetAfter(this.lastCommitted);
    this.#refused.answer();
    this.#answerReconnects(Infinity);
  }

  /** Clients that have to wait again go to the end of the queue. */
  #answerReconnects(upTo: Zxid): void {
    for (let left = this.#reconnects.length; left > 0 && this.#reconnects.peek()!.zxid <= upTo; left--) {
      this.#reconnects.shift()!.answer();
    }
  }

  /** Checks the formulas above and beside the fields, until this leadership ends. Only tests call it. */
  checkInvariants(): void {
    const { commits, tree, hub, learners, localSessions } = this.#options;
    const [count, applied] = [this.#proposals.length, tree.lastProcessedZxid];
    commits.checkInvariants();
    this.#moves.checkInvariants(applied);
    assert(this.#committedCount === count - commits.outstandingCount, "each outstanding txn has a proposal");
    assert(this.#committedCount === 0 || this.#applySlices.isPaused, "a committed txn is applied at once");
    assert(this.#batchCount <= commits.outstandingCount, "a txn is sent before it is committed");
    assert(
      (this.#reconnects.length === 0 && this.#state === "proposing") || (learners === null && count > 0),
      "reconnects and a rollback wait for the txns of a standalone server",
    );
    if (this.#state !== "proposing") return;
    let inTree = 0;
    for (const { id, closing, lastZxid } of hub.clients.global.sessions()) {
      assert(!closing || lastZxid > applied, "the end of a closing session is in flight");
      if (tree.sessions.has(id)) inTree++;
      // A held connection may still have to repeat the upgrade of its local session.
      else assert(lastZxid > applied || localSessions, "a session is in the tree, or on its way there");
    }
    assert(inTree === tree.sessions.size, "each session of the tree can expire");
  }
}
