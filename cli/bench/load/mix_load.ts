/**
 * A mix of operations over many connections.
 *
 * In a closed loop each connection always has the allowed number of requests in flight. In an open loop each
 * follows its own part of a schedule: see `schedule.ts`. With `--watches` each connection also keeps a cache,
 * and the requests of that cache are no part of the load.
 */
import { ErrorCode, errorName } from "../../../src/protocol/error_code.ts";
import type { BenchConnection, ConnectionHost } from "./bench_connection.ts";
import { countCacheRequestsMax, isCacheTag } from "./cache.ts";
import { type CacheCheck, Caches } from "./caches.ts";
import { Ledger } from "./ledger.ts";
import { Load, overdueMs } from "./load.ts";
import { isWrite, isWriteTag, operationNames, tagOf } from "./operations.ts";
import type { BenchPlan, Share } from "./plan.ts";
import { RequestFields } from "./request_fields.ts";
import { auxiliary, RequestMix } from "./request_mix.ts";
import { Schedule } from "./schedule.ts";
import { Silences } from "./silences.ts";
import { ClosedLoopSpan, OpenLoopSpan } from "./span.ts";
import type { Tick, WorkerEnd } from "./tick.ts";

/** Unsent requests are counted in about this many batches, as there may be billions. */
const unsentGroups = 10_000;
/**
 * Grace period after the measurement, in which an open loop may still send requests that were already due.
 * They may wait behind slow requests, so the period grows by a few of the servers' latencies.
 */
const lastCall = { minMs: 250, latencies: 3, maxMs: 2_000 };

/**
 * An open loop writes to this many connections in an event-loop turn, because unread replies would add to the
 * measured latency. If it has fallen behind, it serves all connections in one turn.
 */
const writesPerTurn = 2;

/** A connection and its request statistics. */
interface Client {
  readonly connection: BenchConnection;
  /** Index among the connections of this worker, and among the lanes of the schedule. */
  readonly index: number;
  /** Requests in flight, not counting auxiliary ones. */
  inFlight: number;
  /** Closed loop only: when this client began to wait for its lost connection; Infinity if not waiting. */
  waitsSinceMs: number;
  /** Time of the last success, and the longest gap between two successes. */
  doneMs: number;
  silenceMs: number;
}

function isMeasured(tag: number): boolean {
  return tag !== auxiliary && !isCacheTag(tag);
}

export class MixLoad extends Load implements ConnectionHost {
  readonly #mix: RequestMix;
  readonly #ledger: Ledger | null;
  readonly #caches: Caches | null;
  readonly #clients: readonly Client[];
  /** Null in a closed loop. */
  readonly #schedule: Schedule | null;
  readonly #span: OpenLoopSpan | ClosedLoopSpan;
  /** The latency of each operation's first request, which met no backlog yet; by tag. */
  readonly #firstLatenciesMs = operationNames.map(() => 0);
  /** See {@link WorkerEnd.waitsByServer}. */
  readonly #waitsByServer: readonly Silences[] | undefined;
  readonly #hasWrites = this.plan.mix.some(({ operation }) => isWrite(operation));
  #timer: ReturnType<typeof setInterval> | undefined;
  /** True if `#followSchedule` is queued for the next event-loop turn. */
  #goesOn = false;

  constructor(plan: BenchPlan, share: Share) {
    super(plan, share);
    this.#ledger = plan.keepsLedger ? new Ledger() : null;
    // Reserve extra slots, since each request may be preceded by an auxiliary request.
    const slots = 2 * plan.inFlight + 2 + countCacheRequestsMax(plan.watches);
    const connections = this.addConnections(this, share.connections, slots);
    this.#caches = plan.watches > 0
      ? new Caches(plan, new RequestFields(plan, this.random), connections)
      : null;
    this.#mix = new RequestMix(plan, this.random, this.#ledger, this.#caches?.log);
    const fresh = { inFlight: 0, waitsSinceMs: Infinity, doneMs: 0, silenceMs: 0 };
    this.#clients = connections.map((connection, index) => ({ connection, index, ...fresh }));
    this.#schedule = share.rate === null ? null : new Schedule(share.rate, this.#clients.length);
    this.#span = share.rate === null
      ? new ClosedLoopSpan(plan.servers.length)
      : new OpenLoopSpan(this.#scheduleLength, share.rate);
    if (plan.keepsLedger && share.rate !== null) {
      this.#waitsByServer = plan.servers.slice(0, plan.connections).map(() => new Silences());
    }
  }

  override async connect(): Promise<void> {
    await super.connect();
    await this.#caches?.fill();
  }

  override run(onTick: (tick: Tick) => void): Promise<WorkerEnd> {
    return super.run((tick) => onTick({ ...tick, cacheRecords: this.#caches?.log.drain() }));
  }

  checkCaches(): Promise<CacheCheck> {
    return this.#caches!.check();
  }

  override stop(): void {
    if (this.phase === "connecting" || this.phase === "ended") this.#caches?.stop();
    super.stop();
  }

  onReopen(connection: BenchConnection): void {
    const nowMs = performance.now();
    this.advance(nowMs);
    this.#caches?.get(connection).onReopen();
    this.#send(this.#getClient(connection), nowMs);
  }

  onEvent(connection: BenchConnection, _nowMs: number, bytes: Uint8Array, end: number): void {
    this.#caches?.onEvent(connection, bytes, end);
  }

  onReply(
    connection: BenchConnection,
    tag: number,
    sentMs: number,
    nowMs: number,
    code: number,
    bytes: Uint8Array,
    _start: number,
    end: number,
  ): void {
    if (isCacheTag(tag)) return this.#caches!.get(connection).onReply(tag, nowMs, code, bytes, end);
    this.advanceOnReply(nowMs);
    this.#caches?.log.onReply(connection, tag, code === ErrorCode.ok, bytes, end);
    this.#ledger?.onReply(connection, code === ErrorCode.ok);
    if (tag === auxiliary) return;
    this.inFlight--;
    const client = this.#getClient(connection);
    client.inFlight--;
    this.#firstLatenciesMs[tag] ||= nowMs - sentMs;
    this.#addToSpan(client, tag, sentMs - this.beganMs, nowMs - this.beganMs);
    this.#findWaits(connection, tag)?.[code === ErrorCode.ok ? "addSuccess" : "addFailure"](sentMs, nowMs);
    if (code !== ErrorCode.ok) this.recordFailure(tag, errorName(code), sentMs);
    else this.recordSuccess(tag, sentMs, nowMs, connection.serverIndex);
  }

  onReplies(connection: BenchConnection, nowMs: number): void {
    const client = this.#getClient(connection);
    if (this.silences.sinceMs === nowMs) {
      client.silenceMs = Math.max(client.silenceMs, nowMs - client.doneMs);
      client.doneMs = nowMs;
    }
    this.#send(client, nowMs);
    this.stopIfFinished();
  }

  onLost(connection: BenchConnection): void {
    const nowMs = performance.now();
    this.advance(nowMs);
    this.#mix.forgetOwnZnodes(connection, "c");
    this.#ledger?.onLost(connection);
    this.#caches?.get(connection).onLost();
    this.#caches?.log.onLost(connection);
    connection.forEachInFlight((tag, sentMs) => {
      if (!isMeasured(tag)) return;
      this.recordFailure(tag, "CONNECTIONLOSS", sentMs, nowMs, connection.serverIndex);
      this.#findWaits(connection, tag)?.addFailure(sentMs, nowMs);
    });
    const client = this.#getClient(connection);
    this.inFlight -= client.inFlight;
    client.inFlight = 0;
    if (this.#schedule !== null) return;
    client.waitsSinceMs = Math.max(this.isCounting ? this.beganMs : 0, Math.min(nowMs, connection.oldestMs));
  }

  onExpired(connection: BenchConnection): void {
    this.#mix.forgetOwnZnodes(connection, "e");
    this.#caches?.get(connection).onExpired();
    this.recordFailure(tagOf[this.plan.mix[0].operation], "SESSIONEXPIRED", Infinity);
  }

  protected begin(nowMs: number): void {
    const schedule = this.#schedule;
    if (schedule === null) return this.#clients.forEach((client) => this.#send(client, nowMs));
    // The last request of the warm-up is due one whole step before the first one of the measurement.
    const delayMs = this.plan.warmUpMs % schedule.stepMs;
    if (this.phase === "warming") schedule.restart(nowMs + delayMs, Infinity);
    this.#timer = setInterval(() => this.#goesOn || this.#followSchedule(), 1);
  }

  protected override onPhase(atMs: number): void {
    if (this.phase !== "measuring") return;
    this.#caches?.log.begin(atMs);
    for (const client of this.#clients) {
      Object.assign(client, {
        doneMs: atMs,
        silenceMs: 0,
        waitsSinceMs: Math.max(atMs, client.waitsSinceMs),
      });
    }
    if (this.#schedule === null) return;
    this.left = this.#scheduleLength;
    // Drop what the warm-up could not send. Otherwise the measurement would start with a backlog.
    this.#schedule.restart(atMs, this.left);
  }

  protected override get maySend(): boolean {
    if (this.#schedule === null || this.phase !== "draining") return super.maySend;
    const lastCallMs = lastCall.minMs + lastCall.latencies * Math.max(...this.#firstLatenciesMs);
    return this.left > 0 && this.drainedMs < Math.min(lastCallMs, lastCall.maxMs + this.addedWaitMs);
  }

  protected override measureSpanMs(timedMs: number): number | undefined {
    return this.#span.measureMs(timedMs);
  }

  protected oldestPendingMs(): number {
    const schedule = this.#schedule;
    return this.#clients.reduce((oldest, { connection, index, waitsSinceMs }) => {
      const unsentMs = schedule?.dueMs(schedule.lanes[index].next) ?? waitsSinceMs;
      return Math.min(oldest, connection.oldestMs, unsentMs);
    }, Infinity);
  }

  protected buildFinalReport(nowMs: number, endMs: number): Partial<WorkerEnd> {
    clearInterval(this.#timer);
    for (const { connection } of this.#clients) {
      this.#ledger?.onLost(connection);
      connection.forEachInFlight((tag, sentMs) => {
        if (!isMeasured(tag)) return;
        this.recordUnanswered(tag, sentMs, nowMs, connection.serverIndex);
        this.#findWaits(connection, tag)?.addFailure(sentMs, nowMs);
      });
    }
    if (!this.isCounting) return { ledger: this.#ledger?.serialize() ?? null };
    // If the run was stopped early, ignore unsent requests that have only just become due.
    const dueBeforeMs = this.phase === "measuring" ? nowMs - overdueMs : nowMs;
    if (this.left > 0) { for (const client of this.#clients) this.#countUnsent(client, dueBeforeMs, nowMs); }
    return {
      silencesMs: this.#clients.map(({ silenceMs, doneMs }) => Math.max(silenceMs, endMs - doneMs)),
      waitsByServer: this.#waitsByServer?.map(({ waitTimes }) => waitTimes),
      nextNumber: this.#mix.nextNumber,
      ledger: this.#ledger?.serialize() ?? null,
    };
  }

  /** Open loop: the number of requests in the measurement. */
  get #scheduleLength(): number {
    return this.share.ops ?? Math.ceil(this.plan.durationMs * this.share.rate! / 1000);
  }

  /** Connections are assigned to workers round-robin. */
  #getClient({ number }: BenchConnection): Client {
    return this.#clients[Math.floor(number / this.plan.workers)];
  }

  #addToSpan({ connection, index }: Client, tag: number, sentMs: number, replyMs: number): void {
    const span = this.#span;
    if (span instanceof ClosedLoopSpan) span.add(connection.number, sentMs, replyMs, !this.maySend);
    else span.add(tag, sentMs, replyMs, !this.maySend || this.#schedule!.hasEnded(index));
  }

  #findWaits({ number }: BenchConnection, tag: number): Silences | undefined {
    const all = this.#waitsByServer;
    return all === undefined || isWriteTag(tag) !== this.#hasWrites ? undefined : all[number % all.length];
  }

  /** Open loop: sends the requests that have become due. */
  readonly #followSchedule = (): void => {
    this.#goesOn = false;
    const schedule = this.#schedule!;
    const writesMax = schedule.isBehind(performance.now()) ? this.#clients.length : writesPerTurn;
    for (let writes = 0; writes < writesMax; writes++) {
      const nowMs = performance.now();
      this.advance(nowMs);
      const index = this.maySend ? schedule.takeNextDueLane(nowMs) : -1;
      if (index < 0) return;
      this.#send(this.#clients[index], nowMs);
    }
    this.#goesOn = true;
    setImmediate(this.#followSchedule);
  };

  /** Sends all requests that this connection is allowed to send now. */
  #send(client: Client, nowMs: number): void {
    if (!this.maySend) return;
    if (this.#schedule === null) this.#sendClosedLoop(client, nowMs);
    else this.#queueDueRequests(client, this.#schedule, nowMs);
    if (client.connection.isOpen) client.connection.flush();
  }

  #sendClosedLoop(client: Client, nowMs: number): void {
    const { connection } = client;
    if (!connection.isOpen) return;
    // Auxiliary requests count as in flight, too. The connection has spare slots for them.
    const inFlight = connection.inFlight - (this.#caches?.get(connection).inFlight ?? 0);
    for (let room = this.plan.inFlight - inFlight; room > 0 && this.left > 0; room--) {
      // The first request after a lost connection counts as a retry, so its latency is the whole wait of this
      // client.
      this.#queueRequest(client, Math.min(nowMs, client.waitsSinceMs));
      client.waitsSinceMs = Infinity;
    }
  }

  #queueDueRequests(client: Client, schedule: Schedule, nowMs: number): void {
    for (;;) {
      const hasRoom = client.connection.isOpen && client.inFlight < this.plan.inFlight;
      const startMs = schedule.takeDueRequest(schedule.lanes[client.index], nowMs, hasRoom);
      if (Number.isNaN(startMs)) return;
      this.#queueRequest(client, startMs);
    }
  }

  #queueRequest(client: Client, startMs: number): void {
    this.left--;
    this.inFlight++;
    client.inFlight++;
    this.#mix.add(client.connection, startMs);
  }

  /** Records the requests that a connection could not send, with the time they have waited. */
  #countUnsent({ connection, index, waitsSinceMs }: Client, dueBeforeMs: number, nowMs: number): void {
    const count = (dueMs: number, times: number) => {
      const tag = this.#mix.choose();
      this.recordUnsent(tag, dueMs, nowMs, connection.serverIndex, times);
      this.#findWaits(connection, tag)?.addFailure(dueMs, nowMs);
    };
    const schedule = this.#schedule;
    if (schedule === null) return waitsSinceMs < dueBeforeMs ? count(waitsSinceMs, 1) : undefined;
    const [lane, lanes] = [schedule.lanes[index], schedule.lanes.length];
    const backlog = schedule.countOverdue(lane, dueBeforeMs);
    const size = Math.ceil(backlog * lanes / unsentGroups);
    for (let first = 0; first < backlog; first += size) {
      count(schedule.dueMs(lane.next + first * lanes), Math.min(size, backlog - first));
    }
  }
}
