/** Explains why applying a plan stopped, what was written, which temporary ACLs remain, and what to do. */
import { errorName, type ZkError, type ZooKeeper } from "../../../../mod.ts";
import { formatZkError, isOutcomeUnknown } from "../../kit/error_text.ts";
import { CliError, ExitCode } from "../../kit/errors.ts";
import { explainRefusal } from "../../connect/explain_refusal.ts";
import { formatCount } from "../../kit/text/quantities.ts";
import { showText } from "../../kit/text/show.ts";
import type { ApplyError } from "./apply_plan.ts";
import { isWrite } from "./plan.ts";
import { describeRace, showPath, type Step, summarizeSteps } from "./plan_text.ts";

/** Facts about an apply that only the calling command knows. */
export interface ApplyContext {
  /** How to complete the work, as a sentence without its full stop. */
  readonly remedy: string;
  /** How to repair leftover temporary ACLs, if following `remedy` does not repair them. */
  readonly aclRemedy?: string;
  /** True if the command had `--plan`. The plan's id is no longer valid once the target has changed. */
  readonly wasReviewed?: boolean;
  /** The steps that the command had written before this apply. */
  readonly earlier?: readonly Step[];
  /** Overrides for the error's `code` and `path` in `--json` output. */
  readonly code?: string;
  readonly path?: string;
}

/** After a move, the source is deleted. Only the message has its counters then. */
const counterRemedy =
  "If a sequence counter stays too low, create -s reuses names or fails. To raise it, run " +
  '"export PATH FILE", give the first znode in FILE the field "sequence" with the number above, and run ' +
  '"import -f --if-different PATH FILE"';

export async function explainApply(
  client: ZooKeeper,
  error: ApplyError,
  context: ApplyContext,
): Promise<CliError> {
  const { refusal, state: { locked, extended, lowCounters, isMultiUnanswered } } = error;
  const reason = refusal === null ? error.message : await describeRefusal(client, refusal);
  const lines = [
    reason,
    ...locked.map((path) => `locked  ${showPath(path)}`),
    ...extended.map((path) => `extra ACL entries  ${showPath(path)}`),
    ...lowCounters.map(({ path, to }) => `counter may be below ${to}  ${showPath(path)}`),
    ...describeLeftoverAcls(error),
    describeState(error, context),
  ];
  const isUnknown = isMultiUnanswered || isOutcomeUnknown(error);
  return new CliError(isUnknown ? ExitCode.unknown : ExitCode.failed, lines.join("\n"), {
    code: context.code ?? (refusal === null ? "INTERRUPTED" : errorName(refusal.code)),
    path: context.path ?? refusal?.path ?? undefined,
    sentence: refusal === null ? reason : formatZkError(refusal),
    cause: error,
  });
}

/** @returns Why a request of a plan failed, and the remedy if one is known. */
export async function describeRefusal(client: ZooKeeper, refusal: ZkError): Promise<string> {
  const race = describeRace(refusal);
  const explained = race ?? await explainRefusal(refusal, client.state === "connected" ? client : null);
  if (explained instanceof CliError) return explained.message;
  return `${showText(refusal.path ?? "The ensemble")}: ${race ?? refusal.reason}`;
}

function* describeLeftoverAcls({ state: { locked, extended } }: ApplyError): Generator<string> {
  if (locked.length > 0) {
    yield `${formatCount(locked.length, "znode")} may be locked: ` +
      "a temporary ACL denies access to users of both the old and the new ACL";
  }
  if (extended.length > 0) {
    const znodes = formatCount(extended.length, "znode");
    yield `${znodes} may have extra ACL entries, added to give this client temporary access`;
  }
}

function describeState(error: ApplyError, context: ApplyContext): string {
  const { plan, state: { done, written, locked, extended, lowCounters, isMultiUnanswered } } = error;
  const writes = [...context.earlier ?? [], ...written.filter(isWrite)];
  const setsAcls = plan.changes.some(({ action }) => action === "setAcl");
  const hasLeftAcls = locked.length + extended.length > 0;
  if (writes.length === 0 && done < plan.changes.length && !hasLeftAcls && !isMultiUnanswered) {
    // A restored ACL has a new version, and the version is part of the plan's id.
    const isIdStale = context.wasReviewed === true && setsAcls;
    const undone = isOutcomeUnknown(error) ? ": the old ACLs were restored" : "";
    return `Nothing was written${undone}${isIdStale ? ". --plan may need the id of a new --dry-run" : ""}`;
  }
  const sentences: string[] = [];
  if (done === plan.changes.length) {
    sentences.push("All znodes are written, but sequence counters and ACLs may not be final");
  } else if (writes.length > 0) {
    // The ACLs of parents are reported after the znodes below them.
    const last = writes.findLast(({ action }) => action !== "setAcl") ?? writes.at(-1)!;
    sentences.push(
      `Partly written, up to ${showPath(last.path)}: ${summarizeSteps(writes, "done")}`,
    );
  }
  if (isMultiUnanswered) sentences.push("The last transaction may or may not have been written");
  sentences.push(context.remedy);
  if (hasLeftAcls) {
    const who = plan.parents.hasOwnLogin
      ? "as this user on this machine, without a login"
      : "with the same login";
    sentences.push(
      context.aclRemedy ?? `Doing so also repairs these ACLs, provided that the command runs ${who}`,
    );
  }
  if (lowCounters.length > 0) sentences.push(counterRemedy);
  if (setsAcls) {
    sentences.push("If a new ACL denies access on the next run, add a second --auth that the ACL allows");
  }
  if (context.wasReviewed === true) sentences.push("--plan needs the id of a new --dry-run");
  return sentences.join(". ");
}
