/**
 * What the console tells its page about the ensemble's servers. Types only: the page imports this file, too.
 */

/** What the page can do to a server of a local ensemble. */
export type ServerAction = "kill" | "start" | "pause" | "resume" | "cut" | "heal";

/** State and figures of a server. Figures that the server does not report are null. */
export interface ServerView {
  /** The server's address, as `host:port`. */
  readonly server: string;
  /** The server's number in the local ensemble; null if it is not part of one. */
  readonly localId: number | null;
  /** Whether the member list has the server as a voter or an observer; null if the server is not listed. */
  readonly part: "voter" | "observer" | null;
  /**
   * One of leader, follower, observer, standalone, read-only, looking, paused, down, unreachable, unknown.
   */
  readonly state: string;
  /** True while the server is cut off from the other servers. */
  readonly isCut: boolean;
  readonly problem: string | null;
  /** A fault that does not stop the server. `text` includes the remedy. */
  readonly sickness: { readonly cause: "disk" | "standstill" | "port"; readonly text: string } | null;
  /** A digest mismatch that lasts, with the next step. */
  readonly mismatch: string | null;
  readonly zxid: string | null;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
  readonly outstanding: number | null;
  readonly znodes: number | null;
  readonly watches: number | null;
  /** Bytes of paths and data in memory. */
  readonly dataBytes: number | null;
  readonly diskBytes: number | null;
  readonly uptimeMs: number | null;
  readonly version: string | null;
  /** Samples that the page does not have yet. */
  readonly samples: readonly Sample[];
}

/** A server's state and metrics at one point in time. */
export interface Sample extends Figures {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  readonly state: string;
  /** Epoch of the server's newest zxid; null if the server does not serve. */
  readonly epoch: number | null;
}

/** Metrics that are plotted in the charts. A metric is null if it is unknown. */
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
  /** Number of sessions in the whole ensemble, according to this server. */
  readonly sessions: number | null;
}

/** A test request that needs a quorum. The console sends it to see whether clients are being served. */
export interface Probe {
  /** When the request was sent, in ms since 1970. */
  readonly atMs: number;
  /** Time until the reply arrived, or time elapsed so far if the request is pending. */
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
