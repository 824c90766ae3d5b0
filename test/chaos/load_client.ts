/**
 * A client with all kinds of requests, several of them in flight. Requests and replies are recorded. When its
 * session has ended it opens another one.
 */
import { ConnectionLossError, ZkError, type ZooKeeper } from "../../mod.ts";
import type { Chance } from "../kit/memory/chance.ts";
import { RecordedClient } from "./recorded_client.ts";
import type { Recording } from "./recording.ts";

/** The znodes of a round. */
export interface Layout {
  /** Parent of everything. */
  readonly root: string;
  /** Set with the version that was read. */
  readonly versioned: readonly string[];
  /** Set with version -1. */
  readonly unversioned: readonly string[];
  /** Set together by multis. */
  readonly pairs: readonly (readonly [string, string])[];
}

/** Settings of a client. */
export interface LoadOptions {
  readonly name: string;
  /** `host:port` of each server. */
  readonly servers: readonly string[];
  readonly sessionTimeoutMs: number;
  readonly layout: Layout;
  readonly recording: Recording;
  readonly chance: Chance;
  /** Requests in flight. */
  readonly lanes: number;
  /** Longest pause of a lane between two operations, in ms. */
  readonly thinkMs: number;
  /** Called at every acknowledged write. */
  readonly onAcknowledged: () => void;
}

interface Session {
  readonly zk: ZooKeeper;
  /** False once it was closed or has expired. */
  isLive: boolean;
  /** Its own znodes that it may delete. */
  readonly deletable: string[];
}

/** Directories below the root of a {@linkcode Layout}. */
export const folders: readonly string[] = [
  "versioned",
  "any",
  "pair",
  "unique",
  "sequence",
  "ephemeral",
  "multi",
];

export class LoadClient {
  readonly #options: LoadOptions;
  #session: Session | null = null;
  #opening: Promise<Session | null> | null = null;
  #client: RecordedClient | null = null;
  #stopped = false;
  #counter = 0;
  #working: Promise<unknown> = Promise.resolve();

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  /** Begins. */
  start(): void {
    const lanes = Array.from({ length: this.#options.lanes }, () => this.#lane());
    this.#working = Promise.all(lanes);
  }

  /** Sends no more requests and waits for the pending ones. The session stays. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#working;
  }

  /**
   * Sends a request through the leader and waits for the reply, so that all earlier events have arrived.
   *
   * @throws {ZkError} No server serves the session.
   */
  async settle(): Promise<void> {
    const session = this.#session;
    if (session === null || !session.isLive) return;
    await session.zk.connected(20_000);
    await session.zk.sync("/");
    await session.zk.exists("/");
  }

  /** Closes the session. */
  async close(): Promise<void> {
    this.#stopped = true;
    await this.#client?.close();
  }

  async #lane(): Promise<void> {
    const { chance, thinkMs } = this.#options;
    while (!this.#stopped) {
      const session = await this.#current();
      if (session === null) return;
      await this.#step(session);
      if (thinkMs > 0) await Bun.sleep(chance.whole(0, thinkMs));
    }
  }

  /** The session to use now; null when the client is stopped. */
  async #current(): Promise<Session | null> {
    while (!this.#stopped) {
      const session = this.#session;
      if (session !== null && session.isLive) return session;
      this.#opening ??= this.#open().finally(() => this.#opening = null);
      await this.#opening;
    }
    return null;
  }

  async #open(): Promise<Session | null> {
    const { servers, sessionTimeoutMs, recording, name } = this.#options;
    const client = new RecordedClient(name, servers, { sessionTimeoutMs }, recording);
    const { zk } = client;
    this.#client = client;
    while (!this.#stopped) {
      try {
        await zk.connected(1000);
        break;
      } catch (error) {
        if (!(error instanceof ConnectionLossError)) return null;
      }
    }
    if (zk.state !== "connected" && zk.sessionId === 0n) {
      void client.close();
      return null;
    }
    const session: Session = { zk, isLive: true, deletable: [] };
    zk.onState(({ state }) => {
      if (state === "expired" || state === "authFailed") session.isLive = false;
    });
    this.#session = session;
    return session;
  }

  #step(session: Session): Promise<unknown> {
    const drawn = this.#options.chance.whole(0, 999);
    if (drawn < 220) return this.#compareAndSet(session);
    if (drawn < 300) return this.#setAny(session);
    if (drawn < 420) return this.#create(session, "unique");
    if (drawn < 500) return this.#createSequential(session);
    if (drawn < 540) return this.#create(session, "ephemeral");
    if (drawn < 600) return this.#delete(session);
    if (drawn < 680) return this.#multi(session);
    if (drawn < 850) return this.#read(session);
    if (drawn < 920) return this.#syncAndRead(session);
    if (drawn < 998) return this.#watch(session);
    return this.#endSession(session);
  }

  /** @returns A value or a name that no other client writes. */
  #fresh(): string {
    return `${this.#options.name}-${++this.#counter}`;
  }

  async #compareAndSet({ zk }: Session): Promise<void> {
    const path = this.#options.chance.pick(this.#options.layout.versioned);
    const read = await settled(zk.getData(path));
    if (read === null || this.#stopped) return;
    await this.#write(zk.setData(path, this.#fresh(), read.stat.version));
  }

  async #setAny({ zk }: Session): Promise<void> {
    await this.#write(zk.setData(this.#options.chance.pick(this.#options.layout.unversioned), this.#fresh()));
  }

  async #create({ zk, deletable }: Session, folder: "unique" | "ephemeral"): Promise<void> {
    const value = this.#fresh();
    const mode = folder === "ephemeral" ? "ephemeral" : "persistent";
    const created = await this.#write(
      zk.create(`${this.#options.layout.root}/${folder}/${value}`, value, { mode }),
    );
    if (created !== null) deletable.push(created.path);
  }

  async #createSequential({ zk, deletable }: Session): Promise<void> {
    const path = `${this.#options.layout.root}/sequence/n-`;
    const created = await this.#write(zk.create(path, this.#fresh(), { sequential: true }));
    if (created !== null) deletable.push(created.path);
  }

  async #delete({ zk, deletable }: Session): Promise<void> {
    if (deletable.length < 10) return;
    const [path] = deletable.splice(this.#options.chance.whole(0, deletable.length - 1), 1);
    await this.#write(zk.delete(path));
  }

  async #multi({ zk }: Session): Promise<void> {
    const [first, second] = this.#options.chance.pick(this.#options.layout.pairs);
    const value = this.#fresh();
    const path = `${this.#options.layout.root}/multi/${value}`;
    await this.#write(zk.multi().setData(first, value).create(path, value).setData(second, value).commit());
  }

  async #read({ zk }: Session): Promise<void> {
    await settled(zk.getData(this.#options.chance.pick(this.#registers())));
  }

  async #syncAndRead({ zk }: Session): Promise<void> {
    const path = this.#options.chance.pick(this.#registers());
    await Promise.all([settled(zk.sync(path)), settled(zk.getData(path))]);
  }

  async #watch({ zk }: Session): Promise<void> {
    await settled(zk.getData(this.#options.chance.pick(this.#registers()), { watch: () => {} }));
  }

  async #endSession(session: Session): Promise<void> {
    if (!session.isLive) return;
    session.isLive = false;
    await this.#client?.close();
  }

  #registers(): string[] {
    const { versioned, unversioned, pairs } = this.#options.layout;
    return [...versioned, ...unversioned, ...pairs.flat()];
  }

  async #write<T>(answer: Promise<T>): Promise<T | null> {
    const result = await settled(answer);
    if (result !== null) this.#options.onAcknowledged();
    return result;
  }
}

/** @returns The reply; null for an error of a server or the network, which is recorded. */
async function settled<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    return null;
  }
}
