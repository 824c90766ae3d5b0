import { ErrorCode, MultiError } from "../../../mod.ts";
import { failure } from "../../lib/kit/errors.ts";
import { explainRefusal } from "../../lib/kit/explain_refusal.ts";
import type { Line } from "../line_runner.ts";
import type { Answer, FlagTable, Shell, StepSpec } from "../shell_command.ts";
import type { Statement } from "./statement.ts";
import { checkDataSize } from "../../lib/kit/connect/large_requests.ts";

/** A line between `begin` and `commit`. */
export interface Step extends Statement {
  readonly spec: StepSpec<FlagTable>;
  readonly line: Line;
}

/** A transaction wrote nothing because of one of its lines. */
export class StepError extends Error {
  override name = "StepError";
  readonly line: Line;

  constructor(line: Line, cause: unknown) {
    super(`Line ${line.number} failed, so the transaction wrote nothing`, { cause });
    this.line = line;
  }
}

/** The lines after a `begin`. Nothing is sent before `commit`, and then all is one `multi`. */
export class OpenTransaction {
  readonly begin: Line;
  readonly steps: Step[] = [];
  #firstMistake: Line | null = null;

  constructor(begin: Line) {
    this.begin = begin;
  }

  /** A line could not become a step. Without it, the others must not be written. */
  spoil(line: Line): void {
    this.#firstMistake ??= line;
  }

  /** @returns The steps to send. @throws {StepError} One is missing. */
  complete(): readonly Step[] {
    if (this.#firstMistake === null) return this.steps;
    throw new StepError(this.#firstMistake, failure("A line of the transaction could not be used"));
  }
}

/**
 * Sends steps as one `multi`.
 * @returns Their answers.
 * @throws {StepError}
 * @throws {ZkError} No step is at fault.
 */
export async function sendSteps(steps: readonly Step[], shell: Shell): Promise<Answer[]> {
  const multi = shell.client.multi();
  for (const { spec, call } of steps) spec.add(call, multi, shell);
  try {
    const bytes = steps.reduce((sum, { call }) => sum + call.text(0).length + (call.data?.length ?? 0), 0);
    await checkDataSize(shell.session.ready ?? shell.client, null, bytes);
    const results = await multi.commit();
    return steps.map(({ spec, call }, index) => spec.answer(call, results[index], shell));
  } catch (error) {
    if (!(error instanceof MultiError)) throw await explainRefusal(error, shell.session.ready);
    // The advice for a missing parent is `create -p`, which a transaction does not take.
    const cause = error.code === ErrorCode.noNode
      ? error.cause
      : await explainRefusal(error.cause, shell.session.ready);
    throw new StepError(steps[error.index].line, cause);
  }
}
