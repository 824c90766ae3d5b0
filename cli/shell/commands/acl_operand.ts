import { impossibleId } from "../../../src/protocol/acl.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import type { OperandSpec } from "../shell_command.ts";

/**
 * An ACL is set whole or not at all. If none of its entries is valid, the command says so in Apache's words.
 */
export const aclOperand: OperandSpec = {
  name: "acl",
  kind: "text",
  check({ text }) {
    const { acl, complaints } = parseAcl(text);
    if (acl.length === 0 || complaints.length === 0) return;
    throw wrongUsage(
      `${
        complaints.join("\n")
      }\nAn ACL is scheme:id:perms, several joined by commas; perms are letters of cdrwa`,
    );
  },
  warning({ text }) {
    const problem = parseAcl(text).acl.map(impossibleId).find((each) => each !== undefined);
    return problem && `An ACL entry lets nobody in: ${problem}`;
  },
};
