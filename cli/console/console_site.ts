/** What all pages with the same credentials share: one session and one monitor of the servers' states. */
import type { ClientOptions } from "../../mod.ts";
import {
  type ConnectionTarget,
  formatServer,
  type ServerAddress,
} from "../../src/client/connection_string.ts";
import { nodeDialer } from "../../src/io/network/node_network.ts";
import type { sendFourLetterWord } from "../lib/connect/four_letter_word.ts";
import { formatVersion } from "../lib/kit/version.ts";
import { ClientProbe } from "./client_probe.ts";
import { ConsoleService } from "./console_service.ts";
import { ConsoleSession } from "./console_session.ts";
import type { EnsembleView } from "./ensemble_messages.ts";
import { EnsembleWatch } from "./ensemble_watch.ts";
import { Stage } from "./happenings.ts";
import { resolveMembers } from "./members.ts";
import type { ConnectionView } from "./messages.ts";
import { PageStreams } from "./page_streams.ts";
import type { ServerFiles } from "./znode_history.ts";

/**
 * The session is closed, and polling stops, this long after the last page has closed. A reload takes less
 * time.
 */
const idleMs = 10_000;
/** How often the list of members is read. */
const membersMs = 15_000;

export interface SiteOptions {
  /** A valid connection string. */
  readonly hosts: string;
  readonly target: ConnectionTarget;
  readonly servers: readonly ServerAddress[];
  readonly client: ClientOptions;
  /** Why no connection can succeed. The page shows it in place of the client's guess. */
  readonly connectProblem?: string;
  /** The command that the user has started. Advice may name only flags of that command. */
  readonly command: "console" | "server" | "ensemble";
  readonly mayWrite: boolean;
  /** The ZooKeeper user who logged in; null if the console asks for no login. */
  readonly user: string | null;
  /** Directory of the local ensemble; null if there is none. */
  readonly ensembleDir: string | null;
  readonly ask: typeof sendFourLetterWord;
  /** Finds the data directories of a server on this machine; null if the console has no way to find any. */
  readonly findFiles: (() => Promise<ServerFiles | null>) | null;
}

export class ConsoleSite {
  readonly #session: ConsoleSession;
  readonly #ensemble: EnsembleWatch;
  readonly #probe: ClientProbe;
  readonly #streams: PageStreams;
  readonly #service: ConsoleService;
  readonly #options: SiteOptions;
  /**
   * The probe's own session: in the other one a request waits for the replies before it, such as those of a
   * search.
   */
  readonly #probeSession: ConsoleSession;
  #sentMs = 0;
  /** True from the loss of the connection until the session reconnects. */
  #wasLost = false;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  #membersTimer: ReturnType<typeof setInterval> | undefined;

  constructor(options: SiteOptions) {
    this.#options = options;
    const { hosts, target, servers, client, ensembleDir, ask, mayWrite, user, findFiles } = options;
    const onEnsemble = () => this.#streams.send("ensemble", () => this.#collectUpdate());
    this.#session = new ConsoleSession(hosts, client, {
      onState: (view, before) => this.#onState(view, before),
      onTree: () => this.#streams.send("tree", () => ({})),
      onZnode: (path) => this.#streams.send("znode", () => ({ path }), `znode ${path}`),
    }, options.connectProblem);
    this.#ensemble = new EnsembleWatch(servers, ensembleDir, ask, onEnsemble);
    this.#probeSession = new ConsoleSession(hosts, client, { onState: () => {}, onTree: () => {} });
    this.#probe = new ClientProbe(() => this.#probeSession.getOrOpen().client.sync("/"), onEnsemble);
    this.#streams = new PageStreams((count) => {
      if (count > 0) this.#start();
      this.#scheduleIdleClose();
    });
    this.#service = new ConsoleService({
      ...options,
      hello: {
        servers: servers.map(formatServer).join(","),
        chroot: target.chroot,
        mayWrite,
        isLocal: ensembleDir !== null,
        user,
        hasHistory: findFiles !== null,
        version: formatVersion(),
      },
      session: this.#session,
      ensemble: this.#ensemble,
      ensembleView: () => ({ ...this.#ensemble.view(0), probes: this.#probe.view(0) }),
      streams: this.#streams,
    });
  }

  /** True while a page is open. */
  get isOpen(): boolean {
    return this.#streams.count > 0;
  }

  /** Opens the session while the browser loads the page. */
  openSessionEarly(): void {
    this.#session.getOrOpen();
    this.#scheduleIdleClose();
  }

  async answer(request: Request): Promise<Response> {
    const response = await this.#service.answer(request);
    this.#scheduleIdleClose();
    return response;
  }

  async close(): Promise<void> {
    this.#stopPolling();
    this.#streams.close();
    await this.#closeSessions();
  }

  #start(): void {
    this.#ensemble.start();
    this.#probe.start();
    this.#membersTimer ??= setInterval(() => void this.#findMembers(), membersMs);
  }

  #stopPolling(): void {
    clearTimeout(this.#idleTimer);
    clearInterval(this.#membersTimer);
    this.#membersTimer = undefined;
    this.#ensemble.stop();
    this.#probe.stop();
  }

  /** Closes the session after {@link idleMs} unless a page is open. */
  #scheduleIdleClose(): void {
    clearTimeout(this.#idleTimer);
    if (this.#streams.count > 0) return;
    this.#idleTimer = setTimeout(() => {
      this.#stopPolling();
      void this.#closeSessions();
    }, idleMs);
  }

  async #closeSessions(): Promise<void> {
    this.#wasLost = false;
    await Promise.all([this.#session.close(), this.#probeSession.close()]);
  }

  #collectUpdate(): EnsembleView {
    const sinceMs = this.#sentMs;
    this.#sentMs = Date.now();
    return { ...this.#ensemble.view(sinceMs), probes: this.#probe.view(sinceMs) };
  }

  #onState(view: ConnectionView, before: ConnectionView): void {
    this.#streams.send("session", () => view);
    if (view.state === before.state) return;
    if (view.state === "disconnected") this.#ensemble.pollFaster();
    if (view.state === "connected") void this.#findMembers();
    // The first connection is not reported as an event.
    if (view.state === "connecting" || view.state === "connected" && !this.#wasLost) return;
    this.#wasLost = view.state !== "connected";
    this.#ensemble.addEvent(
      "This console",
      describeConnection(view),
      this.#wasLost ? Stage.consoleLost : Stage.consoleBack,
    );
  }

  async #findMembers(): Promise<void> {
    const { client } = this.#session.getOrOpen();
    if (client.state !== "connected") return;
    try {
      const { text } = await client.getConfig();
      this.#ensemble.setMembers(await resolveMembers(text, this.#options.servers, nodeDialer.resolve));
    } catch {
      // The list is not readable, or the server is older than 3.5 and has none. The page then shows the
      // servers that the user named.
    }
  }
}

/** Describes the state of the console's session. This shows how an election affects clients. */
function describeConnection({ state, server }: ConnectionView): string {
  switch (state) {
    case "connected":
      return `has reconnected to ${server}`;
    case "disconnected":
      return `has lost ${server ?? "its server"} and is trying the other servers`;
  }
  return `has a session that is ${state}`;
}
