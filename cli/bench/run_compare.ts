import { wrongUsage } from "../lib/kit/errors.ts";
import { compare } from "./comparison.ts";
import { exitCodes } from "./decision.ts";
import { checkPage, output, type OutputFlags } from "./report/output.ts";
import { presentComparison } from "./report/present_comparison.ts";
import { differencesOf, readSavedRun } from "./saved_run.ts";

/** Compares two saved runs. @throws {CliError} A file is not such a run, or their loads differ. */
export function runCompare(
  files: readonly [string, string],
  flags: OutputFlags & { readonly failIfSlower?: number },
): number {
  checkPage(flags);
  const sides = files.map((name) => ({ name, run: readSavedRun(name) }));
  const [{ run: one }, { run: other }] = sides;
  const differences = differencesOf(one, other).join("; ");
  if (differences !== "") {
    throw wrongUsage(`${files.join(" and ")} ran different loads: ${differences}. Measure both alike`);
  }
  const found = compare([one, other], one.parameters, false);
  const presentation = presentComparison(sides, found, { tookTurns: false, slowerMax: flags.failIfSlower });
  const stopped = sides.some(({ run }) => run.stopped);
  output(flags, presentation, {
    json: { event: "comparison", files, ...found, remarks: presentation.remarks, stopped, passed: true },
  });
  return exitCodes[presentation.decision ?? "pass"];
}
