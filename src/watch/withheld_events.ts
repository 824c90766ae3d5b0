/**
 * A client that reconnects sends its credentials and its watches, and the protocol does not say in which
 * order. If the watches come first, the client may not read a protected znode yet. Apache then drops the
 * event and the watch, and the client waits for ever. We keep the event until a credential permits it.
 */
import type { Acl } from "../protocol/acl.ts";
import type { EventType } from "../protocol/watch_event.ts";

/** Approximate memory of an event or of an ACL entry, without its text. */
const objectBytes = 100;

export interface WithheldEvent {
  readonly type: EventType;
  readonly path: string;
}

/** Events of znodes that had the same ACL. */
interface Group {
  readonly acl: readonly Acl[];
  readonly events: WithheldEvent[];
  bytes: number;
}

/** Events of one connection's standard watches that its client had no permission to get. */
export class WithheldEvents {
  /** Approximate memory of the events. */
  bytes = 0;
  /** The events, grouped by the key of their ACL, so that a new credential needs one check for each ACL. */
  #groups: Map<number, Group> | null = null;

  add(event: WithheldEvent, aclKey: number, acl: readonly Acl[]): void {
    this.#groups ??= new Map();
    let group = this.#groups.get(aclKey);
    let bytes = objectBytes + 2 * event.path.length;
    if (group === undefined) {
      group = { acl, events: [], bytes: 0 };
      this.#groups.set(aclKey, group);
      bytes += acl.reduce((sum, entry) => sum + objectBytes + 2 * (entry.id?.length ?? 0), 2 * objectBytes);
    }
    group.events.push(event);
    group.bytes += bytes;
    this.bytes += bytes;
  }

  /** Removes and returns the events that the client may get now. */
  take(isReadable: (acl: readonly Acl[]) => boolean): WithheldEvent[] {
    const taken: WithheldEvent[][] = [];
    for (const [aclKey, group] of this.#groups ?? []) {
      if (!isReadable(group.acl)) continue;
      this.#groups!.delete(aclKey);
      this.bytes -= group.bytes;
      taken.push(group.events);
    }
    return taken.flat();
  }
}
