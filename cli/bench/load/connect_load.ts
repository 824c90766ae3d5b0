import { BenchConnection } from "./bench_connection.ts";
import { Load, overdueMs } from "./load.ts";
import { tagOf } from "./operations.ts";
import { ClosedLoopSpan } from "./span.ts";
import type { WorkerEnd } from "./tick.ts";

/** Time limit to open and close a session. */
const waitMaxMs = 5_000;
/** Pause after a failure, so that a server that is down is not flooded. */
const pauseMs = 50;

/**
 * Measures sessions per second: each connection opens a session, closes it and begins again. The latency
 * covers connecting and opening, not closing.
 */
export class ConnectLoad extends Load {
  /** Start times of the connections that are opening or closing a session. */
  readonly #busy = new Map<BenchConnection, number>();
  readonly #options = this.buildConnectionOptions(1);
  /** Each client visits all servers in turn, so they count as one. */
  readonly #span = new ClosedLoopSpan(1);

  protected begin(): void {
    for (const number of this.share.connections) void this.#runClient(number);
  }

  protected override measureSpanMs(timedMs: number): number | undefined {
    return this.#span.measureMs(timedMs);
  }

  protected oldestPendingMs(): number {
    return this.#busy.values().next().value ?? Infinity;
  }

  protected buildFinalReport(nowMs: number): Partial<WorkerEnd> {
    for (const [connection, begunMs] of this.#busy) {
      this.recordUnanswered(tagOf.connect, begunMs, nowMs, connection.serverIndex);
      connection.abandon();
    }
    return {};
  }

  async #runClient(number: number): Promise<void> {
    for (let turn = number;; turn++) {
      const nowMs = performance.now();
      this.advance(nowMs);
      if (!this.maySend) return;
      this.left--;
      this.inFlight++;
      const isDone = await this.#openAndCloseSession(turn, nowMs);
      const endMs = performance.now();
      this.advance(endMs);
      this.#span.add(number, nowMs - this.beganMs, endMs - this.beganMs, !this.maySend);
      this.inFlight--;
      this.stopIfFinished();
      if (!isDone) await Bun.sleep(pauseMs);
    }
  }

  /** Opens and closes a session. @returns False if no session could be opened. */
  async #openAndCloseSession(turn: number, begunMs: number): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<string | null>();
    const connection = new BenchConnection(turn, this.#options, {
      onExpired: () => resolve("SESSIONEXPIRED"),
      onRefused: () => resolve("CONNECTIONLOSS"),
    });
    this.#busy.set(connection, begunMs);
    const { serverIndex } = connection;
    const timeout = setTimeout(() => {
      resolve("OPERATIONTIMEOUT");
      connection.abandon();
    }, waitMaxMs + this.addedWaitMs).unref();
    void connection.open().then(() => resolve(null));
    const error = await promise;
    const nowMs = performance.now();
    this.advanceOnReply(nowMs);
    if (error === null) {
      this.recordSuccess(tagOf.connect, begunMs, nowMs, serverIndex);
      await connection.close();
    } else {
      // Record the wait as a latency only if the failure was slow. An immediate refusal is just an error.
      const endMs = nowMs - begunMs < overdueMs ? undefined : nowMs;
      this.recordFailure(tagOf.connect, error, begunMs, endMs, serverIndex);
    }
    clearTimeout(timeout);
    connection.abandon();
    this.#busy.delete(connection);
    return error === null;
  }
}
