import { connectionString } from "../lib/local_ensemble/layout.ts";
import { formatEventLines, type Hints } from "./event_text.ts";
import type { Display, LauncherEvent } from "./launcher_event.ts";

type Write = (text: string) => void;

/** Prints each event as one line of JSON. */
export function createJsonDisplay(write: Write): Display {
  return {
    reportEvent: (event) =>
      write(`${JSON.stringify({ time: new Date().toISOString(), ...eventToJson(event) })}\n`),
  };
}

/** Prints each event as text, for pipes and files. */
export function createPlainDisplay(write: Write, hints: Hints): Display {
  return {
    reportEvent: (event) =>
      write(formatEventLines(event, { wallMs: Date.now(), hints }).map((line) => `${line}\n`).join("")),
  };
}

function eventToJson(event: LauncherEvent): object {
  switch (event.event) {
    case "ensemble": {
      const { layout, dataDir } = event;
      return {
        event: event.event,
        connectionString: connectionString(layout),
        dataDir,
        nodes: layout.servers,
      };
    }
    case "server": {
      const { id, state, reason, cause, pid, zxid, client } = event.server;
      return { event: "node", node: id, state, reason, cause, pid, zxid, client };
    }
    default:
      return event;
  }
}
