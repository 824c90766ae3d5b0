/** What a client sees: whether requests that need a quorum are answered. */
import type { Probe } from "../ensemble_messages.ts";
import type { TimeSpan } from "../../lib/kit/text/chart_lines.ts";
import { chooseProbeTone, findLongestPause, findPauses, probeMs } from "./client_pauses.ts";
import { mergeRuns } from "./runs.ts";
import { Strip } from "./strip.tsx";
import { formatTimeOfDay } from "./text.ts";

export function ClientStrip({ probes, span }: {
  readonly probes: readonly Probe[];
  readonly span: TimeSpan;
}) {
  const last = probes.at(-1);
  const pause = findLongestPause(findPauses(probes.filter(({ atMs }) => atMs >= span.startMs)));
  const runs = mergeRuns(probes.map((probe) => ({
    tone: chooseProbeTone(probe),
    startMs: probe.atMs,
    endMs: probe.atMs + Math.max(probe.tookMs, probeMs),
  })));
  return (
    <div class="client">
      <h2>
        What a client sees
        <span
          class={`state ${last === undefined ? "" : last.result === "answered" ? "good" : "bad"}`}
          role="status"
        >
          {last === undefined ? "…" : describeProbe(last)}
        </span>
        <small>
          {pause === undefined
            ? last !== undefined && "all answered promptly"
            : `longest wait ${formatWait(pause.ms)}, at ${formatTimeOfDay(pause.atMs).slice(0, 8)}`}
        </small>
      </h2>
      <Strip runs={runs} span={span} />
      <p class="quiet">A request that needs a quorum, four times a second.</p>
    </div>
  );
}

function describeProbe({ result, tookMs }: Probe): string {
  if (result === "answered") return `answered in ${formatWait(tookMs)}`;
  return result === "waiting" ? `no answer for ${formatWait(tookMs)}` : `failed after ${formatWait(tookMs)}`;
}

function formatWait(ms: number): string {
  return ms >= 1000 ? `${(ms / 1000).toFixed(1)} s` : `${Math.max(1, Math.round(ms))} ms`;
}
