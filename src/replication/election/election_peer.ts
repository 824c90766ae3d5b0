import { backoffMs } from "../../base/backoff.ts";
import type { Timer } from "../../base/clock.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { ElectionLink } from "./election_link.ts";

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
  /** Attempts to connect since the last good connection. */
  redials = 0;
  /** The log says that it cannot be reached. */
  isReported = false;
  /** A connection over which nothing arrived for too long. */
  silentLink: ElectionLink | null = null;
  /** Connections in a row that ended soon, and before a message arrived. */
  earlyCloses = 0;
  /** The last attempt to connect was made because it was silent, not because it closed the connection. */
  wasSilent = false;
  /** Times in a row that it did not answer. */
  #silences = 0;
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

  /** How long it may be silent now. It may have nothing to say, so the time grows. */
  get silenceMs(): number {
    return backoffMs(timeouts.electionPort.silence, this.#silences);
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
    this.#silences++;
    this.silentLink = this.link;
    this.wasSilent = true;
  }

  /** The connection serves: another one may be made at once if it breaks. */
  onGoodLink(): void {
    this.redials = 0;
    this.earlyCloses = 0;
  }

  /** It answered, or does not have to. */
  onHeard(): void {
    this.setSilenceTimer(null);
    this.silentLink = null;
    this.#silences = 0;
  }
}
