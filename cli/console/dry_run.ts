/** What the dry run of a change gives, and how its write fails. */
import { isOutcomeUnknown } from "../lib/kit/error_text.ts";
import type { ApplyOptions } from "../lib/subtrees/plans/apply_plan.ts";
import type { Deletion, Preview } from "./messages.ts";

export interface DryRun extends Preview {
  /** Replaces the comparison with `seen`. */
  isCoveredBy?(seen: string): boolean;
  readonly deletion?: Deletion;
  apply(options: ApplyOptions): Promise<unknown>;
}

/** A write has failed after its dry run had passed. So a part of it may be done. */
export class WriteError extends Error {
  override name = "WriteError";
  /** What is done and what is not; empty if the message of the cause says it all. */
  readonly state: string;
  readonly deletion: Deletion | undefined;

  constructor(cause: unknown, state?: string, deletion?: Deletion) {
    super("The write failed", { cause });
    this.state = state ?? (isOutcomeUnknown(cause) ? "The outcome of this write is unknown." : "");
    this.deletion = deletion;
  }
}
