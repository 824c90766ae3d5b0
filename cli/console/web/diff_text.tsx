/**
 * Comparisons of two texts. Each is made once and not at every redraw of the page: long texts take half a
 * second.
 */
import { useMemo } from "preact/hooks";
import { type DiffLine, findChangedLines, pairLines } from "./line_diff.ts";

interface Texts {
  readonly texts: readonly [before: string, after: string];
}

/** Shows removed and added lines, marked by a sign as well as by colour. */
export function DiffText({ texts }: Texts) {
  return useMemo(() => {
    const lines = findChangedLines(...texts);
    return lines.length === 0 ? <NoData /> : renderColumn(lines);
  }, texts);
}

/** Two versions side by side. */
export function SideBySide({ texts }: Texts) {
  return useMemo(() => {
    const pairs = pairLines(findChangedLines(...texts));
    return pairs.length === 0 ? <NoData /> : (
      <div class="beside">
        {renderColumn(pairs.map(({ before }) => before))}
        {renderColumn(pairs.map(({ after }) => after))}
      </div>
    );
  }, texts);
}

function renderColumn(lines: readonly (DiffLine | null)[]) {
  return (
    <pre class="diff">
      {lines.map((line, i) => <span key={i} class={chooseLineClass(line)}>{line === null ? " " : `${line.sign} ${line.text}`}</span>)}
    </pre>
  );
}

function NoData() {
  return <p class="quiet">No data.</p>;
}

function chooseLineClass(line: DiffLine | null): string {
  if (line === null) return "none";
  return line.sign === "+" ? "added" : line.sign === "-" ? "removed" : "";
}
