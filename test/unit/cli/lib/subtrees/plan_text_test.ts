import { expect, test } from "bun:test";
import { ApplyReport, type Step } from "../../../../../cli/lib/subtrees/plans/plan_text.ts";

function report(steps: readonly Step[], withSummary: boolean): string[] {
  const lines: string[] = [];
  const applied = new ApplyReport((line) => lines.push(line));
  applied.add(steps);
  applied.end(withSummary);
  return lines;
}

test("an apply ends with a summary, unless it has changed nothing or its caller prints one", () => {
  const steps = [{ action: "delete", path: "/a" }] as const;
  expect(report(steps, true)).toEqual(["deleted  /a", "1 deleted"]);
  expect(report(steps, false)).toEqual(["deleted  /a"]);
  expect(report([], true)).toEqual([]);
});
