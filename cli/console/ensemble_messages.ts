/**
 * What the console tells its page about the ensemble's servers. Types only: the page imports this file, too.
 */

/** What the page can do to a server of a local ensemble. */
export type ServerAction = "kill" | "start" | "pause" | "resume" | "cut" | "heal";

/** State and figures of a server. Figures that the server does not report are null. */
export interface ServerView {
  /** `host:port` */
  readonly server: string;
  /** The server's number in the local ensemble; null if it is not part of one. */
  readonly node: number | null;
  /** Whether it has a vote, by the ensemble's list of members; null if it is not on the list. */
  readonly part: "voter" | "observer" | null;
  /** leader, follower, observer, standalone, read-only, looking, paused, down, unreachable, unknown */
  readonly state: string;
  /** True while no other server reaches it. */
  readonly isCut: boolean;
  readonly problem: string | null;
  /** A fault that does not stop the server. `text` includes the remedy. */
  readonly sickness: { readonly cause: "disk" | "standstill" | "port"; readonly text: string } | null;
  readonly zxid: string | null;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
  readonly outstanding: number | null;
  readonly znodes: number | null;
  readonly watches: number | null;
  /** Bytes of paths and data in memory. */
  readonly dataBytes: number | null;
  readonly disk: DiskView | null;
  readonly uptimeMs: number | null;
  readonly version: string | null;
  /** Samples that the page does not have yet. */
  readonly samples: readonly Sample[];
}

/** Sizes on disk in bytes. */
export interface DiskView {
  readonly snapshots: number;
  readonly log: number;
}

/** Figures at one moment. */
export interface Sample extends Figures {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly state: string;
  /** Epoch of the server's newest zxid; null if the server does not serve. */
  readonly epoch: number | null;
}

/** Figures that are drawn over time; null where they are not known. */
export interface Figures {
  /** Packets received from clients per second. */
  readonly requestsPerSecond: number | null;
  /** Mean request latency since the previous sample. */
  readonly latencyMs: number | null;
  /** Mean fsync time since the previous sample. */
  readonly fsyncMs: number | null;
  /** Number of txns by which this server lags behind the leader. */
  readonly behind: number | null;
  readonly connections: number | null;
  /** Sessions of the whole ensemble, as this server knows them. */
  readonly sessions: number | null;
}

/** A request of the console that needs a quorum. It shows whether clients are served. */
export interface Probe {
  /** When it was sent. */
  readonly atMs: number;
  /** Time until the reply, or until now if it is pending. */
  readonly tookMs: number;
  readonly result: "answered" | "failed" | "waiting";
}

/** An entry in the page's list of events. */
export interface Happening {
  readonly atMs: number;
  /** The subject of the event: a server, the console's own session, or an election's epoch. */
  readonly who: string;
  readonly text: string;
}

export interface EnsembleView {
  readonly servers: readonly ServerView[];
  /** Number of voters, and how many make a quorum; null if not known, or if votes have weights. */
  readonly quorum: { readonly voters: number; readonly needed: number } | null;
  readonly probes: readonly Probe[];
  readonly happenings: readonly Happening[];
}
