import type { ServerAddress } from "../../../src/client/connection_string.ts";
import type { Timer } from "../../../src/base/clock.ts";
import type { Network } from "../../../src/base/network.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { SimProcess } from "../machine/sim_process.ts";
import { isDecided, isWrite, type Operation, type Request } from "./operation.ts";
import { type ClientQuirks, type SessionObserver, SimSession } from "./sim_session.ts";
import { basePaths, Workload, type WorkloadSettings } from "./workload.ts";

/** How a client behaves. Times in ms. */
export interface ClientSettings extends WorkloadSettings, ClientQuirks {
  readonly servers: readonly ServerAddress[];
  readonly sessionTimeoutMs: number;
  /** Mean time between a reply and the next request. */
  readonly thinkMs: number;
  /** Most pending requests. */
  readonly depth: number;
  /** Chance for each request that a session is closed, abandoned, or moved to another server. */
  readonly closeChance: number;
  readonly abandonChance: number;
  readonly moveChance: number;
  /** Its sessions may be served by read-only servers. */
  readonly readOnlyAllowed: boolean;
}

/** What a {@link SimClient} is made of. */
export interface SimClientParts {
  readonly name: string;
  readonly process: SimProcess;
  readonly network: Network;
  readonly chance: Chance;
  readonly settings: ClientSettings;
  readonly observer: SessionObserver;
}

/** Wait, in ms, before a new session follows one that ended. */
const newSessionMsMax = 300;

/** A client that works until it is stopped: one session after another, with random requests. */
export class SimClient implements SessionObserver {
  readonly name: string;
  readonly #parts: SimClientParts;
  readonly #workload: Workload;
  #session: SimSession | null = null;
  #timer: Timer | null = null;
  #isWorking = true;
  #opensSessions = true;
  #setup: Request[];
  #lateWrites = 0;
  /** Virtual time of the last write that became a txn, also if the txn is an error. */
  lastWriteMs = -1;

  constructor(parts: SimClientParts) {
    this.name = parts.name;
    this.#parts = parts;
    this.#workload = new Workload(parts.name, parts.chance, parts.settings);
    this.#setup = setupRequests(parts.settings);
    this.#think(0);
  }

  get session(): SimSession | null {
    return this.#session;
  }

  /** Sends no more requests. Its session stays. */
  rest(): void {
    this.#isWorking = false;
  }

  /** Ends {@link rest}. */
  work(): void {
    this.#isWorking = true;
    this.#think();
  }

  openNoMoreSessions(): void {
    this.#opensSessions = false;
  }

  /** Drops the connection, as a server that stops does. */
  move(): void {
    this.#session?.dropConnection();
  }

  /**
   * Moves to another connection, while a last write is held up on the old one.
   * @param onMoved Gets what lets that write arrive.
   */
  moveBeforeWrite(onMoved: (deliver: () => void) => void): void {
    const data = `${this.name} is late ${++this.#lateWrites}`;
    this.#parts.process.take("io", () => {
      if (this.#session?.isEstablished !== true) return;
      onMoved(this.#session.moveBefore({ kind: "setData", path: "/r/1", data, version: -1 }));
    });
  }

  /** Sends a last write, and abandons the session `afterMs` later, unless the session has ended by then. */
  abandonAfterWrite(afterMs: number, onAbandoned: () => void): void {
    const data = `${this.name} is late ${++this.#lateWrites}`;
    this.#sendLast({ kind: "setData", path: "/r/1", data, version: -1 }, afterMs, (session) => {
      session.abandon();
      onAbandoned();
    });
  }

  /** Creates an ephemeral znode. `afterMs` later it gives up the session, and leaves the connection open. */
  hangWithLock(afterMs: number, onHung: (session: SimSession) => void): void {
    const data = `${this.name} is late ${++this.#lateWrites}`;
    this.#sendLast(
      { kind: "create", path: "/lock-", data, ephemeral: true, sequential: true },
      afterMs,
      (session) => {
        session.hang();
        onHung(session);
      },
    );
  }

  #sendLast(request: Request, afterMs: number, then: (session: SimSession) => void): void {
    const { process } = this.#parts;
    const session = this.#session;
    process.take("io", () => {
      if (session?.isEstablished !== true || session.isOver) return;
      session.submit(request);
      process.setTimer(afterMs, () => session.isOver || then(session));
    });
  }

  onRenewed(session: SimSession, before: bigint): void {
    this.#parts.observer.onRenewed(session, before);
  }

  onConnected(session: SimSession, server: number): void {
    this.#parts.observer.onConnected(session, server);
    this.#think();
  }

  onAssured(session: SimSession, sentMs: number): void {
    this.#parts.observer.onAssured(session, sentMs);
  }

  onDisconnected(session: SimSession): void {
    this.#parts.observer.onDisconnected(session);
  }

  onInvoked(session: SimSession, operation: Operation): void {
    this.#parts.observer.onInvoked(session, operation);
  }

  onReplied(session: SimSession, operation: Operation): void {
    const { request, error } = operation;
    if (isWrite(request) && error !== null && isDecided(error)) this.lastWriteMs = this.#parts.process.nowMs;
    this.#workload.learn(operation);
    this.#parts.observer.onReplied(session, operation);
    // A ping, too, may have kept it from sending more.
    this.#think();
  }

  onLost(session: SimSession, operation: Operation): void {
    this.#parts.observer.onLost(session, operation);
  }

  onNotified(session: SimSession, notification: Parameters<SessionObserver["onNotified"]>[1]): void {
    this.#parts.observer.onNotified(session, notification);
  }

  onEnded(session: SimSession, how: Parameters<SessionObserver["onEnded"]>[1]): void {
    this.#session = null;
    this.#parts.observer.onEnded(session, how);
    this.#think(this.#parts.chance.between(0, newSessionMsMax));
  }

  onBroken(session: SimSession, reason: string): void {
    this.#parts.observer.onBroken(session, reason);
  }

  #think(delayMs = this.#parts.chance.exponential(this.#parts.settings.thinkMs)): void {
    if (this.#timer !== null) return;
    this.#timer = this.#parts.process.setTimer(delayMs, () => {
      this.#timer = null;
      this.#act();
    });
  }

  #act(): void {
    const { chance, settings, process, network } = this.#parts;
    const session = this.#session;
    if (session === null) {
      if (!this.#opensSessions) return;
      this.#session = new SimSession(
        this.name,
        { process, network },
        {
          // Each twice in a row: a client that lost its connection often comes back to the same server.
          servers: chance.shuffled(settings.servers).flatMap((server) => [server, server]),
          sessionTimeoutMs: settings.sessionTimeoutMs,
          readOnlyAllowed: settings.readOnlyAllowed,
          session: null,
          random: chance,
          countsAnew: settings.countsAnew,
          hasReadTimeout: settings.hasReadTimeout,
        },
        this,
      );
      return;
    }
    // Connecting makes it act again.
    if (!session.isEstablished || !this.#isWorking) return;
    if (chance.happens(settings.closeChance)) return session.close();
    if (chance.happens(settings.abandonChance)) return session.abandon();
    if (chance.happens(settings.moveChance)) return session.dropConnection();
    if (session.pendingCount < settings.depth) {
      session.submit(this.#setup.shift() ?? this.#workload.next());
      if (session.pendingCount < settings.depth) this.#think();
    }
  }
}

function setupRequests({ registers }: WorkloadSettings): Request[] {
  const create = (path: string): Request => ({
    kind: "create",
    path,
    data: "",
    ephemeral: false,
    sequential: false,
  });
  const paths = [...basePaths];
  for (let index = 1; index <= registers; index++) paths.push(`/r/${index}`);
  // In one multi: as in Apache, the usage is counted right only if the limits are created first.
  const quota = "/zookeeper/quota/n";
  const parts = [
    ["", ""],
    ["/zookeeper_limits", "count=1000,bytes=-1"],
    ["/zookeeper_stats", "count=0,bytes=0"],
  ]
    .map(([name, data]) => ({ kind: "create", path: quota + name, data, version: -1 } as const));
  return [...paths.map(create), { kind: "multi", path: quota, parts }];
}
