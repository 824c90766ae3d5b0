import type { Acl } from "../../../mod.ts";
import { UsageError } from "../../kit/command_error.ts";
import { parseAcl } from "../../kit/text/acl_text.ts";
import type { OperandSpec } from "../shell_command.ts";

/** An ACL is set whole or not at all. If none of its entries is valid, the command says so in Apache's words. */
export const aclOperand: OperandSpec = {
  name: "acl",
  kind: "text",
  check({ text }) {
    const { acl, complaints } = parseAcl(text);
    if (acl.length === 0 || complaints.length === 0) return;
    throw new UsageError(
      `${
        complaints.join("\n")
      }\nAn ACL is scheme:id:perms, several joined by commas; perms are letters of cdrwa`,
    );
  },
  warning({ text }) {
    if (!parseAcl(text).acl.some(hasPlainPassword)) return undefined;
    return "A digest entry takes a hash, not a password, so nobody can log in to this one; digest USER:PASSWORD prints the hash";
  },
};

/** A hash is base64 of at least 20 bytes. */
function hasPlainPassword({ scheme, id }: Acl): boolean {
  return scheme === "digest" && /^[^:]*:(?![A-Za-z0-9+/]{27,}={0,2}$)/.test(id ?? "");
}
