import { NoAuthError } from "../client/errors.ts";
import type { DataInput, NodeContent } from "../client/types.ts";
import { childPath } from "../protocol/path.ts";
import type { SignalOption, WaitOptions } from "./_deadline.ts";
import { follow } from "./_follow.ts";
import { Presence } from "./_presence.ts";
import { type AclOption, Recipe } from "./_recipe.ts";
import type { Cache } from "./cache.ts";
import { retryAcrossSessions, type SessionSource } from "./sessions.ts";
import { findNameProblem, throwIfProblem } from "./_arguments.ts";

/** A member of a {@linkcode Group}. */
export interface Member {
  readonly id: string;
  readonly data: Uint8Array | null;
  /** The data as UTF-8 text; "" if there is none. */
  readonly text: string;
}

/** This client's membership in a {@linkcode Group}. */
export interface Membership extends AsyncDisposable {
  readonly id: string;
  /** Aborts when the session ends and no new one follows, or another client has joined under this id. */
  readonly signal: AbortSignal;
  /**
   * Replaces this member's `data`.
   * @throws {LockLostError} If another client has joined under this id.
   */
  update(data: DataInput, options?: WaitOptions): Promise<void>;
  /** Leaves the group. Never rejects. */
  leave(): Promise<void>;
}

/**
 * A list of the clients that are present. A member stays in the group as long as its session lives.
 * Compatible with Curator's `GroupMember`.
 *
 * @example
 * ```ts
 * const group = new Group(zk, "/workers");
 * await group.join("host-7", { data: "10.0.0.7" });
 * for await (const members of group.follow()) console.log(members.map(({ id }) => id));
 * ```
 */
export class Group extends Recipe<SessionSource> {
  /** @param source A client; or `Sessions`, so that memberships outlive their session. */
  constructor(source: SessionSource, path: string, options: AclOption = {}) {
    super("group", { source, path, options, isLasting: true });
  }

  /**
   * Joins under an id. If another session is in the group under this id, as after a restart, it is replaced.
   *
   * @throws {NodeExistsError} The same session is in the group under this id already.
   */
  async join(
    id: string,
    options: WaitOptions & { readonly data?: DataInput | undefined } = {},
  ): Promise<Membership> {
    throwIfProblem("join", this.path, findNameProblem(id, "an id"));
    const presence = new Presence(this.source, this.path, id, {
      recipe: "member",
      mode: "ephemeral",
      data: options.data ?? "",
      acl: this.acl,
    });
    await this.within("join", options, (_session, deadline) => presence.begin(deadline));
    return {
      id,
      get signal() {
        return presence.signal;
      },
      // Curator's GroupMember fails for the whole group if one member has null data.
      update: (data, limits = {}) =>
        this.within(
          "update",
          limits,
          (_session, deadline) => presence.update(data ?? "", deadline),
          presence.path,
        ),
      leave: () => presence.leave(),
      [Symbol.asyncDispose]: () => presence.leave(),
    };
  }

  /**
   * @returns The current members that this client may read, by id.
   * @throws {WaitTimeoutError}
   */
  members(options: WaitOptions = {}): Promise<Member[]> {
    return this.within("list", options, () =>
      retryAcrossSessions(this.source, async (session) => {
        const ids = (await session.syncAndListChildren(this.path)).sort();
        const members = await Promise.all(ids.map(async (id) => {
          const node = await session.read(childPath(this.path, id)).catch((error: unknown) => {
            if (!(error instanceof NoAuthError)) throw error;
            session.warn(`The group ${this.path} leaves out a member that it cannot read: ${error.message}`);
            return null;
          });
          return node === null ? null : toMember(id, node);
        }));
        return members.filter((member) => member !== null);
      }));
  }

  /** Yields the current members, then all members again after each change. */
  follow(options: SignalOption = {}): AsyncGenerator<Member[], void, void> {
    const look = (cache: Cache) =>
      cache.children().map((id) => toMember(id, cache.get(childPath(this.path, id))));
    return follow(this.source, this.path, look, options.signal);
  }
}

function toMember(id: string, node: NodeContent | undefined): Member {
  return { id, data: node?.data ?? null, text: node?.text ?? "" };
}
