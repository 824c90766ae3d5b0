/**
 * Watch fan-out: all connections watch one znode, and one more connection changes it. The latency is the time
 * from that request to the last watch event. Then all watch it again.
 */
import { ErrorCode, errorName } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type Cue, machineClockMs } from "./cue.ts";
import { tagOf } from "./operations.ts";
import { RequestFields } from "./request_fields.ts";
import { anyVersion } from "./request_mix.ts";
import type { WorkerEnd } from "./tick.ts";
import { WatchLoad } from "./watch_load.ts";

/** Time limit for all watch events of a round. */
const roundMaxMs = 10_000;

/**
 * The load of the first worker. It has watchers like the others, asks all to watch, changes the znode and
 * measures.
 */
export class FanOutLoad extends WatchLoad {
  readonly #changer = this.addConnections({
    onReply: (_changer, _tag, _sentMs, _nowMs, code) => {
      if (code === ErrorCode.ok) this.#onDelivered([]);
      else this.#onFailed(errorName(code));
    },
    onLost: () => this.#onFailed("CONNECTIONLOSS"),
  }, [this.plan.connections])[0];
  readonly #fields = new RequestFields(this.plan, this.random);
  #step: "resting" | "watching" | "telling" = "resting";
  /** Number of messages this step still waits for: a report from each worker, and the reply to the write. */
  #missing = 0;
  #roundMs = 0;
  #changedMs = 0;
  /** For each server, the time of the last watch event reported so far; 0 if there was none. */
  readonly #toldMs = this.plan.servers.map(() => 0);

  override onPeerCue(cue: Cue): void {
    if (cue.kind === "over" || cue.round !== this.round || this.phase === "ended") return;
    if (cue.kind === "watching") this.#onWatching();
    else if (cue.kind === "told") this.#onDelivered(cue.atMs);
    else if (cue.kind === "failed") this.#onFailed(cue.error);
  }

  protected override report(cue: Cue): void {
    this.onPeerCue(cue);
  }

  /** Starts the next round, if there is a connection to change the znode. */
  protected override begin(): void {
    const nowMs = performance.now();
    this.advance(nowMs);
    const changer = this.#changer;
    if (this.#step !== "resting" || !this.maySend || !changer.isOpen || changer.inFlight > 0) return;
    this.#step = "watching";
    this.left--;
    this.inFlight = 1;
    this.#roundMs = nowMs;
    this.#missing = this.plan.workers;
    const cue = { kind: "watch", round: this.round + 1 } as const;
    this.say(cue);
    super.onPeerCue(cue);
  }

  protected override onInterval(nowMs: number): void {
    if (nowMs - this.#roundMs > roundMaxMs) this.#onFailed("OPERATIONTIMEOUT");
    this.begin();
    super.onInterval(nowMs);
  }

  protected override oldestPendingMs(): number {
    return this.#step === "resting" ? Infinity : this.#roundMs;
  }

  protected override buildFinalReport(nowMs: number): Partial<WorkerEnd> {
    super.buildFinalReport(nowMs);
    this.say({ kind: "over" });
    if (this.#step !== "resting") this.recordUnanswered(tagOf.watch, this.#roundMs, nowMs);
    return {};
  }

  #onWatching(): void {
    if (this.#step !== "watching" || --this.#missing > 0) return;
    this.#step = "telling";
    this.#missing = this.plan.workers + 1;
    this.#toldMs.fill(0);
    this.#changedMs = performance.now();
    const out = this.#changer.beginRequest(OpCode.setData, 0, this.#changedMs);
    out.string(this.path);
    this.#fields.writeValue(out);
    out.int(anyVersion);
    this.#changer.endRequest();
    this.#changer.flush();
  }

  /** @param atMs A worker's last watch event from each server. The reply to the change is not measured. */
  #onDelivered(atMs: readonly number[]): void {
    if (this.#step !== "telling") return;
    for (const [server, ms] of atMs.entries()) this.#toldMs[server] = Math.max(this.#toldMs[server], ms);
    if (--this.#missing > 0) return;
    // With `--ops`, ignore a round that began in the warm-up: it is not one of the requested operations.
    if (this.share.ops === null || this.#roundMs >= this.beganMs) {
      this.recordSuccess(tagOf.watch, this.#changedMs, Math.max(...this.#toldMs) - machineClockMs(0));
      for (const [server, ms] of this.#changedMs < this.beganMs ? [] : this.#toldMs.entries()) {
        if (ms > 0) {
          this.serverLatencies.getTally(server, "watch").addLatency(ms - machineClockMs(this.#changedMs));
        }
      }
    }
    this.#becomeIdle();
    this.begin();
  }

  #onFailed(error: string): void {
    if (this.#step === "resting") return;
    this.recordFailure(tagOf.watch, error, this.#roundMs, performance.now());
    this.#becomeIdle();
  }

  #becomeIdle(): void {
    this.#step = "resting";
    this.inFlight = 0;
    this.stopIfFinished();
  }
}
