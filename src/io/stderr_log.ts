import { write, writeSync } from "node:fs";
import { concatBytes } from "../base/bytes.ts";
import type { LogFields, Logger, LogLevel } from "../base/log.ts";
import { sessionIdToHex } from "../protocol/session_id.ts";
import { addPriority, isStderrJournal, journalPriorities } from "./process/journal.ts";
import { enlargeThreadPool } from "./process/thread_pool.ts";
import { isTerminal } from "./process/is_terminal.ts";

export type LogFormat = "text" | "json";

/** Settings of a logger. */
export interface LogOptions {
  /** Lower levels are not written. */
  readonly level: LogLevel;
  readonly format: LogFormat;
  /** Colours the level and the keys. Applies only to the text format. */
  readonly color: boolean;
  /**
   * True if output goes to systemd's journal. Lines then begin with their priority, and text lines omit the
   * timestamp, which the journal adds.
   */
  readonly isJournal?: boolean;
}

const levels: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/**
 * Makes a logger that passes each event to `writeLine` as one line, with its newline.
 *
 * @param wallMs Wall time in ms.
 */
export function createLogger(
  options: LogOptions,
  wallMs: () => number,
  writeLine: (line: string) => void,
): Logger {
  const { format, color, isJournal } = options;
  const write = (level: LogLevel, line: string) =>
    writeLine(isJournal ? journalPriorities[level] + line : line);
  const writeJson = (level: LogLevel, message: string, fields: LogFields = {}) =>
    write(level, formatJsonLine(wallMs(), level, message, fields));
  const writeText = (level: LogLevel, text: string, hasColor: boolean) => {
    const time = isJournal ? "" : `${paint(hasColor, dim, new Date(wallMs()).toISOString())} `;
    write(level, `${time}${paint(hasColor, levelColors[level], level.toUpperCase().padEnd(5))} ${text}\n`);
  };
  const log = (level: LogLevel): Logger["info"] =>
    levels.indexOf(level) < levels.indexOf(options.level)
      ? () => {}
      : format === "json"
      ? (message, fields) => writeJson(level, message, fields)
      : (message, fields) => writeText(level, formatLogEvent(color, message, fields ?? {}), color);
  return {
    debug: log("debug"),
    info: log("info"),
    warn: log("warn"),
    error: log("error"),
    audit(isDone, fields) {
      const level = isDone ? "info" : "error";
      const all = { ...fields, result: isDone ? "success" : "failure" };
      if (format === "json") writeJson(level, "audit", all);
      else writeText(level, formatAuditLine(all), false);
    },
  };
}

/** Tabs between the fields, for tools that read the log of Apache's Slf4jAuditLogger. */
function formatAuditLine(fields: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(fields).map(([key, value]) => `${key}=${escapeControlCharacters(value)}`);
  return `audit: ${pairs.join("\t")}`;
}

const levelColors: Readonly<Record<LogLevel, string>> = {
  debug: "\x1b[90m",
  info: "\x1b[32m",
  warn: "\x1b[33m",
  error: "\x1b[31m",
};
const dim = "\x1b[2m";

function paint(hasColor: boolean, color: string, text: string): string {
  return hasColor ? `${color}${text}\x1b[0m` : text;
}

function formatLogEvent(hasColor: boolean, message: string, fields: LogFields): string {
  return escapeControlCharacters(message) + formatLogFields(fields, hasColor);
}

/** @returns The fields as `key=value`, each after a space. */
export function formatLogFields(fields: LogFields, hasColor = false): string {
  let text = "";
  for (const [key, value] of Object.entries(fields)) {
    if (value !== undefined) text += ` ${paint(hasColor, dim, `${key}=`)}${formatFieldValue(value)}`;
  }
  return text;
}

function formatJsonLine(wallMs: number, level: LogLevel, message: string, fields: LogFields): string {
  const record: Record<string, unknown> = { time: new Date(wallMs).toISOString(), level, message };
  for (const [key, value] of Object.entries(fields)) {
    record[Object.hasOwn(record, key) ? `${key}_` : key] = typeof value === "bigint"
      ? sessionIdToHex(value)
      : value;
  }
  return `${escapeControlCharacters(JSON.stringify(record))}\n`;
}

/** Values that need no quotes in a text line. */
const bareText = /^[^\s"=\p{Cc}\p{Bidi_Control}]+$/u;

function formatFieldValue(value: string | number | bigint | boolean | null): string {
  if (typeof value === "bigint") return sessionIdToHex(value);
  if (typeof value !== "string") return String(value);
  return bareText.test(value) ? value : escapeControlCharacters(JSON.stringify(value));
}

/**
 * Escapes the characters that end a line, control a terminal or reorder text. Paths and clients' texts may
 * contain them. The escapes are JSON's, but `JSON.stringify` itself escapes only the characters below U+0020.
 */
function escapeControlCharacters(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu,
    (char) =>
      char < " "
        ? JSON.stringify(char).slice(1, -1)
        : `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** At most this many bytes of lines wait for the reader of stderr. Further lines are dropped and counted. */
const waitingBytesMax = 1024 * 1024;
const retryMs = 20;

/** The system call behind {@link LineWriter}; replaced in tests. */
export interface FileWriter {
  /** Writes some of the bytes without blocking the event loop, then calls `done` once. */
  write(bytes: Uint8Array, done: (error: NodeJS.ErrnoException | null, written: number) => void): void;
  /**
   * Blocking write.
   *
   * @returns The number of bytes written.
   * @throws {Error} With a `code`, if the write fails.
   */
  writeNow(bytes: Uint8Array): number;
  /** Calls `fire` once, after `delayMs`. */
  later(delayMs: number, fire: () => void): void;
}

/** Wraps a file descriptor in a {@link FileWriter}. */
export function createFileWriter(descriptor: number): FileWriter {
  return {
    write: (bytes, done) => write(descriptor, bytes, 0, bytes.length, null, done),
    writeNow: (bytes) => writeSync(descriptor, bytes),
    later: (delayMs, fire) => void setTimeout(fire, delayMs),
  };
}

/**
 * Writes lines to a file descriptor in order, and never blocks the event loop. If the reader of a pipe stops,
 * log lines are lost, but clients are served. (The runtime's own streams block on a full pipe, or lose the
 * waiting lines at exit.)
 */
export class LineWriter {
  readonly #file: FileWriter;
  readonly #onFailure: (error: unknown) => void;
  readonly #encoder = new TextEncoder();
  readonly #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #writing: Uint8Array | undefined;
  #dropped = 0;
  #broken = false;
  #isExiting = false;
  #drained: (() => void)[] = [];

  /** @param onFailure Gets the error of a failed write. No later line is written. */
  constructor(file: FileWriter, onFailure: (error: unknown) => void = () => {}) {
    this.#file = file;
    this.#onFailure = onFailure;
  }

  /** Writes a line, or drops it if {@link waitingBytesMax} is reached. */
  writeLine(line: string): void {
    if (this.#broken) return;
    if (this.#waitingBytes >= waitingBytesMax) {
      this.#dropped += 1;
      return;
    }
    this.#push(line);
    if (this.#isExiting) this.writeWaitingNow();
    else if (this.#writing === undefined) this.#writeWaiting();
  }

  /** Resolves when all lines so far are written, or the descriptor is closed. */
  drain(): Promise<void> {
    if (this.#writing === undefined) return Promise.resolve();
    return new Promise((resolve) => this.#drained.push(resolve));
  }

  /** Writes the waiting lines, and blocks until done. Used when the process exits: later lines block, too. */
  writeWaitingNow(): void {
    this.#isExiting = true;
    let rest = this.#takeWaiting();
    try {
      while (rest.length > 0) rest = rest.subarray(this.#file.writeNow(rest));
    } catch (error) {
      this.#giveUp(error);
    }
  }

  #push(line: string): void {
    const bytes = this.#encoder.encode(line);
    this.#waiting.push(bytes);
    this.#waitingBytes += bytes.length;
  }

  #writeWaiting(): void {
    if (this.#dropped > 0) {
      this.#push(
        addPriority("warn", `${this.#dropped} log lines were dropped because stderr was not being read\n`),
      );
      this.#dropped = 0;
    }
    if (this.#waitingBytes === 0) return this.#onDrained();
    this.#writing = this.#takeWaiting();
    this.#continueWriting();
  }

  #continueWriting(): void {
    const bytes = this.#writing!;
    this.#file.write(bytes, (error, written) => {
      if (error?.code === "EAGAIN" || error?.code === "EINTR") {
        return this.#file.later(retryMs, () => this.#continueWriting());
      }
      if (error !== null) return this.#giveUp(error);
      if (written === bytes.length) return this.#writeWaiting();
      this.#writing = bytes.subarray(written);
      this.#continueWriting();
    });
  }

  /** The descriptor is closed (EPIPE, EBADF), or its disk is full. The program goes on without a log. */
  #giveUp(error: unknown): void {
    this.#onFailure(error);
    this.#broken = true;
    this.#takeWaiting();
    this.#onDrained();
  }

  #takeWaiting(): Uint8Array {
    this.#waitingBytes = 0;
    return concatBytes(this.#waiting.splice(0));
  }

  #onDrained(): void {
    this.#writing = undefined;
    for (const resolve of this.#drained.splice(0)) resolve();
  }
}

export interface StderrLog {
  readonly logger: Logger;
  /** Resolves when every line has been written; await it before `process.exit`. */
  drain(): Promise<void>;
}

/** Opens the process's log on stderr. Colours only where stderr is a terminal and NO_COLOR is not set. */
export function openStderrLog(level: LogLevel, format: LogFormat): StderrLog {
  // Every serving process first uses the thread pool to write a log line.
  enlargeThreadPool();
  const lines = new LineWriter(createFileWriter(2));
  process.on("exit", () => lines.writeWaitingNow());
  const color = isTerminal(2) && !process.env.NO_COLOR;
  const options = { level, format, color, isJournal: isStderrJournal() };
  const logger = createLogger(options, () => Date.now(), (line) => lines.writeLine(line));
  return { logger, drain: () => lines.drain() };
}
