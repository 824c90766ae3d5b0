/** The text of a dry run. Data that is not world-readable, before or after, is shown only by its size. */
import { isOpenAcl } from "../../kit/text/acl_text.ts";
import { describeData } from "../../kit/text/data_excerpt.ts";
import { formatCount } from "../../kit/text/quantities.ts";
import type { Paint, Style } from "../../kit/text/style.ts";
import { isProtected, showAcl, showAclChange } from "../acls.ts";
import type { Change, KeptReason, Plan } from "./plan.ts";
import { formatStep } from "./plan_text.ts";
import type { Counter } from "../sequence_counters.ts";
import { diffData, diffSizes } from "../text_diff.ts";

export interface ShowOptions {
  /** Also show protected data, and the hashes of passwords. */
  readonly showsData: boolean;
  readonly exposed: Plan["exposed"];
  readonly paint?: Paint;
}

const diffStyles: Readonly<Record<string, Style | undefined>> = { "-": "red", "+": "green", "@": "cyan" };

export const keptReasons: Readonly<Record<KeptReason, string>> = {
  ephemeral: "(it is ephemeral)",
  above: "(ephemeral or hidden znodes are below it)",
  differs: "(it has other data or another ACL)",
  unreadable: "(no permission to read it)",
};

/** @returns A line for each step, and the diff after each change of data. */
export function* showSteps(steps: Iterable<Change | Counter>, options: ShowOptions): Generator<string> {
  for (const step of steps) {
    const isExposed = exposesData(step, options.exposed);
    const details = listDetails(step, options.showsData, isExposed).filter((detail) => detail !== "");
    if (isExposed) details.push("(everybody can read it)");
    let text = `${[formatStep(step, "planned"), ...details].join("  ")}\n`;
    for (const line of showDiff(step, options)) {
      const style = diffStyles[line[0]];
      text += `${(style && options.paint?.(style, line)) ?? line}\n`;
    }
    yield text;
  }
}

/** True if the step lets everybody read data that may be a secret. */
export function exposesData({ action, path }: Change | Counter, exposed: Plan["exposed"]): boolean {
  return exposed?.has(path) === true && ["create", "setData", "setAcl"].includes(action);
}

/** @returns The lines of the diff; none for a step that replaces no data. */
export function showDiff(step: Change | Counter, { showsData, exposed }: ShowOptions): string[] {
  if (step.action !== "setData") return [];
  const { old: { data, acl }, znode } = step;
  if (data === undefined) return ["(no permission to read it)"];
  const isOpen = acl !== undefined && !isProtected(acl) && !isProtected(znode.acl);
  return showsData || isOpen
    ? diffData(data, znode.data)
    : [diffSizes(data, znode.data, !exposesData(step, exposed))];
}

function listDetails(step: Change | Counter, showsData: boolean, isExposed: boolean): string[] {
  switch (step.action) {
    case "create": {
      const { data, acl, kind = "persistent" } = step.znode;
      return [
        isExposed && !showsData
          ? `(${formatCount(data!.length, "byte")})`
          : describeData(data, showsData || !isProtected(acl)),
        isOpenAcl(acl) ? "" : `ACL ${showAcl(acl, showsData)}`,
        typeof kind === "object" ? `(TTL ${kind.ttlMs} ms)` : kind === "container" ? "(container)" : "",
      ];
    }
    case "delete": {
      const { data, acl } = step.old;
      return [describeData(data, showsData || (acl !== undefined && !isProtected(acl)))];
    }
    case "setAcl":
      return [showAclChange(step.oldAcl, step.znode.acl, showsData)];
    case "keepAcl":
      return [showAclChange(step.oldAcl, step.znode.acl, showsData, ", the source has ")];
    case "keep":
      return step.reason === undefined ? [] : [keptReasons[step.reason]];
    case "advanceCounter":
      return [`${step.from} -> ${step.to}`, `(${formatCount(2 * (step.to - step.from), "write")})`];
    default:
      return [];
  }
}
