/**
 * ZooKeeper inherits no ACL, so a new znode below a protected one would be open. The shell, the console and
 * the import of a directory give it its parent's ACL, unless the user names one.
 */
import { type Acl, NoAuthError, openAcl, Perms, type ZooKeeper } from "../../../mod.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import { decodeAcl, findIdProblem } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { failure } from "../kit/errors.ts";
import { hasHiddenHash } from "../kit/text/acl_text.ts";
import { showText } from "../kit/text/show.ts";
import { fetchAcl, showAcl } from "./acls.ts";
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
 * @param remedy How to name an ACL in the calling command, to follow "or".
 * @returns The ACL for a new child.
 * @throws {CliError} If it cannot have the parent's.
 */
export function inheritAcl(
  parent: string,
  parentAcl: ParentAcl,
  path: string,
  remedy: string,
): readonly Acl[] {
  const acl = parentAcl === "hidden" ? [] : withoutOwnEntries(parentAcl);
  const forAll = acl.reduce((sum, { scheme, perms }) => scheme === "world" ? sum | perms : sum, 0);
  if ((forAll | Perms.admin) === Perms.all) return openAcl;
  const refuse = (problem: string, isNoAuth: boolean) =>
    failure(`${showText(path)} would get the ACL of ${showParent(parent)}, but ${problem}, or ${remedy}`, {
      code: isNoAuth ? "NOAUTH" : "INVALIDACL",
      path,
      sentence: `${isNoAuth ? "Insufficient permission" : "Acl is not valid"} : ${path}`,
    });
  if (parentAcl === "hidden" || hasHiddenHash(acl)) {
    const problem =
      "the server shows it in full only with the admin permission. Log in with --auth or addauth";
    throw refuse(problem, true);
  }
  const grants = (perms: number) => acl.some((entry) => entry.perms & perms && !findIdProblem(entry));
  if (grants(Perms.write | Perms.admin)) return acl;
  const problem = `${showAcl(acl, false)} lets nobody write or administer it. Create it elsewhere`;
  throw refuse(problem, !grants(Perms.create));
}

export function showParent(parent: string): string {
  return parent === aboveChroot ? "the parent of the chroot" : showText(parent);
}
