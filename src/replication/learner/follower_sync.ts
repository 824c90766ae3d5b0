/**
 * Brings the tree and the disk of a follower or observer to its leader's state, and acks that.
 *
 * The state says how the tree and the disk differ. The connection may end in any state, and the server's next
 * vote must then describe exactly the data on its disk:
 *
 * | state      | the tree and the disk                | next state | if the connection ends here |
 * | ---------- | ------------------------------------ | ---------- | --------------------------- |
 * | equal      | have the same txns                   | see below  | nothing to do               |
 * | logging    | DIFF: the log is ahead of the tree   | equal      | apply what the log has      |
 * | truncating | TRUNC: the disk loses txns first     | equal      | load the tree again         |
 * | receiving  | SNAP: only the tree is the leader's  | replacing  | load the tree again         |
 * | replacing  | SNAP: that tree is written to disk   | equal      | load the tree again         |
 * | serving    | are changed by the role              | none       | the role applies the log    |
 *
 * From "equal", the leader's packet leads to "logging", "truncating", "receiving" or "serving".
 */
import { assert } from "../../base/assert.ts";
import type { DiskError } from "../../base/disk.ts";
import type { LoggedEntry } from "../../consensus/committed_log.ts";
import type { LearnerSyncEffects, ToldData } from "../../consensus/learner_protocol.ts";
import { JuteWriter } from "../../jute/writer.ts";
import { PacketType } from "../../protocol/quorum_packet.ts";
import { counterOf, makeZxid, type Zxid, zxidToHex } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { StorageError, WorkDone } from "../../storage/disk_work.ts";
import type { EpochName } from "../../storage/recovery/epoch_files.ts";
import type { ReceivedSnapshot } from "../../storage/snapshots/received_snapshot.ts";
import { TreeSnapshotLoader } from "../../tree/tree_snapshot.ts";
import type { PeerOptions } from "../peer_options.ts";
import type { QuorumLink } from "../quorum_link.ts";
import { SnapshotReceiver } from "./snapshot_receiver.ts";
import { TxnDelivery } from "./txn_delivery.ts";

type State =
  | { readonly name: "equal" }
  | { readonly name: "truncating" }
  /** `file` is null if the leader sends all txns instead of a tree, and in a worker. */
  | { readonly name: "receiving"; readonly file: ReceivedSnapshot | null }
  | { readonly name: "replacing" }
  | { readonly name: "logging"; readonly unapplied: readonly LoggedEntry[] }
  /** `zxidBefore` is the newest txn of the synchronization. */
  | { readonly name: "serving"; readonly zxidBefore: Zxid };

type SyncStateName = State["name"];

const nextStates: Readonly<Record<SyncStateName, readonly SyncStateName[]>> = {
  equal: ["truncating", "receiving", "logging", "serving"],
  truncating: ["equal"],
  receiving: ["replacing"],
  replacing: ["equal"],
  logging: ["equal"],
  serving: [],
};

export interface FollowerSyncOptions extends PeerOptions {
  readonly leader: ServerId;
  readonly isObserver: boolean;
  /** False for an observer that keeps no log (`syncEnabled=false`). */
  readonly isLogged: boolean;
  readonly membership: {
    /** The tree was replaced. No txn creates /zookeeper/config, so it has to be written again. */
    onTreeLoaded(): void;
  };
}

/** What a {@link FollowerSync} asks of its `LearnerPeer`. */
export interface FollowerSyncHost {
  /** Called only after the leader has sent a packet. */
  getLink(): QuorumLink;
  hasEnded(): boolean;
  /**
   * Resets the leader's silence timeout, while a snapshot is arriving or this server is busy with its disk.
   */
  onProgress(): void;
  /** Called when the leader's snapshot has been received completely. */
  onSnapshot(): void;
  /**
   * Called when a step fails. Must close the connection at once, since the next packet would depend on that
   * step.
   */
  onError(error: StorageError): void;
}

interface WaitingStep {
  run(): void;
  readonly sinceMs: number;
}

export class FollowerSync implements LearnerSyncEffects {
  readonly #options: FollowerSyncOptions;
  readonly #host: FollowerSyncHost;
  /** Applies the txns of the synchronization, and answers any held clients that are waiting for them. */
  readonly #delivery: TxnDelivery;
  #state: State = { name: "equal" };
  /**
   * The steps that are waiting for the disk, oldest first; "without disk" after {@link stopWaitingForDisk}.
   */
  #waiting: Set<WaitingStep> | "without disk" = new Set();
  /** When this server acked the leader's epoch, in monotonic ms. */
  #beganMs = 0;

  constructor(options: FollowerSyncOptions, host: FollowerSyncHost) {
    this.#options = options;
    this.#host = host;
    this.#delivery = new TxnDelivery(options.hub, null);
  }

  get state(): SyncStateName {
    return this.#state.name;
  }

  /** True from a SNAP until the leader's tree is durable on this server. */
  get takesSnapshot(): boolean {
    return this.#state.name === "receiving" || this.#state.name === "replacing";
  }

  /**
   * How long an ack of the epoch or of NEWLEADER has been waiting for the disk, in ms; 0 if no ack is
   * waiting.
   */
  get ackWaitMs(): number {
    if (this.#waiting === "without disk") return 0;
    const [oldest] = this.#waiting;
    return oldest === undefined ? 0 : this.#options.clock.monotonicMs() - oldest.sinceMs;
  }

  #enter(state: State): void {
    const { name } = this.#state;
    assert(nextStates[name].includes(state.name), `a follower's "${state.name}" may follow "${name}"`);
    this.#state = state;
  }

  /**
   * Watches the log's pending writes: the protocol starts from the previous role's epochs and txns, which may
   * not be durable yet.
   */
  start(): void {
    const { log } = this.#options.database;
    if (log.isBusy) log.add({ onEnd: (error) => this.#onWritten(error) });
  }

  /** See `LearnerPeer.joinWithoutDisk`. */
  stopWaitingForDisk(): void {
    const steps = this.#waiting;
    if (steps === "without disk") return;
    this.#waiting = "without disk";
    for (const step of steps) this.#runStep(step);
  }

  /** The leader has sent UPTODATE. From now on the learner's role changes the tree and the log. */
  beginServing(epoch: number, committedZxid: Zxid): void {
    const { database: { tree }, isObserver, metrics, clock } = this.#options;
    this.#applyLogged();
    tree.digestAudit.expectCompleteAt(Math.max(committedZxid, tree.lastProcessedZxid));
    const syncTime = isObserver ? metrics.observerSyncTime : metrics.followerSyncTime;
    syncTime.record(clock.monotonicMs() - this.#beganMs);
    this.#enter({ name: "serving", zxidBefore: tree.lastProcessedZxid });
    // Clients of the leader may have seen the zxid with which its epoch begins. This server would refuse such
    // clients if its own zxid were lower.
    tree.lastProcessedZxid = Math.max(tree.lastProcessedZxid, makeZxid(epoch, 0));
  }

  /** Makes the tree equal to the log, after the connection has ended. */
  finish(role: { finish(): void } | null): void {
    const { database, membership } = this.#options;
    const state = this.#state;
    assert(!database.isChanging, "a TRUNC or SNAP is complete on disk before the tree is used");
    assert(
      (role !== null) === (state.name === "serving"),
      "the role exists if and only if the learner is serving",
    );
    if (this.takesSnapshot || state.name === "truncating") {
      database.reload();
      return membership.onTreeLoaded();
    }
    this.#applyLogged();
    role?.finish();
    // A zxid with counter 0 marks the beginning of an epoch, and is not a txn. The log does not contain that
    // zxid, and this server's vote must carry the newest zxid of its log.
    if (state.name === "serving" && counterOf(database.tree.lastProcessedZxid) === 0) {
      database.tree.lastProcessedZxid = state.zxidBefore;
    }
  }

  // Handling of epochs and acks.

  acceptEpoch(epoch: number): void {
    this.#saveEpoch("acceptedEpoch", epoch);
  }

  sendAckEpoch(zxid: Zxid, currentEpoch: number, hasData: boolean): void {
    const { clock, database, leader, trace } = this.#options;
    this.#afterDisk(() => {
      // An epoch of -1 tells the leader not to count this ack.
      const epoch = this.#waiting === "without disk" ? -1 : currentEpoch;
      const data = new JuteWriter(16);
      data.int(epoch);
      if (hasData) data.longNumber(database.log.loggedZxid);
      this.#beganMs = clock.monotonicMs();
      trace?.({ kind: "ackEpoch", peer: leader, zxid, epoch });
      this.#host.getLink().send(PacketType.ackEpoch, zxid, data.view());
    });
  }

  beginEpoch(epoch: number, { data }: ToldData): void {
    const { name } = this.#state;
    assert(name === "equal" || name === "logging", "the leader's txns are logged before its epoch is saved");
    if (data !== undefined) this.#options.database.adoptHistory(data);
    this.#saveEpoch("currentEpoch", epoch);
  }

  sendAck(zxid: Zxid): void {
    this.#afterDisk(() => this.#host.getLink().send(PacketType.ack, zxid, null));
  }

  #saveEpoch(name: EpochName, epoch: number): void {
    this.#options.database.saveEpochLater(name, epoch, (error) => this.#onWritten(error));
  }

  /**
   * Calls `run` once all earlier writes are durable. Exception: a Zoon leader never counts an observer's ack,
   * so an observer of a Zoon leader does not wait for the fsync. An Apache leader looks up the server's id in
   * its own configuration, and may count the ack as a voter's.
   */
  #afterDisk(run: () => void): void {
    const { isObserver, database: { log }, clock } = this.#options;
    const waiting = this.#waiting;
    const isUncounted = isObserver && this.#host.getLink().leaderInfo !== null;
    if (waiting === "without disk" || isUncounted || !log.isBusy) return run();
    const step = { run, sinceMs: clock.monotonicMs() };
    waiting.add(step);
    log.add({
      onEnd: (error) => {
        this.#onWritten(error);
        assert(error === null || this.#host.hasEnded(), "a failed write ends the role, so no ack follows it");
        if (this.#waiting === waiting && waiting.delete(step)) this.#runStep(step);
      },
    });
  }

  #runStep(step: WaitingStep): void {
    if (this.#host.hasEnded()) return;
    this.#host.onProgress();
    step.run();
  }

  #onWritten(error: DiskError | null): void {
    if (error !== null && !this.#host.hasEnded()) this.#host.onError(error);
  }

  // Synchronization by DIFF.

  logAndApply(entries: readonly LoggedEntry[]): void {
    const { database: { log }, isLogged } = this.#options;
    this.#enter({ name: "logging", unapplied: entries });
    if (isLogged) { for (const { bytes, start, end, zxid } of entries) log.append(bytes, start, end, zxid); }
    // Log first, then apply: if a full disk refuses the txns, the tree does not have to be reloaded.
    this.#afterDisk(() => this.#applyLogged());
  }

  #applyLogged(): void {
    const { database: { log, committedLog, snapshots }, isLogged } = this.#options;
    if (this.#state.name === "logging") {
      // A snapshot in progress would contain txns that may be truncated later, under an older zxid.
      if (this.#state.unapplied.length > 0) snapshots.postpone();
      for (const entry of this.#state.unapplied) {
        if (isLogged && entry.zxid > log.lastZxid) break;
        this.#apply(entry);
        committedLog.append(entry.zxid, entry.bytes, entry.start, entry.end);
      }
      this.#enter({ name: "equal" });
    }
    this.#host.onProgress();
  }

  #apply(entry: LoggedEntry): void {
    const { zxid, bytes, start, end } = entry;
    const { database: { tree }, trace } = this.#options;
    this.#delivery.apply(entry);
    trace?.({ kind: "apply", zxid, entry: bytes.subarray(start, end), digest: tree.digest });
  }

  // Synchronization by TRUNC and SNAP.

  truncate(zxid: Zxid, { data }: ToldData, then: (isCut: boolean) => void): void {
    const { hub, database, membership } = this.#options;
    this.#enter({ name: "truncating" });
    hub.held.closeAll("this server must truncate its log");
    this.#changeFiles<boolean>((done) => database.truncate(zxid, data, done), (isCut) => {
      if (isCut) membership.onTreeLoaded();
      then(isCut);
    });
  }

  startEmpty(): void {
    const { database: { tree }, membership, trace } = this.#options;
    this.#beginReceiving(null);
    tree.clear();
    tree.lastProcessedZxid = 0;
    trace?.({ kind: "load", zxid: 0, from: "leader", digest: tree.digest });
    membership.onTreeLoaded();
  }

  receiveSnapshot(zxid: Zxid): void {
    const { database: { tree }, membership, trace, logger, leader, hub } = this.#options;
    const file = this.#beginReceiving(zxid);
    trace?.({ kind: "sync", how: "SNAP", zxid, peer: leader });
    this.#host.getLink().expectTree(
      new SnapshotReceiver(
        new TreeSnapshotLoader(tree, hub.fieldBytesMax),
        (bytes, start, end) => {
          file?.push(bytes, start, end);
          this.#host.onProgress();
        },
        () => {
          tree.lastProcessedZxid = zxid;
          tree.digestAudit.onLeaderSnapshot();
          trace?.({ kind: "load", zxid, from: "leader", digest: tree.digest });
          logger.info("Received the leader's snapshot", { zxid: `0x${zxidToHex(zxid)}` });
          membership.onTreeLoaded();
          this.#host.onSnapshot();
        },
      ),
    );
  }

  /** @param zxid Zxid of the leader's tree; null if it sends none. @returns The file for that tree. */
  #beginReceiving(zxid: Zxid | null): ReceivedSnapshot | null {
    const { hub, database } = this.#options;
    hub.held.closeAll("this server needs all data from the leader");
    database.beginReceiving();
    const file = zxid === null ? null : database.receiveTree(zxid);
    this.#enter({ name: "receiving", file });
    return file;
  }

  applyUnlogged(entry: LoggedEntry): void {
    assert(this.#state.name === "receiving", "a txn is applied without being logged only during a SNAP");
    this.#apply(entry);
    this.#state.file?.addTxn(entry);
  }

  persistSnapshot(leader: ToldData, then: () => void): void {
    this.#enter({ name: "replacing" });
    this.#changeFiles((done) => this.#options.database.replaceWithLeaderTree(leader, done), then);
  }

  /**
   * Changes the files, and holds back the leader's packets until that is done. An error leaves the state
   * unchanged.
   */
  #changeFiles<Result = void>(
    change: (done: WorkDone<Result>) => void,
    then: (result: Result) => void,
  ): void {
    const link = this.#host.getLink();
    change((error, result) => {
      this.#host.onProgress();
      if (error === null) {
        this.#enter({ name: "equal" });
        then(result!);
      } else this.#host.onError(error);
      link.release();
    });
    if (this.#options.database.isChanging) link.hold();
  }
}
