import { BadArgumentsError, ErrorCode, errorName, MultiError, type TransactionResult } from "../../../mod.ts";
import { explainRefusal } from "../../lib/connect/explain_refusal.ts";
import { checkDataSize, checkRequestSize } from "../../lib/connect/large_requests.ts";
import { formatZkError } from "../../lib/kit/error_text.ts";
import { failure, interrupted } from "../../lib/kit/errors.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";
import { PendingWrites } from "../../lib/subtrees/plans/pending_writes.ts";
import { describeRace } from "../../lib/subtrees/plans/plan_text.ts";
import { computeNeededBufferBytes } from "../../lib/subtrees/plans/write_sizes.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import type { Line } from "./line_runner.ts";
import { explainRejectedParentAcl } from "./parent_acls.ts";
import type { Answer, Shell, ShellCommand, StepSpec } from "./shell_command.ts";

/** A line between `begin` and `commit`. */
export interface Step {
  readonly command: ShellCommand;
  readonly call: Call;
  readonly spec: StepSpec<FlagTable>;
  readonly line: Line;
}

/** Thrown when a line causes its transaction to fail. Nothing was written. */
export class StepError extends Error {
  override name = "StepError";
  readonly line: Line;

  constructor(line: Line, cause: unknown) {
    super(`Line ${line.number} failed, so the transaction wrote nothing`, { cause });
    this.line = line;
  }
}

/**
 * Sends steps as one `multi`.
 * @returns Their answers.
 * @throws {StepError}
 * @throws {ZkError} No step is at fault.
 */
export async function sendSteps(steps: readonly Step[], shell: Shell): Promise<Answer[]> {
  const { signal } = shell;
  const multi = new PendingWrites(shell.client);
  /** For each step: the index after its last operation, and the function that builds its answer. */
  const added: { end: number; finish: (results: TransactionResult[]) => Promise<Answer> | Answer }[] = [];
  await loadParentAcls(steps, shell);
  for (const { spec, call, line } of steps) {
    const start = multi.size;
    try {
      if ("add" in spec) {
        const inherited = spec.add(call, multi, shell) ?? undefined;
        added.push({
          end: multi.size,
          finish: (results) => ({ ...spec.answer(call, results[start], shell), inherited }),
        });
      } else {
        const finish = await spec.join(call, multi, shell);
        added.push({ end: multi.size, finish });
      }
    } catch (error) {
      throw new StepError(line, "add" in spec ? error : await explainRefusal(error, shell.session.ready));
    }
  }
  for (const path of multi.writtenPaths) shell.parentAcls.forget(path);
  let results: TransactionResult[];
  try {
    await checkSize(multi, shell);
    if (signal.aborted) throw interrupted();
    results = await multi.commit();
  } catch (error) {
    if (!(error instanceof MultiError)) throw await explainRefusal(error, shell.session.ready);
    const step = steps[added.findIndex(({ end }) => error.index < end)];
    throw new StepError(step.line, await explainStep(step, error, shell));
  }
  const answers: Answer[] = [];
  const errors: unknown[] = [];
  // The transaction has committed, so every step must finish and report its changes.
  for (const { finish } of added) {
    try {
      answers.push(await finish(results));
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
  return answers;
}

/** @throws {CliError} @throws {ZkError} */
async function loadParentAcls(steps: readonly Step[], { client, parentAcls, session }: Shell): Promise<void> {
  const creations = steps.flatMap(({ command, call }) => command.creates?.(call) ?? []);
  const pathBytes = creations.reduce((most, { path }) => Math.max(most, Buffer.byteLength(path)), 0);
  try {
    await checkDataSize(session.ready ?? client, null, pathBytes);
    parentAcls.expire();
    await parentAcls.load(client, creations);
  } catch (error) {
    throw await explainRefusal(error, session.ready);
  }
}

/** @throws {CliError} If the transaction is too large for the server. @throws {ZkError} */
async function checkSize(multi: PendingWrites, shell: Shell): Promise<void> {
  const size = await multi.measure();
  const bytes = computeNeededBufferBytes(size);
  await checkRequestSize(shell.session.ready ?? shell.client, bytes, null).catch((error: unknown) => {
    if (!(error instanceof BadArgumentsError)) throw error;
    const growth = size.txnBytes > size.requestBytes
      ? " once the server has expanded its ACLs and names"
      : "";
    throw failure(
      `The transaction has up to ${groupDigits(bytes)} bytes${growth}, which is above jute.maxbuffer. ` +
        "Nothing was written; split it, or raise jute.maxbuffer on all servers",
      { code: errorName(error.code), sentence: formatZkError(error) },
    );
  });
}

async function explainStep(
  { spec, command, call }: Step,
  { code, cause }: MultiError,
  shell: Shell,
): Promise<unknown> {
  const creation = command.creates?.(call);
  if (code === ErrorCode.invalidACL && creation && creation.options.acl === undefined) {
    return explainRejectedParentAcl(shell.client, creation.path);
  }
  const race = "join" in spec ? describeRace(cause) : null;
  if (race !== null) {
    const details = {
      code: errorName(code),
      path: cause.path ?? undefined,
      sentence: formatZkError(cause),
    };
    return failure(`${cause.path}: ${race}`, details);
  }
  // The usual advice for a missing parent is `create -p`, which is not allowed in a transaction.
  return code === ErrorCode.noNode ? cause : await explainRefusal(cause, shell.session.ready);
}
