import { JuteWriter } from "../jute/writer.ts";
import type { SessionId } from "../protocol/session_id.ts";
import {
  type ConfigZnode,
  encodeConfigZnode,
  encodeRefusedRequest,
  noOrdinaryPort,
  type RefusedRequest,
  WorkerPacketType,
} from "../protocol/worker_packet.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ClientAddress } from "../quorum/membership.ts";
import type { Session } from "../session/session_tracker.ts";
import type { QuorumLink } from "../replication/quorum_link.ts";
import type { SessionOwner } from "../session/session_owner.ts";

/** The main process's end of the connection to a worker. */
export class WorkerLink implements SessionOwner {
  readonly link: QuorumLink;
  /** The worker's number, starting at 1; -1 until the worker has identified itself. */
  index = -1;
  phase:
    /** Waiting for the worker's first packet. */
    | "hello"
    /** The worker waits until this server serves clients. */
    | "waiting"
    /** The worker was sent the epoch. Waiting for its ACKEPOCH. */
    | "ackEpoch"
    /** The worker is being sent the missing txns or a snapshot. */
    | "syncing"
    /** The worker is up to date and serves clients. */
    | "serving"
    /** The worker was told to hold its clients. Its packets are ignored until it disconnects. */
    | "leaving" = "hello";
  /** All txns up to this zxid were sent to the worker. */
  sentUpTo: Zxid = -1;
  heardMs: number;
  holdsClients = false;
  readonly #out = new JuteWriter(256);

  constructor(link: QuorumLink, nowMs: number) {
    this.link = link;
    this.heardMs = nowMs;
  }

  onSessionTaken(session: Session): void {
    this.sendSessionTaken(session.id);
  }

  /** Tells the worker to close its connection for this session, which has moved to another connection. */
  sendSessionTaken(id: SessionId): void {
    const out = this.#beginPacket();
    out.long(id);
    this.link.send(WorkerPacketType.taken, -1, out.view());
  }

  sendConfig(config: ConfigZnode): void {
    const out = this.#beginPacket();
    encodeConfigZnode(out, config);
    this.link.send(WorkerPacketType.config, -1, out.view());
  }

  sendRefused(request: RefusedRequest): void {
    const out = this.#beginPacket();
    encodeRefusedRequest(out, request);
    this.link.send(WorkerPacketType.refused, -1, out.view());
  }

  /**
   * The main process has no role. The worker holds its clients and connects again.
   * @param silentMs Since the leader was heard.
   */
  sendHold(silentMs: number): void {
    const out = this.#beginPacket();
    out.int(Math.ceil(silentMs));
    this.link.send(WorkerPacketType.hold, -1, out.view());
    this.phase = "leaving";
  }

  /** Tells the worker to start serving clients. See WorkerHub.serveAt. */
  sendServe(client: ClientAddress | undefined): void {
    const out = this.#beginPacket();
    out.string(client?.host ?? "");
    out.int(client?.port ?? noOrdinaryPort);
    this.link.send(WorkerPacketType.serve, -1, out.view());
  }

  /** Sends a query to the worker. @param question A four-letter word, or `shed` and a percentage. */
  ask(number: number, question: string): void {
    const out = this.#beginPacket();
    out.int(number);
    out.string(question);
    this.link.send(WorkerPacketType.ask, -1, out.view());
  }

  #beginPacket(): JuteWriter {
    this.#out.reset();
    return this.#out;
  }
}
