/** Formats the changes of a plan as text. */
import {
  BadVersionError,
  NodeExistsError,
  NoNodeError,
  NotEmptyError,
  type ZkError,
} from "../../../../mod.ts";
import { formatCount, groupDigits, nounFor } from "../../kit/text/quantities.ts";
import { showText } from "../../kit/text/show.ts";
import type { Counter } from "../sequence_counters.ts";

/** Maximum number of names listed in one sentence. */
const namedMax = 3;

/** Maximum number of changes that an apply lists, not counting deletes. */
const reportedMax = 10;

const words = {
  create: { planned: "to create", done: "created" },
  setData: { planned: "to replace data", done: "data replaced" },
  setAcl: { planned: "to replace ACL", done: "ACL replaced" },
  keepAcl: { planned: "to keep another ACL", done: "another ACL kept" },
  delete: { planned: "to delete", done: "deleted" },
  advanceCounter: { planned: "to advance counter", done: "counter advanced" },
  rewrite: { planned: "to write with the same data", done: "written with the same data" },
  keep: { planned: "to keep", done: "kept" },
  same: { planned: "same", done: "same" },
} as const;

/** The words that change after a count above 1. */
const plurals: Readonly<Record<string, string>> = {
  [words.setAcl.done]: "ACLs replaced",
  [words.advanceCounter.done]: "counters advanced",
};

/** A change to a znode, a sequence counter or a file. */
export interface Step {
  readonly action: keyof typeof words;
  readonly path: string;
}

export type Tense = "planned" | "done";

/** @returns A line such as `to create  /a`. */
export function formatStep({ action, path }: Step, tense: Tense): string {
  return `${words[action][tense]}  ${showPath(path)}`;
}

/** @returns The path on one line, safe for a terminal. */
export function showPath(path: string): string {
  return showText(path).replaceAll("\n", "\\n");
}

/** @returns The line on stderr with which a dry run names its servers and its chroot. */
export function describeDryRun(connectionString: string, chroot: string): string {
  const servers = connectionString.replace(/(?<![:/])\/.*/, "");
  return showText(`Dry run on ${servers}, ${chroot === "" ? "without a chroot" : `in the chroot ${chroot}`}`);
}

/** @returns A summary such as `2 created, 1 deleted`. */
export function summarizeSteps(steps: readonly Step[], tense: Tense): string {
  const counts = new Map<Step["action"], number>();
  for (const { action } of steps) counts.set(action, (counts.get(action) ?? 0) + 1);
  // Writes that change nothing come last.
  const sums = [...counts].sort(([one], [other]) => Number(one === "rewrite") - Number(other === "rewrite"))
    .map(([action, count]) => {
      const word = words[action][tense];
      return `${count} ${nounFor(count, word, plurals[word] ?? word)}`;
    });
  return `${sums.join(", ") || "Nothing to do"}${tense === "planned" ? "; nothing was written" : ""}`;
}

/** @returns The paths for `--json`. */
export function stepsToJson(steps: readonly Step[]) {
  return {
    changes: steps.filter(({ action }) => action !== "rewrite" && action !== "advanceCounter")
      .map(({ action, path }) => ({ action, path })),
    counters: steps.filter((step): step is Counter => step.action === "advanceCounter")
      .map(({ path, from, to }) => ({ path, from, to })),
  };
}

/** Prints an apply's changes as they happen: every delete, and the first few of the other steps. */
export class ApplyReport {
  readonly steps: Step[] = [];
  readonly lowQueues: string[] = [];
  readonly #print: (lines: string) => void;
  #others = 0;

  constructor(print: (lines: string) => void) {
    this.#print = print;
  }

  add(steps: readonly Step[]): void {
    const lines: string[] = [];
    for (const step of steps) {
      this.steps.push(step);
      if (step.action === "delete" || (step.action !== "rewrite" && ++this.#others <= reportedMax)) {
        lines.push(formatStep(step, "done"));
      }
    }
    if (lines.length > 0) this.#print(lines.join("\n"));
  }

  /** Prints how many steps were not listed. @param withSummary False if the caller prints a summary. */
  end(withSummary = true): void {
    if (this.#others > reportedMax) {
      this.#print(`… and ${formatCount(this.#others - reportedMax, "more change")}`);
    }
    if (withSummary && this.steps.length > 0) this.#print(summarizeSteps(this.steps, "done"));
  }
}

/** @returns A list such as `a, b, c and 2 more`. */
export function formatShortList(names: readonly string[], max = namedMax): string {
  const more = names.length - max;
  return names.slice(0, max).map(showText).join(", ") + (more > 0 ? ` and ${groupDigits(more)} more` : "");
}

/** @returns What happened to a znode since the plan was made; null if the refusal has another cause. */
export function describeRace(error: ZkError): string | null {
  if (error instanceof NoNodeError) return "another client deleted it or its parent meanwhile";
  if (error instanceof NodeExistsError) return "another client created it meanwhile";
  if (error instanceof BadVersionError) return "another client changed it meanwhile";
  return error instanceof NotEmptyError ? "another client created a znode below it meanwhile" : null;
}
