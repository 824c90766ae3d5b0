import type { Failure } from "../../lib/kit/error_text.ts";

/** A line from a script or from the prompt. */
export interface Line {
  readonly number: number;
  readonly text: string;
}

/** The result of running a line. */
export interface Outcome {
  /** 0: success; 1: refused or failed; 2: wrong usage; 3: a yes/no check or a write got no reply. */
  readonly exitCode: number;
  /** The line that caused the failure. For a `commit`, this is one of the transaction's lines. */
  readonly line: Line;
  /** The error that the line ended with, if any. */
  readonly failure?: Failure;
  /** True if the line was not sent, because no server answered. */
  readonly foundNoServer?: boolean;
  /** True if the line has a quote that is not closed. The next lines may be data, so they must not run. */
  readonly hasOpenQuote?: boolean;
  /** True if the line failed because it names no command. */
  readonly lacksCommand?: boolean;
}

/**
 * Runs lines and prints their results and errors: in the language of `zoon shell`, or as Apache's zkCli does.
 * No method rejects.
 */
export interface LineRunner {
  /** True between `begin` and `commit`. */
  readonly isInTransaction: boolean;
  runLine(line: Line): Promise<Outcome>;
}
