import { containerOwner, firstSessionId, noSession, type SessionId } from "../protocol/session_id.ts";

/** The subset of session ids that one process may issue. With `--workers`, each has its own subset. */
export interface SessionIdShare {
  /** Number of the process, less than {@link step}. */
  readonly index: number;
  /** Distance between two ids of one process: a power of two, the same for all of them. */
  readonly step: number;
}

/**
 * The bits below the server's id. They wrap without a carry into it, which happens next in September 2039.
 */
const countMask = (1n << 56n) - 1n;

const allIds: SessionIdShare = { index: 0, step: 1 };

/**
 * Gives out session ids. The first one is made of the server's id and the time, as in Apache, and each
 * further one is higher.
 *
 * Nothing is stored. Ids are still unique after a restart, as long as the processes of a server together open
 * fewer than 65,536 sessions per millisecond.
 */
export class SessionIds {
  readonly #first: SessionId;
  readonly #step: bigint;
  /** Offset of the next id from the first id. */
  #offset = 0n;

  /**
   * @param serverId 1 for a standalone server.
   * @param nowMs Wall time, which goes on over restarts.
   */
  constructor(serverId: number, nowMs: number, share: SessionIdShare = allIds) {
    // The lowest 16 bits of the first id are zeros, so shares stay apart whatever their step was at an
    // earlier start.
    this.#first = BigInt.asIntN(64, firstSessionId(serverId, nowMs) + BigInt(share.index));
    this.#step = BigInt(share.step);
  }

  next(): SessionId {
    const id = (this.#first & ~countMask) | ((this.#first + this.#offset) & countMask);
    this.#offset += this.#step;
    return id === noSession || id === containerOwner ? this.next() : id;
  }

  /** @returns True if {@link next} returned this id. */
  hasIssued(id: SessionId): boolean {
    const offset = (id - this.#first) & countMask;
    return ((id ^ this.#first) & ~countMask) === 0n && offset < this.#offset && offset % this.#step === 0n;
  }
}
