import { ErrorCode, errorName } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { BenchConnection, ConnectionHost } from "./bench_connection.ts";
import { type Cue, machineClockMs } from "./cue.ts";
import { watchedPath } from "./layout.ts";
import { Load } from "./load.ts";
import type { BenchPlan, Share } from "./plan.ts";
import type { WorkerEnd } from "./tick.ts";

/**
 * Connections of one worker that watch the same znode whenever the first worker asks for it. They measure
 * nothing.
 */
export class WatchLoad extends Load implements ConnectionHost {
  protected readonly path = watchedPath(this.plan.root);
  /** Sends a message to other workers. */
  protected readonly say: (cue: Cue) => void;
  protected round = 0;
  readonly #watchers: readonly BenchConnection[] = this.addConnections(this);
  /** Connections that have not set their watch yet, or have not had their event yet. */
  readonly #missing = new Set<BenchConnection>();
  /** The time of the last event from each server in this round. */
  readonly #toldMs = this.plan.servers.map(() => 0);
  #step: "resting" | "asked" | "asking" | "watching" = "resting";

  constructor(plan: BenchPlan, share: Share, say: (cue: Cue) => void) {
    super(plan, share);
    this.say = say;
  }

  onPeerCue(cue: Cue): void {
    if (cue.kind === "over") this.stop();
    if (cue.kind !== "watch") return;
    this.round = cue.round;
    this.#step = "asked";
    this.#watch();
  }

  onReply(connection: BenchConnection, _tag: number, _sentMs: number, _nowMs: number, code: number): void {
    if (this.#step !== "asking") return;
    if (code !== ErrorCode.ok) return this.#fail(errorName(code));
    if (!this.#missing.delete(connection) || this.#missing.size > 0) return;
    this.#beginStep("watching");
    this.report({ kind: "watching", round: this.round });
  }

  onEvent(connection: BenchConnection, nowMs: number): void {
    this.advanceOnReply(nowMs);
    this.served[connection.serverIndex]++;
    if (this.#step !== "watching" || !this.#missing.delete(connection)) return;
    this.#toldMs[connection.serverIndex] = machineClockMs(nowMs);
    if (this.#missing.size > 0) return;
    this.#step = "resting";
    this.report({ kind: "told", round: this.round, atMs: [...this.#toldMs] });
  }

  onLost(): void {
    if (this.#step === "asking" || this.#step === "watching") this.#fail("CONNECTIONLOSS");
  }

  /** Sends a message to the first worker. */
  protected report(cue: Cue): void {
    this.say(cue);
  }

  protected begin(): void {}

  protected override onInterval(_nowMs: number): void {
    this.#watch();
  }

  /** Does nothing except in the first worker, which alone knows when the run has ended. */
  protected override stopIfFinished(): void {
    if (this.share.index === 0) super.stopIfFinished();
  }

  protected oldestPendingMs(): number {
    return Infinity;
  }

  protected buildFinalReport(_nowMs: number): Partial<WorkerEnd> {
    this.#step = "resting";
    return { measuredMs: 0, problem: null };
  }

  /** Sets the watches if they were asked for, once all connections are open and idle. */
  #watch(): void {
    const all = this.#watchers;
    if (this.#step !== "asked" || !all.every(({ isOpen, inFlight }) => isOpen && inFlight === 0)) return;
    this.#beginStep("asking");
    for (const watcher of all) {
      const out = watcher.beginRequest(OpCode.getData, 0, 0);
      out.string(this.path);
      out.bool(true);
      watcher.endRequest();
      watcher.flush();
    }
  }

  #beginStep(step: "asking" | "watching"): void {
    this.#step = step;
    this.#toldMs.fill(0);
    for (const watcher of this.#watchers) this.#missing.add(watcher);
  }

  #fail(error: string): void {
    this.#step = "resting";
    this.report({ kind: "failed", round: this.round, error });
  }
}
