import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { extname } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { ZooKeeper } from "../client/zookeeper.ts";
import { connect } from "../library/client.ts";
import { actAsBun } from "../io/process/bun_runtime.ts";
import { SystemClock } from "../io/system_clock.ts";
import { findZoonExecutables, resolveZoonCommand } from "../io/process/zoon_program.ts";
import { fsyncDelayMs } from "./fsync_delay.ts";
import type {
  KeptServerPlace,
  SupervisorAnswer,
  SupervisorOptions,
  SupervisorOrder,
} from "./supervisor_protocol.ts";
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
  const supervisor = new SupervisorProcess(command.slice(0, -1));
  try {
    const text = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)]));
    const started = await supervisor.ask({ command, servers, config: text });
    return new RunningEnsemble(supervisor, started.servers ?? []);
  } catch (error) {
    await supervisor.end();
    throw error;
  }
}

class RunningEnsemble implements Ensemble {
  readonly connectionString: string;
  readonly servers: readonly EnsembleServer[];
  readonly #supervisor: SupervisorProcess;

  constructor(supervisor: SupervisorProcess, places: readonly KeptServerPlace[]) {
    this.#supervisor = supervisor;
    this.connectionString = places.map(({ address }) => address).join(",");
    this.servers = places.map(({ id, address, log }): EnsembleServer => {
      const order = (action: SupervisorOrder["action"], delayMs = 0) => async () => {
        await supervisor.ask({ action, server: id, delayMs });
        // Connections that broke are reported in this turn of the event loop. So clients know it before the
        // test goes on.
        await new Promise<void>((done) => clock.endOfTurn(done));
      };
      return {
        id,
        address,
        kill: order("kill"),
        start: order("start"),
        pause: order("pause"),
        resume: order("resume"),
        cut: order("cut"),
        heal: order("heal"),
        async slowDisk(delayMs = fsyncDelayMs.default) {
          if (!Number.isInteger(delayMs) || delayMs < 1 || delayMs > fsyncDelayMs.max) {
            throw new RangeError(
              `slowDisk() takes a whole number of ms from 1 to ${fsyncDelayMs.max}, not ${delayMs}`,
            );
          }
          await order("delayFsyncs", delayMs)();
        },
        fastDisk: order("delayFsyncs"),
        log: () => readFileSync(log, "utf8"),
      };
    });
  }

  async leader(): Promise<EnsembleServer> {
    for (;;) {
      const { leader } = await this.#supervisor.ask({ action: "leader", server: 0 });
      const server = this.servers.find(({ id }) => id === leader);
      if (server !== undefined) return server;
      await sleep(leaderPollMs);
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
    await this.#supervisor.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

function isOver({ state }: ZooKeeper): boolean {
  return state === "expired" || state === "closed" || state === "authFailed";
}

/** The test's handle on the process that runs `supervisor.ts`. */
class SupervisorProcess {
  readonly #child: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #waiting = new Map<number, { done(answer: SupervisorAnswer): void; fail(error: Error): void }>();
  #count = 0;

  constructor([bun, ...flags]: readonly string[]) {
    const file = fileURLToPath(
      new URL(`./supervisor${extname(fileURLToPath(import.meta.url))}`, import.meta.url),
    );
    // Detach the supervisor, so that Ctrl-C reaches only the test. It exits when its stdin is closed.
    const child = spawn(bun, [...flags, file], {
      stdio: ["pipe", "pipe", "inherit"],
      detached: true,
      env: { ...process.env, ...actAsBun },
    });
    this.#child = child;
    this.#ended = new Promise((done) => {
      const end = (reason: string) => {
        for (const { fail } of this.#waiting.values()) fail(new Error(`the ensemble has ended: ${reason}`));
        this.#waiting.clear();
        done();
      };
      child.once("error", (error) => end(error.message));
      child.once("exit", (code, signal) => end(signal ?? `exit code ${code}`));
    });
    child.stdin!.on("error", () => {});
    this.#keepProcessAlive(false);
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const { number, ...answer } = JSON.parse(line);
      const asked = this.#waiting.get(number);
      this.#waiting.delete(number);
      this.#keepProcessAlive(this.#waiting.size > 0);
      if (answer.problem === undefined) asked?.done(answer);
      else asked?.fail(new Error(answer.problem));
    });
  }

  ask(message: SupervisorOptions | SupervisorOrder): Promise<SupervisorAnswer> {
    return new Promise((done, fail) => {
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) {
        return fail(new Error("the ensemble has ended"));
      }
      this.#waiting.set(this.#count++, { done, fail });
      this.#keepProcessAlive(true);
      this.#child.stdin!.write(`${JSON.stringify(message)}\n`);
    });
  }

  /** Resolves when the servers have ended and their files are deleted. */
  async end(): Promise<void> {
    this.#keepProcessAlive(true);
    this.#child.stdin!.end();
    await this.#ended;
  }

  /**
   * Sets whether the supervisor keeps the test process alive, which is needed only while a reply is pending.
   */
  #keepProcessAlive(isHeld: boolean): void {
    const word = isHeld ? "ref" : "unref";
    this.#child[word]();
    // The pipes are sockets, although their declared types do not say so.
    for (const pipe of [this.#child.stdin, this.#child.stdout]) (pipe as Socket | null)?.[word]?.();
  }
}
