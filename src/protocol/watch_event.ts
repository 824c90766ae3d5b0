import type { JuteWriter } from "../jute/writer.ts";
import type { Zxid } from "./zxid.ts";
import { Xid } from "./op_code.ts";

/** Types of the watch events that servers send (Watcher.Event.EventType). */
export const EventType = {
  nodeCreated: 1,
  nodeDeleted: 2,
  nodeDataChanged: 3,
  nodeChildrenChanged: 4,
} as const;

export type EventType = (typeof EventType)[keyof typeof EventType];

/** The state of the client in every event that a server sends (Watcher.Event.KeeperState). */
const syncConnected = 3;

/** Modes of addWatch (AddWatchMode). */
export const AddWatchMode = { persistent: 0, persistentRecursive: 1 } as const;

/** Types of watches, for removeWatches and checkWatches (Watcher.WatcherType). */
export const WatcherType = { children: 1, data: 2, any: 3, persistent: 4, persistentRecursive: 5 } as const;

export type WatcherType = (typeof WatcherType)[keyof typeof WatcherType];

/**
 * Writes a watch event as a whole frame, with its length.
 *
 * @param zxid The txn that caused the event. -1 if the client missed it and learns of it by setWatches.
 */
export function encodeWatchEvent(writer: JuteWriter, type: EventType, path: string, zxid: Zxid): void {
  const at = writer.length;
  writer.int(0);
  writer.int(Xid.notification);
  writer.longNumber(zxid);
  writer.int(0);
  writer.int(type);
  writer.int(syncConnected);
  writer.string(path);
  writer.intAt(at, writer.length - at - 4);
}
