/**
 * All connections compete for one lock. The holder reads one znode, releases the lock and asks for it again.
 * The rate is that of the hand-overs, and the latency is the wait for the lock.
 *
 * - `lock` is ZooKeeper's fair lock. Each connection creates a sequential znode, and watches only the one
 *   before it. A release wakes one connection.
 * - `herd-lock` is the naive lock. All try to create the same znode, and the losers watch it. A release wakes
 *   all of them: the herd effect.
 *
 * All connections are in this process, so it sees if two hold the lock at once. That ends the run.
 */
import { int32At } from "../../../src/jute/int_at.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode, errorName } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { BenchConnection, ConnectionHost } from "./bench_connection.ts";
import { lockPath } from "./layout.ts";
import { Load, overdueMs } from "./load.ts";
import { tagOf } from "./operations.ts";
import { anyVersion } from "./request_mix.ts";
import type { WorkerEnd } from "./tick.ts";

/** A connection and its progress in acquiring the lock. */
interface Contender {
  readonly connection: BenchConnection;
  /** The contender's last request, or "wait" while it waits for a watch event. */
  step: "sync" | "create" | "list" | "watch" | "wait" | "hold" | "release";
  /** When the contender asked for the lock; Infinity if it is not waiting. */
  askedMs: number;
  /** The znode that the contender deletes to release the lock. */
  path: string;
  /** True once the contender has got the lock, in the warm-up or after it. */
  hasHeld: boolean;
}

/** Digits that a server appends to the name of a sequential znode. */
const sequenceDigits = 10;

export class LockLoad extends Load implements ConnectionHost {
  protected override readonly awaitsLastReplies = false;
  readonly #tag = tagOf[this.plan.mix[0].operation];
  readonly #isFair = this.#tag === tagOf.lock;
  readonly #directory = lockPath(this.plan.root);
  readonly #contenders: readonly Contender[] = this.addConnections(this).map((connection) => (
    { connection, step: "sync", askedMs: Infinity, path: `${this.#directory}/lock`, hasHeld: false }
  ));
  #holder: Contender | null = null;
  #handedOverMs = 0;
  #record: Uint8Array = new Uint8Array(0);
  #watchEvents = 0;
  /** Hand-overs after the warm-up: all, those that count, and those that count and ended a first wait. */
  readonly #handOvers = { all: 0, counted: 0, first: 0 };
  #violation: string | null = null;

  /** Syncs after a reconnect: the new server may not have applied this session's earlier writes yet. */
  onReopen({ number }: BenchConnection): void {
    this.#send(this.#contenders[number], "sync", OpCode.sync, this.#directory);
  }

  onReply(
    { number }: BenchConnection,
    _tag: number,
    _sentMs: number,
    nowMs: number,
    code: number,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.#record = bytes.subarray(start, end);
    this.advanceOnReply(nowMs);
    const contender = this.#contenders[number];
    const { step } = contender;
    if (this.phase === "connecting" || this.phase === "ended") return;
    if (step === "create" && code === ErrorCode.nodeExists) return this.#watch(contender, contender.path);
    if (step === "watch" && code === ErrorCode.noNode) return this.#tryAgain(contender);
    if (code !== ErrorCode.ok) this.recordFailure(this.#tag, errorName(code), contender.askedMs);
    if (step === "hold") this.#release(contender);
    else if (code !== ErrorCode.ok || step === "release") this.#requestLock(contender, nowMs);
    else if (step === "list") this.#onList(contender, nowMs);
    else if (step === "sync" || (step === "create" && this.#isFair)) this.#tryAgain(contender);
    // With `herd-lock`, after a reconnect, a contender may find that it already owns the lock znode.
    else if (step === "create" || (!this.#isFair && int32At(this.#record, 4) === number)) {
      this.#hold(contender, nowMs);
    } else contender.step = "wait";
  }

  onEvent({ number }: BenchConnection): void {
    if (this.phase === "measuring" || (this.isCounting && this.share.ops !== null)) this.#watchEvents++;
    const contender = this.#contenders[number];
    if (contender.step === "wait" && this.phase !== "ended") this.#tryAgain(contender);
  }

  /** Without a connection, a client must assume that it has lost the lock. */
  onLost({ number }: BenchConnection): void {
    this.recordFailure(this.#tag, "CONNECTIONLOSS", this.#contenders[number].askedMs);
    if (this.#holder === this.#contenders[number]) this.#holder = null;
  }

  protected begin(nowMs: number): void {
    for (const contender of this.#contenders) this.#requestLock(contender, nowMs);
  }

  protected oldestPendingMs(): number {
    return this.#contenders.reduce((oldest, { askedMs }) => Math.min(oldest, askedMs), Infinity);
  }

  protected buildFinalReport(nowMs: number): Partial<WorkerEnd> {
    // Waiting is not an error while the lock changes hands, but a starved connection must show up in `max`.
    const waitedMs = nowMs - this.oldestPendingMs();
    if (nowMs - this.#handedOverMs >= overdueMs + this.addedWaitMs) {
      for (const { askedMs, connection } of this.#contenders) {
        this.recordUnanswered(this.#tag, askedMs, nowMs, connection.serverIndex);
      }
    } else if (this.phase === "draining" && waitedMs > 0) this.counters.recordWait(this.#tag, waitedMs);
    return {
      watchEvents: this.#watchEvents * this.#countedShare,
      lock: {
        holders: this.#contenders.filter(({ hasHeld }) => hasHeld).length,
        firstWaits: this.#handOvers.first,
      },
      ...this.#violation !== null && { problem: this.#violation },
    };
  }

  protected override measureSpanMs(timedMs: number): number | undefined {
    return this.share.ops === null ? undefined : timedMs * this.#countedShare;
  }

  /**
   * `--ops` does not count the hand-overs to contenders that asked in the warm-up. So only this share of the
   * time and of the watch events belongs to the hand-overs that count.
   */
  get #countedShare(): number {
    const { all, counted } = this.#handOvers;
    return counted === 0 ? 1 : counted / all;
  }

  /** Ends the contender's turn, and begins its next one if the run goes on. */
  #requestLock(contender: Contender, nowMs: number): void {
    if (contender.askedMs !== Infinity) this.inFlight--;
    contender.askedMs = Infinity;
    if (!this.maySend) return this.stopIfFinished();
    this.left--;
    this.inFlight++;
    contender.askedMs = nowMs;
    this.#create(contender);
  }

  /** Both the name in the fair lock and the data in the naive lock tell which connection owns a znode. */
  #create(contender: Contender): void {
    const { number } = contender.connection;
    const path = this.#isFair ? `${this.#directory}/${number}-` : contender.path;
    this.#send(contender, "create", OpCode.create, path, (writer) => {
      for (const lengthAndData of [4, number]) writer.int(lengthAndData);
      writer.vector(openAcl, encodeAcl);
      writer.int(this.#isFair ? CreateFlag.ephemeralSequential : CreateFlag.ephemeral);
    });
  }

  #tryAgain(contender: Contender): void {
    if (!this.#isFair) return this.#create(contender);
    this.#send(contender, "list", OpCode.getChildren, this.#directory, (writer) => writer.bool(false));
  }

  #onList(contender: Contender, nowMs: number): void {
    const sequence = (name: string) => Number(name.slice(-sequenceDigits));
    const reader = new JuteReader(this.#record);
    const queue = Array.from({ length: reader.int() }, () => reader.string()!)
      .sort((one, other) => sequence(one) - sequence(other));
    const place = queue.findIndex((name) => name.startsWith(`${contender.connection.number}-`));
    if (place < 0) return this.#create(contender);
    contender.path = `${this.#directory}/${queue[place]}`;
    if (place === 0) this.#hold(contender, nowMs);
    else this.#watch(contender, `${this.#directory}/${queue[place - 1]}`);
  }

  #watch(contender: Contender, path: string): void {
    this.#send(contender, "watch", OpCode.getData, path, (writer) => writer.bool(true));
  }

  #hold(contender: Contender, nowMs: number): void {
    if (this.#holder !== null) {
      this.#violation = "two connections held the lock at the same time";
      return this.stop();
    }
    this.#holder = contender;
    this.#handedOverMs = nowMs;
    // Skip the count if the contender only rediscovered its znode after a lost connection.
    if (contender.askedMs !== Infinity) {
      this.#countHandOver(contender, nowMs);
      contender.hasHeld = true;
      contender.askedMs = Infinity;
      this.inFlight--;
    }
    // Stop at once: with `herd-lock`, serving all waiting contenders could take minutes.
    if (this.phase === "draining") return this.stop();
    this.#send(contender, "hold", OpCode.getData, contender.path, (writer) => writer.bool(false));
  }

  #countHandOver({ connection, askedMs, hasHeld }: Contender, nowMs: number): void {
    const isCounted = this.recordSuccess(this.#tag, askedMs, nowMs, connection.serverIndex);
    if (!this.isCounting) return;
    this.#handOvers.all++;
    // A hand-over that does not count is still no outage.
    if (!isCounted) return this.silences.addSuccess(askedMs, nowMs);
    this.#handOvers.counted++;
    if (!hasHeld) this.#handOvers.first++;
  }

  #release(contender: Contender): void {
    this.#holder = null;
    this.#send(contender, "release", OpCode.delete, contender.path, (writer) => writer.int(anyVersion));
  }

  #send(
    contender: Contender,
    step: Contender["step"],
    opCode: number,
    path: string,
    writeRest?: (writer: JuteWriter) => void,
  ): void {
    const { connection } = contender;
    // The contender continues once it has reconnected and its sync is answered.
    if (!connection.isOpen || connection.inFlight > 0) return;
    contender.step = step;
    const writer = connection.beginRequest(opCode, this.#tag, 0);
    writer.string(path);
    writeRest?.(writer);
    connection.endRequest();
    connection.flush();
  }
}
