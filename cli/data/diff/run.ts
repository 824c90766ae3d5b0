import { ExitCode } from "../../lib/kit/errors.ts";
import { LineOutput } from "../../lib/kit/output.ts";
import { describeData, formatDataExcerpt } from "../../lib/kit/text/data_excerpt.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { showAclChange } from "../../lib/subtrees/acls.ts";
import { diffData, diffSizes, fitsExcerpt } from "../../lib/subtrees/text_diff.ts";
import type { Difference, ZnodeState } from "./compare_trees.ts";
import { findDifferences, type FoundDifference } from "./find_differences.ts";
import type { DiffFlags } from "./command.ts";

/** @returns The exit code. @throws {CliError} If a side cannot be loaded. */
export async function runDiff(
  before: string,
  after: string,
  path: string | undefined,
  flags: DiffFlags,
): Promise<ExitCode> {
  const output = new LineOutput();
  let count = 0;
  for (const found of await findDifferences(before, after, path, flags)) {
    const line = flags.json
      ? JSON.stringify(differenceToJson(found, flags.stats === true))
      : formatDifference(found, flags.showData === true);
    output.print(`${line}\n`);
    count++;
  }
  output.end();
  return count === 0 ? ExitCode.done : ExitCode.failed;
}

function classifyDifference({ before, after }: Difference): "created" | "changed" | "deleted" {
  return before === null ? "created" : after === null ? "deleted" : "changed";
}

/** @returns One line, followed by a diff if the data does not fit on that line. */
export function formatDifference(difference: FoundDifference, showsData: boolean): string {
  const { path, before, after, hasOtherData, hasOtherAcl, otherFields } = difference;
  const isShown = showsData || !difference.isProtected;
  const parts = [classifyDifference(difference), showText(path)];
  let diff: string[] = [];
  if (before === null || after === null) {
    const { data, isEphemeral } = (before ?? after)!;
    parts.push(isEphemeral ? "(ephemeral)" : "", describeData(data, isShown));
  } else {
    if (hasOtherData) {
      const both = [before.data, after.data] as const;
      if (!isShown) parts.push(diffSizes(...both));
      else if (both.every(fitsExcerpt)) parts.push(both.map(showValue).join(" -> "));
      else diff = diffData(...both);
    }
    if (hasOtherAcl) parts.push(showAclChange(before.acl, after.acl, showsData));
    if (before.isEphemeral !== after.isEphemeral) {
      parts.push(after.isEphemeral ? "(now ephemeral)" : "(not ephemeral any more)");
    }
    parts.push(otherFields.map((name) => `${name} ${before.stat![name]} -> ${after.stat![name]}`).join(", "));
  }
  return [parts.filter((part) => part !== "").join("  "), ...diff].join("\n");
}

function showValue(data: Uint8Array | null): string {
  return data === null ? "(no data)" : data.length === 0 ? "(empty)" : formatDataExcerpt(data);
}

function differenceToJson(difference: FoundDifference, withStats: boolean) {
  const { path, before, after, otherFields } = difference;
  return {
    change: classifyDifference(difference),
    path,
    ...withStats && { fields: otherFields },
    before: stateToJson(before),
    after: stateToJson(after),
  };
}

function stateToJson(state: ZnodeState | null) {
  return state === null ? null : {
    data: state.data === null ? null : state.data.toBase64(),
    encoding: state.data === null ? null : "base64",
    acl: state.acl,
    ephemeral: state.isEphemeral,
    stat: state.stat,
  };
}
