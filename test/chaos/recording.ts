/**
 * All requests, replies and events of a round's clients in one order: one process runs all of them, and its
 * clock decides.
 */
import type { ClientEvent } from "../simulation/checkers/checker.ts";
import type { Operation } from "../simulation/clients/operation.ts";

/** An event, and when it happened, in monotonic ms. */
export interface RecordedEvent {
  readonly atMs: number;
  readonly event: ClientEvent;
}

/** A session, and how it ended. */
export interface SessionRecord {
  readonly client: string;
  readonly id: bigint;
  readonly timeoutMs: number;
  /** When its client asked for it. The session began between this time and `beganMs`. */
  readonly askedMs: number;
  /** When its client read the answer. */
  readonly beganMs: number;
  /** Infinity while it lives. */
  endedMs: number;
  how: "live" | "closed" | "expired" | "abandoned";
}

/**
 * A period in which some servers were cut off or did not run, so that an old leader may not know of a new
 * one.
 */
export interface Disturbance {
  readonly name: string;
  readonly beganMs: number;
  endedMs: number;
}

const endings = {
  "told expired": "expired",
  "gave up": "expired",
  closed: "closed",
  abandoned: "abandoned",
} as const;

export class Recording {
  readonly events: RecordedEvent[] = [];
  readonly sessions = new Map<bigint, SessionRecord>();
  readonly disturbances: Disturbance[] = [];

  /** Sessions that have not ended. */
  get live(): SessionRecord[] {
    return [...this.sessions.values()].filter(({ how }) => how === "live");
  }

  /** What clients asked for, without the requests that hold their sessions. */
  get operations(): Operation[] {
    const operations: Operation[] = [];
    for (const { event } of this.events) {
      if (event.kind !== "invoked") continue;
      const { kind } = event.operation.request;
      if (kind !== "ping" && kind !== "setWatches" && kind !== "closeSession") {
        operations.push(event.operation);
      }
    }
    return operations;
  }

  add(event: ClientEvent, atMs: number = performance.now()): void {
    this.events.push({ atMs, event });
    if (event.kind !== "ended") return;
    const session = this.sessions.get(event.session);
    if (session === undefined) return;
    session.how = endings[event.how];
    session.endedMs = atMs;
  }

  beginSession(client: string, id: bigint, timeoutMs: number, beganMs: number, askedMs = beganMs): void {
    if (this.sessions.has(id)) return;
    this.sessions.set(id, { client, id, timeoutMs, askedMs, beganMs, endedMs: Infinity, how: "live" });
  }

  /** Begins a period in which an old leader may not know of a new one. */
  disturb(name: string): Disturbance {
    const disturbance = { name, beganMs: performance.now(), endedMs: Infinity };
    this.disturbances.push(disturbance);
    return disturbance;
  }
}
