import { failure } from "../../lib/kit/errors.ts";
import type { Line } from "../session/line_runner.ts";
import { type Step, StepError } from "../session/send_steps.ts";
import type { Statement } from "./statement.ts";

/** The lines after a `begin`. Nothing is sent until `commit`, which sends them as one `multi`. */
export class OpenTransaction {
  readonly begin: Line;
  readonly steps: (Step & Statement)[] = [];
  #firstMistake: Line | null = null;

  constructor(begin: Line) {
    this.begin = begin;
  }

  /** Records an invalid line, so that `commit` writes none of the other steps. */
  markFailed(line: Line): void {
    this.#firstMistake ??= line;
  }

  /** @returns The steps to send. @throws {StepError} If a line of the transaction was invalid. */
  complete(): readonly Step[] {
    if (this.#firstMistake === null) return this.steps;
    throw new StepError(this.#firstMistake, failure("A line of the transaction is invalid"));
  }
}
