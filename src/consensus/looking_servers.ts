import { timeouts } from "../base/timeouts.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { Vote } from "./vote.ts";

/** Maximum number of servers tracked in each list. A server that does not fit will ask again by itself. */
const countMax = 256;

/**
 * Tracks the other servers that look for a leader: which of them must still be told the result of the
 * election, and which vote each of them was sent last. So a waiting server need not ask again, and two
 * servers do not answer each other's answers for ever.
 */
export class LookingServers {
  readonly #waiting = new Set<ServerId>();
  readonly #replies = new Map<ServerId, { readonly text: string; readonly atMs: number }>();

  /** Servers that have not been told of an established leader. */
  get waiting(): Iterable<ServerId> {
    return this.#waiting;
  }

  add(server: ServerId): void {
    if (this.#waiting.size < countMax) this.#waiting.add(server);
  }

  /** Forgets all waiting servers. */
  clear(): void {
    this.#waiting.clear();
  }

  /** @returns False if the server got the same vote a moment ago. */
  mayReply(to: ServerId, { leader, zxid, electionEpoch, peerEpoch }: Vote, nowMs: number): boolean {
    const text = `${electionEpoch} ${leader} ${zxid} ${peerEpoch}`;
    const last = this.#replies.get(to);
    if (last !== undefined && last.text === text && nowMs - last.atMs < timeouts.election.sameReplyMs) {
      return false;
    }
    if (this.#replies.size >= countMax) this.#replies.clear();
    this.#replies.set(to, { text, atMs: nowMs });
    return true;
  }

  /** Allows a new reply at once, since the one sent over the previous connection may have been lost. */
  onLinkUp(server: ServerId): void {
    this.#replies.delete(server);
  }

  onLinkDown(server: ServerId): void {
    this.#waiting.delete(server);
  }
}
