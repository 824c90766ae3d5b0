import type { Timer } from "../../base/clock.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { ElectionLink } from "./election_link.ts";

/**
 * How long another server may be silent during an election, in ms, before this one connects to it anew. When
 * a network was cut, TCP retries over the dead connection at ever longer intervals, for minutes. A server may
 * also have nothing to say, so the time doubles from the minimum to the maximum until it answers.
 */
const silenceMsMin = 1000;
const silenceMsMax = 16_000;

/** What the election port knows of another server. */
export class ElectionPeer {
  readonly sid: ServerId;
  link: ElectionLink | null = null;
  linkedAtMs = 0;
  /** What the election was last told of it. */
  state: "unknown" | "up" | "down" = "unknown";
  /** The newest message to it, with its length in front. */
  lastMessage: Uint8Array | null = null;
  isConnecting = false;
  /** This server hung up so that the other one connects. */
  awaitsConnection = false;
  /** The last interval between two attempts to connect, ms; 0 for none. */
  retryMs = 0;
  /** The log says that it cannot be reached. */
  isReported = false;
  /** A connection over which nothing arrived for too long. */
  silentLink: ElectionLink | null = null;
  /** Connections in a row that ended soon, and before a message arrived. */
  mutesInARow = 0;
  /** The last attempt to connect was made because it was silent, not because it closed the connection. */
  wasSilent = false;
  /** How long it may be silent now, ms. */
  silenceMs = silenceMsMin;
  #timer: Timer | null = null;
  #silenceTimer: Timer | null = null;

  constructor(sid: ServerId) {
    this.sid = sid;
  }

  /** Replaces the timer of the next attempt to connect, or of the other server's. */
  setTimer(timer: Timer | null): void {
    this.#timer?.cancel();
    this.#timer = timer;
    this.awaitsConnection = false;
  }

  get awaitsAnswer(): boolean {
    return this.#silenceTimer !== null;
  }

  setSilenceTimer(timer: Timer | null): void {
    this.#silenceTimer?.cancel();
    this.#silenceTimer = timer;
  }

  /** It did not answer in time. */
  onSilent(): void {
    this.silenceMs = Math.min(this.silenceMs * 2, silenceMsMax);
    this.silentLink = this.link;
    this.wasSilent = true;
  }

  /** The connection serves: another one may be made at once if it breaks. */
  onGoodLink(): void {
    this.retryMs = 0;
    this.mutesInARow = 0;
  }

  /** It answered, or does not have to. */
  onHeard(): void {
    this.setSilenceTimer(null);
    this.silentLink = null;
    this.silenceMs = silenceMsMin;
  }
}
