import { describeElection } from "../../src/admin/election_text.ts";
import { showText } from "../lib/kit/text/show.ts";
import { type Paint, plain } from "../lib/kit/text/style.ts";
import type { LauncherEvent } from "./launcher_event.ts";
import { connectionString, describeEnsembleSize } from "../lib/local_ensemble/layout.ts";
import { formatLayoutTable, stateStyles } from "../lib/local_ensemble/server_table.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";

/** @returns Example commands for a new user. */
export type Hints = (leader: number) => readonly string[];

export interface EventTextOptions {
  readonly paint?: Paint;
  readonly wallMs: number;
  /** The lines to print after the ready line. */
  readonly hints?: Hints;
}

export function formatEventLines(event: LauncherEvent, options: EventTextOptions): string[] {
  const { paint = plain, wallMs, hints } = options;
  const time = paint("dim", formatEventTime(wallMs));
  switch (event.event) {
    case "ensemble":
      return [
        ...formatLayoutTable(event.layout, event.dataDir),
        "",
        `${describeEnsembleSize(event.layout)}; clients connect to ${connectionString(event.layout)}`,
        "",
      ];
    case "server":
      return [`${time} ${formatServerState(event.server, paint)}`];
    case "election":
      return [`${time} ${describeElection(event)}`];
    case "ready": {
      const { connectionString: hosts, leader, dataDir, startMs } = event;
      return [`ready ${hosts} leader ${leader} data ${dataDir} in ${startMs} ms`, ...hints?.(leader) ?? []];
    }
    case "notice":
      return event.message.split("\n").map((line) => `${time} ${line}`);
    case "stopping":
      return [`${time} stopping all servers: ${event.reason}`];
    case "stopped":
      return [`${time} all servers are down`];
  }
}

function formatServerState({ id, state, reason, zxid }: LocalServerView, paint: Paint): string {
  const name = `server ${id} ${paint(stateStyles[state], state)}`;
  if (state === "down") return reason === null ? name : `${name}: ${showText(reason)}`;
  const told = state === "leader" || state === "standalone" || state === "follower" || state === "observer";
  return told && zxid !== null ? `${name} at zxid ${zxid}` : name;
}

function formatEventTime(wallMs: number): string {
  const time = new Date(wallMs);
  const clock = time.toTimeString().slice(0, "hh:mm:ss".length);
  return `${clock}.${String(time.getMilliseconds()).padStart(3, "0")}`;
}
