import type { Listener, Socket, SocketEvents } from "../base/network.ts";
import { JuteWriter } from "../jute/writer.ts";
import { LeaderFeature, LearnerFeature } from "../protocol/peer_features.ts";
import {
  decodeLearnerInfo,
  encodeLeaderInfo,
  packetName,
  PacketType,
  type QuorumPacket,
} from "../protocol/quorum_packet.ts";
import { type ConfigZnode, type RefusedRequest, WorkerPacketType } from "../protocol/worker_packet.ts";
import { epochOf, makeZxid, type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { ClientAddress } from "../quorum/membership.ts";
import { TreeSnapshotCursor } from "../tree/tree_snapshot.ts";
import { planSync, type SyncState } from "../consensus/sync_plan.ts";
import { QuorumLink } from "../replication/quorum_link.ts";
import { LeaderRole } from "../replication/leader/leader_role.ts";
import { LearnerRole } from "../replication/learner/learner_role.ts";
import { onActiveSessions, sendRenewed } from "../replication/learner/learner_sessions.ts";
import type { ServerWorkers, WorkerSupport } from "../server/environment.ts";
import type { Role } from "../serving/role.ts";
import type { Forwarder } from "../session/session_owner.ts";
import { WorkerLink } from "./worker_link.ts";
import { makeSessionIdShare } from "./worker_limits.ts";
import { type MainRole, onRequest, onRevalidate } from "./worker_requests.ts";
import { WorkerWords } from "./worker_words.ts";

/** How the main process reaches its workers. */
export interface WorkerDoor {
  /** Listens where only workers can connect. @throws {ListenError} */
  listen(accept: (socket: Socket) => SocketEvents): Promise<Pick<Listener, "close">>;
  /** Called when a worker stops answering. The worker must be killed and replaced. */
  onSilent(index: number): void;
}

type WorkerHubOptions = Parameters<WorkerSupport["connect"]>[0] & { readonly door: WorkerDoor };

/** @returns The support for workers that goes into a server's environment. */
export function makeWorkerSupport(door: WorkerDoor): WorkerSupport {
  return { sessionIds: makeSessionIdShare(0), connect: (server) => new WorkerHub({ ...server, door }) };
}

/** A worker is replaced after it has been silent for both this many ticks and this many ms. */
const silentTicksMax = 5;
const silentMsMin = 5000;

/**
 * The main process's side of `zoon server --workers N`. Workers follow the main process as observers follow a
 * leader, and each serves a part of the clients. They forward writes to it (worker_requests.ts), and get each
 * txn after it was applied here: a worker may lag behind the main process, and is never ahead of it.
 */
export class WorkerHub implements ServerWorkers {
  readonly words: WorkerWords;
  readonly #options: WorkerHubOptions;
  readonly #workers = new Set<WorkerLink>();
  /** The workers that get every txn. */
  #receivers: WorkerLink[] = [];
  #role: MainRole | null = null;
  #listener: Pick<Listener, "close"> | null = null;
  #closed = false;
  /** The address passed to {@link serveAt}; null before the first call. */
  #client: ClientAddress | undefined | null = null;
  #config: ConfigZnode | null = null;

  constructor(options: WorkerHubOptions) {
    this.#options = options;
    this.words = new WorkerWords(options.hub.words, options.clock, () => this.#serving);
  }

  get #serving(): WorkerLink[] {
    return [...this.#workers].filter((worker) => worker.phase === "serving");
  }

  async serveAt(client: ClientAddress | undefined): Promise<void> {
    if (this.#listener === null) await this.#open();
    this.#client = client;
    for (const worker of this.#serving) worker.sendServe(client);
  }

  async #open(): Promise<void> {
    this.#listener = await this.#options.door.listen((socket) => {
      const { hub } = this.#options;
      const link = new QuorumLink(hub, socket, undefined);
      const worker = new WorkerLink(link, this.#options.clock.monotonicMs());
      link.setOwner({
        onPacket: (packet) => this.#onPacket(worker, packet),
        onLinkClosed: (reason) => this.#onLinkClosed(worker, reason),
      });
      if (this.#closed) link.close("the server is stopping");
      else this.#workers.add(worker);
      return link;
    });
  }

  /** Stops listening, and permanently disconnects all workers. */
  close(): void {
    this.#closed = true;
    this.#listener?.close();
    this.onIdle(null);
    for (const worker of [...this.#workers]) worker.link.close("the server is stopping");
  }

  /** The main process serves clients in this role from now on. */
  onServing(role: Role): void {
    this.onIdle(null);
    if (!(role instanceof LeaderRole) && !(role instanceof LearnerRole)) return;
    this.#role = role;
    for (const worker of this.#workers) if (worker.phase === "waiting") this.#sendEpoch(worker);
  }

  /** The main process serves no clients now: neither do the workers, until the next {@link onServing}. */
  onIdle(heardMs: number | null): void {
    this.#role = null;
    this.#receivers = [];
    for (const worker of [...this.#workers]) {
      if (worker.phase === "hello" || worker.phase === "waiting" || worker.phase === "leaving") continue;
      if (heardMs === null) worker.link.close("the main process has stopped serving");
      else worker.sendHold(this.#options.clock.monotonicMs() - heardMs);
    }
  }

  /** The main process has written /zookeeper/config, which no txn carries. */
  setConfig(config: ConfigZnode): void {
    this.#config = config;
    for (const worker of this.#serving) worker.sendConfig(config);
  }

  onBacklog(isFull: boolean): void {
    for (const { link } of this.#serving) link.send(PacketType.backlog, isFull ? 1 : 0, null);
  }

  /** A pause of this process does not count as silence of the workers. */
  onPause(ms: number): void {
    for (const worker of this.#workers) worker.heardMs += ms;
  }

  /** Asks workers which sessions are active, and replaces workers that do not answer. */
  tick(): void {
    const { hub: { turn: { nowMs } }, tree, tickMs, door, logger } = this.#options;
    const limitMs = Math.max(silentMsMin, silentTicksMax * tickMs);
    for (const worker of [...this.#workers]) {
      if (worker.phase === "hello" || worker.phase === "waiting") continue;
      if (nowMs - worker.heardMs > limitMs) {
        logger.error("Replacing a worker that does not answer", { worker: worker.index, silentMs: limitMs });
        worker.link.close("it does not answer");
        door.onSilent(worker.index);
      } else if (worker.phase === "serving") {
        worker.link.send(PacketType.ping, tree.lastProcessedZxid, null);
      }
    }
  }

  onApplied(zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    const told = this.#receivers;
    for (let index = 0; index < told.length; index++) {
      const worker = told[index];
      if (zxid <= worker.sentUpTo) continue;
      worker.link.sendEntry(PacketType.inform, zxid, bytes, start, end);
    }
  }

  onRefused(from: Forwarder, request: RefusedRequest): void {
    if (from instanceof WorkerLink) from.sendRefused(request);
  }

  #onPacket(worker: WorkerLink, packet: QuorumPacket): void {
    worker.heardMs = this.#options.hub.turn.nowMs;
    switch (worker.phase) {
      case "hello":
        return this.#onHello(worker, packet);
      case "ackEpoch":
        if (packet.type !== PacketType.ackEpoch) break;
        return this.#synchronize(worker, packet.zxid);
      case "syncing":
        if (packet.type !== PacketType.ack) break;
        return this.#startServing(worker);
      case "serving":
        return this.#onServingPacket(worker, packet);
      case "leaving":
        return;
    }
    worker.link.close(`it sent ${packetName(packet.type)} when another packet was expected`);
  }

  #onLinkClosed(worker: WorkerLink, reason: string): void {
    this.#workers.delete(worker);
    this.#receivers = this.#receivers.filter((one) => one !== worker);
    this.words.onClosed(worker);
    if (worker.phase === "serving" && this.#role !== null) {
      this.#options.logger.info("Worker disconnected", { worker: worker.index, reason });
    }
  }

  #onHello(worker: WorkerLink, packet: QuorumPacket): void {
    if (packet.type !== PacketType.observerInfo) {
      return worker.link.close(`its first packet is ${packetName(packet.type)}, not OBSERVERINFO`);
    }
    const { serverId, features = 0 } = decodeLearnerInfo(packet);
    worker.index = worker.link.peer = serverId;
    worker.holdsClients = (features & LearnerFeature.holdsClients) !== 0;
    worker.phase = "waiting";
    if (this.#role !== null) this.#sendEpoch(worker);
  }

  #sendEpoch(worker: WorkerLink): void {
    const { link } = worker;
    const role = this.#role!;
    const features = LeaderFeature.leases | (role.takesKeeperWrites ? LeaderFeature.keeperWrites : 0) |
      (role instanceof LearnerRole && role.followsApache34 ? LeaderFeature.followsApache34 : 0);
    const info = encodeLeaderInfo({ fieldBytesMax: link.fieldBytesMax, features });
    link.send(PacketType.leaderInfo, makeZxid(this.#epoch, 0), info);
    worker.phase = "ackEpoch";
  }

  get #epoch(): number {
    return epochOf(this.#options.tree.lastProcessedZxid);
  }

  /** Sends the txns that the worker lacks, or a snapshot. */
  #synchronize(worker: WorkerLink, workerZxid: Zxid): void {
    const { tree, database, hub, logger } = this.#options;
    const { link } = worker;
    const newLeaderZxid = makeZxid(this.#epoch, 0);
    const queue = new JuteWriter(4096);
    const state: SyncState = {
      learnerZxid: workerZxid,
      canTruncate: false,
      lastCommitted: tree.lastProcessedZxid,
      committedLog: database.committedLog,
      openCatchUpLog: (zxid) => worker.holdsClients ? database.openCatchUpLog(zxid, true) : null,
    };
    const plan = planSync(state, queue, hub.budget.diffBytesMax);
    worker.phase = "syncing";
    if (plan.how === "DIFF") {
      worker.sentUpTo = plan.queuedUpTo;
      link.send(PacketType.diff, plan.zxid, null);
      link.write((out) => out.raw(queue.view()));
      link.send(PacketType.newLeader, newLeaderZxid, null);
    } else {
      const cursor = new TreeSnapshotCursor(tree);
      worker.sentUpTo = cursor.zxid;
      link.send(PacketType.snap, cursor.zxid, null);
      link.sendTree(cursor, {
        onPiece: () => worker.heardMs = hub.turn.nowMs,
        onSent: () => link.send(PacketType.newLeader, newLeaderZxid, null),
      });
    }
    this.#receivers.push(worker);
    logger.debug("Synchronizing a worker", {
      worker: worker.index,
      how: plan.how,
      workerZxid: `0x${zxidToHex(workerZxid)}`,
      zxid: `0x${zxidToHex(worker.sentUpTo)}`,
    });
  }

  #startServing(worker: WorkerLink): void {
    worker.phase = "serving";
    worker.link.send(PacketType.upToDate, -1, null);
    if (this.#config !== null) worker.sendConfig(this.#config);
    if (this.#client !== null) worker.sendServe(this.#client);
    this.#options.logger.info("A worker serves", { worker: worker.index });
  }

  #onServingPacket(worker: WorkerLink, packet: QuorumPacket): void {
    switch (packet.type) {
      case PacketType.request:
        return onRequest(this.#options.hub, this.#role!, worker, packet);
      case PacketType.ping:
        return void onActiveSessions(packet, this.#options.hub);
      case PacketType.renew: {
        const sessions = onActiveSessions(packet, this.#options.hub);
        return this.#role!.renew(sessions, (ending) => sendRenewed(worker.link, ending));
      }
      case PacketType.revalidate:
        return onRevalidate(this.#role!, worker, packet);
      case PacketType.ack:
        // A worker acks only UPTODATE, and that ack needs no action.
        return;
      case WorkerPacketType.answer:
        return this.words.onAnswer(worker, packet.data());
      case WorkerPacketType.ask:
        return this.words.onAsk(worker, packet.data());
      default:
        worker.link.close(`it sent ${packetName(packet.type)}, which no worker sends`);
    }
  }
}
