import { assert } from "../base/assert.ts";
import { type SessionId, sessionIdHalves } from "../protocol/session_id.ts";
import type { LearnerId, SessionOwner } from "./session_owner.ts";

/** A session on one server. Its connection keeps this object, so that a request needs no lookup. */
export class Session {
  readonly id: SessionId;
  /** High 32 bits of the id, signed. Txn headers are written from the two halves. */
  readonly idHigh: number;
  /** Low 32 bits of the id, signed. */
  readonly idLow: number;
  /** The negotiated session timeout. Change it only through {@link SessionTracker.setTimeout}. */
  timeoutMs: number;
  /** At the leader: the timeout in the newest createSession txn. The next leader knows only this timeout. */
  recordedTimeoutMs: number;
  /**
   * When the last request or ping came, in monotonic ms. Connections set it directly. It must never go back.
   */
  heardMs: number;
  /** True once a closeSession txn is proposed. The client's requests are then ignored. */
  closing = false;
  /** The value that {@link SessionTracker.retryClosing} last assigned to {@link heardMs}; -1 if none. */
  retriedMs = -1;
  /** True if only this server knows the session (`localSessionsEnabled`). */
  isLocal = false;
  /**
   * True if the client disconnected right after a large reply. The next large reply is replaced by an error.
   */
  refusesLargeReplies = false;
  /**
   * The connection or server that the client uses now. Writes from elsewhere get SESSIONMOVED.
   *
   * Null means unclaimed: the next write claims the session. So a session whose client has left is
   * "disconnected" instead, or a late write from the previous server would claim it.
   */
  owner: SessionOwner | LearnerId | "disconnected" | null = null;
  /** The txn that marks the move to {@link owner}; -1 for none. It may not be committed yet. */
  moveZxid = -1;
  /** The zxid of the session's newest proposal. Set only at the leader. */
  lastZxid = -1;

  /** The session's expiry bucket, and its neighbours in that bucket. Set by the tracker. */
  bucket: SessionBucket | null = null;
  before: Session | null = null;
  after: Session | null = null;
  /** Next session with the same lower half of the id. Set by the tracker. */
  sameLow: Session | null = null;

  constructor(id: SessionId, timeoutMs: number, heardMs: number) {
    this.id = id;
    [this.idHigh, this.idLow] = sessionIdHalves(id);
    this.timeoutMs = this.recordedTimeoutMs = timeoutMs;
    this.heardMs = heardMs;
  }
}

/** @returns The ids of those sessions whose closeSession txn is proposed. */
export function listClosingIds(sessions: readonly Session[]): Set<SessionId> {
  return new Set(sessions.filter(({ closing }) => closing).map(({ id }) => id));
}

/** Sessions that are checked for expiry at the same time. */
export interface SessionBucket {
  readonly timeMs: number;
  first: Session | null;
}

/**
 * The sessions of a server and when they expire (SessionTrackerImpl, ExpiryQueue).
 *
 * A session that was last heard at `heardMs` expires at `(floor((heardMs + timeoutMs) / tick) + 1) * tick`.
 * Sessions with the same deadline share a bucket. A request only sets {@link Session.heardMs}; the session
 * moves to a later bucket when the old one is due. So `bucket.timeMs <= deadline` always holds. All times are
 * monotonic.
 */
export class SessionTracker {
  readonly #tickMs: number;
  /**
   * Sessions by the low half of their id: a number is several times faster as a key than a bigint.
   * `!session.closing => session.bucket != null`, so each open session can expire.
   */
  readonly #byLow = new Map<number, Session>();
  /**
   * Buckets by time. No bucket is empty.
   * The list of a bucket has exactly the known sessions with `session.bucket = bucket`.
   */
  readonly #buckets = new Map<number, SessionBucket>();
  /** `earliestMs = min(buckets.keys)`. */
  #earliestMs = Infinity;
  /** `size = the number of sessions in byLow`. */
  #size = 0;

  /** @param tickMs Sessions expire at multiples of this (`tickTime`). */
  constructor(tickMs: number) {
    assert(tickMs > 0, "the tick time is positive");
    this.#tickMs = tickMs;
  }

  /** Number of sessions, those that are closing included. */
  get size(): number {
    return this.#size;
  }

  /** Adds a session. If the session already exists, sets its timeout and touches it. */
  add(id: SessionId, timeoutMs: number, nowMs: number): Session {
    const known = this.get(id);
    if (known !== undefined) {
      this.setTimeout(known, timeoutMs, nowMs);
      return known;
    }
    const session = new Session(id, timeoutMs, nowMs);
    session.sameLow = this.#byLow.get(session.idLow) ?? null;
    this.#byLow.set(session.idLow, session);
    this.#size++;
    this.#moveToBucket(session);
    return session;
  }

  get(id: SessionId): Session | undefined {
    return this.find(...sessionIdHalves(id));
  }

  /** As {@link get}, by the signed halves of the id. */
  find(idHigh: number, idLow: number): Session | undefined {
    let session = this.#byLow.get(idLow) ?? null;
    while (session !== null && session.idHigh !== idHigh) session = session.sameLow;
    return session ?? undefined;
  }

  /** Sets the granted timeout, and touches the session. */
  setTimeout(session: Session, timeoutMs: number, nowMs: number): void {
    session.timeoutMs = timeoutMs;
    session.heardMs = nowMs;
    if (session.bucket !== null && this.deadlineOf(session) < session.bucket.timeMs) {
      this.#moveToBucket(session);
    }
  }

  /** @returns When the session expires if nothing more is heard from its client. */
  deadlineOf({ heardMs, timeoutMs }: Session): number {
    return (Math.floor((heardMs + timeoutMs) / this.#tickMs) + 1) * this.#tickMs;
  }

  /** Removes a session after its closeSession txn. @returns False if it was unknown. */
  remove(id: SessionId): boolean {
    const session = this.get(id);
    if (session === undefined) return false;
    const head = this.#byLow.get(session.idLow)!;
    if (head !== session) {
      let before = head;
      while (before.sameLow !== session) before = before.sameLow!;
      before.sameLow = session.sameLow;
    } else if (session.sameLow !== null) this.#byLow.set(session.idLow, session.sameLow);
    else this.#byLow.delete(session.idLow);
    session.sameLow = null;
    if (session.bucket !== null) this.#removeFromBucket(session);
    this.#size--;
    return true;
  }

  /**
   * Marks expired sessions as closing and reports each of them once. They stay known until {@link remove}.
   *
   * @param onExpired Closes the session. It may remove this session and others.
   * @param countMax Most sessions to report. Others stay open and expire at the next call.
   * @returns True if more sessions may have expired.
   */
  expire(nowMs: number, onExpired: (session: Session) => void, countMax: number = Infinity): boolean {
    let count = 0;
    while (this.#earliestMs <= nowMs) {
      const bucket = this.#buckets.get(this.#earliestMs)!;
      for (let session = bucket.first; session !== null; session = bucket.first) {
        this.#removeFromBucket(session);
        if (session.closing) continue;
        if (this.deadlineOf(session) > nowMs) this.#moveToBucket(session);
        else {
          session.closing = true;
          onExpired(session);
          if (++count >= countMax) return this.#earliestMs <= nowMs;
        }
      }
    }
    return false;
  }

  /**
   * Counts every session as heard now. To be called after a time in which this server could not hear its
   * clients.
   */
  touchAll(nowMs: number): void {
    for (const session of this.sessions()) session.heardMs = nowMs;
  }

  /**
   * Reopens a session after its closeSession txn failed, as on a full disk. It expires at the next tick
   * unless its client is heard before.
   */
  retryClosing(session: Session, nowMs: number): void {
    assert(session.closing, "a close is retried only while the session is closing");
    session.closing = false;
    session.heardMs = session.retriedMs = nowMs - session.timeoutMs;
    // The session is already removed if its createSession txn has failed too.
    if (this.get(session.id) === session) this.#moveToBucket(session);
  }

  /**
   * @returns True if an expired session has expired before, and its closeSession txn failed: nothing was
   *   heard since.
   */
  isRetry({ heardMs, retriedMs }: Session): boolean {
    return heardMs === retriedMs;
  }

  /** @returns When to call {@link expire} next, though nothing may expire then; Infinity without sessions. */
  nextDeadlineMs(): number {
    return this.#earliestMs;
  }

  /** All sessions in no particular order, those that are closing included. */
  *sessions(): IterableIterator<Session> {
    for (const head of this.#byLow.values()) {
      for (let session: Session | null = head; session !== null; session = session.sameLow) yield session;
    }
  }

  /** The ids of open sessions by the time they expire, earliest first, as `dump` lists them. */
  groupIdsByDeadline(): Map<number, SessionId[]> {
    const sets = new Map<number, SessionId[]>();
    for (const session of this.sessions()) {
      if (!session.closing) sets.getOrInsert(this.deadlineOf(session), []).push(session.id);
    }
    return new Map([...sets].sort(([one], [other]) => one - other));
  }

  /** Moves a session to the bucket of its deadline. */
  #moveToBucket(session: Session): void {
    if (session.bucket !== null) this.#removeFromBucket(session);
    const timeMs = this.deadlineOf(session);
    let bucket = this.#buckets.get(timeMs);
    if (bucket === undefined) {
      bucket = { timeMs, first: null };
      this.#buckets.set(timeMs, bucket);
      if (timeMs < this.#earliestMs) this.#earliestMs = timeMs;
    }
    session.bucket = bucket;
    session.after = bucket.first;
    if (bucket.first !== null) bucket.first.before = session;
    bucket.first = session;
  }

  #removeFromBucket(session: Session): void {
    const bucket = session.bucket!;
    if (session.before !== null) session.before.after = session.after;
    else bucket.first = session.after;
    if (session.after !== null) session.after.before = session.before;
    session.bucket = null;
    session.before = null;
    session.after = null;
    if (bucket.first === null) this.#drop(bucket);
  }

  #drop(bucket: SessionBucket): void {
    this.#buckets.delete(bucket.timeMs);
    if (bucket.timeMs !== this.#earliestMs) return;
    let earliestMs = Infinity;
    for (const timeMs of this.#buckets.keys()) if (timeMs < earliestMs) earliestMs = timeMs;
    this.#earliestMs = earliestMs;
  }

  /** Checks the formulas beside the fields. Only tests call it. */
  checkInvariants(): void {
    let [count, unlisted, earliestMs] = [0, 0, Infinity];
    for (const head of this.#byLow.values()) {
      for (let session: Session | null = head; session !== null; session = session.sameLow) {
        count++;
        if (session.bucket === null) assert(session.closing, "each open session is in a bucket");
        else {
          unlisted++;
          assert(session.bucket.timeMs <= this.deadlineOf(session), "a session is checked by its deadline");
        }
      }
    }
    assert(count === this.#size, "the size counts the sessions");
    for (const bucket of this.#buckets.values()) {
      assert(bucket.first !== null, "no bucket is empty");
      earliestMs = Math.min(earliestMs, bucket.timeMs);
      let before: Session | null = null;
      for (let session: Session | null = bucket.first; session !== null; session = session.after) {
        assert(session.bucket === bucket && session.before === before, "a bucket's list is linked both ways");
        before = session;
        unlisted--;
      }
    }
    assert(unlisted === 0, "the buckets list exactly the known sessions that can expire");
    assert(earliestMs === this.#earliestMs, "the earliest bucket is checked first");
  }
}
