/** The chart of latencies by site: bars with their values, and the limits of the goal. */
import type { Side } from "../comparison.ts";
import { serverFigures } from "../figures.ts";
import type { Condition } from "../flags.ts";
import { appliesToOperation } from "../goal.ts";
import { isWrite, type OperationName } from "../load/operations.ts";
import { listRequestKinds, readLatencyMs } from "../server_figures.ts";
import { maxOf } from "../statistics.ts";
import { formatLatency } from "./numbers.ts";

export interface SiteChart {
  readonly title: string;
  /** The name is "" for the only variant of a run. A site has a value for each of `serverFigures`. */
  readonly variants: readonly {
    readonly name: string;
    readonly sitesMs: readonly (readonly (number | null)[])[];
  }[];
  readonly conditions: readonly Condition[];
}

/** @returns A chart for writes, and one for reads. None without sites. */
export function chartSites(sides: readonly Side[], conditions: readonly Condition[] = []): SiteChart[] {
  const { mix } = sides[0].parameters;
  return listRequestKinds(mix).toReversed().map((kind): SiteChart => {
    const operations = (Object.keys(mix) as OperationName[]).filter((name) =>
      isWrite(name) === (kind.field === "writes")
    );
    return {
      title: `Latency of ${kind.plural} by site`,
      variants: sides.flatMap(({ name, total: { sites } }) =>
        sites === undefined ? [] : {
          name: sides.length === 1 ? "" : name,
          sitesMs: sites.map((site) => serverFigures.map(({ name }) => readLatencyMs(site, kind, name))),
        }
      ),
      conditions: conditions.filter((each) => operations.some((name) => appliesToOperation(each, name))),
    };
  }).filter(({ variants }) => variants.some(({ sitesMs }) => sitesMs.flat().some((ms) => ms !== null)));
}

/** In the units of the picture. Bars begin at `left`, and the longest leaves room for its value. */
const size = { width: 496, left: 52, barMax: 380, bar: 13, gap: 7, line: 18 };

/** @returns A `<figure>`, with names escaped. */
export function renderSiteChart({ title, variants, conditions }: SiteChart): string {
  const text = Bun.escapeHTML;
  const label = (x: number, y: number, content: string, anchor = "start") =>
    `<text x="${x}" y="${y}" text-anchor="${anchor}">${text(content)}</text>`;
  const valuesMs = variants.flatMap(({ sitesMs }) => sitesMs.flat().map((ms) => ms ?? 0));
  const mostMs = maxOf([...valuesMs, ...conditions.map(({ limitMs }) => limitMs)]) || 1;
  const measureWidth = (ms: number) => Math.max(1, Math.round(size.barMax * ms / mostMs));
  const bars: string[] = [];
  // Each limit has a line of text above the bars.
  let top = size.line * conditions.length + size.gap;
  for (const { name, sitesMs } of variants) {
    if (name !== "") {
      bars.push(`<g class="name">${label(0, top + 11, name)}</g>`);
      top += size.line;
    }
    for (const [site, figuresMs] of sitesMs.entries()) {
      bars.push(label(0, top + size.bar + 4, `site ${site + 1}`));
      for (const [at, ms] of figuresMs.entries()) {
        const width = ms === null ? 0 : measureWidth(ms);
        const value = label(size.left + width + 5, top + 10, ms === null ? "-" : formatLatency(ms));
        bars.push(
          `<rect class="bar s${at}" x="${size.left}" y="${top}" width="${width}" height="${size.bar - 2}"/>`,
          `<g class="value">${value}</g>`,
        );
        top += size.bar;
      }
      top += size.gap;
    }
  }
  const limits = conditions.map(({ limitMs, text: limit }, at) => {
    const [x, y] = [size.left + measureWidth(limitMs), size.line * at + 2];
    const name = x > size.width / 2
      ? label(x - 5, y + 11, `goal: ${limit}`, "end")
      : label(x + 5, y + 11, `goal: ${limit}`);
    return `<g class="mark limit"><path d="M${x} ${y}V${top}"/>${name}</g>`;
  });
  const legend = serverFigures.map(({ label }, at) => `<li><i class="s${at}"></i>${label}</li>`);
  return `<figure><figcaption>${text(title)}</figcaption>
<svg viewBox="0 0 ${size.width} ${top}" role="img" aria-label="${text(title)}">
${[...limits, ...bars].join("")}</svg>
<ul>${legend.join("")}</ul></figure>`;
}
