/** Builds the tables of a report. The column titles and cell formats are in `figures.ts`. */
import type { Cell, Column } from "../../lib/kit/text/table.ts";
import type { Side, Verdict } from "../comparison.ts";
import {
  type Figure,
  findRoundFigures,
  latencyFigures,
  rateFigure,
  type RequestFigures,
  requestFigures,
  staleFigure,
} from "../figures.ts";
import type { Judgement } from "../goal.ts";
import { refreshRow } from "../load/operations.ts";
import { isLowerBound } from "../outage.ts";
import { listRows, type SavedResult } from "../saved_run.ts";
import { countErrors, formatErrorCounts, formatInteger } from "./numbers.ts";

export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly (readonly Cell[])[];
  /** True if each column after the first is a variant. */
  readonly isComparison?: true;
}

type Result = SavedResult & { readonly goal?: Judgement };

/** A table column or row: its title, and a function that gives the cell for an item. */
interface Field<Item> extends Column {
  cell(item: Item): Cell;
}

const none: Cell = { text: "-", style: "dim" };

function createFigureField<Item>(
  { title, format, expendable }: Figure,
  read: (item: Item) => number | null | undefined,
): Field<Item> {
  const cell = (item: Item) => {
    const value = read(item) ?? null;
    return value === null ? none : format(value);
  };
  return { title, right: true, expendable, cell };
}

const refreshFields = {
  rate: createFigureField(
    { ...rateFigure, title: `${refreshRow} ${rateFigure.title}` },
    ({ refreshes }: Result) => refreshes?.perSecond,
  ),
  stale: createFigureField(staleFigure, ({ refreshes }: Result) => refreshes?.stale),
};

/** @returns Fields for the per-round figures that occur in the results, and for whether the goal was met. */
function chooseRoundFields(results: readonly Result[]): Field<Result>[] {
  const showGoal = ({ goal, stopped }: Result): Cell =>
    !goal || stopped
      ? none
      : goal.passed
      ? { text: "met", style: "green" }
      : { text: "missed", style: "red" };
  // A rate search shows its highest rate instead of a "goal" column.
  const hasGoal = results.some(({ goal, highestRate }) => goal && highestRate === undefined);
  return [
    ...hasGoal ? [{ title: "goal", right: true, cell: showGoal } as const] : [],
    ...findRoundFigures(results).map((figure) => {
      const field = createFigureField(figure, (result: Result) => result[figure.name]);
      const isStop = figure.name === "writesStoppedMs" || figure.name === "readsStoppedMs";
      const cell = (result: Result) =>
        isStop && isLowerBound(result) ? `≥ ${figure.format(result[figure.name] ?? 0)}` : field.cell(result);
      return { ...field, cell };
    }),
  ];
}

/**
 * The table of every comparison: a column for each variant, and a row for each figure. Each operation has its
 * own latencies. The rows that the answer names are bold.
 *
 * @param title Of the first column.
 */
export function tabulateVariants(
  title: string,
  sides: readonly (Pick<Side, "label" | "parameters"> & { readonly total: Result })[],
  verdicts: readonly Pick<Verdict, "figure" | "operation">[],
): Table {
  const totals = sides.map(({ total }) => total);
  const operations = Object.keys(sides[0].parameters.mix);
  const rows: Cell[][] = [];
  const addRow = ({ title, cell }: Field<Result>, isNamed = false) => {
    const cells = [title, ...totals.map((total) => total.measuredMs > 0 ? cell(total) : none)];
    rows.push(cells.map((text) => isNamed && typeof text === "string" ? { text, style: "bold" } : text));
  };
  const named = [rateFigure, ...findRoundFigures(totals)]
    .filter(({ name }) => verdicts.some(({ figure }) => figure === name));
  const rate = createFigureField(rateFigure, ({ all }: Result) => all.opsPerSecond);
  for (const field of [rate, ...chooseRoundFields(totals)]) {
    addRow(field, named.some(({ title }) => title === field.title));
  }
  const hasCaches = totals.some(({ refreshes }) => refreshes);
  for (const operation of hasCaches ? [...operations, refreshRow] : operations) {
    const isNamed = (verdict: typeof verdicts[number]) =>
      verdict.operation === operation || (verdict.operation === "all" && operations.join() === operation);
    if (operation === refreshRow) addRow(refreshFields.rate);
    for (const figure of latencyFigures.filter(({ expendable }) => expendable === undefined)) {
      const read = (total: Result) =>
        listRows(total).find((each) => each.operation === operation)?.[figure.name];
      addRow(
        createFigureField({ ...figure, title: `${operation} ${figure.title}` }, read),
        verdicts.some((verdict) => verdict.figure === figure.name && isNamed(verdict)),
      );
    }
  }
  if (hasCaches) addRow(refreshFields.stale);
  for (const error of countErrors(totals.flatMap(listRows)).keys()) {
    const cell = (total: Result): Cell => {
      const count = countErrors(listRows(total)).get(error);
      return count === undefined ? none : { text: formatInteger(count), style: "red" };
    };
    addRow({ title: error, cell });
  }
  return {
    columns: [{ title }, ...sides.map(({ label }): Column => ({ title: label, right: true }))],
    rows,
    isComparison: true,
  };
}

/** Table row for a group of requests. `cells` are the leading cells, before the figures. */
export interface RequestRow {
  readonly cells: readonly Cell[];
  readonly figures: RequestFigures;
  readonly operations: Parameters<typeof formatErrorCounts>[0];
}

/** A row for each operation, or each phase of a fault. @param columns The columns before the figures. */
export function tabulateRequests(columns: readonly Column[], rows: readonly RequestRow[]): Table {
  const showErrors = ({ operations }: RequestRow): Cell => {
    const text = formatErrorCounts(operations);
    return text === "" ? none : { text, style: "red" };
  };
  const fields: Field<RequestRow>[] = [
    ...requestFigures.map((figure) =>
      createFigureField(figure, ({ figures }: RequestRow) => figures[figure.name])
    ),
    { title: "errors", cell: showErrors },
  ];
  return {
    columns: [...columns, ...fields],
    rows: rows.map((row) => [...row.cells, ...fields.map(({ cell }) => cell(row))]),
  };
}

/**
 * A row for each round of one variant, or each step of a search. Its refreshes get a row below it.
 *
 * @param title Heading of the labels.
 */
export function tabulateRounds(
  title: string,
  rounds: readonly { readonly label: string; readonly result: Result }[],
): Table {
  const fields = chooseRoundFields(rounds.map(({ result }) => result));
  return tabulateRequests(
    [{ title, right: true }, ...fields],
    rounds.flatMap(({ label, result }): RequestRow[] => [
      {
        cells: [result.stopped ? `${label} (stopped)` : label, ...fields.map(({ cell }) => cell(result))],
        figures: result.all,
        operations: result.operations,
      },
      ...listRows(result).slice(result.operations.length).map((row) => (
        { cells: [refreshRow, ...fields.map(() => "")], figures: row, operations: [row] }
      )),
    ]),
  );
}
