/**
 * ZooKeeper inherits no ACL, so a new znode below a protected one would be open. The shell, the console and
 * the import of a directory give it its parent's ACL, unless the user names one.
 */
import { type Acl, NoAuthError, openAcl, Perms, type ZooKeeper } from "../../../mod.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import { decodeAcl, findIdProblem } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { type CliError, failure } from "../kit/errors.ts";
import { hasHiddenHash } from "../kit/text/acl_text.ts";
import { showText } from "../kit/text/show.ts";
import { fetchAcl, showAcl, sumPublicPerms } from "./acls.ts";
import { sendRaw } from "./keeper_server.ts";
import { withoutOwnEntries } from "./plans/limited_parents.ts";

/** Stands for the parent of the chroot, which has no path in the session. */
const aboveChroot = "..";

/** The ACL of a parent, or "hidden" if the session may not read it. */
export type ParentAcl = readonly Acl[] | "hidden";

export function findParent({ chroot }: ZooKeeper, path: string): string {
  return path === "/" && chroot !== "" ? aboveChroot : parentPath(path);
}

/** @param parent A result of {@link findParent}. @returns Null if it does not exist. @throws {ZkError} */
export async function readParentAcl(client: ZooKeeper, parent: string): Promise<ParentAcl | null> {
  try {
    if (parent !== aboveChroot) return (await fetchAcl(client, parent)).acl;
    const reply = await sendRaw(client, OpCode.getACL, (body) => body.string(parentPath(client.chroot)));
    const acl = reply.vector(() => decodeAcl(reply));
    return acl?.length ? acl : openAcl;
  } catch (error) {
    return error instanceof NoAuthError ? "hidden" : ifMissing(error);
  }
}

/**
 * For an import, which creates a whole subtree at once.
 *
 * @param remedy How to name an ACL in the calling command, to follow "or".
 * @returns The parent's ACL, for a new child. If the session may not see all of it, the open ACL.
 * @throws {CliError} If the session may not see all of it, unless everybody has `cdrw`.
 */
export function copyParentAcl(
  parent: string,
  parentAcl: ParentAcl,
  path: string,
  remedy: string,
): readonly Acl[] {
  if (parentAcl !== "hidden") {
    const acl = withoutOwnEntries(parentAcl);
    if (!hasHiddenHash(acl)) return acl;
    if ((sumPublicPerms(acl) | Perms.admin) === Perms.all) return openAcl;
  }
  const problem = "the server shows it in full only with the admin permission. Log in with --auth or addauth";
  throw refuse(parent, path, `${problem}, or ${remedy}`, "NOAUTH");
}

/**
 * Like {@link copyParentAcl}, for a znode that later requests will write to, or create znodes below.
 *
 * @returns The open ACL if the parent's protects nothing.
 * @throws {CliError} Also if nobody could write the new znode.
 */
export function inheritAcl(
  parent: string,
  parentAcl: ParentAcl,
  path: string,
  remedy: string,
): readonly Acl[] {
  if (parentAcl !== "hidden" && countsAsOpen(withoutOwnEntries(parentAcl))) return openAcl;
  const acl = copyParentAcl(parent, parentAcl, path, remedy);
  if (grants(acl, Perms.write | Perms.admin)) return acl;
  const problem = `${showAcl(acl, false)} lets nobody write or administer it. Create it elsewhere`;
  throw refuse(parent, path, `${problem}, or ${remedy}`, grants(acl, Perms.create) ? "INVALIDACL" : "NOAUTH");
}

/** For a server's InvalidACL. An old ACL may have a scheme, such as `sasl`, that is now turned off. */
export function explainRejectedAcl(parent: string, path: string, remedy: string): CliError {
  const problem =
    "the server does not accept it: a scheme in it, such as sasl, is turned off. Change it with setAcl";
  return refuse(parent, path, `${problem}, or ${remedy}`, "INVALIDACL");
}

/**
 * True if everybody may create, read and write. The exception is an ACL that reserves deleting for some
 * users, if the session sees their entries in full and so can pass them on.
 */
function countsAsOpen(acl: readonly Acl[]): boolean {
  const forAll = sumPublicPerms(acl);
  return (forAll | Perms.admin | Perms.delete) === Perms.all &&
    ((forAll & Perms.delete) !== 0 || !grants(acl, Perms.delete));
}

function grants(acl: readonly Acl[], perms: number): boolean {
  return acl.some((entry) => entry.perms & perms && !findIdProblem(entry));
}

function refuse(parent: string, path: string, problem: string, code: "NOAUTH" | "INVALIDACL"): CliError {
  return failure(`${showText(path)} would get the ACL of ${showParent(parent)}, but ${problem}`, {
    code,
    path,
    sentence: `${code === "NOAUTH" ? "Insufficient permission" : "Acl is not valid"} : ${path}`,
  });
}

export function showParent(parent: string): string {
  return parent === aboveChroot ? "the parent of the chroot" : showText(parent);
}
