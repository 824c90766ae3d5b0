import { assert, AssertionError } from "../../../src/base/assert.ts";
import { type DiskCall, MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { DiskError, type DiskErrorCode } from "../../../src/base/disk.ts";
import type { LogFields, Logger, LogLevel } from "../../../src/base/log.ts";
import { ListenError } from "../../../src/base/network.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { OwnerRules } from "../../../src/protocol/create_mode.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { epochOf } from "../../../src/protocol/zxid.ts";
import { type RunningServer, type ServerEnvironment, startServer } from "../../../src/server/server.ts";
import { makeWorkerSupport } from "../../../src/workers/worker_hub.ts";
import { CorruptLogError, DataDirectoryError, RecoveryError } from "../../../src/storage/errors.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { ZnodeStore } from "../../../src/tree/znode_store.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { Scheduler } from "./scheduler.ts";
import { type DiskTimes, SimDisk } from "./sim_disk.ts";
import type { SimHost, SimNetwork } from "./sim_network.ts";
import { type HandshakeFault, withHandshakes } from "./sim_handshakes.ts";
import { type MachineTime, ProcessEnded, SimProcess } from "./sim_process.ts";
import { doorPort, SimWorker } from "./sim_worker.ts";

/** What a {@link SimServer} tells the simulation. */
export interface SimServerEvents {
  onTrace(server: SimServer, event: TraceEvent): void;
  onLog(server: SimServer, level: LogLevel, message: string, fields: LogFields): void;
  /** A process started. */
  onStarted(server: SimServer): void;
  /** The process ended. `refused` says why it would not start or go on. */
  onEnded(server: SimServer, how: "killed" | "power cut" | "stopped", refused: Error | null): void;
  /** The server or one of its workers broke an invariant, or threw an error that it did not catch. */
  onBug(server: SimServer, error: unknown): void;
  onWorkerTrace(server: SimServer, worker: SimWorker, event: TraceEvent): void;
  onWorkerEnded(server: SimServer, worker: SimWorker): void;
}

/** What a {@link SimServer} is made of. */
export interface SimServerParts {
  readonly id: number;
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly chance: Chance;
  readonly time: MachineTime;
  readonly diskTimes: DiskTimes;
  readonly turnMsMax: number;
  /** Processes beside the main one. */
  readonly workers: number;
  /** Connections between servers begin with a handshake. */
  readonly hasHandshakes: boolean;
  readonly changeBudget?: ServerEnvironment["changeBudget"];
  /** Reads the configuration, at each start. */
  config(disk: MemoryDisk): ServerConfig;
  readonly events: SimServerEvents;
}

/** Mean time until a worker that has ended is started again, ms. */
const workerRestartMs = 150;
/** Longest time, in ms, for which workers outlive their main process, or take to stop. */
const workerLeaveMsMax = 5;

/** @returns The name and numeric address of a server's machine. */
export function machineOf(id: number): { name: string; address: string } {
  return { name: `node${id}`, address: `10.0.0.${id}` };
}

/**
 * A machine with a Zoon server: the same objects as in the executable, with a simulated clock, disk and
 * network. The disk outlives the processes.
 */
export class SimServer {
  readonly id: number;
  readonly host: SimHost;
  readonly disk: MemoryDisk;
  readonly time: MachineTime;
  readonly diskTimes: DiskTimes;
  readonly workers: readonly SimWorker[];
  /** Its election state, by the trace. */
  state: "LOOKING" | "FOLLOWING" | "LEADING" | "OBSERVING" | "OFF" = "OFF";
  /** True if it serves clients, by the trace. */
  isServing = false;
  /** True if it serves reads without a leader, by the trace. */
  isReadOnly = false;
  currentEpoch = 0;
  /** The current epoch on its disk. It is behind while a snapshot of the leader is only in memory. */
  storedEpoch = 0;
  zxid = 0;
  process: SimProcess | null = null;
  running: RunningServer | null = null;
  /** Its present tree. */
  tree: DataTree | null = null;
  /** Why it cannot start any more; null if it can. */
  refusal: Error | null = null;
  /** While this is true, {@link start} does nothing. */
  isKeptOff = false;
  /** Number of disk calls until a power cut in the middle of one; negative for never. */
  callsUntilPowerCut = -1;
  /** Called before each disk call that can fail; returns an error to make it fail. */
  diskFault: ((call: DiskCall) => DiskErrorCode | null) | null = null;
  /** How it fails servers that connect to it, if they begin with a handshake. */
  handshakeFault: HandshakeFault | null = null;
  /** A disk call of it failed since it started. */
  sawDiskFault = false;
  readonly #parts: SimServerParts;
  #starts = 0;

  constructor(parts: SimServerParts) {
    this.#parts = parts;
    this.id = parts.id;
    this.time = parts.time;
    this.diskTimes = parts.diskTimes;
    const { name, address } = machineOf(parts.id);
    this.host = parts.network.addHost(name, address);
    this.disk = new MemoryDisk(parts.chance.uint32());
    this.disk.fault = (call) => {
      const code = this.diskFault?.(call) ?? null;
      if (code !== null) this.sawDiskFault = true;
      return code;
    };
    this.workers = Array.from({ length: parts.workers }, (_, index) => this.#makeWorker(index + 1));
  }

  get store(): ZnodeStore | null {
    return this.tree?.store ?? null;
  }

  get isOn(): boolean {
    return this.process !== null;
  }

  /** Switches the machine on if it is off, and starts the server. */
  start(): void {
    if (this.process !== null || this.isKeptOff) return;
    const { network, events } = this.#parts;
    network.powerOn(this.host);
    // Workers of the earlier main process would keep the port.
    for (const worker of this.workers) worker.endForGood();
    this.#starts++;
    const process = this.#makeProcess((error) => {
      if (this.process !== process) return;
      events.onBug(this, error);
      this.#end("stopped", null);
    });
    this.process = process;
    this.state = "LOOKING";
    events.onStarted(this);
    process.take("io", () => this.#boot(process));
  }

  /** As kill -9: the machine keeps all writes, fsynced or not. */
  kill(): void {
    if (this.process !== null) this.#end("killed", null);
  }

  /** Cuts the power. Any part of the writes without an fsync may be lost. */
  cutPower(loss: "order" | "sectors" | "everything"): void {
    const { network, chance } = this.#parts;
    const process = this.process;
    this.process?.end();
    for (const worker of this.workers) worker.endForGood();
    network.powerOff(this.host);
    if (loss === "everything") this.disk.loseUnsynced();
    else this.disk.crash(chance, loss);
    if (process !== null) this.#forget("power cut", null);
  }

  /** Stops the server in order, and ends the process afterwards. */
  stop(): void {
    const { process, running } = this;
    if (process === null || running === null) return this.kill();
    const stop = () =>
      process.take("io", () => {
        running.stop().then(() => {
          if (this.process !== process) return;
          assert(this.#portsOf(process).length === 0, "a server that has stopped has closed its ports");
          this.#end("stopped", null);
        }).catch((error) => this.#refuse(process, error));
      });
    if (this.workers.length === 0) return stop();
    for (const worker of this.workers) worker.stop();
    this.#dismissSoon(stop);
  }

  #portsOf(process: SimProcess): number[] {
    return [...this.host.listeners].flatMap(([port, all]) =>
      all.some((one) => one.process === process) ? [port] : []
    );
  }

  #dismissSoon(andThen: () => void = () => {}): void {
    const { scheduler, chance } = this.#parts;
    const starts = this.#starts;
    scheduler.after(chance.between(0, workerLeaveMsMax), () => {
      // A later start has handled this.
      if (starts !== this.#starts) return;
      for (const worker of this.workers) worker.endForGood();
      andThen();
    });
  }

  #boot(process: SimProcess): void {
    const { scheduler, network, chance, diskTimes } = this.#parts;
    let config: ServerConfig;
    try {
      config = this.#parts.config(this.disk);
    } catch (error) {
      return this.#refuse(process, error);
    }
    const sockets = network.for(process, this.host);
    const world = {
      ...this.#makeEnvironment(process, (made) => {
        if (this.process === process) this.tree = made;
      }),
      disk: new SimDisk({
        disk: this.disk,
        process,
        scheduler,
        chance: chance.fork(),
        times: diskTimes,
        // Workers have stopped before their main process does.
        isListening: () => this.#portsOf(process).some((port) => port !== doorPort),
        beforeCall: () => {
          if (this.callsUntilPowerCut >= 0 && this.callsUntilPowerCut-- === 0) this.cutPower("order");
        },
      }),
      network: sockets,
      peerNetwork: this.#parts.hasHandshakes
        ? () => withHandshakes(sockets, process, () => this.handshakeFault)
        : undefined,
      trace: (event: TraceEvent) => this.#onTrace(process, event),
      workers: this.workers.length === 0 ? undefined : makeWorkerSupport({
        listen: (accept) => sockets.listen("", doorPort, accept),
        onSilent: (index) => this.workers[index - 1].kill(),
      }),
    };
    startServer(config, { ...world, memoryBytes: config.memoryBytesMax }).then((running) => {
      if (this.process !== process) return;
      this.running = process.program = running;
      for (const worker of this.workers) worker.keepRunning(config);
      running.failed.then((error) => {
        if (this.process === process) this.#end("stopped", error);
      });
    }, (error) => this.#refuse(process, error));
  }

  #makeProcess(onBug: (error: unknown) => void): SimProcess {
    const { scheduler, chance, turnMsMax } = this.#parts;
    return new SimProcess({ scheduler, chance: chance.fork(), time: this.time, turnMsMax, onBug });
  }

  /** What the machine gives to every process of the server. */
  #makeEnvironment(process: SimProcess, onTree: (tree: DataTree) => void) {
    const { chance } = this.#parts;
    const identity = `${this.id} ${this.#starts}`;
    return {
      clock: process,
      hasher: systemHasher,
      random: chance.fork(),
      logger: this.#logger(process),
      process: {
        version: "simulated",
        environment: () => [],
        openFiles: () => this.disk.openFiles,
        openFilesMax: () => 1024,
        cpuSeconds: () => process.cpuMs / 1000,
        residentBytes: () => 0,
      },
      lockHolder: {
        identity,
        isRunning: (other: string) => other === identity,
        identifyDirectory: () => "here",
      },
      absolutePath: (path: string) => path,
      makeStore: (ownerRules: OwnerRules) => new ZnodeStore({ ownerRules, random: chance.fork() }),
      onTree,
      halt: (error: Error) => {
        process.onThrown(error);
        throw new ProcessEnded("the process has halted");
      },
      packerFor: () => null,
      changeBudget: this.#parts.changeBudget,
    };
  }

  #makeWorker(index: number): SimWorker {
    const { network, scheduler, chance, events } = this.#parts;
    return new SimWorker({
      index,
      serverId: this.id,
      host: this.host,
      network,
      scheduler,
      makeProcess: (onBug) => this.#makeProcess(onBug),
      makeWorld: (process, onStore) => this.#makeEnvironment(process, ({ store }) => onStore(store)),
      restartMs: () => chance.exponential(workerRestartMs),
      onTrace: (worker, event) => events.onWorkerTrace(this, worker, event),
      onEnded: (worker) => events.onWorkerEnded(this, worker),
      onBug: (_worker, error) => events.onBug(this, error),
    });
  }

  #refuse(process: SimProcess, error: unknown): void {
    if (this.process !== process) return;
    if (isExpectedFailure(error)) return this.#end("stopped", error);
    process.onThrown(error);
  }

  #end(how: "killed" | "stopped", refused: Error | null): void {
    const { network, chance } = this.#parts;
    const process = this.process!;
    process.end();
    network.onKilled(this.host, process);
    this.disk.kill(chance);
    if (this.workers.length > 0) this.#dismissSoon();
    this.#forget(how, refused);
  }

  #forget(how: "killed" | "power cut" | "stopped", refused: Error | null): void {
    this.process = null;
    this.running = null;
    this.state = "OFF";
    this.isServing = false;
    this.isReadOnly = false;
    this.sawDiskFault = false;
    this.callsUntilPowerCut = -1;
    this.#parts.events.onEnded(this, how, refused);
  }

  #onTrace(process: SimProcess, event: TraceEvent): void {
    if (this.process !== process) return;
    switch (event.kind) {
      case "state":
        this.state = event.state;
        this.isReadOnly = false;
        if (event.state === "LOOKING") this.isServing = false;
        break;
      case "established":
      case "upToDate":
        this.isServing = true;
        break;
      case "readOnly":
        this.isReadOnly = true;
        break;
      case "currentEpoch":
        this.currentEpoch = this.storedEpoch = event.epoch;
        break;
      case "apply":
      case "load":
        this.zxid = event.zxid;
        if (event.kind === "load") this.currentEpoch = Math.max(this.currentEpoch, epochOf(event.zxid));
        break;
    }
    this.#parts.events.onTrace(this, event);
    // A scenario may have ended the process at this very event.
    process.checkAlive();
  }

  #logger(process: SimProcess): Logger {
    const log = (level: LogLevel) => (message: string, fields: LogFields = {}) => {
      if (process.isAlive) this.#parts.events.onLog(this, level, message, fields);
    };
    return { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") };
  }
}

/** True for errors of the configuration or the disk, which are no bugs. */
function isExpectedFailure(error: unknown): error is Error {
  return !(error instanceof AssertionError) && (
    error instanceof DiskError || error instanceof ListenError || error instanceof RecoveryError ||
    error instanceof CorruptLogError || error instanceof DataDirectoryError || error instanceof ConfigError
  );
}
