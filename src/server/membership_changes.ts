import { diskErrorOf } from "../base/disk.ts";
import type { EnsembleConfig } from "../config/server_config.ts";
import type { ReconfigContext } from "../pipeline/preparation.ts";
import { makeZxid } from "../protocol/zxid.ts";
import { type Membership, membershipText, withVersion } from "../quorum/membership.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { MembershipKeeper } from "../replication/membership_keeper.ts";
import type { ServerCore } from "./server_core.ts";

/**
 * Applies changes of the membership. They come from the loaded data, from other servers as text, or from a reconfiguration.
 * They go to the files beside zoo.cfg, to `/zookeeper/config` in the tree, and to election, leader and ports.
 */
export class MembershipChanges {
  readonly #core: ServerCore;
  readonly #ensemble: EnsembleConfig;
  readonly #members: MembershipKeeper;
  readonly #onChanged: () => void;

  /** @param onChanged Tells election, leader and ports of a change. */
  constructor(
    core: ServerCore,
    ensemble: EnsembleConfig,
    members: MembershipKeeper,
    onChanged: () => void,
  ) {
    this.#core = core;
    this.#ensemble = ensemble;
    this.#members = members;
    this.#onChanged = onChanged;
  }

  /** Takes the membership from the loaded tree, which may be newer than the one in the files. */
  takeFromTree(self: ServerId): void {
    const text = this.#members.isChangeable ? this.#core.tree.configData() : "";
    const membership = text === "" ? null : this.#members.read(text, self);
    if (membership === null) return;
    const { dynamicFile, keptBeside } = this.#ensemble;
    const isSetByOperator = dynamicFile === undefined && keptBeside !== undefined;
    this.#write(() => this.#members.remember(membership, isSetByOperator));
  }

  /** Writes the membership to `/zookeeper/config`, without a txn. Needed after the tree was loaded. */
  showInTree(): void {
    const { tree, hub, world } = this.#core;
    const shown = this.#members.shown(hub.role !== null && !hub.isReadOnly);
    const { version } = shown;
    const text = membershipText(shown);
    const timeMs = world.clock.wallMs();
    tree.setConfigData(text, version, timeMs);
    hub.workers?.setConfig({ text, version, timeMs });
  }

  /** Another server sent its configuration during an election. @returns True if it is newer, and was taken over. */
  takeNewer(from: ServerId, text: string): boolean {
    if (!this.#members.isChangeable) return false;
    const membership = this.#members.read(text, from);
    if (membership === null || membership.version <= this.#members.committed.version) return false;
    this.#write(() => this.#members.commit(membership));
    this.showInTree();
    return true;
  }

  /** The leader sent its configuration with NEWLEADER. @throws {DiskError} Then NEWLEADER must not be acknowledged. */
  adopt(text: string, leader: ServerId): void {
    const membership = this.#members.read(text, leader);
    if (membership !== null) this.#members.adopt(membership);
    this.#onChanged();
  }

  /** UPTODATE commits the leader's configuration. */
  commitText(text: string, leader: ServerId): void {
    const membership = this.#members.read(text, leader);
    if (membership !== null) this.#write(() => this.#members.commit(membership));
    this.#onChanged();
  }

  /**
   * A new membership was proposed. Commits need its quorum from now on.
   *
   * @throws {DiskError} Then its txn must not be acknowledged.
   */
  propose(membership: Membership): void {
    this.#members.propose(membership);
    this.#onChanged();
  }

  /** Like {@link propose}, for the leader, which has already sent the proposal. @returns False if it cannot be written to disk. */
  proposeOwn(membership: Membership): boolean {
    const isDurable = this.#write(() => this.#members.propose(membership));
    this.#onChanged();
    return isDurable;
  }

  /** The proposed membership is committed. */
  commit(): void {
    this.#write(() => this.#members.commit(this.#members.lastSeen));
    this.#onChanged();
  }

  /** Gives the membership from zoo.cfg a version. The first leader of an ensemble that can be reconfigured does so. */
  setFirstVersion(epoch: number): void {
    if (!this.#members.isChangeable || this.#members.lastSeen.version !== 0) return;
    this.#members.propose(withVersion(this.#members.committed, makeZxid(epoch, 0)));
  }

  /** @returns What a leader needs to check a reconfiguration; null if reconfigurations are disabled. */
  contextFor(isSynced: (id: ServerId) => boolean): ReconfigContext | null {
    const members = this.#members;
    if (!members.isChangeable) return null;
    const { logger } = this.#core.world;
    return {
      get committed() {
        return members.committed;
      },
      get lastSeen() {
        return members.lastSeen;
      },
      standaloneEnabled: this.#ensemble.standaloneEnabled,
      multiAddress: this.#ensemble.multiAddress,
      isSynced,
      onRefused: ({ refused, reason }) => logger.warn("A reconfiguration was refused", { refused, reason }),
    };
  }

  /**
   * Writes files, and logs a disk error. A committed membership is valid even without its file, as the next start finds it in
   * the txn log.
   *
   * @returns False after a disk error.
   */
  #write(run: () => void): boolean {
    const error = diskErrorOf(run);
    if (error) {
      this.#core.world.logger.error("The new membership cannot be written to disk", { error: error.message });
    }
    return error === null;
  }
}
