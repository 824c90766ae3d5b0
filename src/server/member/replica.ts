import type { EnsembleStatus, ServerMode } from "../../admin/status_view.ts";
import { assert } from "../../base/assert.ts";
import type { Timer } from "../../base/clock.ts";
import type { DiskError } from "../../base/disk.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import type { LeaveCause } from "../../consensus/learner_protocol.ts";
import { untrustedZxid } from "../../consensus/vote.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { LeaderPeer } from "../../replication/leader/leader_peer.ts";
import { LearnerPeer, type LearnerPeerHost } from "../../replication/learner/learner_peer.ts";
import type { LearnerRole } from "../../replication/learner/learner_role.ts";
import { MembershipTracker } from "../../replication/membership_tracker.ts";
import type { Recovered } from "../../storage/database.ts";
import type { PeriodicTask } from "../periodic/periodic_tasks.ts";
import type { DesignatedLeader, Facts } from "./lifecycle_events.ts";
import { MemberNetwork } from "./member_network.ts";
import type { MemberPorts } from "./member_ports.ts";
import { ReadOnlyFallback } from "./read_only_fallback.ts";
import { Reconfiguration } from "./reconfiguration.ts";
import type { ServerCore } from "../server_core.ts";

export interface ReplicaOptions {
  readonly self: ServerId;
  readonly core: ServerCore;
  readonly ensemble: EnsembleConfig;
  /** Called when the server starts serving clients. */
  onServing(mode: ServerMode): void;
  /** The data directory cannot be read: the server must stop. */
  onFatal(error: Error): void;
}

export interface ScheduledEnd {
  readonly reason: string;
  next: DesignatedLeader | null;
}

/** What a member and a mirror have in common: a copy of the data that follows a leader. */
export abstract class Replica<Peer extends LeaderPeer | LearnerPeer = LeaderPeer | LearnerPeer>
  implements LearnerPeerHost {
  abstract readonly status: EnsembleStatus;
  /** Id of the current leader, which may be this server. */
  abstract readonly leaderId: ServerId;
  /** This server as leader; null if it does not lead. */
  abstract readonly leader: LeaderPeer | null;
  /** True while this server serves as an observer. */
  abstract readonly isObserving: boolean;
  /** True from the end of a role until the server looks for a leader, or joins one. */
  protected abstract readonly isLeaving: boolean;
  protected abstract readonly isStopped: boolean;
  /** The ports for other servers. A mirror has none. */
  abstract readonly ports: MemberPorts | null;
  abstract readonly periodicTasks: readonly PeriodicTask[];
  protected readonly options: ReplicaOptions;
  readonly core: ServerCore;
  readonly members: MembershipTracker;
  protected readonly network: MemberNetwork;
  protected readonly reconfiguration: Reconfiguration;
  protected readonly readOnly: ReadOnlyFallback;
  /**
   * This server as leader or learner: set from its first attempt to join until its tree has applied the log.
   */
  peer: Peer | null = null;
  /** True if this server asks each leader for a snapshot. Reset once a snapshot has replaced the tree. */
  wantsSnapshot = false;
  protected timer: Timer | null = null;
  /** Set from {@link scheduleEnd} until the end of the event-loop turn. */
  protected scheduledEnd: ScheduledEnd | null = null;

  /** @param zooCfg Absolute path of zoo.cfg, if membership changes are to be stored next to it. */
  constructor(options: ReplicaOptions, zooCfg?: string) {
    const { self, core, ensemble } = this.options = options;
    this.core = core;
    const members = this.members = new MembershipTracker({
      self,
      config: ensemble,
      zooCfg,
      writeAtStart: (work) => core.writeAtStart(work),
      logger: core.world.logger,
      write: (work, holdsLog, done) => core.database.writeOtherFiles(work, holdsLog, done),
      onRefused: () => this.reconfiguration.onRefused(),
    });
    this.network = new MemberNetwork(core.world, ensemble, () => members.hosts);
    this.reconfiguration = new Reconfiguration(
      { ...options, members, network: this.network.withoutLogins },
      this,
    );
    this.readOnly = new ReadOnlyFallback(core);
    core.pauses.onPause(({ ms }) => this.peer?.onPause(ms));
  }

  /** Begins to look for a leader. */
  abstract start(): void;
  abstract onUpToDate(role: LearnerRole, epoch: number): void;
  abstract onDiskFailed(wasSnapshot?: boolean): void;
  abstract isLinked(server: ServerId): boolean;
  /** The log has finished some work. Called from inside the log's own code. */
  abstract onLogProgress(): void;
  /** Ends the role, as requested by {@link scheduleEnd}. */
  protected abstract onEnd(end: ScheduledEnd): void;

  onTurnEnd(): void {}

  /** This server as follower or observer; null if it is neither. */
  get learner(): LearnerPeer | null {
    return this.peer instanceof LearnerPeer ? this.peer : null;
  }

  get isDiskQueueFull(): boolean {
    return this.core.database.log.waitingBytes > this.core.budget.logQueueBytesMax;
  }

  /**
   * True if this server has no role, and its tree has txns that it did not log as an observer
   * (`syncEnabled=false`). It must not log again before it has a snapshot, or its log would have a gap.
   */
  get hasUnloggedTxns(): boolean {
    const { tree, database: { log } } = this.core;
    return !this.options.ensemble.observerSync && this.peer === null && tree.lastProcessedZxid > log.lastZxid;
  }

  /** True in the broadcast phase. */
  get isServing(): boolean {
    return this.peer !== null && this.peer.role !== null;
  }

  /** Loads the data. @throws {RecoveryError | CorruptLogError | DiskError} */
  load(): Recovered {
    // Put /zookeeper/config into the first snapshot: an Apache server shows the value from its snapshot.
    return this.core.load(() => this.reconfiguration.writeConfigZnode());
  }

  /** Calls `done` when the server may stop. */
  finishWrites(done: () => void): void {
    done();
  }

  /** Stops looking, leading and following. {@link isStopped} must already be true. */
  stop(reason: string): void {
    const { peer } = this;
    this.peer = null;
    this.timer?.cancel();
    this.readOnly.cancel();
    peer?.close(reason);
  }

  /** Passes the new membership to the tree and, on a member, to the election, the leader and the ports. */
  onMembershipChanged(): void {
    this.reconfiguration.writeConfigZnode();
  }

  onDurable(lastZxid: Zxid): void {
    this.core.hub.onDurable(lastZxid);
    this.onLogProgress();
  }

  /** The disk refused txn `firstZxid` and all later ones. */
  onRefused(firstZxid: Zxid, error: DiskError): void {
    const { peer, core: { hub } } = this;
    this.onDiskFailed();
    hub.held.closeAll("the disk does not take writes");
    if (peer !== null && this.isLeaving) peer.role?.onRefused(firstZxid, error);
    else hub.onRefused(firstZxid, error);
    this.scheduleEnd(`the disk does not take writes (${error.code})`);
    this.onLogProgress();
  }

  onFatal(error: Error): void {
    this.options.onFatal(error);
  }

  onFollowingEnded(reason: string, cause?: LeaveCause): void {
    this.wantsSnapshot ||= cause === "needs snapshot";
    this.scheduleEnd(reason);
  }

  /** Ends the role at the end of this event-loop turn, because the caller may still be using it. */
  scheduleEnd(reason: string, next?: DesignatedLeader): void {
    if (this.isLeaving) return;
    const end = this.scheduledEnd ??= { reason, next: null };
    end.next = next ?? end.next;
    this.core.world.clock.endOfTurn(() => {
      if (this.scheduledEnd !== end || this.isStopped) return;
      this.scheduledEnd = null;
      this.onEnd(end);
    });
  }

  /** See {@link Facts.disk}. */
  get disk(): Facts["disk"] {
    const { log, isChanging, hasLostTxns } = this.core.database;
    if (log.hasFailed || isChanging || (log.isBusy && (hasLostTxns || this.learner?.needsDisk))) {
      return "replacing";
    }
    return log.isBusy ? "busy" : "idle";
  }

  /** Completes the end of a role: the tree gets exactly the txns of the log. */
  protected applyLog(): void {
    const { database } = this.core;
    assert(this.isLeaving, "uncommitted txns are applied only between two roles");
    try {
      this.peer?.finish();
      this.peer = null;
      if (!database.hasLostTxns) return;
      this.readOnly.end();
      database.reload();
      this.reconfiguration.onTreeLoaded();
    } catch (error) {
      this.onFatal(error as Error);
    }
  }

  /** The task that renews the Kerberos tickets for the other members, if this server needs any. */
  protected get ticketTasks(): PeriodicTask[] {
    const { network: { logins }, members, options: { self } } = this;
    if (logins?.needsTickets !== true) return [];
    const run = () => {
      const others = [...members.committed.servers, ...members.lastSeen.servers].filter(({ id }) =>
        id !== self
      );
      logins.renewTickets(others.flatMap(({ addresses }) => addresses.map(({ host }) => host)));
    };
    return [{ everyMs: timeouts.health.checkMs, run }];
  }

  /** The constructor options that leader and learner peers share. */
  protected get peerParts() {
    const { self, core, ensemble } = this.options;
    return {
      self,
      database: core.database,
      tickMs: core.config.tickMs,
      initLimitTicks: ensemble.initLimitTicks,
      syncLimitTicks: ensemble.syncLimitTicks,
      configVersion: this.members.committed.version,
      clock: core.world.clock,
      metrics: core.metrics,
      logger: core.world.logger,
      hub: core.hub,
      host: this,
      membership: this.reconfiguration,
      trace: core.world.trace,
    };
  }

  /** The constructor options that followers, observers and mirrors share. */
  protected get learnerParts() {
    const { core } = this;
    return {
      ...this.peerParts,
      network: this.network.withLogins,
      requestNumbers: core.requestNumbers,
      makePreparation: (zxid: Zxid) => core.makePreparation(zxid),
      wantsSnapshot: this.wantsSnapshot || core.tree.lastProcessedZxid === untrustedZxid,
    };
  }

  /** See `RunningServer.checkInvariants`. */
  checkInvariants(): void {
    this.core.checkInvariants();
    this.peer?.checkInvariants();
  }
}
