/** The Servers page: server states, pauses that clients saw, charts and events. */
import { useState } from "preact/hooks";
import type { EnsembleView, Figures, Happening, ServerAction, ServerView } from "../ensemble_messages.ts";
import { post } from "./api.ts";
import { Chart, type ChartFrame } from "./chart.tsx";
import { chooseTimeSpan } from "../../lib/kit/text/chart_lines.ts";
import { ClientStrip } from "./client_strip.tsx";
import {
  areClientsServed,
  countActiveVoters,
  describeQuorum,
  findEpochStarts,
  formatServerName,
  isServing,
  summarizeEnsemble,
} from "./ensemble_state.ts";
import { ServerTable } from "./server_table.tsx";
import { escapeInvisible, formatTimeOfDay } from "./text.ts";
import type { Abilities } from "./znode_panel.tsx";

const charts: readonly (readonly [keyof Figures, name: string, unit: string])[] = [
  ["requestsPerSecond", "Requests", "a second"],
  ["latencyMs", "Latency", "ms, mean"],
  ["behind", "Behind the leader", "txns"],
  ["fsyncMs", "Disk", "ms per fsync"],
  ["connections", "Connections", ""],
  ["sessions", "Sessions", "of the ensemble"],
];

export function EnsemblePage({ ensemble, abilities: { isLocal, mayWrite } }: {
  readonly ensemble: EnsembleView;
  readonly abilities: Abilities;
}) {
  const [problem, setProblem] = useState<string | null>(null);
  const [hoverMs, setHoverMs] = useState<number | null>(null);
  const { servers, probes, happenings } = ensemble;
  const control = async (action: ServerAction, id: number) => {
    setProblem(null);
    try {
      await post("server", { action, id });
    } catch (error) {
      setProblem((error as Error).message);
    }
  };
  const span = chooseTimeSpan(servers.flatMap(({ samples }) => samples.map(({ atMs }) => atMs)));
  const frame: ChartFrame = { span, marks: findEpochStarts(servers), hoverMs, onHover: setHoverMs };
  return (
    <div class="page">
      {problem !== null && <p class="problem" role="alert">{problem}</p>}
      <section class="overview">
        <Quorum ensemble={ensemble} />
        <ClientStrip probes={probes} span={span} />
      </section>
      <ServerTable servers={servers} span={span} control={isLocal && mayWrite ? control : null} />
      {isLocal && !mayWrite && (
        <p class="quiet">
          To kill, pause and cut off these servers from the browser, run <code>zoon console --write</code>.
        </p>
      )}
      {servers.some((server) => isServing(server) && server.uptimeMs === null) && (
        <p class="quiet">
          Some figures are missing: add <code>mntr</code> and <code>dirs</code> to their{" "}
          <code>4lw.commands.whitelist</code>.
        </p>
      )}
      <section class="charts" aria-label="Recent metrics">
        {charts.filter(([figure]) => figure !== "behind" || servers.length > 1).map((
          [figure, name, unit],
        ) => (
          <Chart
            key={figure}
            name={name}
            unit={unit}
            frame={frame}
            series={servers.map((server) => ({
              name: server.localId === null ? server.server : String(server.localId),
              points: server.samples.map((sample) => ({ atMs: sample.atMs, value: sample[figure] })),
            }))}
          />
        ))}
      </section>
      <Happenings servers={servers} happenings={happenings} />
    </div>
  );
}

function Quorum({ ensemble }: { readonly ensemble: EnsembleView }) {
  const { servers, quorum } = ensemble;
  const { text, tone } = summarizeEnsemble(ensemble);
  const together = countActiveVoters(servers);
  return (
    <div class="quorum">
      <h1 class={tone}>{text}</h1>
      {quorum !== null && quorum.voters > 1 && (together >= quorum.needed || !areClientsServed(ensemble)) && (
        <span class="votes" aria-hidden="true">
          {Array.from(
            { length: quorum.voters },
            (_, i) => (
              <i
                key={i}
                class={`${i < together ? "in" : "out"}${i === quorum.needed - 1 ? " needed" : ""}`}
              />
            ),
          )}
        </span>
      )}
      <p class="quiet">{describeQuorum(ensemble)}</p>
    </div>
  );
}

function Happenings({ servers, happenings }: {
  readonly servers: readonly ServerView[];
  readonly happenings: readonly Happening[];
}) {
  const labelOf = (who: string) => {
    const server = servers.find((each) => each.server === who);
    return server === undefined ? who : formatServerName(server);
  };
  return (
    <section aria-label="What happened">
      <h2>What happened</h2>
      {happenings.length === 0 && <p class="quiet">No events yet.</p>}
      <ol class="plain happenings">
        {happenings.toReversed().map(({ atMs, who, text }, i) => (
          <li key={happenings.length - i}>
            <time>{formatTimeOfDay(atMs)}</time> <b>{labelOf(who)}</b> {escapeInvisible(text)}
          </li>
        ))}
      </ol>
    </section>
  );
}
