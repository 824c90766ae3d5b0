import { spyOn } from "bun:test";

/** Notes the threads that are started until it is disposed, and whether they keep the process alive. */
export class WatchedWorkers {
  readonly started: Worker[] = [];
  readonly #referenced = new Set<Worker>();
  readonly #spy;

  /** @param options Replace those of each thread. */
  constructor(options: Bun.WorkerOptions = {}) {
    const { Worker } = globalThis;
    const start = (url: string) => {
      const worker = new Worker(url, options as WorkerOptions);
      // The test runner keeps the process alive while a test waits.
      worker.unref();
      this.started.push(worker);
      this.#referenced.add(worker);
      return Object.defineProperties(worker, {
        ref: { value: () => this.#referenced.add(worker) },
        unref: { value: () => this.#referenced.delete(worker) },
      });
    };
    this.#spy = spyOn(globalThis, "Worker").mockImplementation(start as never);
  }

  get keepProcessAlive(): boolean {
    return this.#referenced.size > 0;
  }

  [Symbol.dispose](): void {
    this.#spy.mockRestore();
  }
}
