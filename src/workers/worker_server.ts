import { answerFourLetter, type FourLetterWord, fourLetterWords } from "../admin/four_letter_words.ts";
import { encodeStatusShare, makeStatusShare } from "./group_status.ts";
import type { ServerConfig } from "../config/server_config.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { QuorumPacket } from "../protocol/quorum_packet.ts";
import {
  decodeConfigZnode,
  decodeRefusedRequest,
  noOrdinaryPort,
  WorkerPacketType,
} from "../protocol/worker_packet.ts";
import type { ClientAddress } from "../quorum/membership.ts";
import { Connection } from "../serving/connection.ts";
import { makeMetricsAgingTask, PeriodicTasks } from "../server/periodic/periodic_tasks.ts";
import type { WordRelay } from "../serving/word_answers.ts";
import {
  type FollowerMembership,
  LearnerPeer,
  type LearnerPeerHost,
  type LearnerPeerOptions,
} from "../replication/learner/learner_peer.ts";
import type { LearnerRole } from "../replication/learner/learner_role.ts";
import type { ServerEnvironment } from "../server/environment.ts";
import { ServerCore } from "../server/server_core.ts";
import { shedClients } from "../server/shed_clients.ts";
import { Pieces, sendPieces } from "./pieces.ts";
import { VolatileDatabase } from "./volatile_database.ts";
import { makeSessionIdShare } from "./worker_limits.ts";

/** What a {@link WorkerServer} needs. */
export interface WorkerOptions {
  /** Number of this worker, from 1 on. 0 is the main process. */
  readonly index: number;
  readonly config: ServerConfig;
  /** Every connection made through this network goes to the main process. */
  readonly world: ServerEnvironment;
}

/** Longest time between two checks of timeouts, ms. */
const roundMsMax = 250;
/** Wait before this worker connects to the main process again, ms. */
const returnMs = 50;
/** Minimum tick for timing out the main process, in ms. On a busy machine it can take this long to reply. */
const tickMsMin = 1000;

/**
 * A worker process of `zoon server --workers N`.
 *
 * - It follows the main process like an observer, and has the whole tree in memory.
 * - All processes listen on the same port, and the operating system spreads the clients over them.
 * - It listens only while it is up to date. Otherwise clients reach the other processes.
 */
export class WorkerServer implements LearnerPeerHost, FollowerMembership, WordRelay {
  /** Resolves if the worker fails and the process must end. Never rejects. */
  readonly failed: Promise<Error>;
  readonly #index: number;
  readonly #core: ServerCore;
  readonly #database: VolatileDatabase;
  readonly #periodicTasks: PeriodicTasks;
  readonly #words = new Map<number, { readonly pieces: Pieces; readonly done: (text: string) => void }>();
  #lastWord = 0;
  #main: ObservingMain | null = null;
  #role: LearnerRole | null = null;
  #isLeaving = false;
  /** When the main process last heard from its leader, as reported by the HOLD packet. */
  #holdsFromMs: number | null = null;
  #stopped = false;
  readonly #failure = Promise.withResolvers<Error>();

  constructor({ index, config, world }: WorkerOptions) {
    this.failed = this.#failure.promise;
    this.#index = index;
    let database!: VolatileDatabase;
    this.#core = new ServerCore({
      config,
      world,
      dirs: { snapshots: config.storage.dataDir, logs: config.storage.dataLogDir },
      serverId: config.serverId ?? 1,
      sessionIdShare: makeSessionIdShare(index),
      portSharing: "joins",
      makeDatabase: (options, effects) => database = new VolatileDatabase(options, effects),
      onFatal: (error) => this.onFatal(error),
    });
    this.#database = database;
    this.#core.hub.words.relay = this;
    const everyMs = Math.min(roundMsMax, config.tickMs);
    this.#core.pauses.onPause(({ ms }) => this.#main?.onPause(ms));
    this.#periodicTasks = new PeriodicTasks(this.#core.pauses, [
      { everyMs, run: (nowMs) => this.#checkTimeouts(nowMs) },
      ...this.#core.commonTasks(),
      makeMetricsAgingTask(this.#core.metrics),
    ]);
  }

  /** Connects to the main process. */
  start(): void {
    if (this.#stopped) return;
    const core = this.#core;
    core.hub.turn.begin();
    this.#core.world.trace?.({ kind: "state", state: "OBSERVING" });
    this.#main = new ObservingMain({
      self: this.#index,
      leader: 0,
      isObserver: true,
      isLogged: false,
      opensPortLate: false,
      wantsSnapshot: this.#database.needsTree,
      addresses: [{ host: "", quorumPort: 0, electionPort: 0 }],
      configVersion: 0,
      tickMs: Math.max(core.config.tickMs, tickMsMin),
      initLimitTicks: 10,
      syncLimitTicks: 5,
      connectLimitTicks: 10,
      redialMs: returnMs,
      database: this.#database,
      network: this.#core.world.network,
      clock: this.#core.world.clock,
      requestNumbers: core.requestNumbers,
      makePreparation: (zxid) => core.makePreparation(zxid),
      metrics: core.metrics,
      logger: this.#core.world.logger,
      hub: core.hub,
      host: this,
      membership: this,
      trace: this.#core.world.trace,
    }, (packet) => this.#onWorkerPacket(packet));
    this.#main.start();
  }

  /** Disconnects the clients and the main process. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#periodicTasks.stop();
    this.#core.stop();
    this.#main?.close("the worker is stopping");
  }

  onUpToDate(role: LearnerRole): void {
    this.#role = role;
    this.#core.hub.clients.clear();
    this.#core.hub.startServing(role);
  }

  onFollowingEnded(reason: string): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    this.#core.world.clock.endOfTurn(() => this.#leave(reason));
  }

  onFatal(error: Error): void {
    this.#core.closePorts();
    this.#failure.resolve(error);
  }

  answerWord(word: FourLetterWord, rest: Uint8Array, done: (text: string) => void): void {
    const link = this.#main?.link;
    if (link === null || link === undefined || this.#role === null) {
      const { status, settings } = this.#core.hub.words;
      return done(answerFourLetter(word, status(), settings, rest));
    }
    const number = this.#lastWord = (this.#lastWord + 1) & 0x7fffffff;
    this.#words.set(number, { pieces: new Pieces(), done });
    const out = new JuteWriter(64);
    out.int(number);
    out.string(word);
    out.buffer(rest);
    link.send(WorkerPacketType.ask, -1, out.view());
  }

  // A worker has no disk, no vote and no membership.

  onDiskFailed(): void {}
  onTreeLoaded(): void {}
  onLeaderConfig(): void {}
  onProposal(): void {}
  onActivate(): void {}

  isLinked(): boolean {
    return false;
  }

  #checkTimeouts(nowMs: number): void {
    const main = this.#main;
    this.#core.hub.tick();
    if (main !== null && main.deadlineMs <= nowMs) main.onTimer(nowMs);
  }

  #leave(reason: string): void {
    this.#isLeaving = false;
    this.#core.ports.close();
    this.#core.world.trace?.({ kind: "state", state: "LOOKING" });
    const heardMs = this.#holdsFromMs;
    this.#holdsFromMs = null;
    this.#core.hub.becomeIdle(heardMs === null ? { reason } : { heardMs });
    this.#main!.close(reason);
    this.#main!.finish();
    this.#main = null;
    this.#role = null;
    this.#words.clear();
    if (this.#stopped) return;
    this.#core.world.logger.debug("Disconnected from the main process", { reason });
    this.#core.world.clock.setTimer(heardMs === null ? returnMs : 0, () => this.start());
  }

  #onWorkerPacket(packet: QuorumPacket): void {
    const { hub, tree } = this.#core;
    const reader = packet.data();
    switch (packet.type) {
      case WorkerPacketType.serve: {
        const host = reader.string() ?? "";
        const port = reader.int();
        return this.#serveAt(port === noOrdinaryPort ? undefined : { host, port });
      }
      case WorkerPacketType.config: {
        const { text, version, timeMs } = decodeConfigZnode(reader);
        return tree.setConfigData(text, version, timeMs);
      }
      case WorkerPacketType.taken: {
        const owner = hub.clients.global.get(reader.long())?.owner;
        if (owner instanceof Connection) owner.close();
        return;
      }
      case WorkerPacketType.hold:
        this.#holdsFromMs = hub.turn.nowMs - reader.int();
        return this.#main!.link!.close("the main process is looking for a leader");
      case WorkerPacketType.refused:
        return this.#role?.onForwardRefused(decodeRefusedRequest(reader));
      case WorkerPacketType.ask: {
        const number = reader.int();
        return this.#onAsk(number, reader.string());
      }
      case WorkerPacketType.answer: {
        const number = reader.int();
        const pending = this.#words.get(number);
        const text = pending?.pieces.addPiece(reader) ?? null;
        if (text === null) return;
        this.#words.delete(number);
        return pending!.done(text);
      }
    }
  }

  /** The main process asks for this worker's part of the reply to a four-letter word, or to shed clients. */
  #onAsk(number: number, question: string | null): void {
    const [name, percentage] = question!.split(" ");
    if (name === "shed") {
      return sendPieces(this.#main!.link!, number, String(shedClients(this.#core.hub, Number(percentage))));
    }
    const { status, settings } = this.#core.hub.words;
    const word = fourLetterWords.find((one) => one === name)!;
    // The main process has already checked the whitelist, which does not apply to HTTP commands.
    if (word === "crst") settings.actions.resetConnectionStats();
    if (word === "srst") this.#core.metrics.reset();
    sendPieces(this.#main!.link!, number, encodeStatusShare(makeStatusShare(status(), word)));
  }

  #serveAt(client: ClientAddress | undefined): void {
    this.#core.ports.listen(client).then(() => {
      // The main process may have stopped serving meanwhile.
      if (this.#role === null || this.#stopped) this.#core.ports.close();
    }, (error: Error) => this.onFatal(error));
  }

  /** See `RunningServer.checkInvariants`. */
  checkInvariants(): void {
    this.#core.checkInvariants();
    this.#main?.checkInvariants();
  }
}

/** Follows the main process as a learner, and also handles the worker-only packets of worker_packet.ts. */
class ObservingMain extends LearnerPeer {
  readonly #onWorkerPacket: (packet: QuorumPacket) => void;

  constructor(options: LearnerPeerOptions, onWorkerPacket: (packet: QuorumPacket) => void) {
    super(options);
    this.#onWorkerPacket = onWorkerPacket;
  }

  override onPacket(packet: QuorumPacket): void {
    if (packet.type < WorkerPacketType.serve) super.onPacket(packet);
    else this.#onWorkerPacket(packet);
  }
}
