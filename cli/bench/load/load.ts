/**
 * What all loads share: their phases, and what counts.
 *
 *     connecting → warming → measuring → draining → ended
 *
 * A load that counted only replies would look best when its servers hang. So it waits for its last replies
 * after the measurement (draining), and a request that gets none counts as an error with the time that it has
 * waited. `span.ts` explains which requests and which time make the rate.
 */
import { type Random, seededRandom } from "../../../src/base/random.ts";
import { BenchConnection, type ConnectionHost, type ConnectionOptions } from "./bench_connection.ts";
import type { CacheCheck } from "./caches.ts";
import { Connections } from "./connections.ts";
import { type Cue, machineClockMs } from "./cue.ts";
import { isWrite, isWriteTag, operationNames } from "./operations.ts";
import { type BenchPlan, chooseSeed, findAddedWaitMs, type Share } from "./plan.ts";
import { ServerLatencies } from "./server_latencies.ts";
import { Silences } from "./silences.ts";
import { Counters, type Tick, tickMs, type WorkerEnd } from "./tick.ts";
import { Written } from "./written.ts";

/** A load in this process or in another one. */
export interface Worker {
  /** Opens the sessions, and fills their caches. Rejects if that fails. */
  connect(): Promise<void>;
  /** Runs the load to its end. */
  run(onTick: (tick: Tick) => void): Promise<WorkerEnd>;
  /** With `--watches`: compares the caches with the servers. Call it once all workers have ended. */
  checkCaches?(): Promise<CacheCheck>;
  /** Receives messages from other workers. Only watch loads exchange messages. */
  onPeerCue?(cue: Cue): void;
  /** Ends a run, an attempt to connect, or the check of the caches early. */
  stop(): void;
  close(): Promise<void>;
}

const timerMs = 100;
/** Draining ends after this time without a reply. */
const drainQuietMs = 2_000;
/** Longest total time for draining. */
const drainMaxMs = 15_000;
/** A run with `--ops` ends after this time without a reply. */
const quietMaxMs = 30_000;
/** If the user stops a run, pending requests younger than this do not count as errors. */
export const overdueMs = 1_000;

/** Base class of all load generators. Timestamps come from `performance.now()`. */
export abstract class Load implements Worker {
  protected readonly plan: BenchPlan;
  protected readonly share: Share;
  protected readonly random: Random;
  /** See {@link findAddedWaitMs}. */
  protected readonly addedWaitMs: number;
  protected readonly counters: Counters;
  protected readonly silences = new Silences();
  /** Successes by index of the server. */
  protected readonly served: Float64Array;
  protected readonly serverLatencies: ServerLatencies;
  protected phase: "connecting" | "warming" | "measuring" | "draining" | "ended" = "connecting";
  /** Requests left to send. */
  protected left = Infinity;
  protected inFlight = 0;
  /** False if the load ends without its last replies. Those of the warm-up then stand in for them. */
  protected readonly awaitsLastReplies: boolean = true;
  /** Start of the measurement. */
  protected beganMs = Infinity;
  /** Time since the end of the measurement. Like `#quietMs`, it is counted in timer ticks. */
  protected drainedMs = 0;
  readonly #connections = new Connections();
  readonly #lost = { connections: 0, sessions: 0 };
  readonly #written = new Written();
  readonly #writeSilences = new Silences();
  /** See {@link Tick.corrections}. */
  readonly #corrections = operationNames.map(() => 0);
  /** End of the current phase or interval. `#nextAtMs` is the same, relative to the measurement's start. */
  #nextMs = Infinity;
  #nextAtMs = 0;
  /** Time without a reply, counted in timer ticks so that a stall of this process adds nothing. */
  #quietMs = 0;
  #timerMs = 0;
  #stallMs = 0;
  #cpuAtBegin = process.cpuUsage();
  #problem: string | null = null;
  #onTick: (tick: Tick) => void = () => {};
  readonly #ended = Promise.withResolvers<WorkerEnd>();

  constructor(plan: BenchPlan, share: Share) {
    this.plan = plan;
    this.share = share;
    this.addedWaitMs = findAddedWaitMs(plan);
    this.random = seededRandom(chooseSeed(plan, share));
    this.counters = new Counters(plan.servers.length);
    this.served = new Float64Array(plan.servers.length);
    this.serverLatencies = new ServerLatencies(plan.servers.length);
  }

  /** Sends the first requests. */
  protected abstract begin(nowMs: number): void;
  /** @returns Start of the oldest request without a reply; Infinity if there is none. */
  protected abstract oldestPendingMs(): number;
  /**
   * Reports each request without a reply to {@link recordUnanswered}.
   *
   * @param endMs End of the measurement.
   * @returns What the load adds to its final report.
   */
  protected abstract buildFinalReport(nowMs: number, endMs: number): Partial<WorkerEnd>;
  /** @returns The time that belongs to the requests of the measurement, once all of them have a reply. */
  protected measureSpanMs(_timedMs: number): number | undefined {
    return undefined;
  }
  /** Called when the phase changes to "measuring" or "draining". */
  protected onPhase(_atMs: number): void {}
  /** Called every 100 ms. */
  protected onInterval(_nowMs: number): void {}

  connect(): Promise<void> {
    return this.#connections.connect(this.addedWaitMs);
  }

  close(): Promise<void> {
    return this.#connections.close();
  }

  async run(onTick: (tick: Tick) => void): Promise<WorkerEnd> {
    if (this.phase === "ended") return await this.#ended.promise;
    this.#onTick = onTick;
    this.phase = "warming";
    const nowMs = this.#timerMs = performance.now();
    this.#nextMs = nowMs + this.plan.warmUpMs;
    const timer = setInterval(() => this.#onTimer(performance.now()), timerMs);
    this.advance(nowMs);
    this.begin(nowMs);
    return await this.#ended.promise.finally(() => clearInterval(timer));
  }

  stop(): void {
    if (this.phase === "ended") return;
    const nowMs = performance.now();
    const elapsedMs = Math.max(0, nowMs - this.beganMs);
    const timedMs = this.share.ops === null ? Math.min(elapsedMs, this.plan.durationMs) : elapsedMs;
    const doneMs = this.silences.sinceMs - this.beganMs;
    for (const silences of [this.silences, this.#writeSilences]) {
      if (this.isCounting) silences.end(this.beganMs + timedMs);
      else silences.begin(nowMs);
    }
    this.#connections.stop();
    const own = this.buildFinalReport(nowMs, this.beganMs + timedMs);
    const spanMs = this.#isFinished ? this.measureSpanMs(timedMs) : undefined;
    const corrections = spanMs === undefined ? undefined : this.#corrections;
    if (this.isCounting) this.#sendTick({ ...this.counters.drainTick(elapsedMs), corrections });
    this.phase = "ended";
    const { user, system } = process.cpuUsage(this.#cpuAtBegin);
    this.#ended.resolve({
      beganMs: machineClockMs(nowMs - elapsedMs),
      measuredMs: spanMs ?? timedMs,
      cpuShare: elapsedMs > 0 ? (user + system) / 1000 / elapsedMs : 0,
      stallMs: this.#stallMs,
      silences: this.silences.times,
      writeSilences: this.plan.mix.some(({ operation }) => isWrite(operation))
        ? this.#writeSilences.times
        : null,
      waits: this.silences.waitTimes,
      writeWaits: this.#writeSilences.waitTimes,
      lastSilenceMs: elapsedMs > 0 ? Math.max(0, timedMs - doneMs) : 0,
      silencesMs: [],
      served: [...this.served],
      serverSamples: this.serverLatencies.serialize(),
      lostConnections: this.#lost.connections,
      lostSessions: this.#lost.sessions,
      watchEvents: 0,
      nextNumber: this.plan.firstNumber,
      ledger: null,
      written: this.#written,
      problem: this.#problem,
      ...own,
    });
  }

  protected buildConnectionOptions(inFlightMax: number): ConnectionOptions {
    return {
      ...this.plan,
      inFlightMax,
      addedWaitMs: this.addedWaitMs,
      written: this.#written,
      lost: this.#lost,
    };
  }

  /** Creates a connection for each of `numbers`. {@link connect} opens them later. */
  protected addConnections(host: ConnectionHost, numbers = this.share.connections, inFlightMax = 1) {
    const options = { ...this.buildConnectionOptions(inFlightMax), syncsFirst: true };
    const added = numbers.map((number) => new BenchConnection(number, options, host));
    for (const connection of added) this.#connections.all.push(connection);
    return added;
  }

  protected get maySend(): boolean {
    return (this.phase === "warming" || this.phase === "measuring") && this.left > 0;
  }

  protected get isCounting(): boolean {
    return this.phase === "measuring" || this.phase === "draining";
  }

  /**
   * A server has replied. To be called before the reply is counted, so that it falls into the right interval.
   */
  protected advanceOnReply(nowMs: number): void {
    this.#quietMs = 0;
    if (nowMs >= this.#nextMs) this.advance(nowMs);
  }

  /**
   * Counts a success.
   *
   * @param server Index of the server that replied; undefined if the request involves all servers.
   * @returns False if the request is outside the measurement.
   */
  protected recordSuccess(tag: number, sentMs: number, nowMs: number, server?: number): boolean {
    if (!this.#shouldCount(sentMs)) return false;
    if (this.phase === "draining") {
      this.counters.recordWait(tag, nowMs - sentMs, 1, server);
      if (sentMs >= this.beganMs) this.#corrections[tag]++;
    } else if (this.phase === "measuring" && sentMs < this.beganMs && this.awaitsLastReplies) {
      this.counters.recordWarmUpSuccess(tag, nowMs - sentMs);
      this.#corrections[tag]--;
    } else this.counters.recordSuccess(tag, nowMs - sentMs, server);
    if (server !== undefined) this.served[server]++;
    this.silences.addSuccess(sentMs, nowMs);
    if (isWriteTag(tag)) this.#writeSilences.addSuccess(sentMs, nowMs);
    return true;
  }

  /** Counts an error. @param nowMs Pass this if no reply arrived, to record the wait as a latency. */
  protected recordFailure(tag: number, name: string, sentMs: number, nowMs?: number, server?: number): void {
    if (!this.#shouldCount(sentMs)) return;
    this.counters.recordFailure(tag, name);
    if (nowMs !== undefined) this.counters.recordWait(tag, nowMs - sentMs, 1, server);
    this.#addFailure(tag, sentMs, nowMs ?? performance.now());
  }

  /** Counts a request that has no reply at the end of the run. */
  protected recordUnanswered(tag: number, sentMs: number, nowMs: number, server?: number): void {
    if (!this.isCounting) return;
    this.#addFailure(tag, sentMs, nowMs);
    if (nowMs - sentMs < overdueMs) return;
    this.counters.recordFailure(tag, "NOTANSWERED");
    this.counters.recordWait(tag, nowMs - sentMs, 1, server);
  }

  /** Counts requests that were due but are still unsent at the end of the run. */
  protected recordUnsent(tag: number, dueMs: number, nowMs: number, server: number, times: number): void {
    this.#addFailure(tag, dueMs, nowMs);
    this.counters.recordFailure(tag, "NOTSENT", times);
    this.counters.recordWait(tag, nowMs - dueMs, times, server);
  }

  #sendTick(tick: Tick): void {
    for (const { server, operation, ...samples } of tick.operations) {
      if (server !== undefined) this.serverLatencies.getTally(server, operation).add(samples);
    }
    this.#onTick(tick);
  }

  #addFailure(tag: number, sentMs: number, nowMs: number): void {
    this.silences.addFailure(sentMs, nowMs);
    if (isWriteTag(tag)) this.#writeSilences.addFailure(sentMs, nowMs);
  }

  /** Ends the run if it has nothing more to send and nothing in flight. */
  protected stopIfFinished(): void {
    if (this.#isFinished) this.stop();
  }

  get #isFinished(): boolean {
    return this.inFlight === 0 && this.isCounting && !this.maySend;
  }

  /** Finishes all intervals and phases that end by this time. */
  protected advance(nowMs: number): void {
    while (nowMs >= this.#nextMs && this.phase !== "ended") {
      const [ms, atMs] = [this.#nextMs, this.#nextAtMs];
      const before = this.phase;
      const endAtMs = this.share.ops === null ? this.plan.durationMs : Infinity;
      if (before === "warming") this.#beginMeasuring(ms);
      else this.#sendTick(this.counters.drainTick(atMs, Math.max(0, ms - this.oldestPendingMs())));
      if (atMs === endAtMs) this.phase = "draining";
      this.#nextAtMs = Math.min(atMs + tickMs, atMs < endAtMs ? endAtMs : Infinity);
      this.#nextMs = this.beganMs + this.#nextAtMs;
      if (this.phase === before) continue;
      this.#quietMs = 0;
      this.onPhase(ms);
    }
  }

  /**
   * Requests are also counted during the warm-up, and those counts are dropped. So the runtime compiles this
   * code before the measurement, not in it. `--ops` counts only the requests that were sent after the
   * warm-up.
   */
  #shouldCount(sentMs: number): boolean {
    return this.phase !== "ended" &&
      (this.share.ops === null || sentMs >= this.beganMs || this.phase === "warming");
  }

  #beginMeasuring(atMs: number): void {
    this.counters.drainTick(0);
    this.served.fill(0);
    this.phase = "measuring";
    this.beganMs = atMs;
    this.left = this.share.ops ?? Infinity;
    this.#cpuAtBegin = process.cpuUsage();
    this.silences.begin(atMs);
    this.#writeSilences.begin(atMs);
  }

  #onTimer(nowMs: number): void {
    this.advance(nowMs);
    if (this.isCounting) this.#stallMs = Math.max(this.#stallMs, nowMs - this.#timerMs - timerMs);
    this.#timerMs = nowMs;
    this.#quietMs += timerMs;
    if (this.phase === "draining") this.drainedMs += timerMs;
    this.onInterval(nowMs);
    const [quietMs, drainedMs] = [this.#quietMs - this.addedWaitMs, this.drainedMs - this.addedWaitMs];
    if (this.phase === "draining" && (quietMs > drainQuietMs || drainedMs > drainMaxMs)) this.stop();
    else if (this.share.ops !== null && quietMs > quietMaxMs) {
      this.#problem = `no reply came for ${Math.round(this.#quietMs / 1000)} s`;
      this.stop();
    } else this.stopIfFinished();
  }
}
