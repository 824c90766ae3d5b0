import { findIdProblem, formatIdWarning } from "../../../src/protocol/acl.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import type { OperandSpec } from "../shell_command.ts";
import type { Word } from "../words.ts";

/** @returns What is wrong with an ACL. Details are omitted if a variable in the ACL could hold a password. */
export function describeAclFaults(word: Word): string {
  return word.hasValue ? `Not a valid ACL: ${word.quoted}` : parseAcl(word.text).complaints.join("\n");
}

/**
 * An ACL is set whole or not at all. If none of its entries is valid, the command says so in Apache's words.
 */
export const aclOperand: OperandSpec = {
  name: "acl",
  kind: "text",
  check(word) {
    const { acl, complaints } = parseAcl(word.text);
    if (acl.length === 0 || complaints.length === 0) return;
    throw wrongUsage(
      `${describeAclFaults(word)}\n` +
        "An ACL is a comma-separated list of scheme:id:perms; perms are letters from cdrwa",
    );
  },
  warning({ text }) {
    const problem = parseAcl(text).acl.map(findIdProblem).find((each) => each !== undefined);
    return problem && formatIdWarning(problem);
  },
};
