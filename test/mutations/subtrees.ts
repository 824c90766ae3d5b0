import type { Mutation } from "./mutation.ts";

const applyPlan = "cli/lib/subtrees/plans/apply_plan.ts";
const temporaryAcls = "cli/lib/subtrees/plans/temporary_acls.ts";
const applyTest = "test/unit/cli/lib/subtrees/apply_plan_test.ts";

/** Imports, copies and restores. */
export const subtrees: readonly Mutation[] = [
  {
    bug: "the old ACL comes back although the new data may be there",
    file: applyPlan,
    from: 'if (!isOutcomeUnknown(error)) this.#step = "interimAcls";',
    to: 'this.#step = "interimAcls";',
    noticedBy: [`${applyTest}#the old ACL does not come back`],
  },
  {
    bug: "an ACL is reported as replaced before it is final",
    file: applyPlan,
    from: "this.#acls.isFinal(change)",
    to: "true",
    noticedBy: [`${applyTest}#a final ACL that is refused`],
  },
  {
    bug: "a znode is not named as locked if its interim ACL has no reply",
    file: temporaryAcls,
    from: "if (!isOutcomeUnknown(error)) {\n          this.#interim.delete(change);",
    to: "{\n          this.#interim.delete(change);",
    noticedBy: [`${applyTest}#an outage at ACL`],
  },
  {
    bug: "any login may skip the znodes that it cannot read after an interrupted apply",
    file: "cli/lib/subtrees/plans/limited_parents.ts",
    from: "ids.has(entry.id) || !mayLetIn(entry)",
    to: "true",
    noticedBy: [`${applyTest}#a login that did not lock`],
  },
];
