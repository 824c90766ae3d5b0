import { memoryBudget } from "../../../src/base/memory_budget.ts";
import { FrameClient } from "../network/frame_client.ts";
import { makePreparation, makeTree, testAccess } from "./pipeline.ts";

export type { Received as Sent } from "../network/frame_client.ts";
export { createBody, readBody } from "./request_bodies.ts";
import type { FourLetterWord } from "../../../src/admin/four_letter_words.ts";
import { FourLetterSettings } from "../../../src/admin/four_letter_words.ts";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { ManualClock } from "../memory/manual_clock.ts";
import { DiskError } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import type { Socket, SocketEvents } from "../../../src/base/network.ts";
import { loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeConnectRequest } from "../../../src/protocol/connect.ts";
import { Majority } from "../../../src/quorum/majority.ts";
import { ClientHub } from "../../../src/serving/client_hub.ts";
import { LeaderRole } from "../../../src/replication/leader/leader_role.ts";
import { readStatus } from "../../../src/server/status.ts";
import { TreeSize } from "../../../src/server/tree_size.ts";
import { emptyDisk, openDatabase } from "../storage/databases.ts";
import { dirs } from "../storage/log_files.ts";
import { environmentWithDisk } from "../memory/server_environment.ts";
import { SessionIds } from "../../../src/session/session_ids.ts";
import type { SessionTracker } from "../../../src/session/session_tracker.ts";
import { WatchManager } from "../../../src/watch/watch_manager.ts";
import { CommittedLog, type LoggedEntry } from "../../../src/consensus/committed_log.ts";
import { CommitTracker } from "../../../src/consensus/commit_tracker.ts";

/**
 * A client's end of a connection. Its requests arrive at once. Replies and events wait until {@link take}.
 */
export class BenchClient extends FrameClient implements Socket {
  remoteAddress = "127.0.0.1";
  remotePort = 40000;
  isPaused = false;
  ended = false;
  destroyed = false;
  /** Returned by `write`: bytes that the network has not taken. */
  unsentBytes = 0;
  events!: SocketEvents;

  write(bytes: Uint8Array): number {
    this.keep(bytes);
    return this.unsentBytes;
  }
  end(): void {
    this.ended = true;
    this.events?.onClose(null);
  }
  destroy(): void {
    this.destroyed = true;
  }
  pause(): void {
    this.isPaused = true;
  }
  resume(): void {
    this.isPaused = false;
  }

  /** Sends bytes as they are. */
  sendRaw(bytes: Uint8Array): void {
    this.events.onData(bytes);
  }

  /** Sends a request. */
  request(xid: number, code: number, write: (body: JuteWriter) => void = () => {}): void {
    this.send((payload) => {
      payload.int(xid);
      payload.int(code);
      write(payload);
    });
  }

  /** Sends a connect request. The reply comes after {@link HubBench.sync}. */
  connect(
    options: {
      sessionId?: bigint;
      password?: Uint8Array;
      timeoutMs?: number;
      lastZxidSeen?: number;
      readOnly?: boolean;
    } = {},
  ): void {
    this.send((payload) =>
      encodeConnectRequest(payload, {
        protocolVersion: 0,
        lastZxidSeen: options.lastZxidSeen ?? 0,
        timeoutMs: options.timeoutMs ?? 10_000,
        sessionId: options.sessionId ?? 0n,
        password: options.password ?? new Uint8Array(16),
        readOnly: options.readOnly ?? false,
      })
    );
  }
}

/**
 * The client hub of a leader, without disk and network: a test decides when an event-loop turn ends and when
 * the log is durable.
 */
export class HubBench {
  /** The newest zxid that each refused client had seen. */
  readonly refusedZxids: number[] = [];
  readonly clock = new ManualClock();
  readonly tree = makeTree();
  readonly hub: ClientHub;
  readonly metrics = new ServerMetrics();
  readonly watches = new WatchManager(this.metrics);
  /** The hub's first role: a leader that is its own quorum. */
  readonly role: LeaderRole;

  /** @returns The answer to a four-letter word. */
  ask(word: FourLetterWord): string {
    let answer = "";
    this.hub.words.answer(word, new Uint8Array(0), (text) => answer = text);
    return answer;
  }

  get sessions(): SessionTracker {
    return this.hub.clients.global;
  }
  /** Called with each txn that the leader logs. */
  onAppend: (entry: LoggedEntry) => void = () => {};
  /** False if too many replies already wait for a quorum's confirmation. */
  mayWait = true;
  /** True if the followers confirm the leader at once. If false, a test calls {@link confirm}. */
  followersAnswer = true;
  #confirmRound = 0;
  #appended: number[] = [];

  /** True if the process has no file descriptors for further clients. */
  isNetworkFull = false;

  /** @param voters Members of the quorum that commits. {@link role} gets the acks of the others. */
  constructor(
    settings: readonly string[] = [],
    serverId = 1,
    voters: readonly number[] = [1],
    access = testAccess(),
  ) {
    const text = ["dataDir=/unused", "tickTime=1000", "4lw.commands.whitelist=*", ...settings].join("\n");
    const { config } = loadServerConfig({
      file: "zoo.cfg",
      overrides: [],
      serverId: undefined,
      readFile: (path) => {
        const file = path === "zoo.cfg" ? text : path === "/unused/myid" ? `${serverId}\n` : undefined;
        return file === undefined ? undefined : new TextEncoder().encode(file);
      },
    });
    const { metrics, watches } = this;
    this.hub = new ClientHub({
      onClientRefused: (zxid) => this.refusedZxids.push(zxid),
      budget: memoryBudget(config.memoryBytesMax, config),
      config,
      clock: this.clock,
      logger: silentLogger,
      tree: this.tree,
      watches,
      sessionIds: new SessionIds(serverId, this.clock.monotonicMs()),
      access,
      metrics,
      isNetworkFull: () => this.isNetworkFull,
      flushLog: () => {},
      onFatal: (error) => {
        throw error;
      },
    });
    const role = this.role = new LeaderRole({
      serverId: 1,
      tree: this.tree,
      preparation: makePreparation(this.tree, access),
      commits: new CommitTracker(new Majority(voters), 0),
      log: {
        lastFsyncMs: 0,
        append: (bytes, start, end, zxid) => {
          this.#appended.push(zxid);
          this.onAppend({ zxid, bytes, start, end });
        },
      },
      metrics,
      logger: silentLogger,
      hub: this.hub,
      learners: voters.length === 1 ? null : {
        broadcast: { onProposed: () => {}, checkBacklog: () => {}, onCommitted: () => {} },
        committedLog: new CommittedLog(0, 0),
        highestTold: -1,
        onDurable: () => {},
        confirmAfterPause: () => {},
        check: {
          isConfirmedBy: () => false,
          whenConfirmed: () => this.mayWait,
          afterNextRound: () => {},
          start: () => {
            const round = this.#confirmRound + 1;
            if (this.followersAnswer) this.confirm();
            return round;
          },
        },
        stepDown: (reason) => {
          throw new Error(reason);
        },
      },
      zxidCounterMax: Infinity,
      localSessions: config.ensemble?.localSessions === true,
    });
    this.hub.startServing(role);
    this.hub.words.status = () => {
      const disk = emptyDisk();
      const world = { ...environmentWithDisk(disk), clock: this.clock };
      const { database } = openDatabase(disk);
      const treeSize = new TreeSize(this.hub.tree, Infinity, world.logger);
      const parts = {
        config,
        world,
        dirs,
        hub: this.hub,
        access,
        treeSize,
        sickness: { status: undefined },
        database,
        ports: { port: 2181 },
        startedMs: 0,
      };
      return readStatus(parts, undefined);
    };
    this.hub.words.settings = new FourLetterSettings(
      new Set([
        "ruok",
        "srvr",
        "stat",
        "mntr",
        "cons",
        "dump",
        "isro",
        "wchs",
        "wchc",
        "wchp",
        "ftfl",
        "traf",
      ]),
      { resetConnectionStats: () => {} },
    );
  }

  /** Opens a connection. */
  open(): BenchClient {
    const client = new BenchClient();
    client.events = this.hub.accept(client);
    return client;
  }

  /** Opens a connection and a session on it. */
  session(timeoutMs = 10_000): BenchClient {
    const client = this.open();
    client.connect({ timeoutMs });
    this.settle();
    client.takeFrames();
    return client;
  }

  /** Ends the event-loop turn: replies are sent, appended txns are not durable yet. */
  endTurn(): void {
    this.clock.endTurn();
  }

  /** The log has fsynced all that was appended, or all up to `zxid`. */
  sync(zxid = Infinity): void {
    const durable = this.#appended.filter((appended) => appended <= zxid).at(-1);
    this.#appended = this.#appended.filter((appended) => appended > zxid);
    if (durable !== undefined) this.hub.onDurable(durable);
  }

  /** A quorum confirms that it still follows. */
  confirm(): void {
    this.role.onConfirmed(++this.#confirmRound);
  }

  /** The disk refuses all that was appended. */
  refuse(): void {
    const [first] = this.#appended.splice(0);
    this.hub.onRefused(first, new DiskError("ENOSPC", "/unused/log.1", "writing"));
  }

  /** Fires all timers. */
  fireTimers(): void {
    this.clock.fireDue(Infinity);
  }

  /** Ends event-loop turns and fsyncs until nothing is pending. */
  settle(): void {
    for (let turns = 0; this.clock.turnEnds.length > 0 || this.#appended.length > 0; turns++) {
      if (turns === 10_000) throw new Error("The server asks for event-loop turns without end");
      this.endTurn();
      this.sync();
    }
  }
}
