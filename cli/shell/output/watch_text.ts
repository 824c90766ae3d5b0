import type { ClientState, WatchEvent } from "../../../mod.ts";
import type { Json } from "../../lib/kit/text/json.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import type { Paint } from "../../lib/kit/text/style.ts";

/** Names of the states in events (Watcher.Event.KeeperState). */
const keeperStates: Readonly<Record<ClientState, string>> = {
  connecting: "Disconnected",
  connected: "SyncConnected",
  connectedReadOnly: "ConnectedReadOnly",
  disconnected: "Disconnected",
  expired: "Expired",
  authFailed: "AuthFailed",
  closed: "Closed",
};

/**
 * Formats a watch event as Apache's shell does, blank lines included.
 *
 * @see Apache's ZooKeeperMain.MyWatcher, WatchedEvent.toString of 3.9
 */
export function formatWatchEvent({ type, path, state, zxid }: WatchEvent): string {
  return `\nWATCHER::\n\nWatchedEvent state:${keeperStates[state]} type:${type} ` +
    `path:${showText(path)} zxid: ${zxid}\n`;
}

/** Formats a watch event for a person: one line, with the local time at which it came. */
export function formatTimedWatchEvent({ type, path }: WatchEvent, now: Date, paint: Paint): string {
  const time = `${now.toTimeString().slice(0, 8)}.${String(now.getMilliseconds()).padStart(3, "0")}`;
  return `${paint("dim", time)} ${paint("yellow", type)} ${showText(path)}\n`;
}

/** @returns What a single command prints after it has set a watch. */
export function formatWatchEndNotice(path: string): string {
  return `The watch on ${path} ends with this command; ` +
    `to wait for changes: zoon watch ${quoteForShell(path)}`;
}

/** A watch event for `--json`. It may appear between the results of two commands. */
export function watchEventToJson(event: WatchEvent): Json {
  return {
    event: {
      type: event.type,
      state: keeperStates[event.state],
      path: event.path,
      zxid: event.zxid < 0 ? null : `0x${event.zxid.toString(16)}`,
    },
  };
}
