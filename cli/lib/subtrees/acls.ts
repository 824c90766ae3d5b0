/** Reads, compares and shows the ACLs of subtrees. */
import { type Acl, type NodeAcl, openAcl, Perms, type ZooKeeper } from "../../../mod.ts";
import { hasUserAndHash } from "../../../src/auth/digest_auth.ts";
import { IpAuth } from "../../../src/auth/ip_auth.ts";
import { findIdProblem, formatIdWarning } from "../../../src/protocol/acl.ts";
import { wrongUsage } from "../kit/errors.ts";
import { formatPerms, hasHiddenHash } from "../kit/text/acl_text.ts";
import { showText } from "../kit/text/show.ts";
import type { Logins } from "./logins.ts";

/** ClickHouse Keeper reports the open ACL as an empty one. @throws {ZkError} */
export async function fetchAcl(client: ZooKeeper, path: string): Promise<NodeAcl> {
  const found = await client.getAcl(path);
  return found.acl.length === 0 ? { ...found, acl: [...openAcl] } : found;
}

/** True for the scheme `auth`, which the server expands to the logins of the session that sets the ACL. */
export function isAuthEntry({ scheme }: Acl): boolean {
  return scheme === "auth";
}

/** @returns The permissions that everybody has. */
export function sumPublicPerms(acl: readonly Acl[]): number {
  return acl.reduce((sum, { scheme, perms }) => scheme === "world" ? sum | perms : sum, 0);
}

/** True if not everybody may read a znode with this ACL. */
export function isProtected(acl: readonly Acl[]): boolean {
  return acl.length > 0 && (sumPublicPerms(acl) & Perms.read) === 0;
}

/**
 * True if two ACLs have the same entries, in any order. A hash that the server hides equals any hash.
 *
 * @param logins What `auth` entries stand for. If there are none, such an entry equals that of any user.
 */
export function isSameAcl(one: readonly Acl[], other: readonly Acl[], logins: Logins): boolean {
  if (one.length === other.length && one.every((entry, at) => isSameEntry(entry, other[at]))) {
    if (!one.some(isAuthEntry)) return true;
  }
  const [left, right] = [one, other].map((acl) => expandAuth(acl, logins));
  return left.every((entry) => right.some((each) => isSameEntry(entry, each))) &&
    right.every((entry) => left.some((each) => isSameEntry(entry, each)));
}

function expandAuth(acl: readonly Acl[], logins: Logins): readonly Acl[] {
  const users = logins?.filter(({ scheme }) => scheme !== "super") ?? [];
  return acl.flatMap((entry) =>
    !isAuthEntry(entry) || users.length === 0
      ? entry
      : users.map(({ scheme, user }) => ({ ...entry, scheme, id: scheme === "digest" ? `${user}:x` : user }))
  );
}

function isSameEntry(one: Acl, other: Acl): boolean {
  if (one.perms !== other.perms) return false;
  if (one.scheme !== other.scheme) {
    const pair = [one, other];
    return pair.some(isAuthEntry) && pair.every(({ scheme }) => scheme !== "world" && scheme !== "ip");
  }
  return one.id === other.id || (hasHiddenHash([one, other]) && hideHash(one) === hideHash(other));
}

/** @returns The id as a server shows it to a session without the admin permission. */
function hideHash({ scheme, id }: Acl): string | null {
  return scheme === "digest" ? `${id?.split(":")[0]}:x` : id;
}

/** @returns Text such as `digest:bob:x:cdrwa,world:anyone:r`. */
export function showAcl(acl: readonly Acl[], showsHashes: boolean): string {
  return showText(
    acl.map((entry) =>
      `${entry.scheme}:${showsHashes ? entry.id : hideHash(entry)}:${formatPerms(entry.perms)}`
    )
      .join(","),
  );
}

/** @returns Text such as `world:anyone:cdrwa -> digest:bob:x:cdrwa`. */
export function showAclChange(
  before: readonly Acl[],
  after: readonly Acl[],
  showsHashes: boolean,
  separator = " -> ",
): string {
  const [old, now] = [before, after].map((acl) => showAcl(acl, showsHashes));
  return `${old}${separator}${now}${old === now ? " (another password)" : ""}`;
}

export const hiddenHashProblem = "has x instead of a password hash: export it with the admin permission";

/**
 * Servers accept an entry that no client can match, such as a password in place of its hash. That is refused
 * if the entry is new in the ACL of a znode that exists, or if only a super user could correct it.
 *
 * @param oldAcl Absent for a new znode.
 * @returns What is wrong, to follow "The ACL"; undefined if nothing is. It never has the id.
 */
export function findLockout(acl: readonly Acl[], oldAcl?: readonly Acl[]): string | undefined {
  if (acl.length > 0 && acl.every(({ perms }) => perms === 0)) {
    return "lets nobody in: no entry has a permission";
  }
  const hasAdmin = acl.some((entry) =>
    (entry.perms & Perms.admin) !== 0 && findIdProblem(entry) === undefined
  );
  const wrong = acl.find((entry) =>
    findIdProblem(entry) !== undefined && (!hasAdmin || oldAcl?.every(({ id }) => id !== entry.id))
  );
  if (wrong === undefined) return undefined;
  return hasHiddenHash([wrong])
    ? hiddenHashProblem
    : `has an entry that lets nobody in: ${findIdProblem(wrong)}`;
}

/** @throws {CliError} If only the super user could correct this ACL. */
export function refuseLockout(acl: readonly Acl[]): void {
  const lockout = describeLockout(acl);
  if (lockout === undefined) return;
  throw wrongUsage(`${lockout}\nNothing was written, since only the super user could change this ACL again`);
}

export const blankAtEdgeProblem = "An id or its user name begins or ends with a blank. Remove that blank";

/** A user's name may have blanks, but at its edge they come from pasting. */
export function hasBlankAtEdge(entry: Acl): boolean {
  return !isAuthEntry(entry) && /^\s|\s(:|$)/.test(entry.id ?? "");
}

export function describeLockout(acl: readonly Acl[]): string | undefined {
  const lockout = findLockout(acl);
  return lockout && (describeWrongId(acl) ?? `The ACL ${lockout}`);
}

export function describeWrongId(acl: readonly Acl[]): string | undefined {
  const problem = acl.map(findIdProblem).find((each) => each !== undefined);
  return problem && formatIdWarning(problem);
}

/** @returns The syntax that the entry's scheme requires, if the entry violates it; otherwise undefined. */
export function findViolatedIdSyntax({ scheme, id }: Acl): string | undefined {
  if (scheme === "world" && id !== "anyone") return "world:anyone:PERMS";
  if (scheme === "digest" && !hasUserAndHash(id ?? "")) return "digest:USER:HASH:PERMS";
  if (scheme === "ip" && !new IpAuth().isValidAclId(id ?? "")) return "ip:ADDRESS[/BITS]:PERMS";
  return undefined;
}
