/**
 * Sets and removes the ACLs that znodes have only during an apply, and knows at each moment which znodes may
 * have one. A znode is recorded before its request is sent, and forgotten only after a reply.
 */
import {
  type Acl,
  BadVersionError,
  ConnectionLossError,
  NoAuthError,
  NoNodeError,
  type ZooKeeper,
} from "../../../../mod.ts";
import { isOutcomeUnknown } from "../../kit/error_text.ts";
import type { LimitedParents } from "./limited_parents.ts";
import { type AclChange, type Change, findWrittenAcl } from "./plan.ts";
import { forEachPipelined, walkRequestsMax } from "../subtree.ts";

/** How long the replacement of a temporary ACL waits for the next connection, in ms. */
const reconnectMs = 5_000;

/** The znodes that may have neither their old ACL nor the new one. */
export interface LeftAcls {
  /**
   * Znodes accessible only to this client, and to clients that may read under both the old and the new ACL.
   */
  readonly locked: readonly string[];
  /** Znodes with the new ACL, plus extra entries for the client of the apply. */
  readonly extended: readonly string[];
}

export class TemporaryAcls {
  readonly #client: ZooKeeper;
  readonly #parents: LimitedParents;
  readonly #abandon: AbortSignal;
  /** The interim ACLs of the current batch. */
  readonly #interim = new Map<AclChange, readonly Acl[]>();
  /** Parents that keep entries for this client until the end, and the versions of those ACLs. */
  readonly #extended = new Map<Change, number>();
  readonly #final = new Set<Change>();

  /** @param abandon Once this signal aborts, no more requests are sent. */
  constructor(client: ZooKeeper, parents: LimitedParents, abandon: AbortSignal) {
    this.#client = client;
    this.#parents = parents;
    this.#abandon = abandon;
  }

  /** Sets the interim ACLs of a batch, up to the first failure or the signal. @throws {ZkError} */
  setInterim(batch: readonly Change[], signal: AbortSignal): Promise<void> {
    const changes = listAclChanges(batch).filter(({ isUnfinished }) => !isUnfinished);
    return this.#forEach(changes, (hasFailed) => hasFailed || signal.aborted, async (change) => {
      const { path, znode, oldAcl, aclVersion, hasNewData } = change;
      // The readers of the old data must not see the new data, nor the other way round.
      const acl =
        await (hasNewData
          ? this.#parents.makeInterimAcl(oldAcl, znode.acl)
          : this.#parents.addOwnEntries(znode.acl));
      if (signal.aborted) {
        return;
      }
      this.#interim.set(change, acl);
      await this.#client.setAcl(path, acl, aclVersion).catch((error: unknown) => {
        if (!isOutcomeUnknown(error)) {
          this.#interim.delete(change);
        }
        throw error;
      });
    });
  }

  /** Undoes the interim ACLs. Call it only if the batch's multi is certainly not committed. */
  async restoreOld(): Promise<void> {
    await this.#forEachInterim((change) => this.#replace(change.path, change.oldAcl, change.aclVersion + 1));
  }

  /**
   * Replaces the interim ACLs of a committed batch.
   *
   * @param newParents Those that the batch has created with entries for this client.
   * @throws {ZkError}
   */
  setFinal(batch: readonly Change[], newParents: readonly Change[]): Promise<void> {
    for (const change of newParents) this.#extended.set(change, 0);
    for (const change of listAclChanges(batch)) {
      if (change.isUnfinished) this.#extended.set(change, change.aclVersion);
    }
    return this.#forEachInterim(async (change) => {
      const { path, znode, isParent, hasNewData, aclVersion } = change;
      const interim = this.#interim.get(change);
      const acl = !isParent
        ? znode.acl
        : hasNewData
        ? await this.#parents.addOwnEntries(znode.acl)
        : interim!;
      if (acl !== interim) await this.#replace(path, acl, aclVersion + 1);
      if (acl === znode.acl) this.#final.add(change);
      else this.#extended.set(change, aclVersion + (acl === interim ? 1 : 2));
    });
  }

  /**
   * Removes the entries for this client, those of the topmost parent last. After a failure a later call can
   * then still list that parent, and knows that any subtree closed to it is complete.
   *
   * @throws {ZkError}
   */
  setFinalParentAcls(): Promise<void> {
    const parents = [...this.#extended].sort(([one], [other]) => other.path.length - one.path.length);
    return this.#forEach(parents, (hasFailed) => hasFailed, async ([change, version]) => {
      await this.#replace(change.path, findWrittenAcl(change), version).catch((error: unknown) => {
        if (isReplaced(error)) this.#extended.delete(change);
        throw error;
      });
      this.#extended.delete(change);
      this.#final.add(change);
    });
  }

  /** Removes this client's extra ACL entries, unless a second run needs them to finish the plan. */
  async removeUnneededEntries(committed: readonly Change[]): Promise<void> {
    const [parent] = this.#extended.keys();
    if (parent === undefined || this.#interim.size > 0) return;
    const written = committed.flatMap((change) =>
      change.action === "create" || change.action === "setAcl" ? change : []
    );
    if (await this.#parents.keepsAccess(parent.path, written)) await this.setFinalParentAcls();
  }

  /** True if the znode is known to have the ACL of this change. */
  isFinal(change: Change): boolean {
    return this.#final.has(change);
  }

  /** @param newParents Parents that an unanswered multi may have created with entries for this client. */
  listLeftoverAcls(newParents: readonly Change[]): LeftAcls {
    const interim = [...this.#interim.keys()];
    const extended = [
      ...this.#extended.keys(),
      ...interim.filter(({ hasNewData }) => !hasNewData),
      ...newParents,
    ];
    return {
      locked: interim.filter(({ hasNewData }) => hasNewData).map(({ path }) => path),
      extended: extended.map(({ path }) => path),
    };
  }

  /** One refusal must not leave the other znodes locked, so only a lost connection stops this. */
  #forEachInterim(replace: (change: AclChange) => Promise<void>): Promise<void> {
    const stops = (hasFailed: boolean) => hasFailed && this.#client.state !== "connected";
    return this.#forEach([...this.#interim.keys()], stops, async (change) => {
      await replace(change).catch((error: unknown) => {
        if (isReplaced(error)) this.#interim.delete(change);
        throw error;
      });
      this.#interim.delete(change);
    });
  }

  /** Like {@link forEachPipelined}, but waits for all requests in flight before it throws. */
  async #forEach<T>(
    items: readonly T[],
    stops: (hasFailed: boolean) => boolean,
    work: (item: T) => Promise<void>,
  ): Promise<void> {
    const errors: unknown[] = [];
    await forEachPipelined(items, walkRequestsMax, this.#abandon, async (item) => {
      if (!stops(errors.length > 0)) await work(item).catch((error: unknown) => void errors.push(error));
    });
    if (errors.length > 0) throw errors[0];
  }

  /** Replaces a temporary ACL. The version check makes it safe to retry after a reconnect. */
  async #replace(path: string, acl: readonly Acl[], version: number): Promise<void> {
    const client = this.#client;
    try {
      await client.setAcl(path, acl, version);
    } catch (error) {
      if (!(error instanceof ConnectionLossError)) throw error;
      const isBack = await client.connected(reconnectMs).then(() => true, () => false);
      if (!isBack || this.#abandon.aborted) throw error;
      await client.setAcl(path, acl, version).catch((again: unknown) => {
        if (!error.mayHaveHappened || !isReplaced(again)) throw again;
      });
    }
  }
}

function listAclChanges(batch: readonly Change[]): AclChange[] {
  return batch.filter((change): change is AclChange => change.action === "setAcl");
}

/**
 * True if this error of a repeated `setAcl` means that the znode no longer has the temporary ACL. With that
 * ACL still in place, the request would have succeeded.
 */
function isReplaced(error: unknown): boolean {
  return error instanceof BadVersionError || error instanceof NoAuthError || error instanceof NoNodeError;
}
