import type { TraceEvent } from "../../../src/base/trace.ts";
import { defaults } from "../../../src/config/ensemble_config.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { counterOf } from "../../../src/protocol/zxid.ts";
import type { Operation, Request } from "../clients/operation.ts";
import type { SimSession } from "../clients/sim_session.ts";
import { drawParameters, noFaults, type ParameterChanges } from "../parameters.ts";
import { ports } from "../sim_config.ts";
import { SimEnsemble } from "../sim_ensemble.ts";
import { TraceWriter } from "../trace_writer.ts";
import type { SimHost } from "../machine/sim_network.ts";
import { machineOf, type SimServer } from "../machine/sim_server.ts";
import { type Scenario, ScenarioFailure } from "./scenario.ts";

/** Options of a scenario's ensemble of three. */
export interface StageOptions extends ParameterChanges {
  /** Seed for latencies and the like (default: 1). */
  readonly seed?: number;
  /** Called with each line of the trace. */
  readonly trace?: (line: string) => void;
  /** Changes a server's configuration. */
  readonly tune?: (id: number, config: ServerConfig) => ServerConfig;
  /**
   * False for a scenario in which a quorum loses its disks (default: true). The checkers would report every
   * txn that is lost with them, so the scenario compares the servers itself.
   */
  readonly hasOneHistory?: boolean;
}

interface Hook {
  readonly when: (server: SimServer, event: TraceEvent) => boolean;
  readonly act: (server: SimServer) => void;
}

/** The hooks of all stages that have not run yet. */
const waitingHooks = new Set<Hook>();

/**
 * Plays a scenario. A fault that a hook should have caused, and did not, proves nothing.
 *
 * @throws {ScenarioFailure} Also if a hook of {@link Stage.at} has never run.
 */
export function playScenario(scenario: Scenario, trace?: (line: string) => void): void {
  waitingHooks.clear();
  scenario.run(trace);
  for (const { act } of waitingHooks) throw new ScenarioFailure(`this hook has never run: ${act}`);
}

/** Longest wait of a scenario, ms. */
const untilMsMax = 30_000;

/**
 * An ensemble without random faults: the scenario causes each one. All checkers run, and a broken property
 * ends the scenario.
 */
export class Stage {
  readonly ensemble: SimEnsemble;
  readonly #hooks: Hook[] = [];

  constructor(options: StageOptions = {}) {
    const { trace, tune, hasOneHistory = true, ...changes } = options;
    this.ensemble = new SimEnsemble({
      ...drawParameters(1),
      voters: 3,
      observers: 0,
      hierarchical: false,
      tickMs: 100,
      initLimit: 10,
      syncLimit: 4,
      latencyMs: 0.2,
      jitterMs: 0,
      windowBytes: 65_536,
      splitChance: 0,
      dripChance: 0,
      ghostChance: 0,
      noNameChance: 0,
      turnMsMax: 0,
      clockSpread: 0,
      syncMs: 0.3,
      slowSyncChance: 0,
      snapCount: 10_000,
      preAllocKb: 0,
      committedTxnsKept: 500,
      snapshotSizeFactor: 1,
      purgeEveryMs: 0,
      volumeKb: 0,
      localSessions: false,
      readOnlyMode: false,
      workers: 0,
      hasMirror: false,
      silentLeaderMs: defaults.silentLeaderMs,
      preferredLeader: 0,
      ownKeys: [],
      serversWithWorkers: 0,
      zxidCounterMax: defaults.zxidCounterMax,
      faults: noFaults,
      // The scenario causes the faults.
      isCalm: false,
      ...changes,
    });
    if (tune !== undefined) this.ensemble.tune = tune;
    if (!hasOneHistory) {
      const report = this.ensemble.report.bind(this.ensemble);
      this.ensemble.report = (property, message) => {
        if (property === "assert" || property === "Progress") report(property, message);
      };
    }
    this.ensemble.listeners.push({ onTrace: (server, event) => this.#look(server, event) });
    if (trace !== undefined) this.ensemble.listeners.push(new TraceWriter(this.ensemble, trace));
  }

  get leader(): SimServer {
    return this.ensemble.leader() ?? this.fail("there is no leader");
  }

  /** The servers that do not lead, by their ids. */
  get others(): SimServer[] {
    return this.ensemble.servers.filter((server) => server !== this.leader);
  }

  server(id: number): SimServer {
    return this.ensemble.server(id);
  }

  /** Starts servers (default: all) and waits until they serve. */
  start(...servers: SimServer[]): this {
    const all = servers.length > 0 ? servers : this.ensemble.servers;
    for (const server of all) server.start();
    return this.until("the servers to serve", () => all.every((server) => server.isServing));
  }

  /** Lets time pass until a condition holds. @throws {ScenarioFailure} If it takes too long. */
  until(what: string, isSo: () => boolean, withinMs = untilMsMax): this {
    const isDone = this.ensemble.run(withinMs, isSo);
    this.#judge();
    if (!isDone) this.fail(`waited in vain for ${what}`);
    return this;
  }

  /** Lets time pass. */
  pass(ms: number): this {
    this.ensemble.run(ms);
    this.#judge();
    return this;
  }

  /** Runs something at the first event that fits, within that event. The scenario fails if none comes. */
  at(when: Hook["when"], act: Hook["act"]): this {
    const hook = { when, act };
    waitingHooks.add(hook);
    return this.ifEver(when, (server) => {
      waitingHooks.delete(hook);
      act(server);
    });
  }

  /** As {@link at}, for an event that need not come. */
  ifEver(when: Hook["when"], act: Hook["act"]): this {
    this.#hooks.push({ when, act });
    return this;
  }

  /** Opens a session of a client that knows one server only. */
  client(server: SimServer, options: StageClientOptions = {}): StageClient {
    return new StageClient(this, [server.id], options);
  }

  /** Cuts all links between two servers, or between one and all other servers. */
  cut(one: SimServer, ...others: SimServer[]): this {
    return this.#link(one, others, (from, to) => this.ensemble.network.cut(from, to));
  }

  heal(one: SimServer, ...others: SimServer[]): this {
    return this.#link(one, others, (from, to) => this.ensemble.network.heal(from, to));
  }

  /** Resets the connection between a leader and its learner. */
  resetLink(one: SimServer, other: SimServer): this {
    for (const endpoint of this.ensemble.quorumLinks([one, other])) this.ensemble.network.reset(endpoint);
    return this;
  }

  /** Every server is up, every link works; all must come to serve and hold the same znodes. */
  settle(): this {
    this.ensemble.network.healAll();
    for (const server of this.ensemble.servers) {
      server.diskFault = null;
      server.process?.resume();
    }
    this.start();
    const { history, servers } = this.ensemble;
    this.until(
      "all servers to hold the same",
      () =>
        servers.flatMap((server) => [server, ...server.workers]).every(({ zxid, isServing }) =>
          isServing && (zxid === history.lastZxid || (counterOf(zxid) === 0 && zxid > history.lastZxid))
        ),
    );
    this.ensemble.judgeQuiet();
    this.#judge();
    return this;
  }

  /** @throws {ScenarioFailure} */
  expect(ok: boolean, what: string): this {
    if (!ok) this.fail(what);
    return this;
  }

  fail(what: string): never {
    throw new ScenarioFailure(`${what}, ${Math.round(this.ensemble.nowMs)} ms on`);
  }

  #look(server: SimServer, event: TraceEvent): void {
    const index = this.#hooks.findIndex(({ when }) => when(server, event));
    if (index >= 0) this.#hooks.splice(index, 1)[0].act(server);
  }

  #judge(): void {
    const [violation] = this.ensemble.violations;
    if (violation !== undefined) this.fail(`${violation.property}: ${violation.message}`);
  }

  #link(one: SimServer, others: SimServer[], act: (from: SimHost, to: SimHost) => void): this {
    const far = others.length > 0 ? others : this.ensemble.servers.filter((server) => server !== one);
    for (const { host } of far) {
      act(one.host, host);
      act(host, one.host);
    }
    return this;
  }
}

/** Options of a {@link StageClient}. */
export interface StageClientOptions {
  /** Session timeout, in ticks. */
  readonly ticks?: number;
  readonly readOnlyAllowed?: boolean;
  /** Default: true. */
  readonly hasReadTimeout?: boolean;
}

/** A client for a scenario, with one request at a time. */
class StageClient {
  readonly session: SimSession;
  readonly #stage: Stage;

  constructor(stage: Stage, servers: readonly number[], options: StageClientOptions) {
    this.#stage = stage;
    const { ensemble } = stage;
    this.session = ensemble.openSession({
      servers: servers.map((id) => ({ host: machineOf(id).name, port: ports.client })),
      timeoutMs: (options.ticks ?? 20) * ensemble.parameters.tickMs,
      readOnlyAllowed: options.readOnlyAllowed,
      hasReadTimeout: options.hasReadTimeout,
    });
    stage.until("a session", () => this.session.isEstablished);
  }

  /** Sends a request without waiting. */
  send(request: Request): Operation {
    return this.session.submit(request);
  }

  /** Sends a request and waits for the reply. @throws {ScenarioFailure} If there is none. */
  ask(request: Request): Operation {
    const operation = this.send(request);
    this.#stage.until(`an answer to ${request.kind}`, () => operation.outcome !== "pending");
    if (operation.outcome === "lost") this.#stage.fail(`the connection broke over ${request.kind}`);
    return operation;
  }

  /** @returns The zxid of the znode's creation. @throws {ScenarioFailure} If it is not acknowledged. */
  create(path: string, data = "", ephemeral = false): number {
    const { error, zxid } = this.ask({ kind: "create", path, data, ephemeral, sequential: false });
    this.#stage.expect(error === 0, `create ${path} answers ${error}`);
    return zxid;
  }

  /** @returns The znode's data; null if there is no such znode. */
  read(path: string): string | null {
    const { error, data } = this.ask({ kind: "getData", path, watch: false });
    return error === 0 ? data ?? "" : null;
  }
}

/** Most disk calls of one step of a scenario. */
const callsMax = 200;

/**
 * Plays a step again and again, each time with a power cut in a later disk call.
 *
 * @param play Gets the number of disk calls before the power cut. Returns false if the step made fewer.
 * @throws {ScenarioFailure} If that leaves no disk call, or not each one, with a power cut.
 */
export function cutPowerInEachCall(play: (calls: number) => boolean): void {
  let calls = 0;
  while (calls < callsMax && play(calls)) calls++;
  if (calls === 0) throw new ScenarioFailure("the power was never cut");
  if (calls === callsMax) throw new ScenarioFailure(`the step has more than ${callsMax} disk calls`);
}

/**
 * @returns A condition for {@link Stage.at}: this server has an event of that kind, and of that packet if one
 *   is named.
 */
export function event(
  server: SimServer | null,
  kind: TraceEvent["kind"],
  packet?: string,
): (server: SimServer, event: TraceEvent) => boolean {
  return (of, happening) =>
    (server === null || of === server) && happening.kind === kind &&
    (packet === undefined || ("packet" in happening && happening.packet === packet));
}
