/**
 * Creates znodes with the ACL of their parent, without a round trip for each.
 *
 * It remembers what it has read for up to a second, and only for lines that had arrived by then: the sender
 * of a later line may have changed the parent first. It follows the session's own writes as they are sent. A
 * server executes the requests of a session in order, so a read sees all earlier lines. If the ACL of a
 * parent depends on whether a line in flight succeeds, that parent counts as unknown, and is read again.
 */
import {
  type Acl,
  type CreateOptions,
  ErrorCode,
  InvalidAclError,
  NodeExistsError,
  NoNodeError,
  Perms,
  type ZooKeeper,
} from "../../../mod.ts";
import { createZkError } from "../../../src/client/errors.ts";
import { failure } from "../../lib/kit/errors.ts";
import { computeAclKey, isOpenAcl } from "../../lib/kit/text/acl_text.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import {
  explainRejectedAcl,
  findParent,
  inheritAcl,
  type ParentAcl,
  readParentAcl,
} from "../../lib/subtrees/inherited_acl.ts";
import type { InheritedAcl } from "./acl_notes.ts";
import { createZnode, type NewZnode } from "./create_znode.ts";

const rememberMs = 1_000;

/** Maximum attempts to create a znode while other clients keep deleting its parents. */
const triesMax = 5;

/** Maximum size of the paths of all ancestors of a znode, for `-p`. It grows with the square of the depth. */
const ancestorBytesMax = 1024 ** 3;

/** A znode that a line may create. */
export interface Creation {
  readonly path: string;
  readonly options: CreateOptions;
}

export interface Inheritor extends NewZnode {
  /** Set if the new znode, or a new parent, has inherited an ACL that is not open. */
  readonly inherited?: InheritedAcl;
}

interface Entry {
  /** The ACL that the znode has if it exists; undefined if that is not known. */
  readonly acl?: ParentAcl;
  /** False while a create of the znode is in flight, which may fail. */
  readonly exists: boolean;
  /** For a parent that `-p` is creating: resolves with the error of that create, or with null. */
  failure?: Promise<unknown>;
}

/** The ancestor that decides the ACL of a new znode, and the parents below it that `-p` has to create. */
interface Route {
  readonly base: string;
  /** Null if the base does not exist. */
  readonly acl: ParentAcl | null;
  readonly parents: readonly string[];
}

export class ParentAcls {
  readonly #entries = new Map<string, Entry>();
  readonly #missing = new Set<string>();
  /** Nothing that is remembered is older than this time. */
  #sinceMs = 0;
  #hasInherited = false;

  /** Call it for a write to this znode, or without a path for anything that may change ACLs or logins. */
  forget(path?: string): void {
    if (path === undefined) {
      this.#entries.clear();
      this.#missing.clear();
    } else {
      this.#entries.delete(path);
      this.#missing.delete(path);
    }
  }

  /** Call it before the lines that arrived at this time. What was read earlier, or is being read, expires. */
  onInput(arrivedMs: number): void {
    if (arrivedMs >= this.#sinceMs) this.#sinceMs = -Infinity;
  }

  /** Call it before each line. */
  expire(): void {
    if (performance.now() - this.#sinceMs < rememberMs) return;
    this.forget();
    this.#sinceMs = performance.now();
  }

  /** True if {@link create} can send its requests at once. */
  knows(client: ZooKeeper, creation: Creation): boolean {
    return !needsParent(creation) || this.#findRoute(client, creation) !== null;
  }

  /**
   * Reads in one round trip what these creations need. Afterwards it knows the first.
   *
   * @throws {CliError} @throws {ZkError}
   */
  async load(client: ZooKeeper, creations: readonly Creation[]): Promise<void> {
    const paths = new Set<string>();
    for (const { path, options } of creations.filter((each) => !this.knows(client, each))) {
      if (options.parents) checkDepth(path);
      for (let parent = findParent(client, path);; parent = findParent(client, parent)) {
        paths.add(parent);
        if (!options.parents || !hasParentToCreate(parent) || this.#entries.get(parent)?.exists) break;
      }
    }
    if (this.#entries.size + this.#missing.size === 0) this.#sinceMs = performance.now();
    const read = () => Promise.all(paths.values().map((path) => readParentAcl(client, path)));
    let acls = await read();
    const missing = new Set(paths.values().filter((_, at) => acls[at] === null));
    for (const { path } of creations) missing.delete(path);
    // A line is about to fail, but this server may only be behind another client's create.
    if (creations.some(({ path, options }) => !options.parents && missing.has(findParent(client, path)))) {
      await client.sync("/");
      acls = await read();
    }
    for (const [at, path] of [...paths].entries()) {
      this.forget(path);
      if (acls[at] === null) this.#missing.add(path);
      else this.#entries.set(path, { acl: acls[at], exists: true });
    }
  }

  /**
   * For a create in a transaction, after {@link load}.
   *
   * @param findPendingAcl Gives the ACL of a znode that the transaction creates.
   * @throws {CliError} @throws {NoNodeError}
   */
  inherit(client: ZooKeeper, path: string, findPendingAcl: (path: string) => readonly Acl[] | undefined) {
    const base = findParent(client, path);
    return inherit(
      { base, acl: findPendingAcl(base) ?? this.#entries.get(base)?.acl ?? null, parents: [] },
      path,
    );
  }

  /**
   * Creates a znode, and with the option `parents` its missing parents.
   *
   * @param isPipeline True to send the creates of the parents without waiting for their replies.
   * @throws {CliError} If the ACL cannot be inherited. @throws {ZkError}
   */
  async create(
    client: ZooKeeper,
    creation: Creation,
    data: Uint8Array | null,
    { withStat, isPipeline }: { readonly withStat: boolean; readonly isPipeline: boolean },
  ): Promise<Inheritor> {
    const { path, options } = creation;
    const createLast = (acl: readonly Acl[], isNamed: boolean) =>
      this.#send(client, { path, options: { ...options, parents: false, acl } }, data, withStat, isNamed);
    if (!needsParent(creation)) return await createLast(options.acl!, true);
    let inherited: InheritedAcl | undefined;
    for (let tries = 0;;) {
      while (!this.knows(client, creation)) await this.load(client, [creation]);
      const route = this.#findRoute(client, creation)!;
      const inherits = route.parents.length > 0 || options.acl === undefined;
      const given = inherits ? inherit(route, path) : { acl: options.acl!, inherited: undefined };
      inherited ??= given.inherited;
      const failures: Promise<unknown>[] = [];
      for (const parent of route.parents) {
        failures.push(this.#createParent(client, parent, given.acl));
        if (!isPipeline && await failures.at(-1) !== null) break;
      }
      // A parent that another client has just created may have another ACL, so it is read again.
      const parentFailure = isPipeline || failures.length === 0 ? null : await failures.at(-1);
      if (parentFailure instanceof NodeExistsError) continue;
      try {
        if (parentFailure !== null) throw parentFailure;
        const created = await createLast(options.acl ?? given.acl, options.acl !== undefined);
        this.#hasInherited ||= inherited !== undefined;
        return { ...created, inherited };
      } catch (error) {
        const isMissing = error instanceof NoNodeError;
        if (isMissing) this.#entries.delete(route.base);
        if (isMissing && options.parents && !isPipeline && ++tries < triesMax) continue;
        // The deepest error is the cause. Errors above it may concern parents that already exist.
        const cause = isMissing ? (await Promise.all(failures)).findLast(isCause) ?? error : error;
        const isInherited = cause instanceof InvalidAclError &&
          (options.acl === undefined || cause.path !== path);
        throw isInherited ? explainRejectedParentAcl(client, route.parents[0] ?? path) : cause;
      }
    }
  }

  /** @returns Null if a read is needed first. */
  #findRoute(client: ZooKeeper, { path, options }: Creation): Route | null {
    const parents: string[] = [];
    const inFlight: ParentAcl[] = [];
    for (let base = findParent(client, path);; base = findParent(client, base)) {
      const { acl = null, exists = false } = this.#entries.get(base) ?? {};
      if (acl === null && !this.#missing.has(base)) return null;
      // A missing root is a missing chroot. It may be misspelt, so `-p` does not create it.
      if (exists || !options.parents || !hasParentToCreate(base)) {
        return inFlight.every((each) => isEqual(each, acl)) ? { base, acl, parents } : null;
      }
      parents.unshift(base);
      if (acl !== null) inFlight.push(acl);
    }
  }

  #createParent(client: ZooKeeper, path: string, acl: readonly Acl[]): Promise<unknown> {
    const inFlight = this.#entries.get(path)?.failure;
    if (inFlight !== undefined) return inFlight;
    const sent = this.#send(client, { path, options: { acl } }, null, false, false);
    return this.#entries.get(path)!.failure = sent.then(() => null, (error: unknown) => error);
  }

  async #send(
    client: ZooKeeper,
    { path, options }: Creation,
    data: Uint8Array | null,
    withStat: boolean,
    isNamed: boolean,
  ): Promise<NewZnode> {
    if (options.sequential) {
      for (const each of this.#missing) if (each.startsWith(path)) this.#missing.delete(each);
      return await createZnode(client, path, data, options, withStat);
    }
    const acl = isNamed && !this.#canPredict(options.acl!) ? undefined : options.acl;
    const before = this.#entries.get(path);
    const isCertain = this.#missing.delete(path) || isEqual(before?.acl, acl);
    const sent: Entry = before?.exists ? { ...before } : { acl: isCertain ? acl : undefined, exists: false };
    this.#entries.set(path, sent);
    try {
      const created = await createZnode(client, path, data, options, withStat);
      if (this.#entries.get(path) === sent) this.#entries.set(path, { acl, exists: acl !== undefined });
      return created;
    } catch (error) {
      const isAsExpected = sent.exists && error instanceof NodeExistsError;
      if (this.#entries.get(path) === sent && !isAsExpected) this.#entries.delete(path);
      throw error;
    }
  }

  /**
   * True if the children of a znode with this named ACL may have it without a read: the session is sure to
   * have the admin permission. The first inherited ACL is read, so that its note names users and not `auth`.
   */
  #canPredict(acl: readonly Acl[]): boolean {
    return isOpenAcl(acl) || this.#hasInherited &&
        acl.some(({ scheme, perms }) => (scheme === "auth" || scheme === "world") && perms & Perms.admin);
  }
}

/** @throws {CliError} @throws {NoNodeError} */
function inherit({ base, acl: parentAcl, parents: [first] }: Route, path: string) {
  if (parentAcl === null) throw createZkError(ErrorCode.noNode, { op: "create", path });
  const acl = inheritAcl(base, parentAcl, first ?? path, adviseNamedAcl(first ?? path));
  return { acl, inherited: isOpenAcl(acl) ? undefined : { parent: base, acl } };
}

/** For a server that answers InvalidACL to an ACL that the user has not named. */
export function explainRejectedParentAcl(client: ZooKeeper, path: string): Error {
  return explainRejectedAcl(findParent(client, path), path, adviseNamedAcl(path));
}

function adviseNamedAcl(path: string): string {
  return `name an ACL: create ${showText(path)} DATA ACL`;
}

/** @throws {CliError} If the requests for the ancestors would exhaust the memory. */
function checkDepth(path: string): void {
  const depth = path.split("/").length - 1;
  if (depth * path.length / 2 <= ancestorBytesMax) return;
  throw failure(`The path has ${groupDigits(depth)} levels, too many for -p. Nothing was created`);
}

function needsParent({ options }: Creation): boolean {
  return options.acl === undefined || options.parents === true;
}

/** False for the root, and for the parent of the chroot. */
function hasParentToCreate(path: string): boolean {
  return path.length > 1 && path.startsWith("/");
}

function isEqual(one: ParentAcl | null | undefined, other: ParentAcl | null | undefined): boolean {
  return Array.isArray(one) && Array.isArray(other) &&
    (one === other || computeAclKey(one) === computeAclKey(other));
}

function isCause(error: unknown): boolean {
  return error !== null && !(error instanceof NoNodeError || error instanceof NodeExistsError);
}
