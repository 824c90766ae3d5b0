import type { ZooKeeper } from "../client/zookeeper.ts";
import type { WaitOptions } from "./_deadline.ts";
import { checkHoldOptions, Holding } from "./_held_lock.ts";
import { acquireInLine, type Claim, getNodeLabel, type LineRole, LockDeadline } from "./_line.ts";
import { RecipeSession } from "./_session.ts";
import { type CheckableLock, Lockable, type LockOptions } from "./lock.ts";

/** A lock whose participants wait in one line below its path. */
export class LineLock extends Lockable {
  readonly #role: LineRole;

  constructor(zk: ZooKeeper, path: string, options: LockOptions, role: LineRole) {
    super(zk, path, options);
    this.#role = role;
  }

  protected override get claim(): Claim {
    return this.#role === "read" ? "shared" : "exclusive";
  }

  protected override async take(options: WaitOptions, waits: boolean): Promise<CheckableLock | null> {
    const session = RecipeSession.of(this.zk);
    checkHoldOptions(session, this.path, this.options);
    const { layout = "curator", data, acl } = this.options;
    const parentMode = layout === "kazoo" ? "persistent" : "container";
    const node = { label: getNodeLabel(layout, this.#role), data, acl, parentMode } as const;
    using deadline = new LockDeadline(session, this.path, options);
    const own = await acquireInLine({ session, parent: this.path, claim: this.claim, node }, deadline, waits);
    return own && new Holding(session, own, this.options);
  }
}

/**
 * A lock with one holder at a time. Clients get it in the order in which they asked. Compatible with
 * Curator's `InterProcessMutex` and go-zookeeper's `Lock`, and with kazoo's `Lock` if `layout` is `kazoo`.
 *
 * @example
 * ```ts
 * const mutex = new Mutex(zk, "/locks/report");
 * await mutex.run(async (lock) => {
 *   await fetch(url, { signal: lock.signal });
 * }, { timeoutMs: 10_000 });
 * ```
 */
export class Mutex extends LineLock {
  constructor(zk: ZooKeeper, path: string, options: LockOptions = {}) {
    super(zk, path, options, "lock");
  }
}
