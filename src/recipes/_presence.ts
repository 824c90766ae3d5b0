import { runOutsideLocks } from "../client/async_context.ts";
import {
  createZkError,
  ifMissing,
  MultiError,
  NoAuthError,
  NodeExistsError,
  NoNodeError,
  type ZkError,
} from "../client/errors.ts";
import { withoutStat } from "../client/internals.ts";
import type { DataInput, StateChange } from "../client/types.ts";
import type { Acl } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { childPath } from "../protocol/path.ts";
import type { Deadline } from "./_deadline.ts";
import type { RecipeEvent } from "./_events.ts";
import { OwnNode } from "./_own_znode.ts";
import type { RecipeSession } from "./_session.ts";
import { RecipeStatus } from "./_status.ts";
import { trackAttempts } from "./_write_attempts.ts";
import { LockLostError, type LossReason } from "./errors.ts";
import { hasNextSession, retryAcrossSessions, type SessionSource } from "./sessions.ts";

/** The kind of znode. A "sequential" znode is also ephemeral, and has a number after its name. */
export type PresenceMode = "ephemeral" | "sequential" | "persistent";

/** Options of a {@linkcode Presence}. */
export interface PresenceOptions {
  /** Name of the recipe in events. */
  readonly recipe: RecipeEvent["recipe"];
  readonly mode: PresenceMode;
  readonly data: DataInput;
  readonly acl: readonly Acl[] | undefined;
}

/** Time that a new client has to create its own znode after deleting this client's znode, in ms. */
const restoreMs = 500;

/**
 * A znode which shows that a member or a service is present. It is created again in each new session, and an
 * ephemeral one also if another client deletes it. If a server refuses that, it keeps trying.
 *
 * A new client takes the name over by replacing the znode. So a restarted program need not wait until its old
 * session expires.
 */
export class Presence {
  /** The znode's path, without a sequence number. */
  readonly path: string;
  readonly #source: SessionSource;
  readonly #parent: string;
  readonly #name: string;
  readonly #options: PresenceOptions;
  readonly #status: RecipeStatus;
  readonly #controller = new AbortController();
  #data: DataInput;
  /** The ephemeral znode; null for a persistent znode. */
  #node: OwnNode | null = null;
  /** Settles once no create is in progress. */
  #creating: Promise<unknown> = Promise.resolve();
  /** True once the znode was created for the first time. */
  #hasJoined = false;
  /** True if the application has read the `signal` property. */
  #isObserved = false;
  #leaving: Promise<void> | null = null;
  #stopListening: () => void = () => {};

  constructor(source: SessionSource, parent: string, name: string, options: PresenceOptions) {
    this.path = childPath(parent, name);
    this.#source = source;
    this.#parent = parent;
    this.#name = name;
    this.#options = options;
    this.#status = new RecipeStatus(source, options.recipe, this.path);
    this.#data = options.data;
  }

  /** Aborts when the session ends and no new one follows, or a newer znode has taken the name. */
  get signal(): AbortSignal {
    this.#isObserved = true;
    return this.#controller.signal;
  }

  /** Creates the znode. @throws {NodeExistsError} If this session has an ephemeral znode of this name. */
  async begin(deadline: Deadline): Promise<void> {
    deadline.isWriting = this.#options.mode === "persistent";
    try {
      await deadline.race(this.#join());
    } catch (error) {
      // A persistent znode of this name may belong to an earlier registration, and must stay.
      this.#end("deleted");
      void this.#node?.remove();
      throw error;
    }
  }

  /** Replaces the znode's data. @throws {LockLostError} If another client has taken the name. */
  async update(data: DataInput, deadline: Deadline): Promise<void> {
    if (this.#leaving !== null) return;
    const lost: LockLostError | undefined = this.#controller.signal.reason;
    if (lost?.why === "deleted") throw lost;
    const before = this.#data;
    this.#data = data;
    deadline.isWriting = true;
    const track = trackAttempts();
    try {
      await retryAcrossSessions(this.#source, async (session) => {
        await this.#creating;
        const path = this.#node?.path ?? this.path;
        // A missing znode gets the data when it is created again.
        if (path === "" || this.#node?.isGone === true) return;
        await session.retryUntilAnswered(() => track(session.zk.setData(path, data))).catch(ifMissing);
      });
    } catch (error) {
      // The next session must not create the znode with data that was refused.
      if (this.#data === data) this.#data = before;
      throw error;
    }
  }

  /** Deletes the znode. Never rejects. */
  leave(): Promise<void> {
    this.#end("deleted");
    return this.#leaving ??= this.#node?.remove() ?? this.#deletePersistent();
  }

  get #isOver(): boolean {
    return this.#controller.signal.aborted;
  }

  /** Creates the znode in the current session, and follows the state of that session. */
  #join(): Promise<void> {
    return retryAcrossSessions(this.#source, async (session) => {
      await this.#createUntilDone(session);
      // If the session has ended meanwhile, `connected()` throws the reason.
      if (session.isOver) await session.zk.connected();
      if (this.#isOver) return;
      this.#stopListening = session.zk.onState((change) => this.#onState(session, change));
      this.#hasJoined = true;
      this.#status.reportReady();
    });
  }

  #onState(session: RecipeSession, { state, reason }: StateChange): void {
    if (state !== "closed" && state !== "expired" && state !== "authFailed") return;
    this.#stopListening();
    if (reason !== null) this.#status.report("lost", reason);
    if (state === "closed") return this.#end("closed");
    if (hasNextSession(this.#source, session)) {
      return void this.#join().catch((error: ZkError) => this.#stop("expired", error));
    }
    const code = state === "expired" ? ErrorCode.sessionExpired : ErrorCode.authFailed;
    this.#stop(
      "expired",
      createZkError(code, { op: null, path: this.path, ...reason !== null && { reason } }),
    );
  }

  /**
   * Creates the znode, with retries. A refusal is thrown only on the first join: later there is no caller to
   * catch it.
   */
  async #createUntilDone(session: RecipeSession, create = () => this.#create(session)): Promise<void> {
    while (!this.#isOver) {
      try {
        const creating = create();
        this.#creating = creating.catch(() => {});
        return await creating;
      } catch (error) {
        if (!this.#hasJoined || this.#isOver) throw error;
        await this.#status.waitToRetry(session, error, "cannot create its znode, and will retry");
      }
    }
  }

  #create(session: RecipeSession): Promise<void> {
    return this.#options.mode === "persistent"
      ? this.#createPersistent(session)
      : this.#createEphemeral(session);
  }

  async #createEphemeral(session: RecipeSession): Promise<void> {
    const { zk } = session;
    const { mode, acl } = this.#options;
    while (!this.#isOver) {
      const options = { label: this.#name, sequential: mode === "sequential", data: this.#data, acl };
      const node = this.#node = new OwnNode(session, this.#parent, options);
      try {
        await node.create(false);
        if (this.#isOver) return void node.remove();
        node.watch(() => void this.#restore(session, node.path));
        return node.watchNow();
      } catch (error) {
        if (!(error instanceof NodeExistsError) || mode === "sequential") throw error;
        const stat = await session.retryUntilAnswered(() => zk.exists(this.path));
        if (stat?.ephemeralOwner === zk.sessionId && !this.#hasJoined) throw error;
        await session.retryUntilAnswered(() => zk.delete(this.path)).catch(ifMissing);
      }
    }
  }

  /**
   * The first create replaces any znode of the same name. Creates in later sessions keep an existing znode.
   */
  async #createPersistent(session: RecipeSession): Promise<void> {
    const { path } = this;
    const { acl } = this.#options;
    const track = trackAttempts();
    while (!this.#isOver) {
      const outcome = await session.create(path, this.#data, { acl }, track);
      if (outcome === "again") continue;
      if (outcome === "created" || this.#hasJoined) return;
      try {
        // Delete and create in one transaction, so that a refused create leaves the old znode in place.
        await session.retryUntilAnswered(() =>
          track(session.zk.multi().delete(path).create(path, this.#data, withoutStat({ acl })).commit())
        );
        return;
      } catch (error) {
        const cause = error instanceof MultiError ? error.cause : error;
        if (!(cause instanceof NoNodeError)) throw cause;
      }
    }
  }

  async #deletePersistent(): Promise<void> {
    await this.#creating;
    try {
      await retryAcrossSessions(
        this.#source,
        (session) => session.retryUntilAnswered(() => session.zk.delete(this.path)),
      )
        .catch(ifMissing);
    } catch (error) {
      this.#status.reportRefusal(error as ZkError, "stays registered");
    }
  }

  /**
   * The znode was deleted, perhaps by a new client that takes the name over. Creates it again if no other
   * appears.
   */
  async #restore(session: RecipeSession, path: string): Promise<void> {
    const createIfMissing = async () => {
      const isTaken = await session.retryUntilAnswered(() => session.zk.exists(path)).then(
        Boolean,
        (error) => {
          // NOAUTH proves that the znode exists.
          if (error instanceof NoAuthError) return true;
          throw error;
        },
      );
      if (!isTaken) return await this.#create(session);
      const reason = "another client has taken the name";
      if (!this.#isOver) this.#status.report("lost", reason);
      this.#stop("deleted", createZkError(ErrorCode.nodeExists, { op: null, path, reason }));
    };
    await session.pause(restoreMs);
    // This fails only if the session has ended, which #onState() handles.
    await this.#createUntilDone(session, createIfMissing).catch(() => {});
    if (!this.#isOver && !session.isOver && this.#status.problem !== null) this.#status.reportReady();
  }

  /** Ends the presence because of an error, not at the application's request. */
  #stop(why: LossReason, error: ZkError): void {
    if (this.#isOver) return;
    this.#end(why);
    // A persistent znode is meant to outlive its session.
    if (this.#options.mode !== "persistent") this.#status.reportStop(error, this.#isObserved);
  }

  #end(why: LossReason): void {
    if (this.#isOver) return;
    this.#stopListening();
    runOutsideLocks(() => this.#controller.abort(new LockLostError(this.path, why)));
  }
}
