import { DiskError } from "../../src/base/disk.ts";
import type { LogFields, LogLevel } from "../../src/base/log.ts";
import { ignoringEvents } from "../../src/base/network.ts";
import type { TraceEvent } from "../../src/base/trace.ts";
import type { ServerAddress } from "../../src/client/connection_string.ts";
import { ConfigError } from "../../src/config/config_error.ts";
import type { ServerConfig } from "../../src/config/server_config.ts";
import { OpCode } from "../../src/protocol/op_code.ts";
import { formatMembershipLines, makeQuorum, type Membership } from "../../src/quorum/membership.ts";
import { parseMembershipText } from "../../src/quorum/membership_text.ts";
import type { DataTree } from "../../src/tree/data_tree.ts";
import { MemoryError } from "../../src/tree/tree_digest.ts";
import type { ZnodeStore } from "../../src/tree/znode_store.ts";
import { txnTypeOf } from "../../src/protocol/txn.ts";
import { AgreedHistory } from "./checkers/agreed_history.ts";
import { allCheckers } from "./checkers/all_checkers.ts";
import { type Checker, type ClientEvent, type EndOfProcess, serverOf } from "./checkers/checker.ts";
import { decodeEntry } from "./checkers/znode_history.ts";
import { shrinkBudget } from "./clients/crowd.ts";
import { SimClient } from "./clients/sim_client.ts";
import { type SessionObserver, SimSession } from "./clients/sim_session.ts";
import type { Parameters } from "./parameters.ts";
import { installConfig, memberLines, mirrorOf, ports, readConfig } from "./sim_config.ts";
import { Chance } from "../kit/memory/chance.ts";
import { Scheduler } from "./machine/scheduler.ts";
import type { Endpoint } from "./machine/sim_connection.ts";
import { type SimHost, SimNetwork } from "./machine/sim_network.ts";
import { SimProcess } from "./machine/sim_process.ts";
import { machineOf, SimServer, type SimServerEvents } from "./machine/sim_server.ts";
import type { SimWorker } from "./machine/sim_worker.ts";

/** A broken property. */
export interface Violation {
  readonly property: string;
  readonly message: string;
  readonly atMs: number;
}

/** Gets every event after the checkers. */
export interface EnsembleListener {
  onTrace?(server: SimServer, event: TraceEvent): void;
  onWorkerTrace?(server: SimServer, worker: SimWorker, event: TraceEvent): void;
  onLog?(server: SimServer, level: LogLevel, message: string, fields: LogFields): void;
  onEnded?(server: SimServer, how: EndOfProcess, refused: Error | null): void;
  onClient?(event: ClientEvent): void;
}

/** Wall time at the beginning of every simulation, ms since 1970. */
const wallBeginMs = 1_700_000_000_000;

/** This number of events within {@link SimEnsemble.loopMs} is an endless loop. */
const loopSteps = 20_000;

/**
 * An ensemble in one process: machines with the product's servers, clients, the network between them, and the
 * checkers. The caller decides what happens to it.
 */
export class SimEnsemble {
  readonly parameters: Parameters;
  readonly scheduler = new Scheduler();
  readonly chance: Chance;
  readonly network: SimNetwork;
  readonly servers: SimServer[] = [];
  readonly clients: SimClient[] = [];
  readonly clientProcesses: SimProcess[] = [];
  readonly history = new AgreedHistory();
  readonly violations: Violation[] = [];
  readonly listeners: EnsembleListener[] = [];
  /** Servers whose start may be refused: their disks have lost more than the end of what was not synced. */
  readonly mayRefuse = new Set<number>();
  /** Changes each server's configuration at its start. */
  tune: (id: number, config: ServerConfig) => ServerConfig = (_id, config) => config;
  /** Delay before a server that has ended is started again, ms; null for never. */
  restartMs: ((server: SimServer) => number | null) | null = null;
  /** See {@link loopSteps}. A longer time fits an ensemble with few requests. */
  loopMs = 1;
  readonly #checkers: Checker[];
  /** Those of {@link openSession}. */
  readonly #openedSessions: SimSession[] = [];
  #membership: Membership;
  /** Those that were proposed since, and may turn out to be committed. */
  #proposedMemberships: Membership[] = [];
  /** Text of the membership that the present event commits. */
  #committedMembership: string | null = null;
  #operator: ReturnType<SimEnsemble["addForeignMachine"]> | undefined;
  #previousMembership: Membership | undefined;
  #fingerprint = 17;
  #watchedSteps = 0;
  #watchedMs = 0;

  constructor(parameters: Parameters) {
    this.parameters = parameters;
    this.chance = new Chance(parameters.seed ^ 0x5eed);
    this.network = new SimNetwork(this.scheduler, this.chance.fork(), { ...parameters });
    for (let id = 1; id <= parameters.voters + parameters.observers; id++) {
      this.servers.push(this.#makeServer(id));
    }
    this.#membership = parseMembershipText(`${memberLines(parameters).join("\n")}\nversion=0`);
    this.history.onCommitted(({ body }) => {
      if (body.type !== OpCode.reconfig || body.data === null) return;
      this.#committedMembership = new TextDecoder().decode(body.data);
    });
    this.#checkers = allCheckers(this.history, {
      // A mirror may ask a leader that has been deposed without knowing it.
      members: this.servers.map(({ id }) => id).filter((id) => id !== mirrorOf(parameters)),
      mirror: mirrorOf(parameters),
      voters: this,
      disks: {
        mayBeDamaged: (id) => this.mayRefuse.has(id),
      },
      localSessions: parameters.localSessions,
      isCalm: parameters.isCalm,
      clocks: { nowMs: () => this.nowMs, spread: parameters.clockSpread },
      times: (node) => {
        const server = this.server(serverOf(node));
        return (server.workers.find((worker) => worker.node === node) ?? server).process;
      },
      stores: () => this.#stores(),
    }, (property, message) => this.report(property, message));
  }

  get nowMs(): number {
    return this.scheduler.nowMs;
  }

  /** Hash of all events: equal for two runs of one seed. */
  get fingerprint(): number {
    return this.#fingerprint >>> 0;
  }

  /** Servers and roles, as was committed last, whether its leader has lived to put it in force or not. */
  get membership(): Membership {
    return this.#membership;
  }

  /** @returns True if these servers suffice in the membership at present. */
  isQuorum(servers: ReadonlySet<number>): boolean {
    return makeQuorum(this.#membership).contains(servers);
  }

  /**
   * A quorum of the previous membership, and a part of each quorum of the present one. That ends when their
   * leader has put the present one in force.
   */
  sufficeDuringChange(servers: ReadonlySet<number>, version: number): boolean {
    if (version >= this.#membership.version) return false;
    const quorum = makeQuorum(this.#membership);
    return makeQuorum(this.#previousMembership ?? this.#membership).contains(servers) &&
      !quorum.contains(new Set(quorum.voters).difference(servers));
  }

  /** @returns True if these servers suffice, should what is proposed be committed, too. */
  canGoOn(servers: ReadonlySet<number>): boolean {
    return this.isQuorum(servers) &&
      this.#proposedMemberships.every((membership) => makeQuorum(membership).contains(servers));
  }

  server(id: number): SimServer {
    return this.servers[id - 1];
  }

  /** @returns The server that leads and serves in the highest epoch, if any. */
  leader(): SimServer | undefined {
    return this.servers.filter(({ state, isServing }) => state === "LEADING" && isServing)
      .sort((one, other) => other.currentEpoch - one.currentEpoch)[0];
  }

  startAll(): void {
    for (const server of this.servers) if (server.refusal === null) server.start();
  }

  /** Gives a server that is off an empty disk, with nothing but its first configuration. */
  wipe(server: SimServer): void {
    server.disk.wipe();
    installConfig(server, this.parameters);
    for (const checker of this.#checkers) checker.onWiped?.(server.id);
    for (const checker of this.#checkers) checker.onEmptied?.(server.id);
  }

  /** The disk of a server that is off has lost or changed what it acknowledged. */
  damage(server: SimServer, change: () => void): void {
    change();
    const isEmptied = server.disk.files().size === 0;
    installConfig(server, this.parameters);
    for (const checker of this.#checkers) {
      checker.onDamaged?.(server.id);
      if (isEmptied) checker.onEmptied?.(server.id);
    }
  }

  /** Another program deletes a file of a running server. @returns A function that puts the file back. */
  deleteFile(server: SimServer, path: string): () => void {
    for (const checker of this.#checkers) checker.onFileDeleted?.(server.id, path);
    return server.disk.unlink(path);
  }

  /** Faulty memory changes the tree of a running server. */
  changeMemory(server: SimServer, change: (tree: DataTree) => void): void {
    change(server.tree!);
    for (const checker of this.#checkers) checker.onMemoryChanged?.(server.id);
  }

  /** An operator writes the members, and lines of those who are to be some, into a server's configuration. */
  writeIn(server: SimServer, ...lines: string[]): void {
    installConfig(server, this.parameters, [...formatMembershipLines(this.#membership), ...lines]);
    server.refusal = null;
  }

  /** Starts a client, which works at once. */
  addClient(changes: Partial<Parameters> = {}): SimClient {
    const parameters = { ...this.parameters, ...changes };
    const number = this.clients.length + 1;
    const host = this.network.addHost(`client${number}`, `10.0.1.${number}`);
    const process = this.#makeProcess(`client ${number}`, this.#clockRate());
    const client = new SimClient({
      name: `client${number}`,
      process,
      network: this.network.for(process, host),
      chance: this.chance.fork(),
      settings: {
        ...parameters,
        servers: this.servers.map(({ id }) => ({ host: machineOf(id).name, port: ports.client })),
        sessionTimeoutMs: parameters.tickMs * parameters.sessionTicks,
        readOnlyAllowed: parameters.readOnlyMode && number % 3 !== 0,
        countsAnew: number % 2 === 0,
        hasReadTimeout: number % 2 !== 0,
      },
      observer: this.#sessionObserver,
    });
    this.clients.push(client);
    this.clientProcesses.push(process);
    return client;
  }

  /** Opens a session on its own machine. The caller sends the requests. */
  openSession(
    options: {
      readonly servers: readonly ServerAddress[];
      readonly timeoutMs: number;
      readonly readOnlyAllowed?: boolean;
      readonly hasReadTimeout?: boolean;
    },
  ): SimSession {
    const number = this.network.hosts.length;
    const host = this.network.addHost(`client${number}`, `10.0.1.${number}`);
    const process = this.#makeProcess(`client ${number}`, 1);
    const config = {
      servers: options.servers,
      sessionTimeoutMs: options.timeoutMs,
      readOnlyAllowed: options.readOnlyAllowed === true,
      session: null,
      random: this.chance.fork(),
      countsAnew: false,
      hasReadTimeout: options.hasReadTimeout ?? true,
    };
    const session = new SimSession(
      host.name,
      { process, network: this.network.for(process, host) },
      config,
      this.#sessionObserver,
    );
    this.#openedSessions.push(session);
    return session;
  }

  /** @returns All sessions that their clients have not given up. */
  listSessions(): SimSession[] {
    return [...this.clients.flatMap(({ session }) => session ?? []), ...this.#openedSessions]
      .filter(({ isOver }) => !isOver);
  }

  /** Adds a machine without a server or client, which sends garbage to servers. */
  addForeignMachine(): { readonly host: SimHost; readonly process: SimProcess } {
    const number = this.network.hosts.length;
    const host = this.network.addHost(`foreign${number}`, `10.0.2.${number}`);
    return { host, process: this.#makeProcess(`foreign ${number}`, 1) };
  }

  /** An operator sends a four-letter word. */
  sendWord(server: SimServer, word: string): void {
    const { host, process } = this.#operator ??= this.addForeignMachine();
    this.network.for(process, host).dial(server.host.name, ports.client, 1000, (socket) => {
      socket.write(new TextEncoder().encode(word));
      return ignoringEvents;
    }).catch(() => {});
  }

  /** @returns One end of each connection between servers on a quorum port. */
  quorumLinks(servers: readonly SimServer[] = this.servers): Endpoint[] {
    return servers.flatMap(({ host }) => [...host.endpoints]).filter(({ peer, remotePort }) =>
      remotePort === ports.quorum && servers.some(({ host }) => host === peer?.host)
    );
  }

  report(property: string, message: string): void {
    this.violations.push({ property, message, atMs: this.nowMs });
  }

  /** Lets time pass, up to a violation or until `isDone`. @returns True if it is done. */
  run(forMs: number, isDone: () => boolean = () => false): boolean {
    let done = isDone();
    if (done) return true;
    this.scheduler.run(this.nowMs + forMs, () => {
      this.#watchTime();
      done = isDone();
      return done || this.violations.length > 0;
    });
    return done;
  }

  /** Servers that never come to rest would let no time pass. */
  #watchTime(): void {
    if (this.scheduler.steps < this.#watchedSteps + loopSteps) return;
    if (this.nowMs < this.#watchedMs + this.loopMs) {
      this.report("Progress", `${loopSteps} events within ${this.loopMs} ms`);
    }
    this.#watchedSteps = this.scheduler.steps;
    this.#watchedMs = this.nowMs;
  }

  /** Tells the checkers that all faults are healed. */
  judgeQuiet(): void {
    for (const checker of this.#checkers) checker.onQuiet?.();
  }

  #makeServer(id: number): SimServer {
    const { parameters, chance } = this;
    const { syncMs, slowSyncChance, turnMsMax } = parameters;
    const server = new SimServer({
      id,
      scheduler: this.scheduler,
      network: this.network,
      chance: chance.fork(),
      time: { wallBaseMs: wallBeginMs + chance.whole(-5000, 5000), rate: this.#clockRate() },
      diskTimes: { syncMs, slowChance: slowSyncChance },
      turnMsMax,
      workers: id <= parameters.serversWithWorkers ? parameters.workers : 0,
      hasHandshakes: parameters.hasHandshakes,
      changeBudget: parameters.faults.crowd > 0 ? shrinkBudget : undefined,
      config: (disk) => this.tune(id, readConfig(disk, id, parameters)),
      events: this.#serverEvents,
    });
    server.disk.volumeBytes = parameters.volumeKb * 1024 || Infinity;
    installConfig(server, parameters);
    return server;
  }

  #makeProcess(name: string, rate: number): SimProcess {
    return new SimProcess({
      scheduler: this.scheduler,
      chance: this.chance.fork(),
      time: { wallBaseMs: wallBeginMs, rate },
      turnMsMax: 0,
      onBug: (error) => this.report("assert", `${name}: ${stackOf(error)}`),
    });
  }

  #clockRate(): number {
    const { clockSpread } = this.parameters;
    return 1 + this.chance.between(-clockSpread, clockSpread);
  }

  *#stores(): Iterable<readonly [number, ZnodeStore]> {
    for (const { id } of this.#membership.servers) {
      const { store, isOn, workers } = this.server(id);
      if (isOn && store !== null) yield [id, store];
      for (const worker of workers) if (worker.store !== null) yield [worker.node, worker.store];
    }
  }

  readonly #serverEvents: SimServerEvents = {
    onTrace: (server, event) => {
      this.#mix(server.id, event.kind.length, "zxid" in event ? event.zxid : 0);
      if (event.kind === "propose") this.#onProposed(event.entry);
      this.history.onTrace(server.id, event);
      for (const checker of this.#checkers) checker.onTrace?.(server.id, event);
      if (this.#committedMembership !== null) this.#onMembership(this.#committedMembership);
      this.#committedMembership = null;
      // The first one has a version, and no txn; of others a learner may be told when they are only proposed.
      if (event.kind === "config" && server.state === "LEADING") this.#onMembership(event.text);
      for (const listener of this.listeners) listener.onTrace?.(server, event);
    },
    onLog: (server, level, message, fields) => {
      for (const checker of this.#checkers) checker.onLog?.(server.id, message, fields);
      for (const listener of this.listeners) listener.onLog?.(server, level, message, fields);
    },
    onStarted: (server) => {
      for (const checker of this.#checkers) checker.onStarted?.(server.id);
    },
    onEnded: (server, how, refused) => this.#onEnded(server, how, refused),
    onWorkerTrace: (server, worker, event) => {
      this.#mix(worker.node, event.kind.length, "zxid" in event ? event.zxid : 0);
      this.history.onTrace(worker.node, event);
      for (const checker of this.#checkers) checker.onTrace?.(worker.node, event);
      for (const listener of this.listeners) listener.onWorkerTrace?.(server, worker, event);
    },
    onWorkerEnded: (_server, { node }) => {
      for (const checker of this.#checkers) checker.onEnded?.(node, "killed");
    },
    onBug: (server, error) => {
      if (!(error instanceof MemoryError)) {
        return this.report("assert", `server ${server.id}: ${stackOf(error)}`);
      }
      for (const checker of this.#checkers) checker.onHalted?.(server.id, error);
    },
  };

  readonly #sessionObserver: SessionObserver = {
    onRenewed: ({ id }, before) => this.#onClient({ kind: "renewed", before, session: id }),
    onConnected: ({ client, id, isReadOnly }, server) =>
      this.#onClient({ kind: "connected", client, session: id, server, isReadOnly }),
    onAssured: ({ id, serverEnd, machine: { timeoutMs } }, sentMs) =>
      this.#onClient({ kind: "assured", session: id, sentMs, timeoutMs, serverEnd }),
    onDisconnected: ({ client, id, server, isReadOnly }) =>
      this.#onClient({ kind: "disconnected", client, session: id, server, isReadOnly }),
    onInvoked: (_session, operation) => this.#onClient({ kind: "invoked", operation }),
    onReplied: (_session, operation) => {
      this.#mix(operation.xid, operation.error, operation.zxid);
      this.#onClient({ kind: "replied", operation });
    },
    onLost: (_session, operation) => this.#onClient({ kind: "lost", operation }),
    onNotified: ({ id }, notification) => this.#onClient({ kind: "notified", session: id, notification }),
    onEnded: ({ id }, how) => this.#onClient({ kind: "ended", session: id, how }),
    onBroken: ({ id }, reason) => this.#onClient({ kind: "broken", session: id, reason }),
  };

  #onClient(event: ClientEvent): void {
    this.history.onClient(event);
    for (const checker of this.#checkers) checker.onClient?.(event);
    for (const listener of this.listeners) listener.onClient?.(event);
  }

  #onEnded(server: SimServer, how: EndOfProcess, refused: Error | null): void {
    this.#mix(server.id, how.length, 0);
    for (const checker of this.#checkers) checker.onEnded?.(server.id, how);
    for (const listener of this.listeners) listener.onEnded?.(server, how, refused);
    if (refused !== null && !(refused instanceof DiskError)) {
      server.refusal = refused;
      // A server that a change of the membership has removed finds no place for itself when it starts.
      const isRemoved = refused instanceof ConfigError && this.parameters.faults.reconfig > 0;
      if (!isRemoved && !this.mayRefuse.has(server.id)) {
        this.report("StartsAgain", `server ${server.id} stopped and will not start: ${refused.message}`);
      }
      return;
    }
    const delayMs = this.restartMs?.(server) ?? null;
    if (delayMs !== null) this.scheduler.after(delayMs, () => server.start());
  }

  #onMembership(text: string): void {
    const membership = parseMembershipText(text);
    if (membership.version <= this.#membership.version) return;
    this.#previousMembership = this.#membership;
    this.#membership = membership;
    this.#proposedMemberships = this.#proposedMemberships.filter(({ version }) =>
      version > membership.version
    );
  }

  #onProposed(entry: Uint8Array): void {
    if (txnTypeOf(entry, 0) !== OpCode.reconfig) return;
    const { body } = decodeEntry(entry);
    if (body.type !== OpCode.reconfig || body.data === null) return;
    this.#proposedMemberships.push(parseMembershipText(new TextDecoder().decode(body.data)));
  }

  #mix(one: number, two: number, three: number): void {
    let sum = this.#fingerprint;
    for (const part of [one, two, three % 0x100000000, this.nowMs * 1024]) {
      sum = Math.imul(sum ^ (part | 0), 0x01000193);
      sum ^= sum >>> 15;
    }
    this.#fingerprint = sum;
  }
}

/** @returns What was thrown, and where. */
function stackOf(error: unknown): string {
  return error instanceof Error ? error.stack ?? error.message : String(error);
}
