import { sendFourLetterWord } from "../lib/connect/four_letter_word.ts";
import { Poller, setRealTimer, type SetTimer } from "../lib/kit/poller.ts";
import { parseSrvrAnswer, type ServerFinding } from "../lib/status/server_report.ts";
import type { ServerEnd, ServerProcess } from "./server_process.ts";
import { isServing, type LocalServerState } from "../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";
import { readRssBytes } from "./process_table.ts";

/** A server that does not answer within this many ms is reported as silent. */
const answerTimeoutMs = 2_000;
/** Poll intervals in ms: a short one while states are changing, and a long one otherwise. */
const busyMs = 50;
const quietMs = 1_000;
/**
 * Servers are polled at the short interval for at most this long after a change, in ms. Elections are over by
 * then.
 */
const watchfulMs = 10_000;

/** Clock, network and processes for the monitor. Tests replace them. */
export interface MonitorHost {
  /** Monotonic time in ms. */
  now(): number;
  ask(server: ServerProcess): Promise<ServerFinding>;
  rssBytes(pid: number): number | null;
  readonly setTimer: SetTimer;
}

/** The real clock, network and processes. */
const systemMonitorHost: MonitorHost = {
  now: () => performance.now(),
  // Without TLS, whatever the environment says: the servers always accept that.
  ask: async (server) => parseSrvrAnswer(await sendFourLetterWord(server, "srvr", answerTimeoutMs, null)),
  rssBytes: readRssBytes,
  setTimer: setRealTimer,
};

interface Watched {
  readonly child: ServerProcess;
  view: LocalServerView;
  readonly poller: Poller;
  /** True if the server did not answer the last poll. */
  missedPoll: boolean;
}

/**
 * Keeps the state of all servers up to date: polls those that run, and is told when a process starts or ends.
 */
export class Monitor {
  readonly #servers: readonly Watched[];
  readonly #host: MonitorHost;
  readonly #onChange: (server: LocalServerView, before: LocalServerView) => void;
  readonly #pollsOnRequest: boolean;
  #changedAt: number;
  #ended = false;

  /**
   * @param onChange Called when the state or a figure of a server has changed.
   * @param pollsOnRequest If true, only {@linkcode refresh} polls.
   */
  constructor(
    servers: readonly ServerProcess[],
    onChange: (server: LocalServerView, before: LocalServerView) => void,
    host: MonitorHost = systemMonitorHost,
    pollsOnRequest = false,
  ) {
    this.#pollsOnRequest = pollsOnRequest;
    this.#host = host;
    this.#onChange = onChange;
    this.#changedAt = host.now();
    const getPauseMs = () => this.#canPollSlowly() ? quietMs : busyMs;
    this.#servers = servers.map((child) => ({
      child,
      view: createInitialView(child),
      poller: new Poller(() => this.#ask(this.#find(child.id)), getPauseMs, host.setTimer.bind(host)),
      missedPoll: false,
    }));
  }

  /** The views of all servers, ordered by id. */
  get views(): readonly LocalServerView[] {
    return this.#servers.map(({ view }) => view);
  }

  viewOf(id: number): LocalServerView {
    return this.#find(id).view;
  }

  /** Checks a server at once, because its process was started, paused or resumed. */
  checkNow(id: number): void {
    const server = this.#find(id);
    const { pid, isPaused, isCut, fsyncDelayMs } = server.child;
    const { state } = server.view;
    if (isCut !== server.view.isCut || fsyncDelayMs !== server.view.fsyncDelayMs) {
      this.#updateView(server, { isCut, fsyncDelayMs });
    }
    if (pid === undefined) {
      this.#updateView(server, { state: "down", pid: null, rssBytes: null, connections: null });
    } else if (isPaused) this.#updateView(server, { state: "paused", pid });
    else if (state === "down") {
      this.#updateView(server, { state: "starting", reason: null, cause: null, pid, zxid: null });
    }
    // For a resumed server, poll immediately to learn its state.
    this.#changedAt = this.#host.now();
    if (!this.#pollsOnRequest) void this.#poll(server);
  }

  /** The process of a server has ended. */
  onProcessEnd(id: number, end: ServerEnd): void {
    this.#updateView(this.#find(id), {
      state: "down",
      ...end,
      pid: null,
      rssBytes: null,
      connections: null,
      isCut: false,
      fsyncDelayMs: 0,
    });
    // The other servers may begin an election.
    this.#changedAt = this.#host.now();
    if (!this.#pollsOnRequest) void this.refresh();
  }

  /** Polls all running servers. Resolves once each has answered or timed out. */
  async refresh(): Promise<void> {
    await Promise.all(this.#servers.map((server) => this.#poll(server)));
  }

  /** Stops polling. */
  end(): void {
    this.#ended = true;
    for (const { poller } of this.#servers) poller.stop();
  }

  #find(id: number): Watched {
    return this.#servers.find(({ child }) => child.id === id)!;
  }

  /** Polls a server now and from now on, or ends its polls if it is down or paused. */
  async #poll(server: Watched): Promise<void> {
    const isDue = shouldPoll(server) && !this.#ended;
    if (isDue) await server.poller.pollNow();
    if (!isDue || this.#pollsOnRequest) server.poller.stop();
  }

  async #ask(server: Watched): Promise<void> {
    const { pid } = server.child;
    const finding = await this.#host.ask(server.child);
    const isCurrent = pid !== undefined && server.child.pid === pid && !server.child.isPaused;
    if (isCurrent && !this.#ended) this.#applyPollResult(server, pid, finding);
  }

  #applyPollResult(server: Watched, pid: number, finding: ServerFinding): void {
    const before = server.view.state;
    const found = toServerState(finding);
    // A server that has answered before is reported as silent, not as starting.
    const state = found === "starting" && before !== "starting" ? "silent" : found;
    // Only the second failure counts: a process that has just ended does not answer either, and
    // `onProcessEnd` will report it.
    const missedPoll = state === "silent" && before !== "silent" && !server.missedPoll;
    server.missedPoll = missedPoll;
    if (missedPoll) return;
    const rssBytes = this.#host.rssBytes(pid);
    if (finding.kind !== "serving") this.#updateView(server, { state, rssBytes, connections: null });
    else {
      const { zxid, connections } = finding.report;
      this.#updateView(server, { state, rssBytes, zxid, connections });
    }
  }

  #canPollSlowly(): boolean {
    if (this.#host.now() - this.#changedAt > watchfulMs) return true;
    return this.#servers.every((server) =>
      !shouldPoll(server) || (isServing(server.view.state) && !server.missedPoll)
    );
  }

  #updateView(server: Watched, change: Partial<LocalServerView>): void {
    const before = server.view;
    server.view = { ...before, ...change };
    if (server.view.state !== before.state) this.#changedAt = this.#host.now();
    this.#onChange(server.view, before);
  }
}

function shouldPoll({ child }: Watched): boolean {
  return child.pid !== undefined && !child.isPaused;
}

function createInitialView({ id, isObserver, address, ports, logFile }: ServerProcess): LocalServerView {
  return {
    id,
    role: isObserver ? "observer" : "participant",
    state: "down",
    reason: null,
    cause: null,
    pid: null,
    client: address,
    quorumPort: ports.quorum,
    electionPort: ports.election,
    zxid: null,
    connections: null,
    rssBytes: null,
    isCut: false,
    fsyncDelayMs: 0,
    log: logFile,
  };
}

/** @returns The state of a running server, by its answer to `srvr`. */
function toServerState(finding: ServerFinding): LocalServerState {
  switch (finding.kind) {
    case "serving":
      return finding.report.mode;
    case "looking":
      return "looking";
    case "forbidden":
      return "silent";
    case "unreachable":
      return finding.nothingListens ? "starting" : "silent";
  }
}
