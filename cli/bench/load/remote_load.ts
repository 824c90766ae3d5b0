/** Runs a load in another process. Both sides send one JSON value per line, over its stdin and stdout. */
import { writeOut } from "../../lib/kit/output.ts";
import { listStopSignals } from "../../lib/kit/process/stop_signals.ts";
import { getOwnCommand } from "../../lib/kit/self.ts";
import { decodeLines } from "../../lib/kit/text/lines.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import type { CacheCheck } from "./caches.ts";
import { createLoad } from "./choose_load.ts";
import type { Cue } from "./cue.ts";
import type { Worker } from "./load.ts";
import type { BenchPlan, Share } from "./plan.ts";
import type { Tick, WorkerEnd } from "./tick.ts";

/** A message to a worker. It connects on receiving its plan, and treats the end of stdin as "close". */
type Order = { readonly plan: BenchPlan; readonly share: Share } | "run" | "check" | "stop" | "close" | Cue;

/** A message from a worker. It answers its plan, "run" and "check" with `result` or `problem`. */
type Message = { tick: Tick } | { cue: Cue } | { result: unknown } | { problem: string };

/** How long a worker may take to exit before it is killed. */
const exitMaxMs = 8_000;

/** The parent process's handle on a worker process. */
export class RemoteLoad implements Worker {
  /** Receives this worker's messages to the others. */
  onCue: (cue: Cue) => void = () => {};
  readonly #task: Order;
  readonly #child = Bun.spawn([...getOwnCommand(), "bench", "worker"], {
    stdio: ["pipe", "pipe", "inherit"],
    // Bun's default is the environment at the start, which lacks what the flags for TLS have set.
    env: process.env,
  });
  readonly #lines = decodeLines(this.#child.stdout);

  constructor(plan: BenchPlan, share: Share) {
    this.#task = { plan, share };
  }

  async connect(): Promise<void> {
    await this.#sendAndAwaitResult(this.#task);
  }

  run(onTick: (tick: Tick) => void): Promise<WorkerEnd> {
    return this.#sendAndAwaitResult("run", onTick);
  }

  checkCaches(): Promise<CacheCheck> {
    return this.#sendAndAwaitResult("check");
  }

  onPeerCue(cue: Cue): void {
    this.#send(cue);
  }

  stop(): void {
    this.#send("stop");
  }

  async close(): Promise<void> {
    this.#send("close");
    await awaitWithTimeout(this.#child.exited, exitMaxMs);
    this.#child.kill("SIGKILL");
    await this.#child.exited;
  }

  #send(order: Order): void {
    const { stdin } = this.#child;
    // If the worker has exited, the end of its output reveals that.
    Promise.try(() => Promise.all([stdin.write(`${JSON.stringify(order)}\n`), stdin.flush()])).catch(
      () => {},
    );
  }

  async #sendAndAwaitResult<Result>(order: Order, onTick?: (tick: Tick) => void): Promise<Result> {
    this.#send(order);
    for (let line; !(line = await this.#lines.next()).done;) {
      const message = JSON.parse(line.value) as Message;
      if ("result" in message) return message.result as Result;
      if ("problem" in message) throw new Error(message.problem);
      if ("tick" in message) onTick?.(message.tick);
      else this.onCue(message.cue);
    }
    throw new Error("a worker exited unexpectedly");
  }
}

/** Main function of a worker process. */
export async function runWorker(): Promise<void> {
  // A terminal and timeout(1) signal the whole process group. The parent decides when the workers end.
  for (const signal of listStopSignals()) process.on(signal, () => {});
  const send = (message: Message) => writeOut(`${JSON.stringify(message)}\n`);
  const reply = (work: Promise<unknown>) =>
    work.then((end) => send({ result: end ?? null }), (error: Error) => send({ problem: error.message }));
  let load: Worker | undefined;
  for await (const line of decodeLines(Bun.stdin.stream())) {
    const order = JSON.parse(line) as Order;
    if (order === "close") break;
    if (order === "run") void reply(load!.run((tick) => send({ tick })));
    else if (order === "check") void reply(load!.checkCaches!());
    else if (order === "stop") load?.stop();
    else if ("kind" in order) load!.onPeerCue?.(order);
    else void reply((load = createLoad(order.plan, order.share, (cue) => send({ cue }))).connect());
  }
  load?.stop();
  await load?.close();
  process.exit(0);
}
