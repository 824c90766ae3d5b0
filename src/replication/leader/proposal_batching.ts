/**
 * Decides whether a leader or standalone server waits for more writes before it sends its proposals to the
 * log and to the followers.
 *
 * The problem: many clients send their next write as soon as they have a reply. By then the next fsync has
 * just begun. So they split into two groups, and each write waits for two fsyncs: the other group's and its
 * own. But a wait for a fixed time, or for a number of writes, would delay clients that write at their own
 * pace.
 *
 * The rule: a batch waits for the closed-loop sessions of the batch before it. A session
 * counts as closed-loop if nearly all of its writes come promptly after the commit of the one before. The
 * groups then merge, and share one packet and one fsync. A lone writer has nobody to wait for.
 *
 * On a fast disk the CPU is the limit, and that rule misses clients that pipeline or wait for the CPU. So
 * there, with many concurrent writes, a batch also waits briefly for most of them, whoever sends them.
 */
import { Deque } from "../../base/deque.ts";
import type { Zxid } from "../../protocol/zxid.ts";

/** A batch stops waiting for more writes once it has this many writes, or this many bytes. */
const writesMax = 256;
const bytesMax = 256 * 1024;
/** A batch waits for more writes only if they would grow it by more than this fraction. */
const gainMin = 0.15;
/**
 * A session gains a point for each prompt write, and loses several for each other write. Clients with a fixed
 * rate are often prompt by chance. A wait for them would delay their replies, and make them seem prompter.
 */
const closedLoopScore = 12;
const scoreMax = 24;
const latePoints = 3;
/** On a fast disk: the cap, in ms, on the time within which a write counts as a reaction to a commit. */
const promptMsMax = 2;
/** A disk counts as fast if its fsyncs take less than this many ms, including the wait for the event loop. */
const fastDiskMs = 1.9;
/** Minimum number of concurrent writes at which a batch on a fast disk waits for most of them. */
const concurrentMin = 8;
/** Longest wait for concurrent writes, in ms, if the previous batch did not reach the expected size. */
const briefMs = 0.8;
/** Cap on the fsync duration, in ms. A longer fsync is a disk fault, and does not lengthen the waits. */
const fsyncMsMax = 50;

class Batch {
  writes = 0;
  bytes = 0;
  /** Number of sessions in this batch that are expected to write again after the commit, but have not yet. */
  awaited = 0;
  lastZxid: Zxid = -1;
  firstWriteMs = 0;
  sentMs = 0;
  /** A session's write before this time counts as a reaction to this batch's commit. Set at the commit. */
  promptUntilMs = 0;
  /** The latest time until which the next batch waits. */
  deadlineMs = 0;
}

export class ProposalBatching {
  #open = new Batch();
  #previous = new Batch();
  readonly #uncommitted = new Deque<Batch>();
  /** For each session: the batch of its last write, and its score for writing promptly after commits. */
  readonly #writers = new WeakMap<object, { batch: Batch; score: number }>();
  /** Moving average of the fsync duration, in ms. */
  #fsyncMs = 0;
  /** The recent peak number of writes in flight. */
  #concurrent = 0;

  /** Adds a write to the open batch. @param session Null if no known session waits for the write. */
  add(session: object | null, bytes: number, nowMs: number): void {
    const batch = this.#open;
    if (batch.writes === 0) batch.firstWriteMs = nowMs;
    batch.bytes += bytes;
    if (++batch.writes > writesMax || session === null) return;
    const writer = this.#writers.get(session);
    if (writer === undefined) return void this.#writers.set(session, { batch, score: 0 });
    const { batch: last, score } = writer;
    if (last === batch) return;
    if (score >= closedLoopScore) last.awaited--;
    const isPrompt = nowMs < last.promptUntilMs;
    writer.score = isPrompt ? Math.min(score + 1, scoreMax) : Math.max(score - latePoints, 0);
    writer.batch = batch;
    if (writer.score >= closedLoopScore) batch.awaited++;
  }

  /** @returns True if the open batch should wait for more writes. */
  shouldWait(nowMs: number): boolean {
    const { writes, bytes } = this.#open;
    const { awaited, deadlineMs } = this.#previous;
    if (writes >= writesMax || bytes >= bytesMax) return false;
    return (awaited > gainMin * writes && nowMs < deadlineMs) || this.#waitsForConcurrent(nowMs);
  }

  #waitsForConcurrent(nowMs: number): boolean {
    const { writes, firstWriteMs } = this.#open;
    const concurrent = this.#concurrent;
    if (this.#fsyncMs >= fastDiskMs || concurrent < concurrentMin || concurrent === writesMax) return false;
    const wanted = (1 - gainMin) * concurrent;
    const waitMs = Math.min(this.#promptMs, this.#previous.writes >= wanted ? promptMsMax : briefMs);
    return writes < wanted && nowMs < firstWriteMs + waitMs;
  }

  /** Called when the open batch has been sent. @param inFlight Number of uncommitted writes. */
  onSent(lastZxid: Zxid, inFlight: number, nowMs: number): void {
    const batch = this.#previous = this.#open;
    this.#open = new Batch();
    this.#uncommitted.push(batch);
    this.#concurrent = Math.max(0.97 * this.#concurrent, Math.min(inFlight, writesMax));
    batch.lastZxid = lastZxid;
    batch.sentMs = nowMs;
    // Allow for two fsyncs, as one may already be in flight. If the commit takes longer, the disks are not
    // the bottleneck.
    batch.deadlineMs = nowMs + 2 * this.#fsyncMs + this.#promptMs;
  }

  /** Called when the txns up to `zxid` commit. @param ownFsyncMs Duration of this server's latest fsync. */
  onCommitted(zxid: Zxid, ownFsyncMs: number, nowMs: number): void {
    const batches = this.#uncommitted;
    while (batches.length > 0 && batches.peek()!.lastZxid <= zxid) {
      const batch = batches.shift()!;
      // Cap the sample: the quorum's disks may be faster than this server's, and one spike should count
      // little.
      const sampleMs = Math.min(ownFsyncMs, nowMs - batch.sentMs, 2 * this.#fsyncMs + 1, fsyncMsMax);
      this.#fsyncMs += (sampleMs - this.#fsyncMs) / 8;
      batch.promptUntilMs = nowMs + this.#promptMs;
      // If commits are fast, waiting gains little: one batch can commit while the other clients write.
      batch.deadlineMs = Math.min(batch.promptUntilMs, nowMs + 2 * (nowMs - batch.sentMs));
    }
  }

  /**
   * The time after a commit within which a session's next write counts as prompt, in ms. It is half an fsync,
   * and more with many concurrent writes, since the last client of a batch is answered after all others. On a
   * slow disk it is at most one fsync: a longer wait would cost more than it saves. Without fsyncs it is 0.
   */
  get #promptMs(): number {
    const fsyncMs = this.#fsyncMs;
    return Math.min(fsyncMs * (1 / 2 + this.#concurrent / 6), Math.max(fsyncMs, promptMsMax));
  }
}
