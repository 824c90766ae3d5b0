/** The words for the changes of a plan. */
import { BadVersionError, NodeExistsError, NoNodeError, NotEmptyError, type ZkError } from "../../../mod.ts";
import { showText } from "../kit/text/show.ts";
import type { Change } from "./plan.ts";

type Action = Change["action"];

const words: Readonly<Record<Action, { readonly planned: string; readonly done: string }>> = {
  create: { planned: "to create", done: "created" },
  setData: { planned: "to replace data", done: "data replaced" },
  setAcl: { planned: "to replace ACL", done: "ACL replaced" },
  delete: { planned: "to delete", done: "deleted" },
  rewrite: { planned: "to write with the same data", done: "written with the same data" },
  keep: { planned: "to keep", done: "kept" },
  same: { planned: "same", done: "same" },
};

export type Tense = "planned" | "done";

/** @returns Such as `to create  /a`. */
export function formatChange({ action, path }: Change, tense: Tense): string {
  return `${words[action][tense]}  ${showText(path)}`;
}

/** @returns Such as `2 created, 1 deleted`. */
export function summarizeChanges(changes: readonly Change[], tense: Tense): string {
  const counts = new Map<Action, number>();
  for (const { action } of changes) counts.set(action, (counts.get(action) ?? 0) + 1);
  // Writes that change nothing come last.
  const sums = [...counts].sort(([one], [other]) => Number(one === "rewrite") - Number(other === "rewrite"))
    .map(([action, count]) => `${count} ${words[action][tense]}`);
  return `${sums.join(", ") || "Nothing to do"}${tense === "planned" ? "; nothing was written" : ""}`;
}

/** @returns What happened to a znode since the plan was made; null if the refusal has another cause. */
export function describeRace(error: ZkError): string | null {
  if (error instanceof NoNodeError) return "another client deleted it or its parent meanwhile";
  if (error instanceof NodeExistsError) return "another client created it meanwhile";
  if (error instanceof BadVersionError) return "another client changed it meanwhile";
  return error instanceof NotEmptyError ? "another client created a znode below it meanwhile" : null;
}
