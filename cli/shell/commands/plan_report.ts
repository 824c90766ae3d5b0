/** Shared by the commands that write subtrees: the flags to review a plan, and the report on stderr. */
import type { Interruption } from "../../lib/kit/process/interruption.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";
import type { ApplyOptions } from "../../lib/subtrees/plans/apply_plan.ts";
import { isWrite } from "../../lib/subtrees/plans/plan.ts";
import { ApplyReport, describeDryRun } from "../../lib/subtrees/plans/plan_text.ts";
import type { FlagTable } from "../call/command_syntax.ts";
import type { Shell } from "../session/shell_command.ts";

/** Imported lazily, because it would slow down the start of every command. */
export const loadPlanId = () => import("../../lib/subtrees/plans/plan_id.ts");

export const reviewFlags = {
  "dry-run": {
    short: "n",
    about: "Only print what would be created, changed and deleted, and the id of that plan",
  },
  plan: { value: "id", about: "Apply the changes only if they match this plan id from --dry-run" },
} as const satisfies FlagTable;

/**
 * Names on stderr what `apply` has changed, also if it fails.
 *
 * @param withSummary False if the command prints its summary on stdout.
 */
export async function reportChanges(
  shell: Shell,
  apply: (report: ApplyReport) => Promise<void>,
  withSummary = true,
): Promise<ApplyReport> {
  const report = new ApplyReport((lines) => shell.warn(lines));
  try {
    await apply(report);
  } finally {
    report.end(withSummary);
  }
  return report;
}

/**
 * Makes the options for applying a plan in the shell. From now on, Ctrl-C waits for the command.
 *
 * @param writes The number of all writes, for the progress line.
 * @param interruption Taken when the command started, as the shell may have moved on to the next command.
 */
export function makeApplyOptions(
  report: ApplyReport,
  writes: number,
  shell: Shell,
  interruption: Interruption,
): ApplyOptions {
  const progress = shell.progress();
  return {
    ...interruption.deferInterrupt(),
    onLoss: (loss) => shell.warn(loss),
    onAdvanced: (counter) => report.add([counter]),
    onLowQueue: (path) => report.lowQueues.push(path),
    onWritten(changes) {
      report.add(changes.filter(isWrite));
      progress.update(() => `${groupDigits(report.steps.length)} of ${groupDigits(writes)} changes written`);
    },
  };
}

/** Prints which servers a dry run used, because the plan itself does not show them. */
export function printDryRunNotice(shell: Shell): void {
  shell.warn(describeDryRun(shell.session.servers, shell.client.chroot));
}
