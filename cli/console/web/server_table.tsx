/** The table of servers, with one row per server. */
import type { ServerAction, ServerView } from "../ensemble_messages.ts";
import type { TimeSpan } from "../../lib/kit/text/chart_lines.ts";
import { actionHelp, chooseStateTone, formatServerName, isServing, listActions } from "./ensemble_state.ts";
import { mergeRuns, type Run } from "./runs.ts";
import { Strip } from "./strip.tsx";
import { escapeInvisible, formatDuration, formatInteger } from "./text.ts";
import { formatBytes } from "../../lib/kit/text/quantities.ts";

export type Control = (action: ServerAction, localId: number) => Promise<void>;

const sicknessNames = { disk: "slow disk", standstill: "stood still", port: "quorum port blocked" };

export function ServerTable({ servers, span, control }: {
  readonly servers: readonly ServerView[];
  readonly span: TimeSpan;
  /** Controls for killing, pausing and starting servers; null if the page cannot control them. */
  readonly control: Control | null;
}) {
  return (
    <div class="servers" role="list" aria-label="Servers">
      {servers.map((server) => <Server key={server.server} server={server} span={span} control={control} />)}
    </div>
  );
}

function Server({ server, span, control }: {
  readonly server: ServerView;
  readonly span: TimeSpan;
  readonly control: Control | null;
}) {
  const { state, isCut, problem, sickness, mismatch, localId, part } = server;
  return (
    <section class="server" role="listitem" aria-label={formatServerName(server)}>
      <h2>
        {formatServerName(server)} <span class={`state ${chooseStateTone(state)}`}>{state}</span>
        {isCut && <span class="state warn">cut off</span>}
        {sickness !== null && <span class="state warn">{sicknessNames[sickness.cause]}</span>}
        {mismatch !== null && <span class="state bad">digest mismatch</span>}
        {part === "observer" && state !== "observer" && <span class="tag">observer</span>}
      </h2>
      <Strip runs={listStateRuns(server, span)} span={span} />
      {problem !== null && <p class="quiet">{escapeInvisible(problem)}</p>}
      {sickness !== null && <p class="quiet">{escapeInvisible(sickness.text)}</p>}
      {mismatch !== null && <p class="quiet">{escapeInvisible(mismatch)}</p>}
      {isServing(server) && <Facts server={server} />}
      {control !== null && localId !== null && (
        <p class="actions">
          {listActions(server).map((action) => {
            const [name, help] = actionHelp[action];
            return (
              <button key={action} type="button" title={help} onClick={() => control(action, localId)}>
                {name}
              </button>
            );
          })}
        </p>
      )}
    </section>
  );
}

function Facts({ server }: { readonly server: ServerView }) {
  const { latencyMs, diskBytes, dataBytes, uptimeMs, znodes, watches, outstanding, localId } = server;
  const facts: readonly (readonly [string, string | null])[] = [
    ["Address", localId === null ? null : server.server],
    ["Up for", uptimeMs === null ? null : formatDuration(uptimeMs)],
    ["Last zxid", server.zxid],
    [
      "Latency",
      latencyMs === null
        ? null
        : `${Number(latencyMs.avg.toFixed(2))} ms, at most ${formatInteger(latencyMs.max)} ms`,
    ],
    ["Pending", outstanding === null ? null : formatInteger(outstanding)],
    ["Znodes", znodes === null ? null : formatInteger(znodes)],
    ["Data", dataBytes === null ? null : formatBytes(dataBytes)],
    ["Watches", watches === null ? null : formatInteger(watches)],
    ["On disk", diskBytes === null ? null : formatBytes(diskBytes)],
    ["Version", server.version],
  ];
  return (
    <dl>
      {facts.map(([name, value]) =>
        value !== null && (
          <div key={name}>
            <dt>{name}</dt>
            <dd title={value}>{escapeInvisible(value)}</dd>
          </div>
        )
      )}
    </dl>
  );
}

/** The server's states in the last few minutes. The label beside its name shows the newest. */
function listStateRuns({ samples }: ServerView, { endMs }: TimeSpan): Run[] {
  return mergeRuns(samples.map(({ atMs, state }, i) => ({
    tone: chooseStateTone(state),
    startMs: atMs,
    endMs: samples[i + 1]?.atMs ?? endMs,
  })));
}
