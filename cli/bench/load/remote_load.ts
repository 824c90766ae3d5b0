import { linesOf } from "../../lib/kit/text/lines.ts";
import { selfCommand } from "../../lib/kit/self.ts";
import type { Cue } from "./cue.ts";
import type { Worker } from "./load.ts";
import type { BenchPlan, Share } from "./plan.ts";
import type { Tick, WorkerEnd } from "./tick.ts";
import { within } from "../../lib/kit/within.ts";

/** A message from a worker: one JSON object per line on its stdout. */
export type WorkerMessage =
  | { readonly kind: "ready" }
  | { readonly kind: "tick"; readonly tick: Tick }
  | { readonly kind: "end"; readonly end: WorkerEnd }
  | { readonly kind: "cue"; readonly cue: Cue }
  | { readonly kind: "closed" }
  | { readonly kind: "problem"; readonly message: string };

/**
 * A message to a worker: one line each on its stdin, after a first line with its {@link WorkerTask}. Messages
 * of other workers are passed on as JSON.
 */
export type WorkerOrder = "go" | "stop" | "close" | Cue;

export interface WorkerTask {
  readonly plan: BenchPlan;
  readonly share: Share;
}

/** How long a worker may take to exit before it is killed. */
const timeoutMs = 8_000;

/** The load of a worker in another process. */
export class RemoteLoad implements Worker {
  /** Receives this worker's messages to the others. */
  onCue: (cue: Cue) => void = () => {};
  readonly #child: Bun.Subprocess<"pipe", "pipe", "inherit">;
  readonly #ready = Promise.withResolvers<void>();
  readonly #end = Promise.withResolvers<WorkerEnd>();
  readonly #closed = Promise.withResolvers<void>();
  #onTick: (tick: Tick) => void = () => {};

  constructor(plan: BenchPlan, share: Share) {
    this.#child = Bun.spawn([...selfCommand(), "bench", "worker"], {
      stdin: "pipe",
      stdout: "pipe",
      stderr: "inherit",
    });
    // The caller may not wait for this promise at the moment of the failure.
    for (const { promise } of [this.#ready, this.#end]) (promise as Promise<unknown>).catch(() => {});
    this.#say({ plan, share });
    void this.#listen();
  }

  connect(): Promise<void> {
    return this.#ready.promise;
  }

  run(onTick: (tick: Tick) => void): Promise<WorkerEnd> {
    this.#onTick = onTick;
    this.#say("go");
    return this.#end.promise;
  }

  hear(cue: Cue): void {
    this.#say(cue);
  }

  stop(): void {
    this.#say("stop");
  }

  async close(): Promise<void> {
    this.#say("close");
    await within(this.#closed.promise, timeoutMs);
    this.#child.kill("SIGKILL");
    await this.#child.exited;
  }

  #say(order: WorkerTask | WorkerOrder): void {
    if (this.#child.exitCode !== null) return;
    this.#child.stdin.write(`${typeof order === "string" ? order : JSON.stringify(order)}\n`);
    this.#child.stdin.flush();
  }

  async #listen(): Promise<void> {
    for await (const line of linesOf(this.#child.stdout)) this.#onMessage(JSON.parse(line) as WorkerMessage);
    this.#fail("a worker ended before its time");
    this.#closed.resolve();
  }

  #onMessage(message: WorkerMessage): void {
    switch (message.kind) {
      case "ready":
        return this.#ready.resolve();
      case "tick":
        return this.#onTick(message.tick);
      case "end":
        return this.#end.resolve(message.end);
      case "cue":
        return this.onCue(message.cue);
      case "closed":
        return this.#closed.resolve();
      case "problem":
        return this.#fail(message.message);
    }
  }

  #fail(message: string): void {
    this.#ready.reject(new Error(message));
    this.#end.reject(new Error(message));
  }
}
