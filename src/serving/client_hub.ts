import type { Access } from "../auth/access.ts";
import type { DiskError } from "../base/disk.ts";
import { limits } from "../base/limits.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import { ignoringEvents, type Socket, type SocketEvents } from "../base/network.ts";
import { timeouts } from "../base/timeouts.ts";
import { ChunkIntake } from "../jute/frame.ts";
import { JuteReader } from "../jute/reader.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import { KeeperZnodes } from "../pipeline/keeper_znodes.ts";
import type { MultiReadLimits, WriteOp } from "../pipeline/op.ts";
import { allowsTtlCreation } from "../pipeline/ttl_creation.ts";
import type { ConnectRequest } from "../protocol/connect.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { type Zxid, zxidToHex } from "../protocol/zxid.ts";
import type { DatabaseEffects } from "../storage/database.ts";
import type { DataTree } from "../tree/data_tree.ts";
import { WatchLimit } from "../watch/watch_limit.ts";
import type { WatchManager } from "../watch/watch_manager.ts";
import { Admission } from "./admission.ts";
import { Alarm } from "./alarm.ts";
import { AuditLog } from "./audit_log.ts";
import { WaitQueues } from "./back_pressure.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";
import { ClientMemory } from "./client_memory.ts";
import type { ClientRequest } from "./client_request.ts";
import { ClientSessions, needsGlobalSession } from "./client_sessions.ts";
import { Connection } from "./connection.ts";
import { ConnectionTable } from "./connection_table.ts";
import { EventFrames } from "./event_frames.ts";
import { EventLoopTurn } from "./event_loop_turn.ts";
import { FlowControl } from "./flow_control.ts";
import { HeldConnections, type HoldOrReason } from "./held_connections.ts";
import { LostClients } from "./lost_clients.ts";
import { OutBuffers } from "./out_buffers.ts";
import type { HubWorkers, Role } from "./role.ts";
import { SessionLeases } from "./session_leases.ts";
import { PendingConnectRequests } from "./pending_connect_requests.ts";
import { Traffic } from "./traffic.ts";
import { WordAnswers } from "./word_answers.ts";
import { WriteBodies } from "./write_bodies.ts";

/**
 * Clients wait for the end of an election for at most this part of a tick: 200 ms with the usual `tickTime`.
 */
const electionWaitTicks = 0.1;

/**
 * The watches of a disconnected client are removed in batches of this size, with this pause between them.
 * Removing 100,000 at once would take 57 ms.
 */
const sweptAtOnce = 2000;
const sweepPauseMs = 2;

/**
 * Connects the clients of a server with its role. The role (leader, follower, …) decides what becomes of a
 * write; reads are answered from the tree. Without a role the server serves no clients.
 *
 * {@link turn} puts the output of an event-loop turn together, {@link queues} has the clients that wait,
 * {@link admission} refuses what is over a limit, {@link clients} has the sessions, {@link leases} says who
 * may get replies, {@link held} keeps clients through an election, {@link words} answers four-letter words.
 * docs/internals/request-path.md draws the way of a request.
 */
export class ClientHub implements DatabaseEffects {
  readonly tree: DataTree;
  readonly watches: WatchManager;
  readonly access: Access;
  readonly keeperZnodes: KeeperZnodes;
  readonly multiReadLimits: MultiReadLimits;
  readonly metrics: ServerMetrics;
  readonly budget: MemoryBudget;
  /** Largest frame from a client, in bytes (`jute.maxbuffer`). */
  readonly frameBytesMax: number;
  readonly fieldBytesMax: number;
  readonly apacheFieldBytesMax: number;
  readonly connections: ConnectionTable;
  readonly turn: EventLoopTurn;
  readonly flow: FlowControl;
  readonly queues: WaitQueues = new WaitQueues();
  readonly admission: Admission;
  readonly clients: ClientSessions;
  readonly held: HeldConnections;
  readonly leases: SessionLeases;
  readonly words: WordAnswers;
  readonly traffic: Traffic;
  /** Null without `audit.enable`. */
  readonly audit: AuditLog | null;
  readonly outBuffers: OutBuffers;
  readonly eventFrames: EventFrames = new EventFrames();
  readonly memory: ClientMemory;
  readonly watchLimit: WatchLimit;
  /** Shared reader for the frame that is being handled. */
  readonly frameReader: JuteReader = new JuteReader();
  readonly chunkIntake: ChunkIntake = new ChunkIntake();
  /** The other processes of this server (`--workers`). */
  workers: HubWorkers | undefined = undefined;
  /** Copies of pending writes. Null on a standalone server without `audit.enable`, which never needs them. */
  writeBodies: WriteBodies | null = null;
  readonly #options: ClientHubOptions;
  readonly #watchSweep: Alarm;
  readonly #lostClients: LostClients;
  readonly #pendingConnectRequests: PendingConnectRequests;
  #role: Role | null = null;
  #servesClients = true;

  constructor(options: ClientHubOptions) {
    this.#options = options;
    this.tree = options.tree;
    this.watches = options.watches;
    this.access = options.access;
    this.metrics = options.metrics;
    const { clock, config, budget } = options;
    this.budget = budget;
    this.outBuffers = new OutBuffers(budget.clientUses.replies.share / 16);
    this.frameBytesMax = config.limits.frameBytesMax;
    this.fieldBytesMax = config.limits.fieldBytesMax;
    this.apacheFieldBytesMax = config.limits.apacheFieldBytesMax;
    this.multiReadLimits = config.limits.multiRead;
    this.keeperZnodes = new KeeperZnodes({
      abilities: () => ({
        createsTtl: allowsTtlCreation(config.tree, this.tree),
        takesKeeperWrites: this.#role?.takesKeeperWrites === true,
        disabled: config.disabledKeeperFeatures,
      }),
      requestBytesMax: this.frameBytesMax,
      availabilityZone: config.availabilityZone,
      membership: () => this.tree.configData(),
    });
    this.turn = new EventLoopTurn(clock, () => this.#onTurnEnd());
    this.connections = new ConnectionTable(config.limits);
    this.memory = new ClientMemory(this);
    this.watchLimit = new WatchLimit({
      bytesMin: budget.watchShare,
      reserveBytes: budget.watchReserveBytes,
      bytesMax: () => this.memory.watchBytesMax,
    });
    this.admission = new Admission(options, this.connections, this.memory);
    this.clients = new ClientSessions(options, this.turn);
    this.held = new HeldConnections(options, this.clients);
    this.leases = new SessionLeases(options, this);
    this.audit = config.audit ? new AuditLog(options.logger, options.access) : null;
    this.flow = new FlowControl(options);
    this.words = new WordAnswers(this, clock);
    this.traffic = new Traffic(clock, this.turn, options.access);
    this.#lostClients = new LostClients(options);
    this.#watchSweep = new Alarm(clock, sweepPauseMs, () => {
      this.watches.sweep(sweptAtOnce);
      this.#sweepSoon();
    });
    this.#pendingConnectRequests = new PendingConnectRequests(clock, (connection, request) => {
      this.turn.begin();
      this.#connect(connection, request);
    });
  }

  get role(): Role | null {
    return this.#role;
  }

  /** True for a leader and a standalone server. */
  get leads(): boolean {
    return this.#role?.mode === "leader" || this.#role?.mode === "standalone";
  }

  /** The server has no leader and serves reads only. */
  get isReadOnly(): boolean {
    return this.#role?.mode === "read-only";
  }

  /** See `Role.asksForSync`. */
  get asksForSync(): boolean {
    return this.#role !== null && this.#role.asksForSync;
  }

  /** Begins to serve clients in a role. @param servesClients False on a leader with `leaderServes=no`. */
  startServing(role: Role, servesClients = true): void {
    this.#role = this.clients.role = role;
    this.#servesClients = servesClients;
    this.flow.bulk.onBacklog(false, this.queues.bulk.size > 0);
    if (this.audit !== null || role.mode !== "standalone") this.writeBodies ??= new WriteBodies();
    this.turn.readClock();
    this.clients.onServing(this.isReadOnly);
    this.leases.onServing(role);
    if (servesClients && !this.isReadOnly) this.held.onServing(role);
    else this.held.closeAll("the new role cannot serve these clients");
    if (servesClients) this.workers?.onServing(role);
    this.#pendingConnectRequests.end();
    this.#options.onRole?.(role.mode);
  }

  /**
   * The role has ended, or an attempt to get one. Clients are disconnected or held; their sessions live on.
   *
   * @param held When the role's leader, or its quorum, was last heard; or why its clients cannot be held.
   */
  becomeIdle(held: HoldOrReason = { reason: "the server has left its role" }): void {
    this.turn.send();
    if (this.#role !== null) {
      this.#pendingConnectRequests.begin(this.#options.config.tickMs * electionWaitTicks);
      this.held.hold(this.connections.all(), held);
      this.#options.onRole?.(null);
    }
    this.#role = null;
    this.clients.onRoleEnded();
    this.workers?.onIdle("heardMs" in held ? held.heardMs : null);
    for (const connection of [...this.connections.all()]) {
      if (!connection.isSessionless && !connection.isHeld) connection.close();
    }
  }

  /** A client has connected. */
  accept(socket: Socket): SocketEvents {
    this.turn.begin();
    if (this.admission.refuseIfUnacceptable(socket)) return ignoringEvents;
    socket.limitSendQueue?.(limits.socketUnsentBytesMax);
    if (this.connections.size >= this.budget.wideSocketsMax) {
      socket.limitReceiveQueue?.(limits.smallRequestBytesMax);
    }
    const connection = new Connection(this, socket);
    this.connections.add(connection);
    return connection;
  }

  /** Handles a process pause. Unlike in Apache, no session expires: the pings are still in the sockets. */
  onPause(ms: number): void {
    this.workers?.onPause(ms);
    if (ms <= timeouts.health.longPauseMs) return;
    this.#options.logger.warn("The process was paused; the pause will not cause sessions to expire", {
      ms: Math.round(ms),
    });
    this.turn.readClock();
    this.clients.touchAll();
    this.memory.onPause(this.turn.nowMs);
  }

  /** Ends expired sessions, stalled clients, and connections without a session. To be called each tick. */
  tick(): void {
    this.turn.begin();
    const { nowMs } = this.turn;
    for (const connection of this.connections.all()) connection.onTick(nowMs);
    this.memory.closeStalled(nowMs);
    this.#role?.tick?.();
    this.workers?.tick();
    if (this.#role !== null) this.clients.expireLocalSessions();
    const { sessionlessConnectionMs } = this.#options.config.limits;
    for (const connection of this.connections.sessionless) {
      if (!connection.isSessionless || nowMs - connection.openedMs < sessionlessConnectionMs) continue;
      this.metrics.sessionlessConnectionsExpired.add(1);
      connection.close();
    }
  }

  /** Proposes a write that comes from the server, not a client. @returns False if it cannot do so now. */
  submitInternalWrite(op: WriteOp, body: JuteReader): boolean {
    this.turn.begin();
    return this.#role?.submitInternalWrite?.(op, body) === true;
  }

  /** Refuses new clients and disconnects the others. Their sessions live on. */
  stop(): void {
    this.admission.isStopping = true;
    this.held.closeAll("the server is stopping");
    this.clients.stop();
    this.leases.stop();
    this.traffic.stop();
    this.turn.soon.cancel();
    this.#watchSweep.cancel();
    this.#onTurnEnd();
    this.workers?.close();
    for (const connection of [...this.connections.all()]) {
      connection.flush();
      connection.end();
      connection.flush();
    }
    this.#pendingConnectRequests.end();
    this.#role = null;
    this.clients.onRoleEnded();
  }

  /** Opens or continues a session: calls `onSessionReady` or `onSessionInvalid`, or closes the connection. */
  onConnectRequest(connection: Connection, request: ConnectRequest): void {
    this.metrics.connectionRequests.add(1);
    if (!this.#pendingConnectRequests.add(connection, request)) this.#connect(connection, request);
  }

  #connect(connection: Connection, request: ConnectRequest): void {
    const role = this.#role;
    if (role === null) {
      this.metrics.connectionsClosedNotServing.add(1);
      this.#options.onClientRefused?.(request.lastZxidSeen);
    }
    // A read-only server may have old data: only clients that accept that are served
    // (ZooKeeperServer.processConnectRequest).
    if (role === null || !this.#servesClients || (this.isReadOnly && request.readOnly !== true)) {
      return connection.close();
    }
    if (request.lastZxidSeen > this.tree.lastProcessedZxid) {
      this.#options.logger.warn("Client disconnected: it has seen a newer state than this server has", {
        address: connection.socket.remoteAddress,
        clientZxid: `0x${zxidToHex(request.lastZxidSeen)}`,
        serverZxid: `0x${zxidToHex(this.tree.lastProcessedZxid)}`,
      });
      return connection.close();
    }
    if (!this.admission.admitsSession(connection, request.sessionId === 0n, this.clients.count)) {
      return connection.close();
    }
    this.clients.open(connection, request, role);
  }

  /**
   * Passes a write on to the role; `ConnectionRequests.onWriteDone` follows.
   *
   * @returns 0, or an error to answer at once; then nothing follows.
   * @throws {JuteError} If the body cannot be decoded.
   */
  submitWrite(connection: Connection, op: WriteOp, request: ClientRequest, body: JuteReader): ErrorCode {
    if (this.admission.isStopping || this.#role === null) return ErrorCode.connectionLoss;
    this.turn.continue();
    if (connection.session!.isLocal && !this.isReadOnly && needsGlobalSession(op, body)) {
      const error = this.clients.upgrade(connection, this.#role);
      if (error !== ErrorCode.ok) return error;
      this.leases.onSession(connection, this.turn.nowMs);
    }
    const error = this.#role.submit(connection, op, request, body);
    if (error === ErrorCode.throttledOp) this.metrics.throttledOps.add(1);
    return error;
  }

  /** Submits a client's `sync`. `Connection.onSyncDone` is called when it completes. */
  submitSync(connection: Connection, request: ClientRequest): void {
    this.turn.continue();
    this.#role?.sync(connection, request);
  }

  onDisconnected(connection: Connection): void {
    this.watches.removeAll(connection);
    this.#sweepSoon();
    this.connections.remove(connection);
    this.leases.onDisconnected(connection);
    this.clients.onDisconnected(connection);
    if (!this.admission.isStopping) this.#lostClients.onDisconnected(connection);
  }

  #sweepSoon(): void {
    if (this.watches.needsSweep && !this.admission.isStopping) this.#watchSweep.set();
  }

  /**
   * True if the role must stop applying txns, so that reads are served. It continues in its `onTurnEnd`.
   *
   * @param sinceMs When the first of these txns was applied.
   */
  mustStopApplying(sinceMs: number): boolean {
    // Without a role, onTurnEnd() would not be called to resume applying.
    if (this.#role === null) return false;
    this.turn.begin();
    return this.flow.isSliceOver(this.turn.nowMs - sinceMs);
  }

  /** A follower has fallen too far behind, or has caught up; see `BulkWrites`. */
  onBacklog(isFull: boolean): void {
    this.flow.bulk.onBacklog(isFull, this.queues.bulk.size > 0);
    this.workers?.onBacklog(isFull);
  }

  onDurable(lastZxid: Zxid): void {
    this.turn.readClock();
    this.#role?.onDurable(lastZxid);
    this.turn.send();
    this.#serveQueues();
  }

  onRefused(firstZxid: Zxid, error: DiskError): void {
    this.turn.readClock();
    this.#role?.onRefused(firstZxid, error);
    this.turn.send();
    this.#serveQueues();
  }

  onFatal(error: DiskError): void {
    this.metrics.unrecoverableErrors.add(1);
    this.#options.onFatal(error);
  }

  #onTurnEnd(): void {
    this.#role?.onTurnEnd();
    this.turn.send();
    this.#options.flushLog();
    this.turn.send();
    this.#serveQueues();
    this.flow.endTurn();
    this.memory.enforce();
  }

  #serveQueues(): void {
    if (this.queues.serve(this.flow, this.memory)) this.turn.begin();
  }
}
