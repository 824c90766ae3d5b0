import { showText } from "../kit/text/show.ts";
import { LineOutput } from "../kit/output.ts";
import type { RestoreStep } from "./restore_subtree.ts";

const doneWords: Readonly<Record<RestoreStep["action"], string>> = {
  create: "created",
  setData: "data replaced",
  setAcl: "ACL replaced",
  delete: "deleted",
  keep: "kept",
  same: "same",
};
const plannedWords: typeof doneWords = {
  create: "to create",
  setData: "to replace data",
  setAcl: "to replace ACL",
  delete: "to delete",
  keep: "to keep",
  same: "same",
};

/**
 * Prints the steps of a restore, and a summary. Znodes that already have the right data and ACL are only
 * counted.
 *
 * @throws What the restore throws, after the steps before it were printed.
 */
export async function printRestore(
  steps: AsyncIterable<RestoreStep>,
  { dryRun, json }: { readonly dryRun: boolean; readonly json: boolean },
): Promise<void> {
  const words = dryRun ? plannedWords : doneWords;
  const counts = new Map<RestoreStep["action"], number>();
  const output = new LineOutput();
  try {
    for await (const { action, path } of steps) {
      counts.set(action, (counts.get(action) ?? 0) + 1);
      if (json) output.print(`${JSON.stringify({ action, path })}\n`);
      else if (action !== "same") output.print(`${words[action]}  ${showText(path)}\n`);
    }
    if (json) return;
    const sums = [...counts].map(([action, count]) => `${count} ${words[action]}`);
    output.print(`${sums.join(", ") || "Nothing to do"}${dryRun ? "; nothing was written" : ""}\n`);
  } finally {
    output.end();
  }
}
