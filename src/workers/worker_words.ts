import { answerFourLetter, type FourLetterWord, fourLetterWords } from "../admin/four_letter_words.ts";
import {
  decodeStatusShare,
  groupWords,
  mergeStatusShares,
  mergeWorkerDigests,
  type StatusShare,
  type WorkerDigest,
} from "./group_status.ts";
import type { StatusView } from "../admin/status_view.ts";
import type { Clock, Timer } from "../base/clock.ts";
import type { JuteReader } from "../jute/reader.ts";
import type { WordAnswers } from "../serving/word_answers.ts";
import { Pieces, sendPieces } from "./pieces.ts";
import type { WorkerLink } from "./worker_link.ts";

/** Longest wait for a worker's part of an answer, ms. After that the part is left out. */
const shareMs = 1000;

/** A four-letter word that waits for the workers' parts of its answer. */
interface PendingWord {
  readonly waitingFor: Map<WorkerLink, Pieces>;
  /** The workers' answers, decoded from JSON, by the number of the worker. */
  readonly answers: Map<number, unknown>;
  readonly timer: Timer;
  finish(): void;
}

/**
 * Answers four-letter words for a server with workers. Words about connections or watches need a part from
 * each worker.
 */
export class WorkerWords {
  /** Answers four-letter words with the data of the main process only. */
  readonly #own: WordAnswers;
  readonly #clock: Clock;
  readonly #workers: () => readonly WorkerLink[];
  readonly #open = new Map<number, PendingWord>();
  /**
   * The last answer of each worker. A mismatch must stay visible while its worker is slow, or waits for an
   * election.
   */
  readonly #digests = new Map<number, WorkerDigest>();
  #lastNumber = 0;

  /** @param workers Returns the workers that serve clients. */
  constructor(own: WordAnswers, clock: Clock, workers: () => readonly WorkerLink[]) {
    this.#own = own;
    this.#clock = clock;
    this.#workers = workers;
  }

  /** Calls `done` once, now or within {@link shareMs}. */
  answerWord(word: FourLetterWord, rest: Uint8Array, done: (text: string) => void): void {
    const { status, settings } = this.#own;
    const answer = (view: StatusView) => done(answerFourLetter(word, view, settings, rest));
    if (settings.enabled.has(word)) this.collect(word, answer);
    else answer(status());
  }

  /**
   * Collects what all processes of the server know that `word` tells. Calls `done` once, now or within
   * {@link shareMs}.
   */
  collect(word: FourLetterWord, done: (view: StatusView) => void): void {
    const { status } = this.#own;
    if (!groupWords.has(word)) return done(status());
    // `srst` and `crst` only reset each process's own statistics, so there is nothing to collect.
    const isReset = word === "srst" || word === "crst";
    this.#askAll(word, (shares) => {
      if (isReset) return done(status());
      for (const [index, { digest }] of shares) {
        // A worker that was replaced counts from 0 again.
        const mismatches = Math.max(digest.mismatches, this.#digests.get(index)?.mismatches ?? 0);
        this.#digests.set(index, { ...digest, mismatches });
      }
      const view = shares.size === 0 ? status() : mergeStatusShares(status(), [...shares.values()]);
      done(mergeWorkerDigests(view, this.#digests));
    });
  }

  /** Makes each worker disconnect this percentage of its clients. `done` gets the number disconnected. */
  shed(percentage: number, done: (count: number) => void): void {
    this.#askAll<number>(
      `shed ${percentage}`,
      (counts) => done(counts.values().reduce((sum, count) => sum + count, 0)),
    );
  }

  #askAll<Answer = StatusShare>(question: string, done: (answers: Map<number, Answer>) => void): void {
    const workers = this.#workers();
    if (workers.length === 0) return done(new Map());
    const number = ++this.#lastNumber & 0x7fffffff;
    const answers = new Map<number, Answer>();
    const finish = () => {
      this.#open.delete(number);
      pending.timer.cancel();
      done(answers);
    };
    const waitingFor = new Map(workers.map((worker) => [worker, new Pieces()]));
    const pending: PendingWord = {
      waitingFor,
      answers,
      timer: this.#clock.setTimer(shareMs, finish),
      finish,
    };
    this.#open.set(number, pending);
    for (const worker of workers) worker.ask(number, question);
  }

  /** ASK: a worker's client sent a four-letter word. @throws {JuteError} */
  onAsk(worker: WorkerLink, reader: JuteReader): void {
    const number = reader.int();
    const name = reader.string();
    const word = fourLetterWords.find((one) => one === name);
    if (word === undefined) {
      return worker.link.close(`it asks for "${name}", which is not a four-letter word`);
    }
    this.answerWord(
      word,
      reader.buffer()?.slice() ?? new Uint8Array(0),
      (text) => sendPieces(worker.link, number, text),
    );
  }

  /** Handles a worker's ANSWER packet. @throws {JuteError | SyntaxError} */
  onAnswer(worker: WorkerLink, reader: JuteReader): void {
    const pending = this.#open.get(reader.int());
    const text = pending?.waitingFor.get(worker)?.addPiece(reader) ?? null;
    if (pending === undefined || text === null) return;
    pending.answers.set(worker.index, decodeStatusShare(text));
    this.#stopWaitingForWorker(pending, worker);
  }

  /** A worker disconnected: no answer waits for it any more. */
  onClosed(worker: WorkerLink): void {
    for (const pending of [...this.#open.values()]) this.#stopWaitingForWorker(pending, worker);
  }

  #stopWaitingForWorker(pending: PendingWord, worker: WorkerLink): void {
    if (pending.waitingFor.delete(worker) && pending.waitingFor.size === 0) pending.finish();
  }
}
