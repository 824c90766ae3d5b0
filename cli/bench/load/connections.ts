import { processStatus } from "../../../src/io/process/process_info.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import type { BenchConnection } from "./bench_connection.ts";

/** How often connections check their timeouts. */
const sweepMs = 100;
/** Connecting fails if no new session has been opened for this long. */
const connectTimeoutMs = 15_000;
/**
 * Connections opened at the same time. More would overflow the server's accept queue, and the kernel retries
 * those much later.
 */
const dialsMax = 200;
/** Time limit for closing sessions. */
const closeTimeoutMs = 3_000;

/** A server does not tell a client why it refuses a connection. */
const serverLimits =
  "a server may be at one of its limits: its open files (ulimit -n), its memory, maxCnxns, " +
  "or maxClientCnxns for each address: 60 by default, 0 for no limit";

/** Number of files that a process has open in addition to its connections. */
const otherFilesMax = 50;

/** @returns Why one process cannot open this number of connections; null if it can. */
export function findOpenFilesProblem(connections: number, openFilesMax: number): string | null {
  if (openFilesMax <= 0 || connections + otherFilesMax <= openFilesMax) return null;
  return `${connections} connections in one process exceed the ${openFilesMax} open files allowed (ulimit -n)`;
}

/** The connections of a load, which are opened, kept alive and closed together. */
export class Connections {
  readonly all: BenchConnection[] = [];
  #timer: ReturnType<typeof setInterval> | undefined;
  /** Resolves with the reason why {@link connect} gives up. */
  readonly #problem = Promise.withResolvers<string>();

  /**
   * @param addedWaitMs Extra time for a slow disk or network.
   * @throws {Error} Some cannot get a session, or this process may not open that many files.
   */
  async connect(addedWaitMs: number): Promise<void> {
    const { all } = this;
    const timeoutMs = connectTimeoutMs + addedWaitMs;
    const tooMany = findOpenFilesProblem(all.length, processStatus.openFilesMax());
    if (tooMany !== null) throw new Error(tooMany);
    let [missing, readyMs] = [all.length, performance.now()];
    this.#timer = setInterval(() => {
      const nowMs = performance.now();
      for (const connection of all) connection.onInterval(nowMs);
      if (missing === 0 || nowMs - readyMs < timeoutMs) return;
      const count = `${missing} of ${all.length} connections have no session`;
      const seconds = Math.round(timeoutMs / 1000);
      this.#problem.resolve(`${count}, and no session was opened in the last ${seconds} s (${serverLimits})`);
    }, sweepMs);
    const waiting = all.values();
    const dials = Array.from({ length: dialsMax }, async () => {
      for (const connection of waiting) {
        await connection.open();
        [missing, readyMs] = [missing - 1, performance.now()];
      }
    });
    const problem = await Promise.race([this.#problem.promise, Promise.all(dials).then(() => null)]);
    if (problem !== null) throw new Error(problem);
  }

  /** Makes {@link connect} fail. */
  stop(): void {
    this.#problem.resolve("stopped");
  }

  /** Closes all sessions. Those that are not closed in time are left to expire. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    await awaitWithTimeout(Promise.all(this.all.map((connection) => connection.close())), closeTimeoutMs);
    for (const connection of this.all) connection.abandon();
  }
}
