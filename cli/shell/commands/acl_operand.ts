import type { Acl } from "../../../mod.ts";
import { findIdProblem, formatIdWarning } from "../../../src/protocol/acl.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { parseAcl } from "../../lib/kit/text/acl_text.ts";
import { findLockout, findViolatedIdSyntax } from "../../lib/subtrees/acls.ts";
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
  check(word, isPrompt) {
    const { acl, complaints } = parseAcl(word.text);
    if (acl.length > 0 && complaints.length > 0) {
      throw wrongUsage(
        `${describeAclFaults(word)}\n` +
          "An ACL is a comma-separated list of scheme:id:perms; perms are letters from cdrwa",
      );
    }
    const lockout = isPrompt === true ? describeLockout(acl) : undefined;
    if (lockout !== undefined) {
      throw wrongUsage(
        `${lockout}\nNothing was written, since only the super user could change this ACL again`,
      );
    }
  },
};

/** @returns A warning if the ACL, or one of its entries, lets nobody in. */
export function findAclWarnings(word: Word | undefined): string[] {
  if (word === undefined || word.isPending) return [];
  const { acl } = parseAcl(word.text);
  const lockout = describeLockout(acl);
  // The server refuses an id of the wrong form, so that locks nobody out.
  if (lockout !== undefined && !acl.some(findViolatedIdSyntax)) {
    return [
      `${lockout}. Once this ACL is set, only the super user can change it, and deleteall may fail. ` +
      "delete still removes a znode without children: see zoon help guide troubleshooting",
    ];
  }
  const wrongId = describeWrongId(acl);
  return wrongId === undefined ? [] : [wrongId];
}

function describeLockout(acl: readonly Acl[]): string | undefined {
  const lockout = findLockout(acl);
  return lockout && (describeWrongId(acl) ?? `The ACL ${lockout}`);
}

function describeWrongId(acl: readonly Acl[]): string | undefined {
  const problem = acl.map(findIdProblem).find((each) => each !== undefined);
  return problem && formatIdWarning(problem);
}
