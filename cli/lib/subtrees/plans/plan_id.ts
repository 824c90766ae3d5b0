/** A dry run prints the id of its plan. With `--plan ID`, an apply writes only a plan with that id. */
import { createHash, scryptSync } from "node:crypto";
import { failure } from "../../kit/errors.ts";
import { computeAclKey } from "../../kit/text/acl_text.ts";
import { showText } from "../../kit/text/show.ts";
import { isDrift, isWrite, type Plan } from "./plan.ts";

const idBytes = 6;

/**
 * The scrypt cost. Plan ids end up in logs, so they must not make it cheap to guess a password in the data.
 */
const guessingCost = 2 ** 10;

/** A line that describes a step, and the data that it writes. */
export type Fact = readonly [line: string, data?: Uint8Array | null];

export function hashPlanSteps(facts: Iterable<Fact>): string {
  const dataHash = createHash("sha256");
  let lines = "";
  for (const [line, data] of facts) {
    lines += `${line} ${data?.length}\0`;
    if (data?.length) dataHash.update(data);
  }
  const linesHash = createHash("sha256").update(lines);
  return scryptSync(dataHash.digest(), linesHash.digest(), idBytes, { N: guessingCost }).toString("hex");
}

/** The id covers what the plan writes, and the state of each znode that it replaces or deletes. */
export function identifyPlan(plan: Plan): string {
  return hashPlanSteps(listStepsToHash(plan));
}

function* listStepsToHash({ changes, counters }: Plan): Generator<Fact> {
  for (const change of changes) {
    if (!isWrite(change) && !isDrift(change)) continue;
    const { action, path } = change;
    const line = `${action} ${path}\0`;
    if (action === "create") {
      yield [
        `${line}${computeAclKey(change.znode.acl)} ${JSON.stringify(change.znode.kind)}`,
        change.znode.data,
      ];
    } else if (action === "setAcl" || action === "keepAcl") {
      yield [`${line}${change.aclVersion} ${computeAclKey(change.znode.acl)}`];
    } else if (action === "setData" || action === "delete") {
      // The zxid distinguishes a znode from an earlier one with the same path and version.
      yield [
        `${line}${change.old.version} ${change.old.mzxid}`,
        action === "delete" ? null : change.znode.data,
      ];
    } else {
      yield [line];
    }
  }
  for (const { action, path, to } of counters.toSorted((one, other) => one.path < other.path ? -1 : 1)) {
    yield [`${action} ${path}\0${to}`];
  }
}

/** @param reviewed The value of `--plan`. @throws {CliError} If the plan has a different id. */
export function requireMatchingPlanId(reviewed: string | undefined, identify: () => string): void {
  if (reviewed === undefined || reviewed === identify()) return;
  throw failure(
    `The plan's id is not "${showText(reviewed)}": ` +
      "the source, the target or the flags differ from those of that dry run. " +
      "Nothing was written; review a new --dry-run",
    { code: "PLANCHANGED" },
  );
}

export function formatPlanId(id: string): string {
  return `plan ${id}`;
}
