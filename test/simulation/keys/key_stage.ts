/** What the scenes for keys share: simulated servers whose whole configuration is their zoo.cfg. */
import type { LogFields } from "../../../src/base/log.ts";
import { ignoringEvents } from "../../../src/base/network.ts";
import type { TraceEvent } from "../../../src/base/trace.ts";
import { loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import type { Lines } from "../../kit/config/key_effect.ts";
import { formatZooCfg } from "../../kit/processes/server.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { Stage, type StageOptions } from "../scenarios/stage.ts";
import { memberLines, ports } from "../sim_config.ts";

const file = "/etc/zoo.cfg";
const usualLines = { dataDir: "/data", tickTime: "100", initLimit: "10", syncLimit: "4", preAllocSize: "0" };

/** For a key that changes a rule which the simulator's checkers take as fixed. */
export const withoutCheckers = { hasOneHistory: false } as const;

export interface KeyStageOptions extends StageOptions {
  /** Files that the lines name, by path. */
  readonly files?: Record<string, string>;
  /** Lines that only one server has, by its id. */
  readonly ownLines?: Readonly<Record<number, Lines>>;
}

export class KeyStage extends Stage {
  readonly traces: (TraceEvent & { readonly id: number; readonly atMs: number })[] = [];
  readonly logs: { id: number; atMs: number; message: string; fields: LogFields }[] = [];

  constructor(lines: Lines, { files, ownLines, ...options }: KeyStageOptions = {}) {
    super({ hasHandshakes: false, ...options });
    const { ensemble } = this;
    const members = ensemble.servers.length > 1 && !("dynamicConfigFile" in lines)
      ? memberLines(ensemble.parameters)
      : [`clientPort=${ports.client}`];
    for (const { id, disk } of ensemble.servers) {
      const cfg = formatZooCfg({ ...usualLines, ...lines, ...ownLines?.[id] }) + members.join("\n");
      for (const [path, text] of Object.entries({ ...files, [file]: cfg })) disk.put(path, Buffer.from(text));
    }
    // The simulator's own configuration overrides some keys, so it is replaced.
    ensemble.tune = (serverId) => {
      const { disk } = this.server(serverId);
      const readFile = (path: string) => disk.exists(path) ? disk.bytesOf(path) : undefined;
      return loadServerConfig({ file, overrides: [], serverId, readFile }).config;
    };
    ensemble.listeners.push({
      onTrace: ({ id }, event) => this.traces.push({ ...event, id, atMs: ensemble.nowMs }),
      onLog: ({ id }, _level, message, fields) =>
        this.logs.push({ id, atMs: ensemble.nowMs, message, fields }),
    });
  }

  /** @returns The virtual time until a condition holds, rounded to 100 ms. */
  measure(what: string, isSo: () => boolean, withinMs?: number): number {
    const beganMs = this.ensemble.nowMs;
    this.until(what, isSo, withinMs);
    return roundMs(this.ensemble.nowMs - beganMs);
  }

  /** Creates znodes, one after another. */
  write(count: number, bytes = 0): this {
    const client = this.client(this.leader);
    const data = "x".repeat(bytes);
    for (let left = count; left > 0; left--) {
      client.ask({ kind: "create", path: "/n", data, ephemeral: false, sequential: true });
    }
    client.ask({ kind: "closeSession", path: "" });
    return this;
  }

  /** @returns How long a server keeps a connection that sends nothing. */
  measureSilentConnection({ host }: SimServer, port: number): number {
    const stranger = this.ensemble.addForeignMachine();
    let isClosed = false;
    void this.ensemble.network.for(stranger.process, stranger.host)
      .dial(host.address, port, 1000, () => ({ ...ignoringEvents, onClose: () => isClosed = true }));
    return this.measure("the end of the connection", () => isClosed);
  }
}

/** @returns A standalone server that serves. */
export function startStandalone(lines: Lines, options: KeyStageOptions = {}): KeyStage {
  return new KeyStage(lines, { voters: 1, ...options }).start();
}

/** Rounds to 100 ms, which hides the latencies of network and disk. */
export function roundMs(ms: number): number {
  return Math.round(ms / 100) * 100;
}
