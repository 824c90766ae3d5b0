/**
 * Writes a plan: as one multi if it fits, else in batches.
 *
 * A batch is sent only after the one before it has succeeded. So what a failed run has written is a prefix of
 * the plan, and a new plan has the rest.
 *
 * A multi cannot set an ACL, so a batch has three steps:
 *
 * 1. Each ACL that changes gets an interim ACL, which is safe for both the old and the new data and which
 *    this client can take back. If the data changes too, it locks out the znode's readers.
 * 2. The multi is committed.
 * 3. The final ACLs are set. Parents keep entries for this client until the whole plan is written.
 *
 * A failure or an interruption before step 2 brings the old ACLs back. After it, step 3 is finished first. If
 * the fate of the multi is unknown, neither ACL is safe, and the error names the znodes that stay locked.
 */
import { MultiError, type Transaction, ZkError, type ZooKeeper } from "../../../../mod.ts";
import { withoutStat } from "../../../../src/client/internals.ts";
import { isOutcomeUnknown } from "../../kit/error_text.ts";
import { CliError, interrupted } from "../../kit/errors.ts";
import { LimitedParents } from "./limited_parents.ts";
import type { PendingWrites } from "./pending_writes.ts";
import { type Change, checkPlan, isInMulti, makeCreateOptions, measureChange, type Plan } from "./plan.ts";
import { advanceCounters, type Counter } from "../sequence_counters.ts";
import { type LeftAcls, TemporaryAcls } from "./temporary_acls.ts";
import { multiBytesMax } from "./write_sizes.ts";

const neverAborted = new AbortController().signal;

/** How much of a plan has been applied. */
export interface ApplyState extends LeftAcls {
  /** Number of committed changes. Even if all are committed, counters and ACLs may not be final yet. */
  readonly done: number;
  /** The changes that have been reported to `onWritten`. */
  readonly written: readonly Change[];
  /** True if the last multi was sent, and has no reply. */
  readonly isMultiUnanswered: boolean;
  /** The counters that have not been advanced; none if nothing was written. */
  readonly lowCounters: readonly Counter[];
}

/** Thrown if a plan was not applied completely. `explain_apply.ts` builds the message for the user. */
export class ApplyError extends Error {
  override name = "ApplyError";
  /** The error of the request that was refused or got no reply. Null if the user interrupted the apply. */
  readonly refusal: ZkError | null;
  readonly plan: Plan;
  readonly state: ApplyState;

  constructor(cause: ZkError | CliError, plan: Plan, state: ApplyState) {
    super(cause.message, { cause });
    this.refusal = cause instanceof MultiError ? cause.cause : cause instanceof ZkError ? cause : null;
    this.plan = plan;
    this.state = state;
  }
}

export interface ApplyOptions {
  /** Stops the apply once the current batch is finished or undone. */
  readonly signal: AbortSignal;
  /** Stops the apply at once, without finishing the batch. Never aborts before `signal`. */
  readonly abandon?: AbortSignal;
  /** Receives completed changes. An ACL change is complete once the final ACL is set. */
  readonly onWritten?: (changes: readonly Change[]) => void;
  /** Receives a warning about something that the apply could not preserve. */
  readonly onLoss?: (sentence: string) => void;
  readonly onAdvanced?: (counter: Counter) => void;
  /** Receives each znode with numbered children whose counter stays too low. */
  readonly onLowQueue?: (path: string) => void;
}

/** @throws {ApplyError} @throws {CliError} If the plan is refused before its first write. */
export function applyPlan(client: ZooKeeper, plan: Plan, options: ApplyOptions): Promise<void> {
  const apply = new Apply(client, plan, options);
  return apply.run(async () => {
    await checkPlan(client, plan);
    for (const batch of plan.batches) await apply.writeBatch(batch);
  });
}

/**
 * Adds a plan that replaces no ACL to a transaction.
 *
 * @returns What to call after the commit. It may throw an {@link ApplyError}.
 * @throws {CliError} If the plan was refused. @throws {ZkError}
 */
export async function joinTransaction(
  client: ZooKeeper,
  plan: Plan,
  multi: PendingWrites,
): Promise<(options: ApplyOptions) => Promise<void>> {
  await checkPlan(client, plan);
  const withChecks = needsChecks(plan, (await multi.measure()).txnBytes);
  const extended = await addChanges(multi, plan, plan.changes, withChecks);
  return (options) => {
    const apply = new Apply(client, plan, options);
    return apply.run(() => apply.finishBatch(plan.changes, extended));
  };
}

class Apply {
  readonly #client: ZooKeeper;
  readonly #plan: Plan;
  readonly #options: ApplyOptions;
  readonly #abandon: AbortSignal;
  readonly #acls: TemporaryAcls;
  readonly #written: Change[] = [];
  /** Committed changes that wait for their final ACL, or for the end of their batch. */
  #unreported: Change[] = [];
  #done = 0;
  readonly #advanced = new Set<Counter>();
  /** A reply may still arrive after the apply is abandoned, but nothing is reported after the error. */
  #hasStopped = false;
  #step: "interimAcls" | "multi" | "finalAcls" = "interimAcls";
  /** The parents that the multi in flight creates with extra ACL entries for this client. */
  #newParents: readonly Change[] = [];

  constructor(client: ZooKeeper, plan: Plan, options: ApplyOptions) {
    this.#client = client;
    this.#plan = plan;
    this.#options = options;
    this.#abandon = options.abandon ?? neverAborted;
    this.#acls = new TemporaryAcls(client, plan.parents, this.#abandon);
  }

  /** Writes the batches, advances the sequence counters, and gives the parents their final ACLs. */
  async run(writeBatches: () => Promise<void>): Promise<void> {
    try {
      await this.#unlessAbandoned(writeBatches().then(() => this.#finishPlan()));
    } catch (error) {
      const isInterruption = error instanceof CliError && error.code === interrupted().code;
      if (!(error instanceof ZkError) && !isInterruption) throw error;
      // Cleanup is best effort: the ApplyError lists whatever is left.
      await this.#unlessAbandoned(this.#cleanUp()).catch(() => {});
      throw new ApplyError(error, this.#plan, this.#stop());
    }
    this.#report();
  }

  async writeBatch(batch: readonly Change[]): Promise<void> {
    const { signal } = this.#options;
    const multi = this.#client.multi();
    const withChecks = this.#plan.batches.length === 1 && needsChecks(this.#plan, 0);
    const newParents = await addChanges(multi, this.#plan, batch, withChecks);
    this.#step = "interimAcls";
    await this.#acls.setInterim(batch, signal);
    if (signal.aborted) throw interrupted();
    if (batch.some(isInMulti)) {
      [this.#step, this.#newParents] = ["multi", newParents];
      await multi.commit().catch((error: unknown) => {
        // Do not restore the old ACLs if the new data may have been written.
        if (!isOutcomeUnknown(error)) this.#step = "interimAcls";
        throw error;
      });
    }
    await this.finishBatch(batch, newParents);
  }

  async finishBatch(batch: readonly Change[], newParents: readonly Change[]): Promise<void> {
    this.#step = "finalAcls";
    this.#done += batch.length;
    this.#unreported = this.#unreported.concat(batch);
    await this.#acls.setFinal(batch, newParents);
    this.#report();
  }

  /** Sets the final counters and ACLs. Ignores the first Ctrl-C, since a move cannot be run again. */
  async #finishPlan(): Promise<void> {
    const { onLoss, onLowQueue } = this.#options;
    const { counters, lowQueues = [] } = this.#plan;
    for (const path of lowQueues) onLowQueue?.(path);
    const onAdvanced = (counter: Counter) => {
      this.#advanced.add(counter);
      this.#options.onAdvanced?.(counter);
    };
    for (const loss of await advanceCounters(this.#client, counters, this.#abandon, onAdvanced, onLowQueue)) {
      onLoss?.(loss);
    }
    await this.#acls.setFinalParentAcls();
  }

  async #cleanUp(): Promise<void> {
    if (this.#step === "interimAcls") await this.#acls.restoreOld();
    if (this.#step !== "multi") {
      await this.#acls.removeUnneededEntries(this.#plan.changes.slice(0, this.#done));
    }
  }

  #stop(): ApplyState {
    this.#report();
    this.#hasStopped = true;
    const isMultiUnanswered = this.#step === "multi";
    const left = this.#acls.listLeftoverAcls(isMultiUnanswered ? this.#newParents : []);
    const counters = this.#done > 0 || isMultiUnanswered ? this.#plan.counters : [];
    const lowCounters = counters.filter((counter) => !this.#advanced.has(counter));
    return { ...left, done: this.#done, written: this.#written, isMultiUnanswered, lowCounters };
  }

  #report(): void {
    const { complete = [], waiting = [] } = Object.groupBy(
      this.#unreported,
      (change) => change.action !== "setAcl" || this.#acls.isFinal(change) ? "complete" : "waiting",
    );
    this.#unreported = waiting;
    for (const change of complete) this.#written.push(change);
    if (complete.length > 0 && !this.#hasStopped) this.#options.onWritten?.(complete);
  }

  #unlessAbandoned(work: Promise<void>): Promise<void> {
    const abandon = this.#abandon;
    const { promise, reject } = Promise.withResolvers<never>();
    const onAbort = () => reject(interrupted());
    if (abandon.aborted) onAbort();
    abandon.addEventListener("abort", onAbort);
    return Promise.race([work, promise]).finally(() => abandon.removeEventListener("abort", onAbort));
  }
}

/** Adds changes to a multi. @returns The creates of parents that get extra ACL entries for this client. */
async function addChanges(
  multi: Transaction,
  { parents }: Plan,
  changes: readonly Change[],
  withChecks: boolean,
): Promise<Change[]> {
  const extended: Change[] = [];
  for (const change of changes) {
    const { action, path } = change;
    if (action === "create") {
      const { znode } = change;
      const acl = LimitedParents.needsExtraAclEntries(change)
        ? await parents.addOwnEntries(znode.acl)
        : znode.acl;
      if (acl !== znode.acl) extended.push(change);
      multi.create(path, znode.data, withoutStat(makeCreateOptions(znode, acl)));
    } else if (action === "setData" || action === "rewrite") {
      // A rewrite keeps the old data: a directory source would turn null data into empty data.
      const { data = null } = action === "rewrite" ? change.old : change.znode;
      multi.setData(path, data, change.old.version);
    } else if (action === "delete") {
      multi.delete(path, change.old.version);
    } else if (action === "same" && withChecks && change.version !== undefined) {
      multi.check(path, change.version);
    }
  }
  return extended;
}

/**
 * True if there are unchanged znodes, and room to check their versions. Without room the checks are left out:
 * a small change of a large subtree should still be one transaction.
 */
function needsChecks({ changes, sizes }: Plan, usedBytes: number): boolean {
  if (!changes.some(({ action }) => action === "same")) return false;
  const measure = (change: Change) =>
    change.action === "same" ? sizes.measure(change.path) : measureChange(change, sizes);
  return changes.reduce((sum, change) => sum + measure(change).txnBytes, usedBytes) <= multiBytesMax;
}
