import { assert } from "../../base/assert.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { PacketType, type QuorumPacket } from "../../protocol/quorum_packet.ts";
import { noSession, type SessionId } from "../../protocol/session_id.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ClientHub } from "../../serving/client_hub.ts";
import type { SessionClaimant } from "../../serving/session_claimant.ts";
import type { Session } from "../../session/session_tracker.ts";
import type { QuorumLink } from "../quorum_link.ts";

type LearnerSessionsHost = Pick<ClientHub, "clients" | "turn">;

/** A client that wants to continue its session, which the leader has to confirm. */
interface Revalidation {
  readonly claimant: SessionClaimant;
  readonly timeoutMs: number;
}

/**
 * The messages about sessions between a learner and its leader (LearnerSessionTracker). Only the leader knows
 * which sessions are open, and only a client's own server knows whether that client is active.
 */
export class LearnerSessions {
  readonly #host: LearnerSessionsHost;
  readonly #link: QuorumLink;
  /**
   * Clients that wait for the leader's answer, by session, oldest first.
   * No list is empty, or {@link isRevalidating} would refuse the writes of that session for ever.
   */
  readonly #revalidating = new Map<SessionId, Revalidation[]>();
  /** Renewals without an answer, oldest first. */
  readonly #renewals: ((ending: ReadonlySet<SessionId>) => void)[] = [];
  /** When the leader was last told which sessions are active. */
  #reportedMs = -Infinity;
  readonly #out = new JuteWriter(256);

  constructor(host: LearnerSessionsHost, link: QuorumLink) {
    this.#host = host;
    this.#link = link;
  }

  /** Asks the leader whether the client may continue its session here. */
  revalidate(claimant: SessionClaimant, id: SessionId, timeoutMs: number): void {
    const waiting = this.#revalidating.get(id);
    if (waiting === undefined) this.#revalidating.set(id, [{ claimant, timeoutMs }]);
    else waiting.push({ claimant, timeoutMs });
    this.#send(PacketType.revalidate, -1, [{ id, timeoutMs }]);
  }

  /** See `Role.renew`. */
  renew(sessions: readonly Session[], done: (ending: ReadonlySet<SessionId>) => void): void {
    this.#renewals.push(done);
    if (this.#link.leaderInfo !== null) return this.#send(PacketType.renew, -1, sessions);
    // Apache's leader accepts a PING at any time, and answers a REVALIDATE without waiting for a disk.
    this.#send(PacketType.ping, -1, sessions);
    this.#send(PacketType.revalidate, -1, [{ id: noSession, timeoutMs: 0 }]);
  }

  /** Handles the leader's answer to the oldest pending renewal. */
  onRenewed(ending: ReadonlySet<SessionId>): void {
    this.#renewals.shift()?.(ending);
  }

  /**
   * True while the leader has yet to answer whether a client may continue this session. No write of the
   * session may be forwarded then. The REVALIDATE may reach the leader late, when the client has already
   * moved on to another server. The leader would give the session back to this server, and accept the writes
   * that follow the REVALIDATE. These writes would then take effect after the client's later writes.
   */
  isRevalidating(id: SessionId): boolean {
    return this.#revalidating.size > 0 && this.#revalidating.has(id);
  }

  /**
   * REVALIDATE: the leader's answer. It names only the session, and answers can overtake each other: "valid"
   * may wait for a commit, and "expired" does not. An expired session never becomes valid again. So "valid"
   * is passed to the oldest waiting client, and "expired" to the newest. Otherwise a client that asked after
   * the expiry would get the session back, with a new lease.
   *
   * @param moveZxid See `Session.moveZxid`.
   */
  onRevalidated(id: SessionId, isValid: boolean, moveZxid?: Zxid): void {
    if (id === noSession) return this.onRenewed(new Set());
    const waiting = this.#revalidating.get(id);
    const answered = isValid ? waiting?.shift() : waiting?.pop();
    if (answered === undefined) return;
    if (waiting!.length === 0) this.#revalidating.delete(id);
    const { clients } = this.#host;
    const { claimant, timeoutMs } = answered;
    if (claimant.isClosed) {
      // Detach the session: the client has abandoned its earlier connection, from which writes may still
      // arrive.
      if (isValid) clients.detach(id, claimant);
      return;
    }
    if (isValid) clients.reattach(claimant, id, timeoutMs, moveZxid);
    else clients.refuseSession(claimant, id, "the leader says that it is expired, unknown or closing");
  }

  /**
   * Answers a PING with the sessions whose clients were active since the previous PING. That keeps these
   * sessions from expiring.
   */
  onPing(zxid: Zxid): void {
    const { clients, turn } = this.#host;
    const active = [...clients.global.sessions()].filter(({ heardMs }) => heardMs >= this.#reportedMs);
    this.#send(PacketType.ping, zxid, active);
    this.#reportedMs = turn.nowMs;
  }

  #send(type: PacketType, zxid: Zxid, sessions: Iterable<Pick<Session, "id" | "timeoutMs">>): void {
    const out = this.#out;
    out.reset();
    for (const { id, timeoutMs } of sessions) {
      out.long(id);
      out.int(timeoutMs);
    }
    this.#link.send(type, zxid, out.view());
  }

  /** Checks the rule beside the field. Only tests call it. */
  checkInvariants(): void {
    for (const waiting of this.#revalidating.values()) {
      assert(waiting.length > 0, "a session is revalidated only while a client waits");
    }
  }
}

/**
 * The leader, or a main process with workers, got a PING or a RENEW: the sessions in that packet count as
 * active.
 *
 * @returns The sessions in the packet that this server knows.
 * @throws {JuteError}
 */
export function onActiveSessions(packet: QuorumPacket, { clients, turn }: LearnerSessionsHost): Session[] {
  const reader = packet.data();
  const known: Session[] = [];
  // Without sessions a PING has empty data. Null data ends the connection, as in Apache (LearnerHandler.run).
  if (packet.dataLength < 0) reader.skip(1);
  while (reader.remaining > 0) {
    const session = clients.findOrLoad(reader.long());
    // Skip the timeout, which the leader knows.
    reader.skip(4);
    if (session === undefined) continue;
    session.heardMs = turn.nowMs;
    known.push(session);
  }
  return known;
}

/** Sends the answer to a RENEW packet. */
export function sendRenewed(link: QuorumLink, ending: ReadonlySet<SessionId>): void {
  const answer = new JuteWriter(16);
  for (const id of ending) answer.long(id);
  link.send(PacketType.renew, -1, answer.view());
}
