import type { ZooKeeper } from "../client/zookeeper.ts";
import { describeValue } from "../client/arguments.ts";
import { makeBadArgumentsError } from "../client/errors.ts";
import { childPath } from "../protocol/path.ts";
import type { WaitOptions } from "./_deadline.ts";
import { checkHoldOptions, Holding } from "./_held_lock.ts";
import { acquireInLine, type Claim, getNodeLabel, type Line, LockDeadline } from "./_line.ts";
import { watchChildren } from "./_next_event.ts";
import { type NodeLabel, OwnNode } from "./_own_znode.ts";
import { RecipeSession } from "./_session.ts";
import { SelfDeadlockError } from "./errors.ts";
import { type CheckableLock, findEnclosingScopes, Lockable, type LockOptions, type Scope } from "./lock.ts";

const leaseLabel: NodeLabel = { prefix: "_c_", suffix: "-lease-", hyphens: true };

/**
 * A lock with up to `holdersMax` holders. Clients get it in the order in which they asked. All must use the
 * same `holdersMax`. Compatible with Curator's `InterProcessSemaphoreV2`, and with its
 * `InterProcessSemaphoreMutex` if `holdersMax` is 1.
 *
 * @example
 * ```ts
 * const semaphore = new Semaphore(zk, "/limits/reports", 3);
 * await semaphore.run(() => makeReport());
 * ```
 */
export class Semaphore extends Lockable {
  readonly holdersMax: number;

  constructor(zk: ZooKeeper, path: string, holdersMax: number, options: LockOptions = {}) {
    super(zk, path, options);
    this.holdersMax = holdersMax;
    if (Number.isInteger(holdersMax) && holdersMax > 0) return;
    const reason = `a semaphore must allow at least 1 holder, not ${describeValue(holdersMax)}`;
    throw makeBadArgumentsError("lock", path, reason);
  }

  protected override get claim(): Claim {
    return "shared";
  }

  protected override async take(options: WaitOptions, waits: boolean): Promise<CheckableLock | null> {
    const session = RecipeSession.of(this.zk);
    checkHoldOptions(session, this.path, this.options);
    const node = { label: getNodeLabel("curator", "lock"), acl: this.options.acl };
    const line: Line = { session, parent: childPath(this.path, "locks"), claim: "exclusive", node };
    using deadline = new LockDeadline(session, this.path, options);
    if (
      !waits && (await deadline.race(session.syncAndListChildren(this.#leases))).length >= this.holdersMax
    ) {
      return null;
    }
    // Only the first client in line waits for a free permit, so that a release wakes only one client.
    const turn = await acquireInLine(line, deadline, waits);
    if (turn === null) return null;
    try {
      return await this.#acquirePermit(session, deadline, waits);
    } finally {
      void turn.remove();
    }
  }

  /**
   * Each call takes a place of its own. A nested call would wait for itself only if the calls around it have
   * all places.
   */
  protected override joinOuter(): CheckableLock | null {
    const scopes: Scope[] = findEnclosingScopes(this.zk, this.path);
    if (scopes.length < this.holdersMax) return null;
    const reason = `called within ${scopes.length} run() calls that hold all permits of this semaphore`;
    throw new SelfDeadlockError("lock", this.path, reason);
  }

  /** A nested call shares no permit, so each call counts. */
  protected override scopesOf(lock: CheckableLock): Scope[] {
    return [{ zk: this.zk, path: this.path, claim: this.claim, lock }];
  }

  get #leases(): string {
    return childPath(this.path, "leases");
  }

  async #acquirePermit(
    session: RecipeSession,
    deadline: LockDeadline,
    waits: boolean,
  ): Promise<CheckableLock | null> {
    const { data, acl } = this.options;
    using _kept = session.lease.keep();
    for (;;) {
      using node = new OwnNode(session, this.#leases, { label: leaseLabel, data, acl });
      const present = await deadline.race(node.create());
      const names = waits ? await this.#waitForFreePermit(session, present, deadline) : present;
      await deadline.race(session.lease.ensureTimeLeft());
      if (names.length <= this.holdersMax && names.includes(node.name)) {
        return new Holding(session, node.keep(), this.options);
      }
      if (!waits) return null;
    }
  }

  /** Waits until a permit is free. @returns The znode names of the permits that are taken. */
  async #waitForFreePermit(
    session: RecipeSession,
    names: string[],
    deadline: LockDeadline,
  ): Promise<string[]> {
    while (names.length > this.holdersMax) {
      deadline.ahead = names.length - this.holdersMax;
      using watched = await watchChildren(session, deadline, this.#leases);
      names = watched.value.children;
      if (names.length > this.holdersMax) await watched.next();
    }
    return names;
  }
}
