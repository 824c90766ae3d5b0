import { Deque } from "../../base/deque.ts";
import { limits } from "../../base/limits.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { LearnerLink } from "./learner_link.ts";
import type { QuorumLink } from "../quorum_link.ts";

/** Approximate memory that a request takes besides its own bytes. */
const overheadBytes = 512;

/**
 * Bounds the memory for requests of learners that are not in the membership: anybody can connect as one. When
 * their pending requests take more than limits.nonMemberRequestBytesMax together, the leader stops reading
 * from each non-member that sends another request, until the total is down to half of that limit. Members are
 * always read, because their acks are what commits the pending requests.
 */
export class NonMemberLimits {
  /** Pending writes, by the zxid of their txn. */
  readonly #writes = new Deque<{ readonly zxid: Zxid; readonly bytes: number }>();
  readonly #paused = new Set<QuorumLink>();
  #bytes = 0;

  /** Called when a non-member's write is proposed as txn `zxid`. */
  onProposed(link: QuorumLink, zxid: Zxid, requestBytes: number): void {
    const bytes = requestBytes + overheadBytes;
    this.#writes.push({ zxid, bytes });
    this.#add(link, bytes);
  }

  /** Called when all txns up to `zxid` have been committed. */
  onCommitted(zxid: Zxid): void {
    for (
      let next = this.#writes.peek();
      next !== undefined && next.zxid <= zxid;
      next = this.#writes.peek()
    ) {
      this.#writes.shift();
      this.#subtract(next.bytes);
    }
  }

  /** A non-member sent a request that is not a write and is answered later; {@link onAnswered} follows. */
  onNonWriteRequest(link: QuorumLink): void {
    this.#add(link, overheadBytes);
  }

  onAnswered(): void {
    this.#subtract(overheadBytes);
  }

  /** Resumes reading from all learners, because the membership has changed. */
  resumeAll(): void {
    for (const link of this.#paused) link.resume();
    this.#paused.clear();
  }

  onClosed(link: QuorumLink): void {
    this.#paused.delete(link);
  }

  #add(link: QuorumLink, bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= limits.nonMemberRequestBytesMax || this.#paused.has(link)) return;
    this.#paused.add(link);
    link.pause();
  }

  #subtract(bytes: number): void {
    this.#bytes -= bytes;
    if (this.#paused.size > 0 && this.#bytes <= limits.nonMemberRequestBytesMax / 2) this.resumeAll();
  }
}

/**
 * Limits the unsent bytes of all non-members together to `bytesMax`. Above that limit, the non-members with
 * the most unsent bytes are disconnected.
 */
export function dropSlowNonMembers(learners: Iterable<LearnerLink>, bytesMax: number): void {
  const slow = [...learners].filter(({ progress, link }) => !progress.isMember && link.waitingBytes > 0);
  let bytes = slow.reduce((sum, { link }) => sum + link.waitingBytes, 0);
  slow.sort((a, b) => b.link.waitingBytes - a.link.waitingBytes);
  for (const { link } of slow) {
    if (bytes <= bytesMax) return;
    bytes -= link.waitingBytes;
    link.close("it is not a member and is not reading the data sent to it");
  }
}
