import type { Socket, SocketEvents } from "../base/network.ts";

/** A four-letter word, and the pattern of a positive answer to it. */
export interface Question {
  readonly word: string;
  readonly yes: RegExp;
}

/**
 * Every server answers `srvr`, whatever its `4lw.commands.whitelist` says. `isro` is allowed in read-only
 * mode.
 */
export const questions = {
  takesWrites: { word: "isro", yes: /^rw/ },
  servesClients: { word: "srvr", yes: /^Mode: (?:leader|follower|observer|standalone)/m },
  runs: { word: "srvr", yes: /./s },
} as const satisfies Record<string, Question>;

/** Maximum length of an answer. A longer one counts as negative. */
const answerCharsMax = 4096;

/** Sends a four-letter word to one server, on a separate connection without a session. */
export class ServerProbe implements SocketEvents {
  readonly #question: Question;
  readonly #onAnswer: (isYes: boolean) => void;
  readonly #dropped = new AbortController();
  #socket: Socket | null = null;
  #text = "";

  /**
   * @param onAnswer Called once, unless `drop()` is called first. Gets false if the server closes the
   *   connection without a positive answer.
   */
  constructor(question: Question, onAnswer: (isYes: boolean) => void) {
    this.#question = question;
    this.#onAnswer = onAnswer;
  }

  /** Aborts when the probe is dropped or answered. */
  get signal(): AbortSignal {
    return this.#dropped.signal;
  }

  open(socket: Socket): SocketEvents {
    this.#socket = socket;
    if (this.signal.aborted) socket.destroy();
    else socket.write(new TextEncoder().encode(this.#question.word));
    return this;
  }

  onData(bytes: Uint8Array): void {
    this.#text += String.fromCharCode(...bytes.subarray(0, answerCharsMax));
    const isYes = this.#question.yes.test(this.#text);
    if (isYes || this.#text.length >= answerCharsMax) this.answer(isYes);
  }

  onDrain(): void {}

  onClose(): void {
    this.answer(false);
  }

  answer(isYes: boolean): void {
    if (this.signal.aborted) return;
    this.drop();
    this.#onAnswer(isYes);
  }

  drop(): void {
    this.#dropped.abort();
    this.#socket?.destroy();
  }
}
