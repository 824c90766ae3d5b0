import type { LearnerProgress } from "../../consensus/learner_progress.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { OpCode } from "../../protocol/op_code.ts";
import { LearnerFeature } from "../../protocol/peer_features.ts";
import { PacketType, type QuorumPacket } from "../../protocol/quorum_packet.ts";
import { type SessionId, sessionIdToHex } from "../../protocol/session_id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { PendingSyncs } from "../../serving/pending_syncs.ts";
import { listClosingIds } from "../../session/session_tracker.ts";
import { onActiveSessions, sendRenewed } from "../learner/learner_sessions.ts";
import { decodeForwardedRequest } from "./forwarded_request.ts";
import type { LeaderRole } from "./leader_role.ts";
import type { Learners } from "./leader_role_options.ts";
import type { LearnerLink } from "./learner_link.ts";
import { NonMemberLimits } from "./non_member_limits.ts";
import type { QuorumLink } from "../quorum_link.ts";
import type { RoleOptions } from "../peer_options.ts";
import { PendingMoves } from "./pending_moves.ts";

/** Answers a REVALIDATE. */
type Answer = (isValid: boolean, moveZxid?: Zxid) => void;

/**
 * Answers what learners ask the leader on behalf of their clients: writes, syncs and the state of sessions.
 */
export class LearnerRequests {
  readonly #options: RoleOptions;
  readonly #learners: Learners;
  readonly #limits = new NonMemberLimits();
  /**
   * Pending session moves. Each is answered by the time its move mark commits, so a later mark cannot
   * overtake the answer.
   */
  readonly #moves = new PendingMoves();
  readonly #syncs = new PendingSyncs<{ readonly link: QuorumLink; readonly isMember: boolean }>(
    ({ link, isMember }) => {
      if (!isMember) this.#limits.onAnswered();
      link.send(PacketType.sync, 0, null);
    },
  );

  constructor(options: RoleOptions, learners: Learners) {
    this.#options = options;
    this.#learners = learners;
  }

  get pendingSyncs(): number {
    return this.#syncs.length;
  }

  /** REQUEST: a client's write or sync. @throws {JuteError} */
  onRequest(learner: LearnerLink, packet: QuorumPacket, role: LeaderRole): void {
    const sessions = this.#options.hub.clients.global;
    const request = decodeForwardedRequest(learner.sessionOwner, packet, sessions, learner.progress.isApache);
    const { code, sessionId, body } = request;
    if (code === OpCode.sync) return this.#onSync(learner, role);
    if (code === OpCode.createSession) role.createForwardedSession(sessionId, body.int(), request.from);
    else role.submitForwarded(request);
    if (learner.progress.isMember || role.lastProposed === role.lastCommitted) return;
    this.#limits.onProposed(learner.link, role.lastProposed, packet.dataLength);
  }

  /**
   * REVALIDATE: a client wants to continue its session at this learner. See `LeaderRole.revalidate`.
   * @throws {JuteError}
   */
  onRevalidate(learner: LearnerLink, packet: QuorumPacket, role: LeaderRole): void {
    this.#options.metrics.revalidations.add(1);
    const reader = packet.data();
    const id = reader.long();
    const timeoutMs = reader.int();
    const answer: Answer = learner.progress.isApache
      ? this.#answerInOrder(learner, id)
      : (isValid, moveZxid) => sendRevalidated(learner.link, id, isValid, moveZxid);
    const revalidate = () => this.#revalidate(learner, id, timeoutMs, role, answer);
    if (this.#isOpen(id)) revalidate();
    else this.#whenConfirmed(learner, revalidate);
  }

  /**
   * An Apache follower that serves observers (`observerMasterPort`) matches answers to requests by their
   * order. So an answer waits for all earlier ones. The session may end during that wait, so it is checked
   * again when the answer is sent.
   */
  #answerInOrder({ link, revalidations }: LearnerLink, id: SessionId): Answer {
    const own = { id, isValid: null as boolean | null };
    revalidations.push(own);
    return (isValid) => {
      own.isValid = isValid;
      while (typeof revalidations.peek()?.isValid === "boolean") {
        const oldest = revalidations.shift()!;
        sendRevalidated(link, oldest.id, oldest.isValid! && this.#isOpen(oldest.id));
      }
    };
  }

  #isOpen(id: SessionId): boolean {
    return this.#options.hub.clients.global.get(id)?.closing === false;
  }

  /** RENEW: the learner needs leases for these sessions. See `SessionLeases`. @throws {JuteError} */
  onRenew(learner: LearnerLink, packet: QuorumPacket): void {
    const ending = listClosingIds(onActiveSessions(packet, this.#options.hub));
    this.#whenConfirmed(learner, () => sendRenewed(learner.link, ending), learner.progress);
  }

  #whenConfirmed({ link, progress }: LearnerLink, answer: () => void, asker?: LearnerProgress): void {
    // Read `isMember` now: the membership may change before the answer is sent.
    const { isMember } = progress;
    if (!isMember) this.#limits.onNonWriteRequest(link);
    const waits = this.#learners.check.whenConfirmed(() => {
      if (!isMember) this.#limits.onAnswered();
      answer();
    }, asker);
    if (waits) return;
    if (!isMember) this.#limits.onAnswered();
    link.close("too many session lookups are waiting for the quorum to be confirmed");
  }

  /**
   * Called when a quorum has confirmed that it still followed this leader at the start of `round` (see
   * `Learners.confirm`).
   */
  onConfirmed(round: number, lastCommitted: Zxid): void {
    this.#moves.onConfirmed(round);
    this.#syncs.onConfirmed(round);
    this.#syncs.answer(lastCommitted, lastCommitted);
  }

  /** Called just before the commit of txn `zxid` is sent to the learners. */
  onCommitting(zxid: Zxid): void {
    this.#syncs.answer(zxid - 1, zxid);
  }

  /** Called after the commit of txn `zxid` has been sent to the learners. */
  onCommitted(zxid: Zxid): void {
    this.#limits.onCommitted(zxid);
    this.#moves.answer(zxid);
    this.#syncs.answer(zxid, zxid);
  }

  onMembershipChanged(): void {
    this.#limits.resumeAll();
  }

  onClosed(learner: LearnerLink): void {
    this.#limits.onClosed(learner.link);
  }

  /** A sync is answered after all txns that were proposed before it. */
  #onSync({ link, progress }: LearnerLink, { lastProposed, lastCommitted }: LeaderRole): void {
    // This follower can commit txns by itself. So answer at once with the newest proposal, and let the
    // follower wait for that txn.
    if (progress.takesLeaderAcks && this.#learners.check.isConfirmedBy(progress)) {
      return link.send(PacketType.sync, lastProposed, null);
    }
    // Read `isMember` now: the membership may change before the answer is sent.
    const isMember = progress.isMember;
    if (!isMember) this.#limits.onNonWriteRequest(link);
    this.#syncs.push({ link, isMember }, lastProposed, lastProposed, this.#learners.check.start());
    this.#syncs.answer(lastCommitted, lastCommitted);
  }

  #revalidate(
    learner: LearnerLink,
    id: SessionId,
    timeoutMs: number,
    role: LeaderRole,
    answer: Answer,
  ): void {
    const { link, progress } = learner;
    if (link.isClosed) return;
    const session = this.#options.hub.clients.global.get(id);
    const isValid = session !== undefined && !session.closing;
    this.#options.logger.debug("A client is resuming its session on another server", {
      session: sessionIdToHex(id),
      server: progress.serverId,
      valid: isValid,
    });
    if (!isValid) return answer(false);
    const move = role.moveSession(session, timeoutMs, learner.sessionOwner, progress);
    if (move === null) return;
    const isEarly = learner.has(LearnerFeature.earlyMoves);
    progress.unansweredMoves++;
    this.#moves.add(isEarly ? move : { ...move, round: null }, () => {
      progress.unansweredMoves--;
      answer(true, isEarly ? move.zxid : -1);
    });
    if (!progress.isMember) this.#limits.onProposed(link, role.lastProposed, 0);
  }

  /** Checks that no move is pending after the commit of its mark. Only tests call it. */
  checkInvariants(lastCommitted: Zxid): void {
    this.#moves.checkInvariants(lastCommitted);
  }
}

/** Answers REVALIDATE. */
export function sendRevalidated(link: QuorumLink, id: SessionId, isValid: boolean, moveZxid = -1): void {
  const answer = new JuteWriter(16);
  answer.long(id);
  answer.bool(isValid);
  link.send(PacketType.revalidate, moveZxid, answer.view());
}
