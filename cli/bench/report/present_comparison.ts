import type { Column } from "../../lib/kit/text/table.ts";
import {
  type Comparison,
  type Figure,
  isAtLimit,
  isSlowerBy,
  productOf,
  sideName,
  type Verdict,
} from "../comparison.ts";
import type { Decision } from "../decision.ts";
import type { SavedRun } from "../saved_run.ts";
import { sumOf } from "../statistics.ts";
import { chartsOfRuns } from "./charts.ts";
import { countText, milliseconds, percentText, ratioText } from "./numbers.ts";
import {
  decisionLine,
  diskRemarks,
  lengthText,
  type Line,
  loadText,
  machineFacts,
  type Presentation,
  remarksOf,
  serverFacts,
  stoppedLine,
  type Table,
  writtenFacts,
} from "./presentation.ts";
import { errorsText } from "./report.ts";
import { counted } from "../../lib/kit/text/quantities.ts";

/** An interval that is wider than this factor on each side may hide that B is 20 % slower. */
const hidingFactor = 1.2;

interface Settings {
  /** True for `--against`, false for saved runs. */
  readonly tookTurns: boolean;
  /** The value of `--fail-if-slower`. */
  readonly slowerMax: number | undefined;
}

/** @param found Null if there is nothing to compare. */
export function presentComparison(
  sides: readonly { readonly name: string; readonly run: SavedRun }[],
  found: Comparison | null,
  settings: Settings,
): Presentation {
  const runs = sides.map(({ run }) => run);
  const remarks = runs.flatMap(({ results }, at) => {
    const nameOf = (round: number) => `${"AB"[at]}${results.length > 1 ? `, round ${round + 1}` : ""}`;
    return remarksOf(results.map((result, round) => ({ name: nameOf(round), result })));
  });
  const [machine, otherMachine] = runs.map((run) => machineFacts(run)[0][1]);
  if (machine !== otherMachine && runs.every((run) => run.machine)) {
    remarks.push("A and B were measured on different machines.");
  }
  const { decision, lines } = decide(runs, found?.verdict, settings);
  if (
    found && decision === undefined && !found.verdict.isDifferent &&
    found.verdict.high / found.verdict.ratio > hidingFactor
  ) {
    remarks.push(`This much noise may hide a difference of 20 %. ${remedyOf(runs, settings)}`);
  }
  return {
    head: [
      ...sides.map(({ name, run }, at) =>
        `${"AB"[at]}  ${name}: ${productOf(run) || "version not known"}; ${lengthText(run)}`
      ),
      loadText(runs[0].parameters) +
      (settings.tookTurns ? `; seed ${runs[0].parameters.seed}; A and B in turns` : ""),
    ],
    tables: found === null ? [] : [tableOf(found)],
    charts: chartsOfRuns(runs.map((run, at) => ({ name: sideName(run, at), results: run.results }))),
    facts: [
      ...runs.flatMap((run, at) => serverFacts(run, `server ${"AB"[at]}`)),
      ...runs.flatMap((run, at) => writtenFacts(run, `wrote to ${"AB"[at]}`)),
      ...settings.tookTurns
        ? machineFacts(runs[0])
        : runs.flatMap((run, at) => machineFacts(run, ` ${"AB"[at]}`)),
    ],
    remarks: [...new Set(runs.flatMap(diskRemarks)), ...remarks],
    answer: [...found === null ? [] : [{ text: found.verdict.text }], ...lines],
    decision,
  };
}

/** PASS needs two complete runs without a failed request, and an interval that lies within the limit. */
function decide(
  runs: readonly SavedRun[],
  verdict: Verdict | undefined,
  settings: Settings,
): { decision: Decision | undefined; lines: Line[] } {
  const { tookTurns, slowerMax } = settings;
  const as = (decision: Decision, ...texts: string[]) => ({
    decision,
    lines: texts.map((text) => decisionLine(decision, text)),
  });
  if (tookTurns && runs[0].stopped) return { decision: "stopped", lines: [stoppedLine] };
  const ofBoth = (find: (run: SavedRun, name: string) => string[]) =>
    runs.flatMap((run, at) => find(run, sideName(run, at)));
  const [gaps, failures] = [ofBoth(gapsOf), ofBoth(failuresOf)];
  if (gaps.length > 0) return as("fail", ...gaps, ...failures);
  if (verdict === undefined) return as("fail", "A and B have no figure that can be compared");
  if (slowerMax === undefined) {
    const leftOut = (text: string) => ({ style: "yellow", text: `${text}.` } as const);
    return { decision: undefined, lines: failures.map(leftOut) };
  }
  if (failures.length > 0) return as("fail", ...failures);
  const limit = `more than ${percentText(slowerMax)} slower than A`;
  const isSlower = isSlowerBy(verdict, slowerMax);
  if (isSlower !== null) return isSlower ? as("fail", `B is ${limit}`) : as("pass", `B is not ${limit}`);
  const remedy = isAtLimit(verdict, slowerMax)
    ? `It is within ${
      percentText(verdict.allowance)
    } of that limit, and longer runs cannot resolve so little: choose another limit.`
    : remedyOf(runs, settings);
  return as("cannot tell", `B may or may not be ${limit}. ${remedy}`);
}

/** @returns Why a run is not complete, if it is not. */
function gapsOf(run: SavedRun, name: string): string[] {
  const problem = run.stopped
    ? `it was ${lengthText(run)}`
    : run.results.find((each) => each.problem !== null)?.problem;
  return problem ? [`The run of ${name} is not complete: ${problem}`] : [];
}

function failuresOf({ results, faults }: SavedRun, name: string): string[] {
  const failed = sumOf(results.map(({ all }) => all.failed));
  const errors = errorsText(results.flatMap(({ operations }) => operations));
  const missing = faults?.writes?.missing ?? 0;
  return [
    ...failed > 0 ? [`${counted(failed, "request")} to ${name} failed${errors && `: ${errors}`}`] : [],
    ...missing > 0 ? [`${name} has lost ${counted(missing, "acknowledged write")}`] : [],
  ];
}

/** @returns What narrows the interval. */
function remedyOf(runs: readonly SavedRun[], { tookTurns }: Settings): string {
  if (tookTurns) {
    return `Measure longer, with --rounds ${Math.min(1000, Math.max(10, 3 * runs[0].results.length))}.`;
  }
  const old = runs.filter(({ parameters, results }) => parameters.rate !== null && !results[0].excludesTimer);
  if (old.length > 0) {
    const names = old.map((run) => "AB"[runs.indexOf(run)]).join(" and ");
    return `Measure ${names} again: an earlier release counted up to 1 ms of its own timer as latency.`;
  }
  const longer = runs[0].parameters.ops === null ? "a longer --duration" : "more --ops";
  return `Measure both with ${longer}, or in turns with --against.`;
}

function tableOf({ comparison }: Comparison): Table {
  const cells = (name: string, figure: Figure | null, show: (value: number) => string): string[] =>
    figure === null
      ? [name, "", "", "one side has no samples"]
      : [name, show(figure.a), show(figure.b), ratioText(figure.bToA)];
  const rows = comparison.flatMap(({ operation, opsPerSecond, p50Ms, p99Ms }) => [
    [operation, ...cells("ops/s", opsPerSecond, countText)],
    ["", ...cells("p50 ms", p50Ms, milliseconds)],
    ["", ...cells("p99 ms", p99Ms, milliseconds)],
  ]);
  const columns: Column[] = [
    { title: "operation" },
    { title: "figure" },
    ...["A", "B", "B / A"].map((title) => ({ title, right: true as const })),
  ];
  return { columns, rows };
}
