/** Clients that write and read all the time, and record what they notice. */
import { medianOf } from "../../cli/bench/statistics.ts";
import type { Target } from "../../test/wire/connection.ts";
import { type Reply, WireSession } from "../../test/wire/session.ts";

/** Between a reply and the next request, and between two attempts to connect, ms. */
const pauseMs = 50;
const path = "/sick";

/** A request, from its first attempt to its success. */
interface Call {
  readonly fromMs: number;
  toMs?: number;
  zxid?: bigint;
}

/**
 * Only writes or only reads, one request at a time. As Apache's clients do, it leaves a server that is silent
 * for two thirds of the session timeout, and takes its session to the next server of its list.
 */
class Client {
  readonly servers: readonly Target[];
  readonly isWriter: boolean;
  readonly calls: Call[] = [];
  wasDisconnected = false;
  hasExpired = false;
  isResting = false;
  readonly #timeoutMs: number;
  #session: WireSession;
  #attempts = 0;
  #isOver = false;

  constructor(servers: readonly Target[], isWriter: boolean, session: WireSession) {
    this.servers = servers;
    this.isWriter = isWriter;
    this.#session = session;
    this.#timeoutMs = session.answer.timeoutMs;
    void this.#work();
  }

  end(): void {
    this.#isOver = true;
    this.#session.connection.destroy();
  }

  async #work(): Promise<void> {
    for (; !this.#isOver; await Bun.sleep(pauseMs)) {
      if (this.isResting) continue;
      const call: Call = { fromMs: performance.now() };
      this.calls.push(call);
      let reply = await this.#ask();
      for (; reply?.name !== "OK"; reply = await this.#ask()) {
        if (this.#isOver) return;
        await this.#reconnect();
      }
      call.toMs = performance.now();
      call.zxid = reply.zxid;
    }
  }

  #ask(): Promise<Reply | undefined> {
    const reply: Promise<Reply> = this.isWriter
      ? this.#session.setData(path, "value")
      : this.#session.getData(path);
    return atMost(this.#timeoutMs * 2 / 3, reply);
  }

  async #reconnect(): Promise<void> {
    this.wasDisconnected = true;
    this.#session.connection.destroy();
    let { ticket } = this.#session;
    for (; !this.#isOver; await Bun.sleep(pauseMs)) {
      const server = this.servers[++this.#attempts % this.servers.length];
      const opening = WireSession.tryOpen(server, { ...ticket, timeoutMs: this.#timeoutMs });
      const session = await atMost(this.#timeoutMs / this.servers.length, opening);
      if (session === undefined) continue;
      if (session.answer.timeoutMs > 0) return void (this.#session = session);
      this.hasExpired = true;
      ticket = {};
    }
  }
}

/** Creates the znode, and gives Java's compiler some work to see. */
async function warmUp(session: WireSession): Promise<void> {
  await session.create(path);
  for (let round = 0; round < 20; round++) {
    await Promise.all(
      Array.from({ length: 50 }, () => [session.setData(path, ""), session.getData(path)]).flat(),
    );
  }
}

/** @returns Undefined if the promise is rejected or takes longer. */
export function atMost<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  const { promise: late, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(resolve, ms);
  return Promise.race([promise.catch(() => undefined), late]).finally(() => clearTimeout(timer));
}

/** What some clients have noticed. Times in ms. */
export interface Noticed {
  readonly longestWaitMs: number;
  /** True if that wait had not ended. */
  readonly isStillWaiting: boolean;
  readonly longestReadMs: number;
  readonly medianWriteMs: number;
  /** For how long a write had been acknowledged that a later read did not show. */
  readonly oldestReadMs: number;
  readonly clients: number;
  readonly disconnected: number;
  readonly expired: number;
}

/** A writer and a reader for each list of servers. */
export class Clients implements Disposable {
  readonly #clients: Client[] = [];
  #sinceMs = 0;

  /** Adds a writer and a reader, which begin at the first of these servers. */
  async add(servers: readonly Target[], timeoutMs = 30_000): Promise<void> {
    for (const isWriter of [true, false]) {
      const session = await WireSession.open(servers[0], { timeoutMs });
      if (isWriter) await warmUp(session);
      this.#clients.push(new Client(servers, isWriter, session));
    }
  }

  /** Forgets the requests so far. */
  beginRecord(): void {
    this.#sinceMs = performance.now();
  }

  /** The number of leaders that have served clients since {@link beginRecord}, apart from the first one. */
  get newEpochs(): number {
    const calls = this.#clients.flatMap(({ calls }) => calls).filter(({ zxid }) => zxid !== undefined);
    const epochsOf = (some: Call[]) => new Set(some.map(({ zxid }) => zxid! >> 32n)).size;
    return epochsOf(calls) - epochsOf(calls.filter(({ toMs }) => toMs! <= this.#sinceMs));
  }

  /** Sends no request while `work` runs. */
  async restDuring(work: () => Promise<void>): Promise<void> {
    for (const client of this.#clients) client.isResting = true;
    await Bun.sleep(10 * pauseMs);
    await work();
    for (const client of this.#clients) client.isResting = false;
  }

  /** @returns What the clients have noticed that began at these servers. */
  noticedAt(servers: readonly Target[]): Noticed {
    const nowMs = performance.now();
    const clients = this.#clients.filter((client) => servers.includes(client.servers[0]));
    const callsOf = (some: Client[]) =>
      some.flatMap(({ calls }) => calls).filter(({ toMs = nowMs }) => toMs > this.#sinceMs);
    const waitOf = ({ fromMs, toMs = nowMs }: Call) => toMs - fromMs;
    const longest = callsOf(clients).reduce((one, other) => waitOf(other) > waitOf(one) ? other : one);
    const acknowledged = callsOf(this.#clients.filter(({ isWriter }) => isWriter))
      .filter(({ toMs }) => toMs !== undefined).sort((one, other) => one.toMs! - other.toMs!);
    const ageOf = ({ fromMs, zxid }: Call) =>
      zxid === undefined ? 0 : fromMs - (acknowledged.find((write) => write.zxid! > zxid)?.toMs ?? fromMs);
    const reads = callsOf(clients.filter(({ isWriter }) => !isWriter));
    return {
      longestWaitMs: waitOf(longest),
      isStillWaiting: longest.toMs === undefined,
      medianWriteMs: medianOf(callsOf(clients.filter(({ isWriter }) => isWriter)).map(waitOf)),
      longestReadMs: Math.max(0, ...reads.map(waitOf)),
      oldestReadMs: Math.max(0, ...reads.map(ageOf)),
      clients: clients.length,
      disconnected: clients.filter(({ wasDisconnected }) => wasDisconnected).length,
      expired: clients.filter(({ hasExpired }) => hasExpired).length,
    };
  }

  [Symbol.dispose](): void {
    for (const client of this.#clients) client.end();
  }
}
