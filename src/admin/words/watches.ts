import type { CommandContext, CommandFields } from "../command.ts";
import { sessionIdToHex } from "../../protocol/session_id.ts";
import type { StatusView } from "../status_view.ts";

/** @returns The reply to `wchs`: watch counts (WatchManager.toString). */
export function wchs(view: StatusView): string {
  const { connections, paths, watches } = view.dataWatchCounts();
  return `${connections} connections watching ${paths} paths\nTotal watches:${watches}\n`;
}

/** Yields the reply to `wchc`: watched paths by session, then an empty line. */
export function* wchc(view: StatusView): Iterable<string> {
  for (const [sessionId, paths] of view.dataWatchesBySession()) {
    yield `${sessionIdToHex(sessionId)}\n`;
    for (const path of paths) yield `\t${path}\n`;
  }
  yield "\n";
}

/** Yields the reply to `wchp` (data) or `wchl` (child): watching sessions by path, then an empty line. */
export function* listWatchesByPath(view: StatusView, kind: "data" | "child"): Iterable<string> {
  for (const [path, sessionIds] of view.watchesByPath(kind)) {
    yield `${path}\n`;
    for (const sessionId of sessionIds) yield `\t${sessionIdToHex(sessionId)}\n`;
  }
  yield "\n";
}

/** @returns The HTTP form of the `wchs` reply. */
export function watchSummary({ view }: CommandContext): CommandFields {
  const { connections, paths, watches } = view.dataWatchCounts();
  return { num_connections: connections, num_paths: paths, num_total_watches: watches };
}

/** @returns The HTTP form of the `wchc` reply. */
export function watches({ view, mayName }: CommandContext): CommandFields {
  const lists = new Map(
    Array.from(view.dataWatchesBySession(), ([id, paths]) => [String(id), [...paths].filter(mayName)]),
  );
  return { session_id_to_watched_paths: lists };
}

/** @returns The HTTP form of the `wchp` reply. */
export function watchesByPath({ view, mayName }: CommandContext): CommandFields {
  const all = Array.from(view.watchesByPath("data"), ([path, ids]) => [path, [...ids]] as const);
  return { path_to_session_ids: new Map(all.filter(([path]) => mayName(path))) };
}
