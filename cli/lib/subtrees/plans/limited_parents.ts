/**
 * Creates znodes below parents whose ACL does not allow it, such as those of another user.
 *
 * ZooKeeper checks the parent's ACL for each new child, and a transaction cannot change ACLs. So a new parent
 * first gets its ACL plus temporary entries, which give all rights to this client alone. They are removed
 * once all children are there. Others never have more rights than the ACL gives them.
 *
 * The entries name the logins of this client. If it has none, it gets {@link loadOwnLogin}: an entry for its
 * address would let in everybody on the same machine.
 */
import { type Acl, NoAuthError, Perms, type ZooKeeper } from "../../../../mod.ts";
import { parentPath } from "../../../../src/protocol/path.ts";
import { hasHiddenHash } from "../../kit/text/acl_text.ts";
import { isAuthEntry } from "../acls.ts";
import { type Logins, readLogins } from "../logins.ts";
import { loadOwnLogin, ownUser } from "./own_login.ts";
import type { SourceZnode } from "./plan.ts";

/**
 * Each login gets one entry for each of these sets of permissions. The split is unusual, so a later call
 * recognises the entries.
 */
const addedPerms: readonly number[] = [Perms.create | Perms.delete | Perms.write | Perms.admin, Perms.read];

/** The server replaces "auth" by all names under which the client has logged in. */
const ownEntries: readonly Acl[] = addedPerms.map((perms) => ({ scheme: "auth", id: "", perms }));

/** An entry that matches no password. It stands in for an empty ACL, which servers refuse. */
const forNobody: Acl = { scheme: "digest", id: `nobody:${"A".repeat(27)}=`, perms: Perms.admin };

/** The permissions needed to advance the sequence counter of a znode. */
const counterPerms = Perms.create | Perms.delete | Perms.read;

/** The schemes that every server knows, and whose ids it checks as `findViolatedIdSyntax` does. */
const checkedSchemes: readonly (string | null)[] = ["world", "digest", "ip", "auth"];

/** Builds and recognises the ACLs that have extra entries for this client. */
export class LimitedParents {
  readonly #client: ZooKeeper;
  #logins: Promise<Logins> | undefined;
  /** True if ACLs restrict this client. In that case the client has a login. */
  #isLimited: Promise<boolean> | undefined;
  #hasOwnLogin = false;
  readonly #unfinished = new Map<string, Promise<boolean>>();

  constructor(client: ZooKeeper) {
    this.#client = client;
  }

  /** True if a new znode needs extra ACL entries so that this client can create its children. */
  static needsExtraAclEntries({ znode, isParent }: SourceZnode): boolean {
    return isParent && !allows(znode.acl, znode.sequence === undefined ? Perms.create : counterPerms);
  }

  /** True if the extra ACL entries use the generated login from {@link loadOwnLogin}. */
  get hasOwnLogin(): boolean {
    return this.#hasOwnLogin;
  }

  /** @returns The ACL plus the extra entries, or the same object if the ACL cannot lock this client out. */
  async addOwnEntries(acl: readonly Acl[]): Promise<readonly Acl[]> {
    return allows(acl, Perms.all) || !await this.#logIn() ? acl : withOwnEntries(acl);
  }

  /**
   * @returns The ACL for the moment in which data and ACL of a znode are replaced: only clients that may read
   *   under both the old and the new ACL can read.
   */
  async makeInterimAcl(before: readonly Acl[], after: readonly Acl[]): Promise<readonly Acl[]> {
    const both = [
      ...after.filter((entry) => grantsRead(before, entry)),
      ...before.filter((entry) => grantsRead(after, entry)),
      // If the server would refuse the final ACL, make it refuse the interim ACL, before data is written.
      ...after.filter(({ scheme }) => !checkedSchemes.includes(scheme)).map((entry) => ({
        ...entry,
        perms: 0,
      })),
    ];
    return [...both, ...(await this.#logIn() ? ownEntries : [forNobody])];
  }

  /**
   * True if this client can read these znodes under their final ACLs, and create and delete their children.
   *
   * @param extendedPath A znode with the temporary ACL entries. Only they tell the ids of this client.
   */
  async keepsAccess(extendedPath: string, sources: readonly SourceZnode[]): Promise<boolean> {
    const ids = listOwnEntries((await this.#client.getAcl(extendedPath)).acl);
    return sources.every(({ znode, isParent }) =>
      allows(znode.acl, isParent ? counterPerms : Perms.read, ids)
    );
  }

  /**
   * True if an apply with a login of this client was interrupted. A server tells a client its user name but
   * not its hash. So the proof is an ACL in which only the ids of the temporary ACL entries can have let it
   * in.
   *
   * @param acls Those that this client could read.
   */
  async isAdmittedOnlyByOwnEntries(acls: readonly (readonly Acl[])[]): Promise<boolean> {
    const ids = new Set(
      acls.filter((acl) => !hasHiddenHash(acl)).flatMap(listOwnEntries).map(({ id }) => id),
    );
    if (ids.size === 0) return false;
    const logins = await this.#readLogins();
    const mayLetIn = ({ scheme, id }: Acl) =>
      scheme === "world" || scheme === "ip" ||
      (logins?.some((login) => login.scheme === scheme && `${id}:`.startsWith(`${login.user}:`)) ?? true);
    return acls.some((acl) => acl.every((entry) => ids.has(entry.id) || !mayLetIn(entry)));
  }

  /** @returns The logins that the user has given this client. */
  async readUsers(): Promise<Logins> {
    return (await this.#readLogins())?.filter(({ user }) => user !== ownUser) ?? null;
  }

  /** @returns The logins that this client will have while it writes the temporary ACL entries. */
  async predictLogins(): Promise<Logins> {
    const logins = await this.#readLogins();
    return logins?.length === 0 ? [{ scheme: "digest", user: ownUser }] : logins;
  }

  /**
   * Logs in with the generated login of an interrupted run.
   *
   * @returns False if this client has another login.
   */
  async resumeLogin(): Promise<boolean> {
    await this.#logIn();
    return this.#hasOwnLogin;
  }

  /** @returns True if an interrupted run created an ancestor of the znode, and thus the znode too. */
  hasUnfinishedAncestor(path: string): Promise<boolean> {
    return this.#unfinished.getOrInsertComputed(parentPath(path), (parent) => this.#isUnfinished(parent));
  }

  async #isUnfinished(path: string): Promise<boolean> {
    try {
      const { acl, stat } = await this.#client.getAcl(path);
      if (hasOwnEntries(acl) && stat.aversion === 0) return true;
    } catch (error) {
      if (!(error instanceof NoAuthError)) throw error;
    }
    return path !== "/" && await this.hasUnfinishedAncestor(path);
  }

  /**
   * Ensures that this client has a login.
   *
   * @returns False if ACLs do not apply to it, as for the super user.
   */
  #logIn(): Promise<boolean> {
    return this.#isLimited ??= this.#logInIfNeeded();
  }

  async #logInIfNeeded(): Promise<boolean> {
    const logins = await this.#readLogins() ?? [];
    if (logins.some(({ scheme }) => scheme === "super")) return false;
    this.#hasOwnLogin = logins.length === 0;
    if (this.#hasOwnLogin) await this.#client.addAuth("digest", loadOwnLogin());
    return true;
  }

  #readLogins(): Promise<Logins> {
    return this.#logins ??= readLogins(this.#client);
  }
}

export function withOwnEntries(acl: readonly Acl[]): readonly Acl[] {
  return [...acl, ...ownEntries];
}

export function hasOwnEntries(acl: readonly Acl[]): boolean {
  return acl.some((entry) => entry.perms === addedPerms[0] && isOwnEntry(acl, entry));
}

/** The extra entries for this client are at the end of the ACL. */
export function withoutOwnEntries(acl: readonly Acl[]): readonly Acl[] {
  const first = acl.findIndex((entry, at) =>
    entry.perms === addedPerms[0] && isOwnEntry(acl.slice(at), entry)
  );
  return first > 0 && acl.slice(first).every((entry) => isOwnEntry(acl, entry)) ? acl.slice(0, first) : acl;
}

function listOwnEntries(acl: readonly Acl[]): Acl[] {
  return acl.filter((entry) => isOwnEntry(acl, entry));
}

function isOwnEntry(acl: readonly Acl[], { id, perms: own }: Acl): boolean {
  return addedPerms.includes(own) &&
    addedPerms.every((perms) => acl.some((entry) => entry.id === id && entry.perms === perms));
}

/** @returns True if the ACL grants READ to the given scheme and id. */
function grantsRead(acl: readonly Acl[], { scheme, id }: Acl): boolean {
  return acl.some((entry) =>
    (entry.perms & Perms.read) !== 0 &&
    (entry.scheme === "world" || entry.scheme === scheme && entry.id === id)
  );
}

/**
 * @param ids Those that the client is known to have.
 * @returns True if the client that writes this ACL is sure to have all these permissions.
 */
function allows(acl: readonly Acl[], needed: number, ids: readonly Acl[] = []): boolean {
  return acl.some((entry) =>
    (entry.perms & needed) === needed &&
    (entry.scheme === "world" || isAuthEntry(entry) ||
      ids.some(({ scheme, id }) => scheme === entry.scheme && id === entry.id))
  );
}
