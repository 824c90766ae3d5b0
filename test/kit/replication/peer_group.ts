/**
 * Servers that lead and follow each other in memory: databases, hubs, links and peers are real; the test
 * controls disks, network and time.
 */
import type { LeaveCause } from "../../../src/consensus/learner_protocol.ts";
import { silentLogger } from "../../../src/base/log.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import { encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import { type Quorum, type ServerId, votesInAny } from "../../../src/quorum/quorum.ts";
import { QuorumLink } from "../../../src/replication/quorum_link.ts";
import {
  type FollowerMembership,
  LearnerPeer,
  type LearnerPeerHost,
} from "../../../src/replication/learner/learner_peer.ts";
import type { LeaderRole } from "../../../src/replication/leader/leader_role.ts";
import { LeaderPeer } from "../../../src/replication/leader/leader_peer.ts";
import type {
  LeaderMembership,
  LeaderPeerHost,
} from "../../../src/replication/leader/leader_peer_options.ts";
import type { LearnerRole } from "../../../src/replication/learner/learner_role.ts";
import type { ServerEnvironment } from "../../../src/server/server.ts";
import { ServerCore } from "../../../src/server/server_core.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { MemoryDisk } from "../memory/memory_disk.ts";
import { load } from "../config/load_config.ts";
import { dirs } from "../storage/log_files.ts";
import { show } from "./zab.ts";
import { emptyDisk } from "../storage/databases.ts";
import { makeEnvironment } from "../memory/server_environment.ts";
import { World } from "../memory/world.ts";

const tickMs = 1000;
/** Names are no addresses in this network: each server has a port of its own. */
export const quorumPortOf = (id: ServerId) => 2880 + id;

/** A world with servers that lead and follow when the test tells them to. */
export class PeerGroup extends World {
  /** Lines of every server's zoo.cfg, besides those that all have. */
  readonly cfg: readonly string[];
  /** The newest counter of an epoch. */
  zxidCounterMax = 0xfffffffe;
  /** Who belongs to the membership. */
  memberIds: readonly ServerId[] = [1, 2, 3];
  readonly #servers: PeerServer[] = [];

  constructor(cfg: readonly string[] = []) {
    super();
    this.cfg = cfg;
  }

  /** The environment of a server on that disk: this network and clock, and its own random numbers. */
  environment(disk: MemoryDisk, seed: number): ServerEnvironment {
    disk.onLater ??= (run) => this.network.later(run);
    return makeEnvironment({ clock: this.clock, disk, network: this.network, seed });
  }

  /** A server with a disk of its own. */
  server(id: ServerId, disk: MemoryDisk = emptyDisk()): PeerServer {
    const server = new PeerServer(this, id, disk);
    this.#servers.push(server);
    return server;
  }

  /** Server 1 leads and server 2 follows it. Their epoch is 10, as the disks have accepted 9. */
  async leaderAndFollower(): Promise<{ leader: PeerServer; follower: PeerServer }> {
    const [leader, follower] = [this.server(1), this.server(2)];
    await leader.lead();
    follower.follow(1);
    await this.settle();
    return { leader, follower };
  }

  override async settle(): Promise<void> {
    await super.settle();
    for (const { core, peer } of this.#servers) {
      core.checkInvariants();
      peer?.checkInvariants();
    }
  }

  /** Lets time pass in quarters of a tick. After each, the servers check their deadlines. */
  override async pass(ms: number): Promise<void> {
    const endMs = this.clock.nowMs + ms;
    while (this.clock.nowMs < endMs) {
      this.clock.nowMs = Math.min(endMs, this.clock.nowMs + tickMs / 4);
      this.clock.fireDue();
      for (const server of this.#servers) server.onTimer();
      await this.settle();
    }
  }
}

/** One server. */
export class PeerServer implements LeaderPeerHost, LeaderMembership, LearnerPeerHost, FollowerMembership {
  readonly id: ServerId;
  readonly disk: MemoryDisk;
  readonly core: ServerCore;
  /** What its leader or follower part reported. */
  lines: string[] = [];
  /** Packets that it sent, by name and zxid. */
  sent: string[] = [];
  /** Events of its trace. */
  trace: TraceEvent[] = [];
  linked = false;
  takesLeaderForApache = false;
  peer: LeaderPeer | LearnerPeer | null = null;
  role: LeaderRole | LearnerRole | null = null;
  readonly #group: PeerGroup;

  constructor(group: PeerGroup, id: ServerId, disk: MemoryDisk) {
    this.#group = group;
    this.id = id;
    this.disk = disk;
    const members = [1, 2, 3].map((server) => `server.${server}=h${server}:${quorumPortOf(server)}:3888`);
    const lines = ["dataDir=/data", "initLimit=10", "syncLimit=5", "preAllocSize=64", ...members];
    const cfg = [...lines, ...group.cfg].join("\n");
    this.core = new ServerCore({
      config: load({ cfg, serverId: id }).config,
      world: {
        ...group.environment(disk, id),
        trace: (event) => this.#onTrace(event),
      },
      dirs,
      serverId: id,
      databaseUser: {
        onDurable: (zxid) => this.core.hub.onDurable(zxid),
        onRefused: (zxid, error) => this.core.hub.onRefused(zxid, error),
        onFatal: (error) => this.onFatal(error),
      },
      onFatal: (error) => this.onFatal(error),
    });
    this.core.load();
  }

  #onTrace(event: TraceEvent): void {
    this.trace.push(event);
    if (event.kind === "send") this.sent.push(`${event.packet} ${show(event.zxid)}`);
  }

  /** Its state: newest zxid and digest. */
  get state(): string {
    const { tree } = this.core;
    return `${show(tree.lastProcessedZxid)} ${tree.digest}`;
  }

  /** Its part has reported something new. */
  take(): string[] {
    return this.lines.splice(0);
  }

  takeSent(): string[] {
    return this.sent.splice(0);
  }

  /** Begins to lead, with these quorums. */
  async lead(quorums: readonly Quorum[] = [new Majority([1, 2, 3])]): Promise<LeaderPeer> {
    const { core } = this;
    core.hub.turn.begin();
    const leading = this.peer = new LeaderPeer({
      ...this.#shared(),
      quorums,
      localSessions: false,
      epochWaitMs: 1000,
      concurrentSnapshotSyncsMax: 10,
      concurrentDiffSyncsMax: 100,
      zxidCounterMax: this.#group.zxidCounterMax,
      isMember: (id) => this.#group.memberIds.includes(id),
      mayLead: (id) => votesInAny(quorums, id),
      makePreparation: (zxid) => core.makePreparation(zxid),
      onEpochAccepted: () => {},
    });
    await this.#group.network.listen(`h${this.id}`, quorumPortOf(this.id), (socket) => {
      const link = new QuorumLink(core.hub, socket, (event) => this.#onTrace(event));
      (this.peer as LeaderPeer).accept(link);
      return link;
    }).catch(() => {});
    leading.start();
    return leading;
  }

  /** Begins to follow that server. @param otherPorts Quorum ports that are tried before the right one. */
  follow(leader: ServerId, wantsSnapshot = false, otherPorts: readonly number[] = []): LearnerPeer {
    const { core } = this;
    core.hub.turn.begin();
    const following = this.peer = new LearnerPeer({
      ...this.#shared(),
      leader,
      isObserver: false,
      isLogged: true,
      wantsSnapshot,
      addresses: [...otherPorts, quorumPortOf(leader)].map((quorumPort) => ({
        host: `h${leader}`,
        quorumPort,
        electionPort: 3888,
      })),
      connectLimitTicks: 10,
      opensPortLate: this.takesLeaderForApache,
      redialMs: 100,
      network: this.#group.network,
      requestNumbers: core.requestNumbers,
      makePreparation: (zxid) => core.makePreparation(zxid),
    });
    following.start();
    return following;
  }

  #shared() {
    const { core } = this;
    return {
      self: this.id,
      database: core.database,
      tickMs,
      initLimitTicks: 10,
      syncLimitTicks: 5,
      configVersion: 0,
      clock: this.#group.clock,
      metrics: core.metrics,
      logger: silentLogger,
      hub: core.hub,
      host: this,
      membership: this,
      trace: (event: TraceEvent) => this.#onTrace(event),
    };
  }

  /** Ends leading or following, as the server does at the end of the event-loop turn. */
  leave(): void {
    this.core.hub.becomeIdle();
    this.peer!.close("the role has ended");
    this.core.database.log.flush();
    this.peer!.finish();
    this.peer = null;
    this.role = null;
  }

  onTimer(): void {
    if (this.peer === null || this.peer.deadlineMs > this.#group.clock.nowMs) return;
    this.core.hub.turn.begin();
    this.peer.onTimer(this.#group.clock.nowMs);
  }

  /** The leader writes something of its own. */
  write(path: string, bytes: Uint8Array = new Uint8Array(1)): void {
    const { hub } = this.core;
    const body = new JuteWriter();
    body.string(path);
    body.buffer(bytes);
    const exists = this.has(path);
    if (exists) body.int(-1);
    else {
      body.vector(openAcl, encodeAcl);
      body.int(0);
    }
    const op = findOp(exists ? OpCode.setData : OpCode.create) as WriteOp;
    const reader = new JuteReader(body.view());
    if (!hub.submitInternalWrite(op, reader)) throw new Error("nothing can be written now");
  }

  has(path: string): boolean {
    return this.core.tree.store.findPath(path) !== noZnode;
  }

  onEstablished(role: LeaderRole, epoch: number): void {
    this.lines.push(`established in epoch ${epoch}`);
    this.core.hub.clients.load();
    this.core.hub.startServing(this.role = role);
  }

  onUpToDate(role: LearnerRole, epoch: number): void {
    this.lines.push(`up to date in epoch ${epoch}`);
    this.core.hub.clients.clear();
    this.core.hub.startServing(this.role = role);
  }

  onLeadershipEnded(reason: string): void {
    this.lines.push(`over: ${reason}`);
  }

  onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.lines.push(`over: ${reason}${cause === "needs snapshot" ? "; a snapshot next time" : ""}`);
  }

  onDiskFailed(): void {
    this.lines.push("the disk failed");
  }

  configText(): string {
    return "the configuration";
  }

  onReconfigProposed(): void {}

  onReconfigCommitted(): ServerId {
    return this.id;
  }

  onTreeLoaded(): void {
    this.lines.push(`a tree is loaded at ${show(this.core.tree.lastProcessedZxid)}`);
  }

  onLeaderConfig(text: string): void {
    this.lines.push(`told "${text}"`);
  }

  onProposal(): void {}
  onActivate(): void {}

  isLinked(): boolean {
    return this.linked;
  }

  onFatal(error: Error): void {
    this.lines.push(`fatal: ${error.message}`);
  }
}
