import { OpCode } from "../protocol/op_code.ts";
import { PacketType, type QuorumPacket } from "../protocol/quorum_packet.ts";
import type { SessionId } from "../protocol/session_id.ts";
import { type ForwardedRequest, forwardedRequest } from "../replication/leader/forwarded_request.ts";
import type { LeaderRole } from "../replication/leader/leader_role.ts";
import { sendRevalidated } from "../replication/leader/learner_requests.ts";
import { LearnerRole } from "../replication/learner/learner_role.ts";
import type { ClientHub } from "../serving/client_hub.ts";
import { ClientRequest } from "../serving/client_request.ts";
import type { SessionClaimant, SyncClaimant } from "../serving/session_claimant.ts";
import type { WorkerLink } from "./worker_link.ts";

/**
 * Answers what workers ask the main process on behalf of their clients: writes, syncs and the state of sessions. A leader or
 * standalone server treats them as its own clients' requests; a follower or observer forwards them to its leader.
 */
export class WorkerRequests {
  readonly #hub: ClientHub;

  constructor(hub: ClientHub) {
    this.#hub = hub;
  }

  /** REQUEST: a client's write or sync. @throws {JuteError} */
  onRequest(worker: WorkerLink, packet: QuorumPacket, role: LeaderRole | LearnerRole): void {
    const request = forwardedRequest(worker, packet, this.#hub.clients.global);
    const { code, sessionId, body } = request;
    if (code === OpCode.sync) return this.#onSync(worker, request, role);
    if (role instanceof LearnerRole) return this.#relay(role, worker, packet, request);
    if (code === OpCode.createSession) return role.createForwarded(sessionId, body.int(), worker);
    role.submitForwarded(request);
  }

  /** REVALIDATE: a client wants to continue its session at this worker. @throws {JuteError} */
  onRevalidate(worker: WorkerLink, packet: QuorumPacket, role: LeaderRole | LearnerRole): void {
    const reader = packet.data();
    const id = reader.long();
    role.revalidate(new WorkerClaim(worker, id), id, reader.int());
  }

  /** Forwards a worker's request to the leader. That knows only this server, so the owners of sessions are checked here. */
  #relay(role: LearnerRole, worker: WorkerLink, packet: QuorumPacket, request: ForwardedRequest): void {
    const { code, sessionId, body } = request;
    const { clients, turn } = this.#hub;
    const session = code === OpCode.createSession
      ? clients.global.add(sessionId, body.int(), turn.nowMs)
      : request.session ?? clients.recall(sessionId);
    // After an election a session has no owner until its client is heard.
    if (session !== undefined) session.owner ??= worker;
    if (session?.owner !== worker || role.sessions.isAsked(sessionId)) return worker.tellTaken(sessionId);
    role.relay(packet);
  }

  #onSync(
    worker: WorkerLink,
    { sessionId, cxid, authIds, body: { bytes, position, end } }: ForwardedRequest,
    role: LeaderRole | LearnerRole,
  ): void {
    // Standalone: every acknowledged write is applied here and sent to the worker already.
    if (!role.asksForSync) return worker.link.send(PacketType.sync, 0, null);
    const body = bytes.slice(position, end);
    const request = new ClientRequest(cxid, OpCode.sync, null, body, authIds, this.#hub.turn.nowMs, 0);
    role.sync(new WorkerSync(worker, sessionId, authIds), request);
  }
}

/** A worker's client that wants to continue its session. */
class WorkerClaim implements SessionClaimant {
  readonly sessionOwner: WorkerLink;
  readonly #id: SessionId;

  constructor(worker: WorkerLink, id: SessionId) {
    this.sessionOwner = worker;
    this.#id = id;
  }

  get isClosed(): boolean {
    return this.sessionOwner.link.isClosed;
  }

  get remoteAddress(): string {
    return `worker ${this.sessionOwner.index}`;
  }

  onSessionReady(): void {
    sendRevalidated(this.sessionOwner.link, this.#id, true);
  }

  onSessionInvalid(): void {
    sendRevalidated(this.sessionOwner.link, this.#id, false);
  }

  close(): void {
    this.sessionOwner.tellTaken(this.#id);
  }
}

/** A worker's client that sent `sync`. */
class WorkerSync implements SyncClaimant {
  readonly sessionId: SessionId;
  readonly authIds: SyncClaimant["authIds"];
  readonly #worker: WorkerLink;

  constructor(worker: WorkerLink, sessionId: SessionId, authIds: SyncClaimant["authIds"]) {
    this.#worker = worker;
    this.sessionId = sessionId;
    this.authIds = authIds;
  }

  onSyncDone(): void {
    this.#worker.link.send(PacketType.sync, 0, null);
  }
}
