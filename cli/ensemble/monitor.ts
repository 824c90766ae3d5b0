import { sendFourLetterWord } from "../lib/kit/connect/four_letter_word.ts";
import { parseSrvrAnswer, type ServerFinding } from "../lib/servers/server_report.ts";
import type { Node } from "./node.ts";
import { isServing, type NodeView, toNodeState } from "../lib/servers/node_view.ts";
import { readRssBytes } from "./process_table.ts";

/** A node that does not answer within this many ms is reported as silent. */
const answerTimeoutMs = 2_000;
/** Poll intervals in ms: a short one while states are changing, and a long one otherwise. */
const busyMs = 50;
const quietMs = 1_000;
/**
 * Nodes are polled at the short interval for at most this long after a change, in ms. Elections are over by
 * then.
 */
const watchfulMs = 10_000;

/** Clock, network and processes for the monitor. Tests replace them. */
export interface MonitorHost {
  /** Monotonic time in ms. */
  now(): number;
  ask(node: Node): Promise<ServerFinding>;
  rssBytes(pid: number): number | null;
  /** Calls `fire` after `delayMs`. @returns A function that cancels the timer. */
  setTimer(delayMs: number, fire: () => void): () => void;
}

/** The real clock, network and processes. */
const systemMonitorHost: MonitorHost = {
  now: () => performance.now(),
  // Without TLS, whatever the environment says: the nodes always accept that.
  ask: async (node) => parseSrvrAnswer(await sendFourLetterWord(node, "srvr", answerTimeoutMs, null)),
  rssBytes: readRssBytes,
  setTimer(delayMs, fire) {
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  },
};

interface Watched {
  readonly server: Node;
  view: NodeView;
  /** The poll in progress. */
  asking: Promise<void> | undefined;
  /** True if the node did not answer the last poll. */
  missedPoll: boolean;
  /** Time of the next poll, in monotonic ms. */
  askAgainAt: number;
}

/**
 * Keeps the state of all nodes up to date: polls those that run, and is told when a process starts or ends.
 */
export class Monitor {
  readonly #nodes: readonly Watched[];
  readonly #host: MonitorHost;
  readonly #onChange: (node: NodeView, before: NodeView) => void;
  #changedAt: number;
  #cancelTimer: (() => void) | undefined;
  #ended = false;

  /** @param onChange Called when the state or a figure of a node has changed. */
  constructor(
    nodes: readonly Node[],
    onChange: (node: NodeView, before: NodeView) => void,
    host: MonitorHost = systemMonitorHost,
  ) {
    this.#host = host;
    this.#onChange = onChange;
    this.#changedAt = host.now();
    this.#nodes = nodes.map((server) => ({
      server,
      view: createInitialView(server),
      asking: undefined,
      missedPoll: false,
      askAgainAt: 0,
    }));
  }

  /** The views of all nodes, ordered by id. */
  get views(): readonly NodeView[] {
    return this.#nodes.map(({ view }) => view);
  }

  viewOf(id: number): NodeView | undefined {
    return this.#find(id)?.view;
  }

  /** Checks a node at once, because its process was started, paused or resumed. */
  checkNow(id: number): void {
    const node = this.#find(id);
    if (node === undefined) return;
    const { pid, isPaused, isCut, fsyncDelayMs } = node.server;
    const { state } = node.view;
    if (isCut !== node.view.isCut || fsyncDelayMs !== node.view.fsyncDelayMs) {
      this.#updateView(node, { isCut, fsyncDelayMs });
    }
    if (pid === undefined) {
      this.#updateView(node, { state: "down", pid: null, rssBytes: null, connections: null });
    } else if (isPaused) this.#updateView(node, { state: "paused", pid });
    else if (state === "down") this.#updateView(node, { state: "starting", reason: null, pid, zxid: null });
    // For a resumed node, poll immediately to learn its state.
    node.askAgainAt = 0;
    this.#changedAt = this.#host.now();
    this.#pollDueNodes();
  }

  /** The process of a node has ended. */
  onProcessEnd(id: number, reason: string): void {
    const node = this.#find(id);
    if (node === undefined) return;
    this.#updateView(node, {
      state: "down",
      reason,
      pid: null,
      rssBytes: null,
      connections: null,
      isCut: false,
      fsyncDelayMs: 0,
    });
    // The other nodes may begin an election.
    for (const each of this.#nodes) each.askAgainAt = 0;
    this.#changedAt = this.#host.now();
    this.#pollDueNodes();
  }

  /** Polls all running nodes. Resolves once each has answered or timed out. */
  async refresh(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => this.#poll(node)));
  }

  /** Stops polling. */
  end(): void {
    this.#ended = true;
    this.#cancelTimer?.();
  }

  #find(id: number): Watched | undefined {
    return this.#nodes.find(({ server }) => server.id === id);
  }

  /** Polls every node that is due, and sets the timer for the next one. */
  #pollDueNodes(): void {
    if (this.#ended) return;
    this.#cancelTimer?.();
    const now = this.#host.now();
    let next = now + quietMs;
    for (const node of this.#nodes) {
      if (!shouldPoll(node) || node.asking !== undefined) continue;
      if (node.askAgainAt <= now) void this.#poll(node).then(() => this.#pollDueNodes());
      else next = Math.min(next, node.askAgainAt);
    }
    this.#cancelTimer = this.#host.setTimer(next - now, () => this.#pollDueNodes());
  }

  /** Polls a node, or waits for the poll in progress. */
  #poll(node: Watched): Promise<void> {
    if (!shouldPoll(node)) return Promise.resolve();
    return node.asking ??= this.#pollNow(node).finally(() => node.asking = undefined);
  }

  async #pollNow(node: Watched): Promise<void> {
    const { pid } = node.server;
    const finding = await this.#host.ask(node.server);
    const isCurrent = pid !== undefined && node.server.pid === pid && !node.server.isPaused;
    if (isCurrent && !this.#ended) this.#applyPollResult(node, pid, finding);
    node.askAgainAt = this.#host.now() + (this.#canPollSlowly() ? quietMs : busyMs);
  }

  #applyPollResult(node: Watched, pid: number, finding: ServerFinding): void {
    const before = node.view.state;
    const found = toNodeState(finding);
    // A node that has answered before is reported as silent, not as starting.
    const state = found === "starting" && before !== "starting" ? "silent" : found;
    // Only the second failure counts: a process that has just ended does not answer either, and
    // `onProcessEnd` will report it.
    const missedPoll = state === "silent" && before !== "silent" && !node.missedPoll;
    node.missedPoll = missedPoll;
    if (missedPoll) return;
    const rssBytes = this.#host.rssBytes(pid);
    if (finding.kind !== "serving") this.#updateView(node, { state, rssBytes, connections: null });
    else {
      const { zxid, connections } = finding.report;
      this.#updateView(node, { state, rssBytes, zxid, connections });
    }
  }

  #canPollSlowly(): boolean {
    if (this.#host.now() - this.#changedAt > watchfulMs) return true;
    return this.#nodes.every((node) => !shouldPoll(node) || (isServing(node.view.state) && !node.missedPoll));
  }

  #updateView(node: Watched, change: Partial<NodeView>): void {
    const before = node.view;
    node.view = { ...before, ...change };
    if (node.view.state !== before.state) this.#changedAt = this.#host.now();
    this.#onChange(node.view, before);
  }
}

function shouldPoll({ server }: Watched): boolean {
  return server.pid !== undefined && !server.isPaused;
}

function createInitialView({ id, isObserver, address, ports, logFile }: Node): NodeView {
  return {
    id,
    role: isObserver ? "observer" : "participant",
    state: "down",
    reason: null,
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
