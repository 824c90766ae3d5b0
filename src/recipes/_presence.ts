import { ifMissing, NodeExistsError, SessionExpiredError, ZkError } from "../client/errors.ts";
import type { DataInput, StateChange } from "../client/types.ts";
import type { Acl } from "../protocol/acl.ts";
import { childPath } from "../protocol/path.ts";
import type { Deadline } from "./_deadline.ts";
import { type RecipeEvent, tell } from "./_events.ts";
import { OwnNode } from "./_own_node.ts";
import type { RecipeSession } from "./_session.ts";
import { LockLostError, type LossReason } from "./errors.ts";
import { hasNext, inAnySession, type SessionSource } from "./sessions.ts";

/** What a {@linkcode Presence} looks like. */
export interface PresenceOptions {
  /** For events. */
  readonly recipe: RecipeEvent["recipe"];
  readonly data: DataInput;
  readonly acl: readonly Acl[] | undefined;
}

/**
 * An ephemeral znode with a fixed name, which shows that its client is present. It is created again if
 * another client deletes it, and in the next session if there is one.
 *
 * A new client takes the name over by replacing the znode. So a restarted program need not wait until its old
 * session expires.
 */
export class Presence {
  readonly path: string;
  readonly #source: SessionSource;
  readonly #parent: string;
  readonly #name: string;
  readonly #options: PresenceOptions;
  readonly #controller = new AbortController();
  #data: DataInput;
  #node: OwnNode | null = null;
  #stopListening: () => void = () => {};

  constructor(source: SessionSource, parent: string, name: string, options: PresenceOptions) {
    this.path = childPath(parent, name);
    this.#source = source;
    this.#parent = parent;
    this.#name = name;
    this.#options = options;
    this.#data = options.data;
  }

  /** Aborts when there is no session any more, or a newer znode has taken the name. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Creates the znode. @throws {NodeExistsError} The same session has one of this name already. */
  async begin(deadline: Deadline): Promise<void> {
    try {
      await deadline.race(this.#join());
    } catch (error) {
      void this.leave();
      throw error;
    }
  }

  /** Replaces the znode's data. */
  async update(data: DataInput): Promise<void> {
    this.#data = data;
    await inAnySession(this.#source, (session) => session.insist(() => session.zk.setData(this.path, data)))
      .catch(ifMissing);
  }

  /** Deletes the znode. Never rejects. */
  async leave(): Promise<void> {
    this.#end("deleted", null);
    await this.#node?.remove();
  }

  get #isOver(): boolean {
    return this.#controller.signal.aborted;
  }

  /** Creates the znode in the present session, and follows the state of that session. */
  async #join(): Promise<void> {
    await inAnySession(this.#source, async (session) => {
      await this.#create(session);
      // It may have ended meanwhile. Then this fails.
      if (session.isOver) await session.zk.connected();
      this.#stopListening = session.zk.onState((change) => this.#onState(session, change));
    });
    if (!this.#isOver) this.#report("ready", null);
  }

  #onState(session: RecipeSession, { state, reason }: StateChange): void {
    if (state === "closed") this.#end("closed", reason);
    if (state !== "expired" && state !== "authFailed") return;
    if (!hasNext(this.#source, session)) return this.#end("expired", reason);
    this.#stopListening();
    this.#report("lost", reason);
    this.#join().catch((error: Error) => this.#end("expired", error.message));
  }

  async #create(session: RecipeSession): Promise<void> {
    const { zk } = session;
    while (!this.#isOver) {
      const node = new OwnNode(session, this.#parent, {
        label: this.#name,
        data: this.#data,
        acl: this.#options.acl,
      });
      this.#node = node;
      try {
        await node.create();
        if (this.#isOver) void node.remove();
        else {
          node.watch(() => void this.#restore(session));
          node.watchNow();
        }
        return;
      } catch (error) {
        if (!(error instanceof NodeExistsError)) throw error;
        const stat = await session.insist(() => zk.exists(this.path));
        if (stat?.ephemeralOwner === zk.sessionId) throw error;
        await session.insist(() => zk.delete(this.path)).catch(ifMissing);
      }
    }
  }

  /**
   * The znode was deleted, perhaps by a new client that takes the name over. Creates it again if no other
   * appears.
   */
  async #restore(session: RecipeSession): Promise<void> {
    const replaced = "another client has taken the name";
    try {
      await session.pause(restoreMs);
      const stat = await session.insist(() => session.zk.exists(this.path));
      if (stat === null) await this.#create(session);
      else this.#end("deleted", replaced);
    } catch (error) {
      if (!(error instanceof ZkError)) throw error;
      // If the session has expired, #onState() decides.
      if (!(error instanceof SessionExpiredError)) this.#end("deleted", error.message);
    }
  }

  #end(why: LossReason, reason: string | null): void {
    if (this.#isOver) return;
    this.#stopListening();
    this.#controller.abort(new LockLostError(this.path, why));
    if (reason !== null) this.#report("lost", reason);
  }

  #report(type: RecipeEvent["type"], reason: string | null): void {
    tell(this.#source, { recipe: this.#options.recipe, path: this.path, type, reason });
  }
}

/** How long a new client has to create its znode after it has deleted the old one, in ms. */
const restoreMs = 500;
