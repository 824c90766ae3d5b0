import { readFileSync } from "node:fs";
import process from "node:process";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { connect } from "../library/client.ts";
import { SystemClock } from "../io/system_clock.ts";
import { findZoonExecutables, resolveZoonCommand } from "../io/process/zoon_program.ts";
import { fsyncDelayMs } from "./fsync_delay.ts";
import { LauncherProcess, type SeenServer } from "./launcher_process.ts";
import { findLeaderId } from "./server_state.ts";
import { findOptionsProblem } from "../client/arguments.ts";

/** Options of {@linkcode startEnsemble}. */
export interface EnsembleOptions {
  /** Number of servers, 1 to 9. A single one is a standalone server. Default: 3. */
  readonly servers?: number | undefined;
  /** Keys of `zoo.cfg` for all servers, such as `{ maxSessionTimeout: 5000 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>> | undefined;
}

/**
 * One server of an {@linkcode Ensemble}. A test can cut its network, slow its disk, and pause or kill its
 * process.
 */
export interface EnsembleServer {
  readonly id: number;
  /** The `host:port` that connects a client to this server only. */
  readonly address: string;
  /**
   * Kills the server with SIGKILL. When this resolves, clients in this process know that they are
   * disconnected.
   */
  kill(): Promise<void>;
  /**
   * Starts the server again with its old data. Resolves when it serves clients; at once if too few servers
   * run for a quorum.
   */
  start(): Promise<void>;
  /** Suspends the process with SIGSTOP. Connections stay open, but the server does not answer. */
  pause(): Promise<void>;
  /** Continues the process after {@linkcode pause}. */
  resume(): Promise<void>;
  /** Cuts the server off from clients and other servers. Connections stay open, and nothing gets through. */
  cut(): Promise<void>;
  /** Reconnects the server after {@linkcode cut}. */
  heal(): Promise<void>;
  /**
   * Makes each fsync of the server take longer, until {@linkcode fastDisk} or the end of its process.
   *
   * @param delayMs From 1 ms to an hour. Default: 2000.
   * @throws {Error} The server is down, or the ensemble was started without `config: { forceSync: "yes" }`.
   */
  slowDisk(delayMs?: number): Promise<void>;
  /** Gives the server its normal disk back after {@linkcode slowDisk}. */
  fastDisk(): Promise<void>;
  /** @returns The server's log so far. */
  log(): string;
}

/** Real servers for a test. */
export interface Ensemble extends AsyncDisposable {
  /** The servers' addresses, to pass to `connect()` or any other ZooKeeper client. */
  readonly connectionString: string;
  readonly servers: readonly EnsembleServer[];
  /** @returns The leader, or the only server. Waits until one is elected. */
  leader(): Promise<EnsembleServer>;
  /**
   * Ends a client's session, which the client sees as expired. Resolves when the client knows it.
   *
   * @throws {ZkError} The client is closed.
   */
  expire(zk: ZooKeeper): Promise<void>;
  /** Stops the servers and deletes their files. This also happens when the test process exits. */
  stop(): Promise<void>;
}

const serversMax = 9;
const optionNames = { known: ["servers", "config"], foreign: { size: "servers", count: "servers" } };
/**
 * Keys that a test cannot set. The list of servers is different for each of them, so that it can be cut off,
 * and cannot change.
 */
const ownKeys =
  /^(?:dataDir|dataLogDir|clientPort|clientPortAddress|reconfigEnabled|dynamicConfigFile|server\..*)$/;
/** How often to look for a leader, in ms. */
const leaderPollMs = 20;
/**
 * How long to wait until a client finds out that its session has ended, in ms. Then the session is ended once
 * more.
 */
const retryMs = 500;

/** A real clock, unaffected by the test's fake timers. */
const clock = new SystemClock();
const sleep = (delayMs: number) => new Promise<void>((done) => clock.setTimer(delayMs, done));

/**
 * Starts ZooKeeper servers on free ports of this machine and waits until they serve.
 *
 * @throws {Error} They cannot start; the message has the end of a server's log.
 * @example
 * ```ts
 * await using ensemble = await startEnsemble({ servers: 3 });
 * const zk = await connect(ensemble.connectionString);
 * await (await ensemble.leader()).kill();
 * ```
 */
export async function startEnsemble(options: EnsembleOptions = {}): Promise<Ensemble> {
  const problem = findOptionsProblem(options, optionNames);
  if (problem !== null) throw new TypeError(`startEnsemble(): ${problem}`);
  const { servers = 3, config = {} } = options;
  if (!Number.isInteger(servers) || servers < 1 || servers > serversMax) {
    throw new RangeError(`a test ensemble must have 1 to ${serversMax} servers, not ${servers}`);
  }
  const own = Object.keys(config).find((key) => ownKeys.test(key));
  if (own !== undefined) throw new RangeError(`"${own}" is set by startEnsemble() itself`);
  const command = await resolveZoonCommand(
    (message) => process.stderr.write(`${message}\n`),
    findZoonExecutables(),
  );
  const launcher = new LauncherProcess(command, servers);
  try {
    const settings = Object.entries(config).map(([key, value]) => [key, String(value)]);
    return new RunningEnsemble(launcher, await launcher.ask<string[]>(settings));
  } catch (error) {
    await launcher.end();
    throw error;
  }
}

class RunningEnsemble implements Ensemble {
  readonly connectionString: string;
  readonly servers: readonly EnsembleServer[];
  readonly #launcher: LauncherProcess;
  /** Ids of the servers that are cut off. */
  readonly #cut = new Set<number>();

  constructor(launcher: LauncherProcess, addresses: readonly string[]) {
    this.#launcher = launcher;
    this.connectionString = addresses.join(",");
    this.servers = addresses.map((address, index) => this.#createServer(index + 1, address));
  }

  /** The launcher refuses a command that would change nothing. For a test, that is no error. */
  #createServer(id: number, address: string): EnsembleServer {
    const launcher = this.#launcher;
    const getState = () => launcher.servers.get(id)!.state;
    /** @returns Why the command was not carried out; undefined if it was. */
    const order = async (command: string, delayMs?: number) => {
      type Reply = { results: { done: boolean; message: string }[] };
      const { results } = await launcher.ask<Reply>({ command, servers: [String(id)], delayMs });
      // Connections that broke are reported in this turn of the event loop. So clients know it before the
      // test goes on.
      await new Promise<void>((done) => clock.endOfTurn(done));
      return results.find(({ done }) => !done)?.message;
    };
    return {
      id,
      address,
      kill: async () => void await order("kill"),
      start: async () => {
        const problem = await order("start");
        if (problem !== undefined && getState() === "down") throw new Error(problem);
      },
      async pause() {
        const problem = await order("pause");
        if (problem !== undefined && getState() !== "paused" && getState() !== "down") {
          throw new Error(problem);
        }
      },
      resume: async () => void await order("resume"),
      cut: async () => {
        this.#cut.add(id);
        await order("cut");
      },
      heal: async () => {
        this.#cut.delete(id);
        await order("heal");
      },
      async slowDisk(delayMs = fsyncDelayMs.default) {
        if (!Number.isInteger(delayMs) || delayMs < 1 || delayMs > fsyncDelayMs.max) {
          throw new RangeError(
            `slowDisk() takes a whole number of ms from 1 to ${fsyncDelayMs.max}, not ${delayMs}`,
          );
        }
        if (await order("slow", delayMs) === undefined) return;
        throw new Error(
          getState() === "down"
            ? `server ${id} is down: start() it first`
            : 'writes do not wait for the disk: use startEnsemble({ config: { forceSync: "yes" } })',
        );
      },
      fastDisk: async () => void await order("fast"),
      log: () => readFileSync(launcher.servers.get(id)!.log, "utf8"),
    };
  }

  async leader(): Promise<EnsembleServer> {
    for (;; await sleep(leaderPollMs)) {
      const { servers } = await this.#launcher.ask<{ servers: SeenServer[] }>({ command: "status" });
      const id = findLeaderId(servers.filter(({ id }) => !this.#cut.has(id)));
      if (id !== undefined) return this.servers[id - 1];
    }
  }

  async expire(zk: ZooKeeper): Promise<void> {
    await zk.connected();
    const session = { id: zk.sessionId, password: zk.sessionPassword };
    let stopListening = () => {};
    const told = new Promise<void>((done) => {
      stopListening = zk.onState(() => isOver(zk) && done());
    });
    while (!isOver(zk)) {
      // A second client continues the session and closes it. The first one may take it back in between, so
      // this may need repeats.
      const second = await connect(this.connectionString, { session }).catch(() => null);
      await second?.close();
      await Promise.race([told, sleep(retryMs)]);
    }
    stopListening();
  }

  async stop(): Promise<void> {
    await this.#launcher.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

function isOver({ state }: ZooKeeper): boolean {
  return state === "expired" || state === "closed" || state === "authFailed";
}
