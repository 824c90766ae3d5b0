/** A line chart of one metric over time, with a line for each server. */
import {
  buildSvgPath,
  type Point,
  positionInSpan,
  roundUpAxisMax,
  type TimeSpan,
  valueAt,
} from "../../lib/kit/text/chart_lines.ts";
import { formatInteger, formatTimeOfDay } from "./text.ts";

const box = { width: 300, height: 56 };

export interface Series {
  readonly name: string;
  readonly points: readonly Point[];
}

/** State that all charts on a page share. */
export interface ChartFrame {
  readonly span: TimeSpan;
  /** Times at which a server began to lead. */
  readonly marks: readonly number[];
  /** The time that the pointer is at; null shows the newest values. */
  readonly hoverMs: number | null;
  readonly onHover: (atMs: number | null) => void;
}

export function Chart({ name, unit, series, frame }: {
  readonly name: string;
  readonly unit: string;
  readonly series: readonly Series[];
  readonly frame: ChartFrame;
}) {
  const { span, marks, hoverMs, onHover } = frame;
  const values = series.flatMap(({ points }) => points.map(({ value }) => value ?? 0));
  const max = roundUpAxisMax(Math.max(0, ...values));
  const isKnown = series.some(({ points }) => points.some(({ value }) => value !== null));
  const x = (atMs: number) => (positionInSpan(span, atMs) * box.width).toFixed(1);
  const onMove = (event: PointerEvent) => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    onHover(span.startMs + (event.clientX - left) / width * (span.endMs - span.startMs));
  };
  return (
    <figure class="chart">
      <figcaption>
        <b>{name}</b> <small>{unit}</small>
        <small class="max">{isKnown ? formatNumber(max) : ""}</small>
      </figcaption>
      {isKnown
        ? (
          <svg
            viewBox={`0 0 ${box.width} ${box.height}`}
            preserveAspectRatio="none"
            aria-hidden="true"
            onPointerMove={onMove}
            onPointerLeave={() => onHover(null)}
          >
            {marks.map((atMs) => <path key={atMs} class="mark" d={`M${x(atMs)} 0V${box.height}`} />)}
            {series.map(({ name, points }, i) => (
              <path
                key={name}
                class="series"
                style={pickColor(i)}
                d={buildSvgPath(points, span, { ...box, max })}
              />
            ))}
            {hoverMs !== null && <path class="hover" d={`M${x(hoverMs)} 0V${box.height}`} />}
          </svg>
        )
        : <p class="quiet">Nothing to show yet.</p>}
      <ul class="plain legend">
        {series.map(({ name, points }, i) => {
          const value = valueAt(points, hoverMs);
          return (
            <li key={name}>
              <i style={pickColor(i)} /> {name} <b>{value === null ? "–" : formatNumber(value)}</b>
            </li>
          );
        })}
        {hoverMs !== null && <li class="time">{formatTimeOfDay(hoverMs).slice(0, 8)}</li>}
      </ul>
    </figure>
  );
}

/** @returns The style of a series. base.css has seven colours for them. */
function pickColor(index: number) {
  return { color: `var(--s${index % 7})` };
}

function formatNumber(value: number): string {
  return value >= 10 ? formatInteger(Math.round(value)) : String(Number(value.toFixed(value < 1 ? 2 : 1)));
}
