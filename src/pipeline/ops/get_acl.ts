import { type Acl, encodeAcl, Perms } from "../../protocol/acl.ts";
import { ErrorCode } from "../../protocol/error_code.ts";
import { OpCode } from "../../protocol/op_code.ts";
import type { ReadOp } from "../op.ts";
import { findForRead, mayRead } from "./_read.ts";

/**
 * getACL: returns ACL and Stat. Clients without ADMIN permission do not get the hashes in ids of scheme
 * `digest`.
 */
export const getACL: ReadOp = {
  kind: "read",
  code: OpCode.getACL,
  execute(context, body, reply) {
    const { store } = context.tree;
    const ref = findForRead(context, body, Perms.read | Perms.admin);
    if (ref < 0) return ref as ErrorCode;
    const acl = context.tree.acls.get(store.aclKeyOf(ref));
    reply.vector(mayRead(context, ref, Perms.admin) ? acl : acl.map(maskDigestHash), encodeAcl);
    store.writeStat(ref, reply);
    return ErrorCode.ok;
  },
};

function maskDigestHash(entry: Acl): Acl {
  if (entry.scheme !== "digest" || entry.id === null) return entry;
  return { perms: entry.perms, scheme: entry.scheme, id: entry.id.replace(/:.*/, ":x") };
}
