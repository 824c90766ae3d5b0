/** What the dry run of a change gives, and how its write fails. */
import { createHash } from "node:crypto";
import type { ZooKeeper } from "../../mod.ts";
import { isOutcomeUnknown } from "../lib/kit/error_text.ts";
import type { ApplyOptions } from "../lib/subtrees/plans/apply_plan.ts";
import type { Deletion, Preview } from "./messages.ts";
import type { PastRights } from "./past_rights.ts";
import type { LogSource } from "./znode_history.ts";

export interface WriteContext {
  readonly client: ZooKeeper;
  readonly signal: AbortSignal;
  /** Finds the logs from which deleted znodes come back. */
  findLogs(): Promise<LogSource>;
  readonly hasLogs: boolean;
  /** How to act as another user, as the end of a sentence. */
  readonly loginAdvice: string;
  readRights(): Promise<PastRights>;
}

export interface DryRun extends Preview {
  /** Replaces the comparison with `seen`. */
  isCoveredBy?(seen: string): boolean;
  apply(options: ApplyOptions & { readonly onDeletion: (deletion: Deletion) => void }): Promise<unknown>;
}

/** @returns A value for `seen`. */
export function hashAll(parts: readonly (string | Uint8Array)[]): string {
  return parts.reduce((hash, part) => hash.update(part).update("\0"), createHash("sha256")).digest("hex");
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
