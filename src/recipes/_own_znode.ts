/**
 * An ephemeral znode that belongs to one call of a recipe, such as a place in a lock's line.
 *
 * If the reply to its create is lost, the znode may exist or not. A second one would block the line. So the
 * name contains a UUID: the client looks for it after another write, and creates the znode again only if it
 * is missing. Each attempt has an object and a UUID of its own, so late replies to an earlier attempt cannot
 * disturb it.
 */
import type { Timer } from "../base/clock.ts";
import { ConnectionLossError, createZkError, NoNodeError } from "../client/errors.ts";
import type { DataInput, WatchEvent } from "../client/types.ts";
import type { Acl } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { childPath, nodeName } from "../protocol/path.ts";
import { sequenceNumbersLeft, sequenceRemedy } from "../protocol/sequence_counter.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { EndingNode, ParentMode, RecipeSession } from "./_session.ts";
import { isLostReply } from "./_session_lease.ts";

/** Name of a sequential znode, without its number. */
export interface NodeLabel {
  /** Text before the UUID. */
  readonly prefix: string;
  /** Text between the UUID and the number. */
  readonly suffix: string;
  /** True if the UUID is written with hyphens. */
  readonly hyphens: boolean;
}

/** Options of an {@linkcode OwnNode}. */
export interface OwnNodeOptions {
  /** The znode's full name; or, for a sequential znode, the text before and after its UUID. */
  readonly label: NodeLabel | string;
  /** True to append a sequence number to a full name. Other znodes may have the same prefix. */
  readonly sequential?: boolean;
  /** The znode's data. Default: empty, since null data would break other client libraries that read it. */
  readonly data?: DataInput | undefined;
  /** ACL of the znode, and of missing parents that are created for it. */
  readonly acl?: readonly Acl[] | undefined;
  /** The mode in which missing parents are created. Default: `container`. */
  readonly parentMode?: ParentMode;
}

const watchDelayMs = 50;

/** After this number of lost replies to one create, the request itself is the likely cause. */
const lossesBeforeWarning = 5;

export class OwnNode implements EndingNode, Disposable {
  readonly #session: RecipeSession;
  readonly #parent: string;
  readonly #options: OwnNodeOptions;
  /** The name without its number. */
  readonly #stem: string;
  readonly #isNumbered: boolean;
  #path: string | null = null;
  #czxid: Zxid = 0;
  #creating: Promise<unknown> = Promise.resolve();
  #removing: Promise<void> | null = null;
  #onGone: (() => void) | null = null;
  #watchTimer: Timer | null = null;
  #isWatched = false;
  #isKept = false;
  readonly #onOver = new Set<() => void>();
  /** True if the watch has reported that somebody else deleted the znode. */
  isGone = false;
  hadTurn = false;

  constructor(session: RecipeSession, parent: string, options: OwnNodeOptions) {
    this.#session = session;
    this.#parent = parent;
    this.#options = options;
    this.#isNumbered = typeof options.label !== "string" || options.sequential === true;
    this.#stem = typeof options.label === "string"
      ? options.label
      : formatNodeName(options.label, session.uuid());
  }

  /** The znode's path; "" before it is created. */
  get path(): string {
    return this.#path ?? "";
  }

  get name(): string {
    return nodeName(this.path);
  }

  /** The txn that created the znode. It serves as the fencing token. */
  get czxid(): Zxid {
    return this.#czxid;
  }

  /**
   * Creates the znode, and its parents if they are missing. Lists the parent's children at the same time, to
   * save a round trip.
   *
   * @param lists False if the caller needs no list, and may lack the permission for one.
   * @returns Names of the parent's children.
   * @throws {NodeExistsError} Somebody else has a znode of this name.
   * @throws {SystemError} The parent has no sequence numbers left.
   */
  create(lists = true): Promise<string[]> {
    const creating = this.#create(lists);
    this.#creating = creating.catch(() => {});
    return creating;
  }

  /**
   * Calls `onGone` when somebody else deletes the znode, or at once if that has happened. A later call
   * replaces `onGone`.
   *
   * Most locks are released before a watch would be of use. So the watch is set only after
   * {@linkcode watchDelayMs}, or when {@linkcode watchNow} is called.
   */
  watch(onGone: () => void): void {
    this.#onGone = onGone;
    this.#watchTimer?.cancel();
    if (this.isGone) this.#reportDeleted();
    else if (this.#isWatched) this.#checkLater();
    else this.#watchTimer = this.#session.clock.setTimer(watchDelayMs, this.watchNow);
  }

  readonly watchNow = (): void => {
    if (this.#isWatched || this.#onGone === null) return;
    this.#watchTimer?.cancel();
    this.#isWatched = true;
    void this.#watch();
  };

  onOver(callback: () => void): Disposable {
    this.#onOver.add(callback);
    return { [Symbol.dispose]: () => this.#onOver.delete(callback) };
  }

  /** The caller will delete the znode, so its deletion no longer counts as a lost lock. */
  unwatch(): void {
    this.#onGone = null;
    this.#watchTimer?.cancel();
  }

  /** The caller has deleted the znode. */
  wasRemoved(): void {
    this.#removing ??= Promise.resolve();
    this.#reportEnd();
  }

  /**
   * Deletes the znode, and tries again as long as the session lives. Never rejects. Resolves when the znode
   * is deleted, or when the server refuses.
   */
  remove(): Promise<void> {
    this.unwatch();
    this.#removing ??= this.#remove();
    this.#reportEnd();
    return this.#removing;
  }

  /** Keeps the znode beyond the `using` block that created it. Called once the attempt has succeeded. */
  keep(): this {
    this.#isKept = true;
    return this;
  }

  [Symbol.dispose](): void {
    if (!this.#isKept) void this.remove();
  }

  async #create(lists: boolean): Promise<string[]> {
    const { zk, clock, lease } = this.#session;
    const { data, acl, parentMode } = this.#options;
    for (let losses = 0;;) {
      const sentMs = clock.monotonicMs();
      const created = zk.create(childPath(this.#parent, this.#stem), data ?? "", {
        mode: "ephemeral",
        sequential: this.#isNumbered,
        acl,
      });
      const listed = lists ? zk.getChildren(this.#parent) : Promise.resolve({ children: [] });
      // Ignore a failure here: the list of children is needed only if the create succeeds.
      listed.catch(() => {});
      try {
        const { path, stat } = await created;
        lease.confirmed(sentMs);
        this.#exists(path, stat.czxid);
      } catch (error) {
        if (error instanceof NoNodeError) {
          await this.#session.makeParent(this.#parent, acl, parentMode);
        } else if (!isLostReply(error)) {
          throw error;
        } else if (!(error instanceof ConnectionLossError) || error.mayHaveHappened) {
          if (++losses === lossesBeforeWarning) this.#warnOfLosses();
          await this.#find();
        }
        if (this.#path === null) {
          if (this.#removing !== null) return [];
          continue;
        }
      }
      if (this.#isNumbered) this.#checkSequenceNumbersLeft();
      return await listed.then(({ children }) => children, () => this.#session.children(this.#parent));
    }
  }

  /**
   * Once the parent's counter is used up, Apache repeats 2147483647 and negative numbers. They give no order,
   * so fail as a Zoon server does.
   */
  #checkSequenceNumbersLeft(): void {
    const number = Number(this.name.slice(this.#stem.length));
    if (sequenceNumbersLeft(number) > 0) return;
    const reason = `it has no sequence numbers left: ${sequenceRemedy}`;
    throw createZkError(ErrorCode.systemError, { op: "create", path: this.#parent, reason });
  }

  #warnOfLosses(): void {
    this.#session.warn(
      `A create below ${this.#parent} has lost its connection ${lossesBeforeWarning} times in a row, and is ` +
        "sent again. ClickHouse Keeper closes the connection at requests that it lacks: recipes need its " +
        "feature flag create_with_stats, from 25.12 on",
    );
  }

  /** Looks for the znode after the reply to its create was lost. */
  async #find(): Promise<void> {
    const { zk } = this.#session;
    // A write comes after all that was proposed before it. After a mere `sync`, the lost create could still
    // be committed.
    await this.#session.retryUntilAnswered(() => this.#session.lease.confirm());
    const names = this.#isNumbered ? await this.#session.children(this.#parent) : [this.#stem];
    for (const name of names.filter((name) => name.startsWith(this.#stem))) {
      const path = childPath(this.#parent, name);
      const stat = await this.#session.retryUntilAnswered(() => zk.exists(path));
      if (stat?.ephemeralOwner !== zk.sessionId) continue;
      if (!this.#isNumbered || !this.#session.ownNodes.has(path)) return this.#exists(path, stat.czxid);
    }
  }

  #exists(path: string, czxid: Zxid): void {
    this.#path = path;
    this.#czxid = czxid;
    if (this.#removing === null) this.#session.ownNodes.set(path, this);
  }

  async #watch(): Promise<void> {
    const { zk } = this.#session;
    try {
      const stat = await this.#session.retryUntilAnswered(() =>
        zk.exists(this.path, { watch: this.#onEvent })
      );
      if (stat?.czxid !== this.#czxid) this.#reportDeleted();
    } catch (error) {
      // If the session has ended, the session lease notifies the lock's holder.
      if (!this.#session.isRefusal(error)) return;
    }
    this.#checkLater();
  }

  #checkLater(): void {
    this.#watchTimer?.cancel();
    if (this.#onGone !== null) this.#watchTimer = this.#session.scheduleCheck(() => void this.#watch());
  }

  readonly #onEvent = ({ type }: WatchEvent): void => {
    if (type === "NodeDeleted") this.#reportDeleted();
    else if (type === "NodeDataChanged" && this.#onGone !== null) void this.#watch();
  };

  #reportDeleted(): void {
    this.isGone = true;
    const onGone = this.#onGone;
    this.unwatch();
    onGone?.();
    this.#reportEnd();
  }

  #reportEnd(): void {
    this.#session.ownNodes.delete(this.path);
    for (const callback of this.#onOver) callback();
    this.#onOver.clear();
  }

  async #remove(): Promise<void> {
    const session = this.#session;
    if (this.#path === null) await this.#creating;
    const path = this.#path;
    if (path === null || this.isGone) return;
    if (!this.#isNumbered) {
      // Somebody else may have replaced the znode by one of the same name.
      const isOwn = await session.retryUntilAnswered(() => session.zk.exists(path))
        .then((stat) => stat?.czxid === this.#czxid, (error) => session.isRefusal(error));
      if (!isOwn) return;
    }
    await session.remove(path);
  }
}

/** @returns A znode's name without its sequence number. */
export function formatNodeName({ prefix, suffix, hyphens }: NodeLabel, uuid: string): string {
  return `${prefix}${hyphens ? uuid : uuid.replaceAll("-", "")}${suffix}`;
}
