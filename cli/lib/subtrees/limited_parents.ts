/**
 * Creates znodes below parents whose ACL does not allow it, such as those of another user.
 *
 * ZooKeeper checks the parent's ACL for each new child, and a transaction cannot change ACLs. So a new parent
 * first gets its ACL and more entries, which give all rights to this client alone. They are removed once all
 * children are there. Others never have more rights than the ACL gives them.
 *
 * The entries name the logins of this client. If it has none, it gets {@link ownLogin}: an entry for its
 * address would let in everybody on the same machine.
 */
import { type Acl, NoAuthError, Perms, ZkError, type ZooKeeper } from "../../../mod.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { aclKey } from "../kit/text/acl_text.ts";
import { ownLogin } from "./own_login.ts";
import { forEachPipelined, walkRequestsMax } from "./subtree.ts";

/**
 * Each login gets one entry for each of these sets of permissions. The split is unusual, so a later call
 * recognises the entries.
 */
const addedPerms: readonly number[] = [Perms.create | Perms.delete | Perms.write | Perms.admin, Perms.read];

/** The server replaces "auth" by all names under which the client has logged in. */
const ownEntries: readonly Acl[] = addedPerms.map((perms) => ({ scheme: "auth", id: "", perms }));

/** No password has this hash. An ACL without entries is refused. */
const forNobody: Acl = { scheme: "digest", id: "nobody:nobody", perms: Perms.admin };

/** What it takes to advance the sequence counter of a znode. */
const counterPerms = Perms.create | Perms.delete | Perms.read;

interface Parent {
  readonly acl: readonly Acl[];
  /** Present if its sequence counter will be advanced. */
  readonly sequence?: number;
}

interface LimitedParent {
  readonly path: string;
  readonly acl: readonly Acl[];
  /** Version of the ACL with the additional entries. */
  readonly version: number;
}

/** The parents that have additional entries for now. */
export class LimitedParents {
  readonly #client: ZooKeeper;
  readonly #parents: LimitedParent[] = [];
  /** Whether an ACL limits this client. If so, it has a login. */
  #isLimited: Promise<boolean> | undefined;
  #hasOwnLogin = false;
  readonly #unfinished = new Map<string, Promise<boolean>>();

  constructor(client: ZooKeeper) {
    this.#client = client;
  }

  /**
   * Call it before a parent is written.
   *
   * @param version The version that its ACL will have (default: that of a new znode).
   * @returns The ACL to write for now.
   */
  async open(path: string, { acl, sequence }: Parent, version = 0): Promise<readonly Acl[]> {
    if (allows(acl, sequence === undefined ? Perms.create : counterPerms) || !await this.#logIn()) return acl;
    this.#parents.push({ path, acl, version });
    return [...acl, ...ownEntries];
  }

  /**
   * @returns The ACL for the moment in which data and ACL of a znode are replaced: only clients that may read
   *   under both the old and the new ACL can read.
   */
  async between(before: readonly Acl[], after: readonly Acl[]): Promise<readonly Acl[]> {
    const both = [
      ...after.filter((entry) => letsRead(before, entry)),
      ...before.filter((entry) => letsRead(after, entry)),
    ];
    return [...both, ...(await this.#logIn() ? ownEntries : [forNobody])];
  }

  /** Finds the additional entries at a parent that exists, as an interrupted call leaves them. */
  async resume(path: string, acl: readonly Acl[]): Promise<void> {
    if (allows(acl, counterPerms)) return;
    try {
      const found = await this.#client.getAcl(path);
      const added = found.acl.slice(acl.length);
      const isOurs = addedPerms.every((perms) => added.some((entry) => entry.perms === perms)) &&
        added.every(({ perms }) => addedPerms.includes(perms)) &&
        aclKey(found.acl.slice(0, acl.length)) === aclKey(acl);
      if (!isOurs) return;
      this.#parents.push({ path, acl, version: found.stat.aversion });
      await this.#logIn();
    } catch (error) {
      // Without the right to read the ACL, this client has no additional entries there.
      if (!(error instanceof ZkError) || this.#client.state !== "connected") throw error;
    }
  }

  /**
   * Removes the additional entries, those of the topmost parent last. After an interruption a later call can
   * then still list that parent, and knows that any subtree closed to it is complete.
   */
  async limit(signal: AbortSignal): Promise<void> {
    await forEachPipelined(
      this.#parents.toReversed(),
      walkRequestsMax,
      signal,
      async ({ path, acl, version }) => {
        await this.#client.setAcl(path, acl, version);
      },
    );
  }

  /** Gives this client the login of an interrupted call. @returns False if it has another one. */
  async resumeLogin(): Promise<boolean> {
    await this.#logIn();
    return this.#hasOwnLogin;
  }

  /** @returns True if an interrupted call has created a znode, since it created one above it. */
  isBelowUnfinished(path: string): Promise<boolean> {
    const parent = parentPath(path);
    const known = this.#unfinished.get(parent) ?? this.#isUnfinished(parent);
    this.#unfinished.set(parent, known);
    return known;
  }

  async #isUnfinished(path: string): Promise<boolean> {
    try {
      const { acl, stat } = await this.#client.getAcl(path);
      const hasEntries = acl.some(({ id }) =>
        addedPerms.every((perms) => acl.some((entry) => entry.id === id && entry.perms === perms))
      );
      if (hasEntries && stat.aversion === 0) return true;
    } catch (error) {
      if (!(error instanceof NoAuthError)) throw error;
    }
    return path !== "/" && await this.isBelowUnfinished(path);
  }

  /** Makes sure that this client has a login, if ACLs limit it. @returns False if they do not. */
  #logIn(): Promise<boolean> {
    return this.#isLimited ??= this.#identify();
  }

  async #identify(): Promise<boolean> {
    const schemes = await this.#schemes();
    if (schemes.includes("super")) return false;
    this.#hasOwnLogin = schemes.every((scheme) => scheme === "ip");
    if (this.#hasOwnLogin) await this.#client.addAuth("digest", ownLogin());
    return true;
  }

  /** @returns Nothing if the server is too old to say who this client is. */
  async #schemes(): Promise<string[]> {
    try {
      return (await this.#client.whoAmI()).map(({ scheme }) => scheme);
    } catch (error) {
      if (error instanceof ZkError && this.#client.state === "connected") return [];
      throw error;
    }
  }
}

/** @returns True if the ACL grants READ to the clients that an entry of another ACL names. */
function letsRead(acl: readonly Acl[], { scheme, id }: Acl): boolean {
  return acl.some((entry) =>
    (entry.perms & Perms.read) !== 0 &&
    (entry.scheme === "world" || entry.scheme === scheme && entry.id === id)
  );
}

/** @returns True if everybody has all these permissions. */
function allows(acl: readonly Acl[], needed: number): boolean {
  return acl.some(({ scheme, id, perms }) =>
    scheme === "world" && id === "anyone" && (perms & needed) === needed
  );
}
