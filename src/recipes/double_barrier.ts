import { ifExists } from "../client/errors.ts";
import { describeValue } from "../client/arguments.ts";
import type { WatchListener } from "../client/types.ts";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { childPath } from "../protocol/path.ts";
import { Deadline, type WaitOptions } from "./_deadline.ts";
import { readWatched, waitUntilDeleted } from "./_next_event.ts";
import { OwnNode } from "./_own_znode.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import { RecipeSession } from "./_session.ts";
import { trackAttempts } from "./_write_attempts.ts";
import { throwIfProblem } from "./_arguments.ts";

/** One round of a {@linkcode DoubleBarrier}, which this member has entered. */
export interface Round extends AsyncDisposable {
  /**
   * Leaves, and waits until all members have left.
   * @throws {WaitTimeoutError} Others have not left in time.
   */
  leave(options?: WaitOptions): Promise<void>;
}

const readyName = "ready";

/**
 * Lets members begin together, as soon as there are enough of them, and end together. Compatible with
 * Curator's `DistributedDoubleBarrier` and kazoo's `DoubleBarrier`.
 *
 * @example
 * ```ts
 * const round = await new DoubleBarrier(zk, "/step/7", 5).enter();
 * await work();
 * await round.leave();
 * ```
 */
export class DoubleBarrier extends Recipe {
  readonly memberCount: number;

  constructor(zk: ZooKeeper, path: string, memberCount: number, options: AclOption = {}) {
    super("barrier", { source: zk, path, options });
    const isCount = Number.isInteger(memberCount) && memberCount > 0;
    throwIfProblem(
      "barrier",
      path,
      isCount ? null : `a round must have at least 1 member, not ${describeValue(memberCount)}`,
    );
    this.memberCount = memberCount;
  }

  /**
   * Enters, and waits until all members have.
   * @throws {WaitTimeoutError} Some did not come in time. This member has left.
   */
  async enter(options: WaitOptions = {}): Promise<Round> {
    const session = RecipeSession.of(this.source);
    using deadline = new Deadline(session.clock, options, "double barrier", this.path);
    for (;;) {
      await this.#waitForPreviousRound(session, deadline);
      using node = new OwnNode(session, this.path, { label: session.uuid(), acl: this.acl });
      const isCounted = await this.#waitUntilReady(session, deadline, node);
      if (isCounted) return new MemberRound(session, this.path, node.keep());
      // The round began without this member, so it waits for the next round.
      await deadline.race(node.remove());
    }
  }

  get #ready(): string {
    return childPath(this.path, readyName);
  }

  /**
   * Waits until the members of the last round have left and deleted their `ready`. Otherwise a new member
   * would find it, and enter without waiting for others.
   */
  async #waitForPreviousRound(session: RecipeSession, deadline: Deadline): Promise<void> {
    for (;;) {
      const names = await deadline.race(session.syncAndListChildren(this.path));
      if (!names.includes(readyName)) return;
      const [member] = listMembers(names);
      if (member === undefined) await deadline.race(session.remove(this.#ready));
      else await waitUntilDeleted(session, deadline, childPath(this.path, member));
    }
  }

  /**
   * Creates this member's znode and waits for `ready`. The watch on `ready` is set before that znode is
   * created. Otherwise this member could miss the round: the last one to come may create `ready`, leave, and
   * delete `ready` again.
   *
   * @returns True if the round that began counts this member.
   */
  async #waitUntilReady(session: RecipeSession, deadline: Deadline, node: OwnNode): Promise<boolean> {
    const read = async (watch: WatchListener) => ({ stat: await this.source.exists(this.#ready, { watch }) });
    for (;;) {
      using watched = await readWatched(session, deadline, { path: this.#ready, type: "data", read });
      const isCounted = node.path !== "";
      const { stat } = watched.value;
      if (stat !== null) return isCounted && stat.czxid > node.czxid;
      // Even if this member gives up, others may have seen its znode or `ready`, and begun the round.
      deadline.isWriting = !isCounted;
      const names = await deadline.race(isCounted ? session.children(this.path) : node.create());
      if (!names.includes(readyName) && listMembers(names).length >= this.memberCount) {
        deadline.isWriting = true;
        const track = trackAttempts();
        const created = session.retryUntilAnswered(() =>
          track(this.source.create(this.#ready, null, { acl: this.acl }))
        );
        await deadline.race(created.catch(ifExists));
      }
      deadline.isWriting = false;
      const { type } = await watched.next();
      if (type === "NodeCreated") return watched.lastZxidAtEvent >= node.czxid;
    }
  }
}

/**
 * Leaves as Curator and kazoo do: the member with the lowest name waits for the highest, and all others wait
 * for the lowest.
 */
class MemberRound implements Round {
  readonly #session: RecipeSession;
  readonly #path: string;
  readonly #node: OwnNode;

  constructor(session: RecipeSession, path: string, node: OwnNode) {
    this.#session = session;
    this.#path = path;
    this.#node = node;
  }

  async leave(options: WaitOptions = {}): Promise<void> {
    const session = this.#session;
    using deadline = new Deadline(session.clock, options, "double barrier", this.#path);
    // This member leaves in any case.
    deadline.isWriting = true;
    try {
      // Members of the next round may arrive before all members of this round have left. They do not count.
      const round = listMembers(await deadline.race(session.children(this.#path)));
      let names = round;
      while (names.length > 0) {
        const isLowest = names[0] === this.#node.name;
        if (isLowest && names.length === 1) {
          await deadline.race(session.remove(childPath(this.#path, readyName)));
          await deadline.race(this.#node.remove());
          return;
        }
        if (!isLowest) void this.#node.remove();
        const other = isLowest ? names[names.length - 1] : names[0];
        await waitUntilDeleted(session, deadline, childPath(this.#path, other));
        names = listMembers(await deadline.race(session.children(this.#path))).filter((name) =>
          round.includes(name)
        );
      }
    } finally {
      void this.#node.remove();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.leave();
  }
}

function listMembers(names: readonly string[]): string[] {
  return names.filter((name) => name !== readyName).sort();
}
