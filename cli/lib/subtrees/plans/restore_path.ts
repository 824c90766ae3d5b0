import type { ZooKeeper } from "../../../../mod.ts";
import { CliError, failure } from "../../kit/errors.ts";
import { LineOutput, writeErr, writeOut } from "../../kit/output.ts";
import { getSignalExitCode, interruptedTooLate, Interruption } from "../../kit/process/interruption.ts";
import { listStopSignals } from "../../kit/process/stop_signals.ts";
import { formatCount } from "../../kit/text/quantities.ts";
import { progressLine } from "../../server_data/reading_progress.ts";
import type { NotRestored } from "./not_restored.ts";
import type { Change, Plan } from "./plan.ts";
import { formatPlanId, identifyPlan, requireMatchingPlanId } from "./plan_id.ts";
import { describeDryRun, formatStep, summarizeSteps } from "./plan_text.ts";
import {
  applyRestore,
  checkRestore,
  findMissingParents,
  listWithParents,
  type OldZnodes,
  planRestore,
  type RestoreOptions,
  type RestorePlan,
} from "./restore_subtree.ts";
import { keptReasons, showSteps } from "./show_plan.ts";
import { describeLowQueues } from "../sequence_counters.ts";
import type { PlanFlags } from "./plan_flags.ts";

/** A subtree to restore. Both paths are without the client's chroot. */
export interface RestoredPath {
  /** The connection string of the client. */
  readonly servers: string;
  readonly path: string;
  /** The path to restore to; undefined to use the original path. */
  readonly to: string | undefined;
}

/**
 * Writes a subtree of an earlier tree into an ensemble, and prints each change and a summary. Missing parents
 * of the old path are restored, too. The parent of a new path must exist.
 *
 * @param findNotRestored Says what the plan does not bring back. The command then fails after its writes.
 * @throws {CliError} After the changes before it were printed.
 */
export async function restorePath(
  client: ZooKeeper,
  old: OldZnodes,
  { servers, path, to }: RestoredPath,
  rules: Pick<RestoreOptions, "existing" | "deleteOthers">,
  flags: PlanFlags,
  findNotRestored?: (plan: RestorePlan) => Promise<NotRestored>,
): Promise<void> {
  const parents = to === undefined ? await findMissingParents(client, path) : [];
  const first = parents[0] ?? to ?? path;
  const znodes = [...listWithParents(old, client.chroot, parents, path)];
  const { dryRun = false, json } = flags;
  const output = new LineOutput();
  if (dryRun) writeErr(`${describeDryRun(servers, client.chroot)}\n`);
  const makePlan = (written?: ReadonlySet<string>) =>
    planRestore(client, znodes, first, {
      ...rules,
      written,
      sourcePath: path,
      isShown: dryRun && !json,
      signal: new AbortController().signal,
      onCompared: (count) => progressLine.update(() => `${formatCount(count, "znode")} compared`),
    }).finally(() => progressLine.clear());
  const listLosses = async (plan: RestorePlan) => {
    const { warnings = [], problems = [] } = await findNotRestored?.(plan) ?? {};
    warnings.forEach(printNotice);
    return problems.map(({ sentence, command }) =>
      `${sentence}\nThis command restores a copy that has them:\n  ${command}`
    );
  };
  let plan = await makePlan();
  for (const warning of plan.warnings) printNotice(warning);
  requireMatchingPlanId(flags.plan, () => identifyPlan(plan));
  if (dryRun) {
    for (const line of showPlan(plan, flags)) output.print(line);
    output.end();
    (await listLosses(plan)).forEach(printNotice);
    return await checkRestore(client, plan);
  }
  const changes: Change[] = [];
  const lowQueues: string[] = [];
  await delaySignals(async (interruption) => {
    plan = await applyRestore(client, plan, {
      ...interruption.deferInterrupt(),
      wasReviewed: flags.plan !== undefined,
      // A new plan of an undelete overwrites nothing either.
      planAgain: rules.existing === "fill" && flags.plan === undefined ? makePlan : undefined,
      onLoss: printNotice,
      onLowQueue: (queue) => lowQueues.push(queue),
      onAdvanced: (counter) => printNotice(formatStep(counter, "done")),
      onWritten(written) {
        for (const change of written) {
          changes.push(change);
          if (json) output.print(`${JSON.stringify(toJson(change))}\n`);
          else if (change.action !== "same") output.print(`${formatWritten(change)}\n`);
        }
        output.end();
      },
    });
    if (!json) writeOut(`${summarizeSteps(changes, "done")}\n`);
  });
  const incomplete = [describeLowQueues(lowQueues) ?? [], await listLosses(plan)].flat();
  if (incomplete.length > 0) throw failure(incomplete.join("\n"));
}

function toJson(change: Change) {
  const { action, path } = change;
  return { action, path, reason: action === "keep" ? change.reason : undefined };
}

function formatWritten(change: Change): string {
  const { reason } = toJson(change);
  return formatStep(change, "done") + (reason === undefined ? "" : `  ${keptReasons[reason]}`);
}

/** Delays the exit on a signal until `work` has stopped and reported the state that it leaves. */
async function delaySignals(work: (interruption: Interruption) => Promise<void>): Promise<void> {
  const interruption = new Interruption(printNotice);
  const signals = listStopSignals();
  let received: NodeJS.Signals | undefined;
  const onSignal = (signal: NodeJS.Signals) => {
    received ??= signal;
    interruption.request();
  };
  for (const signal of signals) process.on(signal, onSignal);
  try {
    await work(interruption);
    if (received !== undefined) printNotice(interruptedTooLate);
  } catch (error) {
    if (received === undefined || !(error instanceof CliError)) throw error;
    printNotice(error.message);
  } finally {
    for (const signal of signals) process.off(signal, onSignal);
  }
  if (received === undefined) return;
  process.kill(process.pid, received);
  // A signal does not kill the first process of a container.
  process.exit(getSignalExitCode(received));
}

function printNotice(sentence: string): void {
  writeErr(`zoon: ${sentence}\n`);
}

function* showPlan(plan: Plan, { json, showData }: PlanFlags): Generator<string> {
  const id = identifyPlan(plan);
  if (json) {
    const counters = new Map(plan.counters.map(({ path, from, to }) => [path, { from, to }]));
    for (const change of plan.changes) {
      yield `${JSON.stringify({ ...toJson(change), counter: counters.get(change.path), plan: id })}\n`;
    }
    return;
  }
  const steps = [...plan.changes, ...plan.counters];
  yield* showSteps(steps.filter(({ action }) => action !== "same"), {
    showsData: showData === true,
    exposed: plan.exposed,
  });
  yield `${formatPlanId(id)}\n${summarizeSteps(steps, "planned")}\n`;
}
