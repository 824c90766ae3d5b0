/**
 * The limits on what clients hold in a server. `mntr`, Prometheus, `zoon status`, `zoon doctor` and the alert
 * `ZooKeeperLimitNearlyReached` all follow this table.
 */

interface LimitRow {
  readonly unit: "bytes" | "count";
  /** The limit is reported once usage reaches this fraction of the maximum. */
  readonly warningPart: number;
  /** Describes what the server does once the limit is reached. */
  readonly effect: string;
  readonly advice: string;
}

const moreMemory = "or give the server more memory";

export const limitTable = {
  connections: {
    unit: "count",
    // If one of three servers fails, each of the other two takes over half of the failed server's clients.
    warningPart: 2 / 3,
    effect: "new sessions are refused",
    advice:
      `find the client that leaks connections (the four-letter word cons lists them), add a server, ${moreMemory}`,
  },
  sessions: {
    unit: "count",
    warningPart: 0.8,
    effect: "new sessions are refused",
    advice: "stop the client that leaks sessions, or give all servers more memory",
  },
  watches: {
    unit: "bytes",
    warningPart: 0.8,
    effect: "reads fail for the client that keeps adding watches",
    advice: `make clients watch fewer paths (the four-letter word wchc lists them by session), ${moreMemory}`,
  },
  requests: {
    unit: "bytes",
    warningPart: 0.8,
    effect: "large requests wait, and clients that do not finish sending one are disconnected",
    advice: `send fewer large requests at once, ${moreMemory}`,
  },
  replies: {
    unit: "bytes",
    warningPart: 0.8,
    effect: "large reads wait, and clients that do not read their replies are disconnected",
    advice: `read less data at once, ${moreMemory}`,
  },
  long_reads: {
    unit: "bytes",
    warningPart: 0.8,
    effect: "large reads by ClickHouse fail",
    advice: `run fewer system.zookeeper queries at once, ${moreMemory}`,
  },
} as const satisfies Record<string, LimitRow>;

export type LimitName = keyof typeof limitTable;

export const limitNames = Object.keys(limitTable) as readonly LimitName[];

/** The state of one limit. */
export interface LimitUse {
  readonly name: LimitName;
  readonly used: number;
  /** The current maximum. It depends on how much memory the tree and the other consumers leave free. */
  readonly max: number;
  /** Requests and connections that were refused or closed at this limit, since the start. */
  readonly refusals: number;
}

/** @returns The usage at which a limit begins to be reported. */
export function computeWarningLevel({ name, max }: LimitUse): number {
  return Math.ceil(max * limitTable[name].warningPart);
}
