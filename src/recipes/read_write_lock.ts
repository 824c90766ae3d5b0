import { makeBadArgumentsError } from "../client/errors.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { nodeName, parentPath } from "../protocol/path.ts";
import type { WaitOptions } from "./_deadline.ts";
import { Holding } from "./_held_lock.ts";
import { getNodeLabel, LockDeadline, parseWriterSequence } from "./_line.ts";
import { formatNodeName, OwnNode } from "./_own_znode.ts";
import { RecipeSession } from "./_session.ts";
import { NotHeldError } from "./errors.ts";
import type { Lock, Lockable, LockOptions } from "./lock.ts";
import { LineLock } from "./mutex.ts";
import { throwIfProblem } from "./_arguments.ts";
import { findStringProblem } from "../client/arguments.ts";

/**
 * A lock for many readers or one writer. Clients get it in the order in which they asked, so new readers wait
 * behind a waiting writer. Compatible with Curator's `InterProcessReadWriteLock`.
 *
 * @example
 * ```ts
 * const lock = new ReadWriteLock(zk, "/locks/catalogue");
 * const items = await lock.read.run(() => readAll());
 * ```
 */
export class ReadWriteLock {
  readonly path: string;
  /** The lock for readers, which share it. */
  readonly read: Lockable;
  /** The lock for writers. It has one holder at a time. */
  readonly write: Lockable;
  readonly #zk: ZooKeeper;
  readonly #options: LockOptions;

  constructor(zk: ZooKeeper, path: string, options: LockOptions = {}) {
    this.path = path;
    this.read = new LineLock(zk, path, options, "read");
    this.write = new LineLock(zk, path, options, "write");
    this.#zk = zk;
    this.#options = options;
  }

  /**
   * Turns a write lock into a read lock. No other writer gets the lock in between. Readers that are next in
   * line then get it, too.
   *
   * @param writeLock From `write.acquire()`. It is released, unless this fails.
   * @returns The read lock, with the same fencing token.
   * @throws {NotHeldError} The write lock is not held any more.
   * @throws {ConnectionLossError} No server answered within `timeoutMs`.
   */
  async downgrade(writeLock: Lock, options: WaitOptions = {}): Promise<Lock> {
    throwIfProblem(
      "lock",
      this.path,
      findStringProblem(writeLock?.path, "the path of the lock from write.acquire()"),
    );
    const writer = nodeName(writeLock.path);
    const number = parseWriterSequence(writer);
    if (number === null || parentPath(writeLock.path) !== this.path) {
      const reason = `${writeLock.path} is not a write lock of ${this.path}`;
      throw makeBadArgumentsError("lock", this.path, reason);
    }
    const lost = () => new NotHeldError(writeLock.path, "it was lost, so it cannot become a read lock");
    if (!writeLock.held) throw lost();
    const session = RecipeSession.of(this.#zk);
    const { layout = "curator", data, acl } = this.#options;
    // As in Curator, the reader reuses the writer's sequence number, and so keeps its place in line.
    const label = formatNodeName(getNodeLabel(layout, "read"), session.uuid()) + number;
    using deadline = new LockDeadline(session, this.path, options);
    using reader = new OwnNode(session, this.path, { label, data, acl });
    deadline.check();
    // If the writer's znode still exists once the reader's is created, no other client held the lock in
    // between.
    const names = await deadline.race(reader.create());
    if (!names.includes(writer)) throw lost();
    await deadline.race(session.lease.ensureTimeLeft());
    // Keep the write lock's token. Tokens must rise from holder to holder, and the new znode's could be
    // higher than those of clients that already wait.
    const readLock = new Holding(session, reader.keep(), this.#options, writeLock.token);
    void writeLock.release();
    return readLock;
  }
}
