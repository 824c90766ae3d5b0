import { wrongUsage } from "../lib/kit/errors.ts";
import { compare, type Method } from "./comparison.ts";
import { exitCodes } from "./decision.ts";
import { namePair } from "./report/variant_names.ts";
import { checkHtmlFileWritable, type OutputFlags, writeReport } from "./report/output.ts";
import { present } from "./report/present.ts";
import { averageRounds, findDifferences, readSavedRun } from "./saved_run.ts";
import { chooseSiteMethod, measureSlowestSiteMs } from "./site_comparison.ts";

/** Compares two saved runs. @throws {CliError} If a file is not a saved run, or the loads differ. */
export function runCompare(
  files: readonly [string, string],
  flags: OutputFlags & { readonly failIfSlower?: number },
): number {
  checkHtmlFileWritable(flags);
  const runs = files.map(readSavedRun);
  const differences = findDifferences(runs[0], runs[1]).join("; ");
  if (differences !== "") {
    throw wrongUsage(
      `${files.join(" and ")} ran different loads: ${differences}. Measure both with the same load`,
    );
  }
  const names = namePair(runs, files);
  const bySite = chooseSiteMethod(runs.map(({ parameters }) => parameters));
  const sides = runs.map((run, at) => {
    const results = run.results.map((result) =>
      bySite ? { ...result, slowestSiteMs: measureSlowestSiteMs(result, run.parameters) } : result
    );
    return { ...run, ...names[at], results, total: averageRounds(results) };
  });
  const figure = bySite?.figure ?? (runs[0].parameters.rate === null ? "opsPerSecond" : "p50Ms");
  const method: Method = { figure, source: "files", slowerMax: flags.failIfSlower };
  const [found] = compare(sides, method);
  const presentation = present(sides, { ...method, files });
  const stopped = sides.some(({ stopped }) => stopped);
  writeReport(flags, presentation, {
    json: { event: "comparison", files, ...found, remarks: presentation.remarks, stopped, passed: true },
  });
  return exitCodes[presentation.decision ?? "pass"];
}
