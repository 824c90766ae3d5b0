import { type CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import {
  blankAtEdgeProblem,
  describeLockout,
  describeWrongId,
  findViolatedIdSyntax,
  hasBlankAtEdge,
  refuseLockout,
} from "../../lib/subtrees/acls.ts";
import type { Word } from "../words/words.ts";
import type { OperandSpec } from "./command_syntax.ts";

/** @returns What is wrong with an ACL. Details are omitted if the ACL may have a password. */
export function describeAclFaults(word: Word): string {
  return word.isSecret ? `Not a valid ACL: ${word.quoted}` : parseAcl(word.text).complaints.join("\n");
}

/** @returns The error for an ACL without a valid entry. */
export function invalidAclError(path: string, problem: string): CliError {
  return failure(problem, { code: "INVALIDACL", path, sentence: `Acl is not valid : ${path}` });
}

/**
 * An ACL is set whole or not at all. If none of its entries is valid, the command says so in Apache's words.
 */
export const aclOperand: OperandSpec = {
  name: "acl",
  kind: "text",
  check(word) {
    const { acl, complaints } = parseAcl(word.text);
    if (acl.length > 0 && complaints.length > 0) {
      throw wrongUsage(
        `${describeAclFaults(word)}\n` +
          "An ACL is a comma-separated list of scheme:id:perms; perms are letters from cdrwa",
      );
    }
    refuseLockout(acl);
    if (acl.some(hasBlankAtEdge)) throw wrongUsage(blankAtEdgeProblem);
  },
};

/** @returns A warning if the ACL, or one of its entries, lets nobody in. */
export function findAclWarnings(word: Word | undefined): string[] {
  if (word === undefined || word.isPending) return [];
  const { acl } = parseAcl(word.text);
  const lockout = describeLockout(acl);
  // Only `zkCli.sh` sets such an ACL. The server refuses an id of the wrong form, so that locks nobody out.
  if (lockout !== undefined && !acl.some(findViolatedIdSyntax)) {
    return [
      `${lockout}. Once this ACL is set, only the super user can change it, and deleteall may fail. ` +
      "delete still removes a znode without children: see zoon help guide troubleshooting",
    ];
  }
  const wrongId = describeWrongId(acl);
  return wrongId === undefined ? [] : [wrongId];
}
