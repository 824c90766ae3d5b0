import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { escapeValue } from "../src/quorum/properties.ts";
import { fourLetterWord } from "./four_letter_word.ts";
import type { ServerPorts } from "./proxy_network.ts";
import { ServerProcess } from "./server_process.ts";

/** Keys of zoo.cfg. A key whose value is undefined is left out. */
export type Cfg = Readonly<Record<string, string | undefined>>;

/** What `srvr` calls a server that serves. */
export type Mode = "leader" | "follower" | "observer" | "standalone" | "read-only";

/** What an ensemble gives each of its servers. */
export interface ServerPlace {
  readonly id: number;
  /** Directory for its zoo.cfg, data and log. */
  readonly home: string;
  readonly ports: ServerPorts;
  /** `host:port` of its proxy for clients, if the ensemble has proxies. */
  readonly proxy: string | undefined;
  readonly cfg: Cfg;
}

/** One server of a `LocalEnsemble`, running or not: its process, files and ports. */
export class LocalServer extends ServerProcess {
  readonly id: number;
  readonly host = "127.0.0.1";
  ports: ServerPorts;
  readonly home: string;
  readonly zooCfg: string;
  readonly dataDir: string;
  readonly logFile: string;
  /** What its zoo.cfg was last written with. */
  protected cfg: Cfg = {};
  readonly #proxy: string | undefined;
  /** Where the log of this run begins, in bytes. */
  #logStart = 0;

  /** Writes its files, and starts nothing. @param command Called at each start. */
  constructor(
    { id, home, ports, proxy, cfg }: ServerPlace,
    command: (zooCfg: string) => readonly string[],
    onEnd?: (how: string, isAsked: boolean) => void,
  ) {
    const log = join(home, "server.log");
    super({ command: () => command(this.zooCfg), cwd: home, log, onEnd });
    this.id = id;
    this.ports = ports;
    this.home = home;
    this.zooCfg = join(home, "zoo.cfg");
    this.dataDir = join(home, "data");
    this.logFile = log;
    this.#proxy = proxy;
    this.wipe();
    writeFileSync(log, "");
    this.configure({ ...cfg, dataDir: this.dataDir });
  }

  /** Its name in messages. */
  get label(): string {
    return String(this.id);
  }

  /** Its own client port, which answers even if the server is cut off. */
  get port(): number {
    return this.ports.client;
  }

  /** `host:port` for clients. */
  get address(): string {
    return this.#proxy ?? `${this.host}:${this.port}`;
  }

  /** Changes keys of its zoo.cfg, for its next start. */
  configure(cfg: Cfg): void {
    this.cfg = { ...this.cfg, ...cfg };
    const lines = Object.entries(this.cfg)
      .map(([key, value]) => value === undefined ? "" : `${key}=${escapeValue(value)}\n`);
    writeFileSync(this.zooCfg, lines.join(""));
  }

  /** Gives a server that is down an empty data directory. */
  wipe(): void {
    if (this.isRunning) throw new Error(`Server ${this.label} still runs`);
    rmSync(this.dataDir, { recursive: true, force: true });
    mkdirSync(this.dataDir, { recursive: true });
    writeFileSync(join(this.dataDir, "myid"), `${this.id}\n`);
  }

  override start(): void {
    if (!this.isRunning) this.#logStart = statSync(this.logFile).size;
    super.start();
  }

  /** @returns Its log since its last start. */
  log(): string {
    return readFileSync(this.logFile).toString("utf8", this.#logStart);
  }

  /** @returns Its answer to a four-letter word; "" if there is none. */
  async word(word: string, timeoutMs = 2_000): Promise<string> {
    if (!this.isRunning || this.isPaused) return "";
    return await fourLetterWord(this, word, timeoutMs).catch(() => "");
  }

  /** @returns Undefined while it does not serve. */
  async mode(): Promise<Mode | undefined> {
    // Apache's server never answers a question that comes while it starts, so the wait is short.
    return /^Mode: (\S+)$/m.exec(await this.word("srvr", 500))?.[1] as Mode | undefined;
  }
}
