import { ifMissing } from "../client/errors.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import type { WaitOptions } from "./_deadline.ts";
import { waitUntilDeleted } from "./_next_event.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import { trackAttempts } from "./_write_attempts.ts";

/**
 * Clients wait at a barrier until somebody removes it. Compatible with Curator's `DistributedBarrier` and
 * kazoo's `Barrier`.
 *
 * @example
 * ```ts
 * const barrier = new Barrier(zk, "/migration");
 * await barrier.set();      // one program
 * await barrier.wait();     // all others
 * await barrier.remove();   // the first again: all go on
 * ```
 */
export class Barrier extends Recipe {
  constructor(zk: ZooKeeper, path: string, options: AclOption = {}) {
    super("barrier", { source: zk, path, options });
  }

  /**
   * Creates the barrier. It stays until {@linkcode remove} is called.
   * @returns False if it existed.
   * @throws {WaitTimeoutError}
   */
  set(options: WaitOptions = {}): Promise<boolean> {
    return this.within("barrier", options, async (session, deadline) => {
      deadline.isWriting = true;
      const track = trackAttempts();
      for (;;) {
        deadline.check();
        const outcome = await session.create(this.path, null, { acl: this.acl }, track);
        if (outcome !== "again") return outcome === "created";
      }
    });
  }

  /**
   * Removes the barrier, so that all who wait go on. Does nothing if there is none.
   * @throws {WaitTimeoutError}
   */
  remove(options: WaitOptions = {}): Promise<void> {
    return this.within("barrier", options, async (session, deadline) => {
      deadline.isWriting = true;
      const track = trackAttempts();
      await session.retryUntilAnswered(() => track(this.source.delete(this.path))).catch(ifMissing);
    });
  }

  /**
   * Waits until the barrier is removed. Returns at once if there is none.
   * @throws {WaitTimeoutError}
   */
  wait(options: WaitOptions = {}): Promise<void> {
    return this.within(
      "barrier",
      options,
      (session, deadline) => waitUntilDeleted(session, deadline, this.path),
    );
  }
}
