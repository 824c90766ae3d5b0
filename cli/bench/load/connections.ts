import { processStatus } from "../../../src/io/process_info.ts";
import { BenchConnection, type ConnectionHost, type ConnectionOptions } from "./bench_connection.ts";
import { within } from "../../lib/kit/within.ts";

/** How often connections check their timeouts. */
const sweepMs = 100;
/** Connecting fails if no further session was opened for this time. */
const connectTimeoutMs = 15_000;
/**
 * Connections opened at the same time. More would overflow the server's accept queue, and the kernel retries
 * those much later.
 */
const dialsMax = 200;
/** Time limit for closing sessions. */
const closeTimeoutMs = 3_000;

/** Open files of a process beside its connections. */
const otherFilesMax = 50;

/** @returns Why one process cannot open this number of connections; null if it can. */
export function openFilesProblem(connections: number, openFilesMax: number): string | null {
  if (openFilesMax <= 0 || connections + otherFilesMax <= openFilesMax) return null;
  return `${connections} connections of one process are more than the ${openFilesMax} files it may open (ulimit -n)`;
}

/** A group of connections that are opened, kept alive and closed together. */
export class Connections {
  readonly all: readonly BenchConnection[];
  #timer: ReturnType<typeof setInterval> | null = null;
  /** Number of connections that were started and that are ready, and when the last one became ready. */
  #begun = 0;
  #ready = 0;
  #readyMs = 0;
  #opened = Promise.withResolvers<void>();
  #stopped = false;

  constructor(numbers: readonly number[], options: ConnectionOptions, host: ConnectionHost) {
    this.all = numbers.map((number) => new BenchConnection(number, options, host));
  }

  /**
   * Connects. Resolves when {@link onReady} was called for each.
   *
   * @throws {Error} Some cannot get a session, or this process may not open that many files.
   */
  async connect(): Promise<void> {
    const problem = openFilesProblem(this.all.length, processStatus.openFilesMax());
    if (problem !== null) throw new Error(problem);
    this.#readyMs = performance.now();
    this.#timer = setInterval(() => this.#sweep(performance.now()), sweepMs);
    this.#begin();
    await this.#opened.promise;
  }

  /** Reports that a connection is ready. */
  onReady(): void {
    this.#readyMs = performance.now();
    if (++this.#ready === this.all.length) this.#opened.resolve();
    else this.#begin();
  }

  #begin(): void {
    while (this.#begun < this.all.length && this.#begun - this.#ready < dialsMax) {
      this.all[this.#begun++].open();
    }
  }

  #sweep(nowMs: number): void {
    for (let index = 0; index < this.#begun; index++) this.all[index].onTime(nowMs);
    if (this.#ready === this.all.length || nowMs - this.#readyMs < connectTimeoutMs) return;
    const missing = `${this.all.length - this.#ready} of ${this.all.length} connections have no session`;
    const hint = "servers accept only maxClientCnxns from one address: 60 by default, 0 for no limit";
    this.#opened.reject(new Error(`${missing}, and none got one for ${connectTimeoutMs / 1000} s (${hint})`));
  }

  /** Makes {@link connect} fail. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#opened.reject(new Error("stopped"));
    this.#opened.promise.catch(() => {});
  }

  /** Closes all sessions. Those that are not closed in time are left to expire. */
  async close(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    const closed = Promise.all(this.all.map((connection) => connection.close()));
    await within(closed, closeTimeoutMs);
    for (const connection of this.all) connection.abandon();
  }
}
