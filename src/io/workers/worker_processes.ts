import { type ChildProcess, spawn } from "node:child_process";
import type { Logger } from "../../base/log.ts";

export interface WorkerProcessesOptions {
  /** Number of workers. They are numbered from 1 on. */
  readonly count: number;
  /** The command line of a worker. It reads its settings from stdin, and exits when stdin is closed. */
  readonly command: readonly string[];
  /** Default: the variables of this process. */
  readonly env?: NodeJS.ProcessEnv;
  readonly logger: Logger;
  /** @returns The settings for a worker, as one line. */
  settingsFor(index: number): string;
}

/**
 * Wait before a worker that has ended is started again, ms. It doubles with each restart up to
 * `longestWaitMs`, and begins again after a worker that ran for `steadyMs`.
 */
const firstWaitMs = 100;
const longestWaitMs = 10_000;
const steadyMs = 10_000;
/** A worker that was told to end is killed after this time, ms. */
const endMs = 3000;

/** One worker's process and its restarts. */
interface Place {
  child?: ChildProcess;
  waitMs: number;
  timer?: ReturnType<typeof setTimeout>;
  ended?: Promise<void>;
}

/** The worker processes of a server. They are started with it, restarted when they end, and end with it. */
export class WorkerProcesses {
  readonly #options: WorkerProcessesOptions;
  readonly #places: Place[] = [];
  #stopped = false;

  constructor(options: WorkerProcessesOptions) {
    this.#options = options;
  }

  start(): void {
    for (let index = 1; index <= this.#options.count; index++) {
      this.#places[index] = { waitMs: firstWaitMs };
      this.#startOne(index);
    }
  }

  /** Sends each running worker its settings again. */
  resendSettings(): void {
    this.#places.forEach(({ child }, index) => child?.stdin?.write(this.#options.settingsFor(index)));
  }

  /** Kills a worker that does not answer. Another one is started in its place. */
  kill(index: number): void {
    this.#places[index]?.child?.kill("SIGKILL");
  }

  /** Ends all workers. Resolves when they have ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#places.map(async (place) => {
      clearTimeout(place.timer);
      place.child?.stdin?.end();
      const timer = setTimeout(() => place.child?.kill("SIGKILL"), endMs);
      await place.ended;
      clearTimeout(timer);
    }));
  }

  #startOne(index: number): void {
    const { command, env, logger, settingsFor } = this.#options;
    const place = this.#places[index];
    const [executable, ...words] = command;
    const startedMs = performance.now();
    const startAgain = (message: string, reason: string) => {
      if (this.#stopped) return;
      if (performance.now() - startedMs >= steadyMs) place.waitMs = firstWaitMs;
      logger.error(message, { worker: index, reason, waitMs: place.waitMs });
      place.timer = setTimeout(() => this.#startOne(index), place.waitMs);
      place.waitMs = Math.min(longestWaitMs, place.waitMs * 2);
    };
    let child: ChildProcess;
    try {
      child = place.child = spawn(executable, words, {
        env,
        stdio: ["pipe", "ignore", "inherit"],
        // Run in the root directory, so that the worker does not prevent a file system from being unmounted.
        cwd: "/",
        // Ctrl-C must reach the main process only, which then ends the workers.
        detached: true,
      });
    } catch (error) {
      // The runtime throws some errors, such as ETXTBSY, and emits the others.
      return startAgain("A worker cannot be started; trying again", (error as Error).message);
    }
    place.ended = new Promise((resolve) => {
      const end = (reason: string) => {
        if (place.child !== child) return;
        place.child = undefined;
        resolve();
        startAgain("A worker has exited and is being restarted", reason);
      };
      child.once("error", (error) => end(error.message));
      child.once("exit", (code, signal) => end(signal ?? `exit code ${code}`));
    });
    // If a worker exits before it reads its settings, the exit handler deals with it. Without a free
    // descriptor there is no stdin.
    child.stdin?.on("error", () => {}).write(settingsFor(index));
  }
}
