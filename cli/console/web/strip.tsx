import { positionInSpan, type TimeSpan } from "../../lib/kit/text/chart_lines.ts";
import type { Run } from "./runs.ts";

const width = 300;
/** Minimum width of a fault, so that a short one is visible. */
const troubleWidth = 2.5;
const calm: ReadonlySet<string> = new Set(["good", "lead"]);

/** Shows states over time as a coloured strip. Text beside it gives the same information. */
export function Strip({ runs, span }: { readonly runs: readonly Run[]; readonly span: TimeSpan }) {
  const inOrder = [
    ...runs.filter(({ tone }) => calm.has(tone)),
    ...runs.filter(({ tone }) => !calm.has(tone)),
  ];
  return (
    <svg class="strip" viewBox={`0 0 ${width} 10`} preserveAspectRatio="none" aria-hidden="true">
      {inOrder.map(({ tone, startMs, endMs }) => {
        const start = Math.max(0, positionInSpan(span, startMs) * width);
        const end = positionInSpan(span, endMs) * width;
        const least = calm.has(tone) ? 0 : troubleWidth;
        return end > 0 && (
          <rect key={startMs} class={tone} x={start} width={Math.max(least, end - start)} height="10" />
        );
      })}
    </svg>
  );
}
