/** Polls all servers for their state and figures while a page is open. */
import { describeElection, readElection } from "../../src/admin/election_text.ts";
import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import { Poller } from "../lib/kit/poller.ts";
import { askLauncher } from "../lib/local_ensemble/control_client.ts";
import { findDigestMismatches } from "../lib/status/digest_findings.ts";
import { formatLocalRemedy } from "../lib/status/local_remedy.ts";
import { addCountTrend } from "../lib/status/mismatch_count.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";
import type { sendFourLetterWord } from "../lib/connect/four_letter_word.ts";
import {
  examineServer,
  explainWaiting,
  readStatus,
  type ServerEvidence,
} from "../lib/status/server_evidence.ts";
import { findDiskError } from "../lib/status/server_findings.ts";
import { computeServerRates, countLagTxns } from "../lib/status/server_rates.ts";
import { parseEpoch } from "../lib/status/server_report.ts";
import { explainSickness, findServerProblem, stateOf } from "../lib/status/server_status.ts";
import { formatWaitReason } from "../lib/status/waiting.ts";
import type { EnsembleView, Figures, Sample, ServerView } from "./ensemble_messages.ts";
import { classifyChange, Happenings, Stage } from "./happenings.ts";
import type { Member, Members } from "./members.ts";

const answerMaxMs = 1_000;
/**
 * Poll intervals in ms: the normal one, and a short one while states change. An election takes about 50 ms.
 */
const quietMs = 1_000;
const busyMs = 40;
/** How long polling stays at the short interval after a change, in ms. */
const watchfulMs = 4_000;
/** Disk usage changes slowly, so it is polled less often. */
const diskMs = 10_000;
const samplesMax = 180;

interface Watched extends Member {
  view: ServerView;
  /** The previous reading, for computing rates; undefined if the server did not serve then. */
  last: { readonly atMs: number; readonly evidence: ServerEvidence } | undefined;
  /** The server's last reply, which may affect the advice given for other servers. */
  answered: ServerEvidence;
  samples: Sample[];
  diskAskedMs: number;
  /** When the last poll of this server began, in ms since 1970. */
  polledMs: number;
  /** Epoch of the last election that was added to the event list for this server. */
  explainedEpoch?: number;
  readonly poller: Poller;
}

const noFigures: Figures = {
  requestsPerSecond: null,
  latencyMs: null,
  fsyncMs: null,
  behind: null,
  connections: null,
  sessions: null,
};

export class EnsembleWatch {
  readonly #ensembleDir: string | null;
  readonly #ask: typeof sendFourLetterWord;
  readonly #onChange: () => void;
  #servers: readonly Watched[] = [];
  #quorum: EnsembleView["quorum"] = null;
  readonly #happenings = new Happenings();
  #localServers: ReadonlyMap<string, LocalServerView> = new Map();
  #watchfulUntilMs = 0;
  readonly #launcherPoller: Poller | undefined;
  #isRunning = false;

  /**
   * @param ensembleDir Directory of the local ensemble; null if the servers belong to none.
   * @param ask Sends a four-letter word to a server.
   * @param onChange Called when there is something new to see.
   */
  constructor(
    servers: readonly ServerAddress[],
    ensembleDir: string | null,
    ask: typeof sendFourLetterWord,
    onChange: () => void,
  ) {
    this.#ensembleDir = ensembleDir;
    this.#ask = ask;
    this.#onChange = onChange;
    if (ensembleDir !== null) {
      this.#launcherPoller = this.#createPoller(() => this.#fetchLauncherStatus(ensembleDir));
    }
    this.setMembers({ members: servers.map((address) => ({ address, part: null })), quorum: null });
  }

  /** The servers that are currently polled. */
  get addresses(): readonly ServerAddress[] {
    return this.#servers.map(({ address }) => address);
  }

  /** @param sinceMs Omit samples taken at or before this time, in ms since 1970. */
  view(sinceMs: number): Omit<EnsembleView, "probes"> {
    return {
      servers: this.#servers.map(({ view, samples, part }) => {
        const local = this.#localServers.get(view.server);
        return {
          ...view,
          part,
          localId: local?.id ?? null,
          isCut: local?.isCut === true,
          samples: samples.filter(({ atMs }) => atMs > sinceMs),
        };
      }),
      quorum: this.#quorum,
      happenings: this.#happenings.all,
    };
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    for (const poller of this.#pollers) void poller.pollNow();
  }

  stop(): void {
    this.#isRunning = false;
    for (const poller of this.#pollers) poller.stop();
  }

  /** Adds and removes servers as members join and leave. */
  setMembers({ members, quorum }: Members): void {
    const before = new Map(this.#servers.map((server) => [server.view.server, server]));
    this.#quorum = quorum;
    this.#servers = members.map(({ address, part }) => {
      const server = formatServer(address);
      const known = before.get(server);
      before.delete(server);
      if (known !== undefined) return Object.assign(known, { part });
      const added: Watched = {
        address,
        part,
        view: { ...nothingKnown, server },
        last: undefined,
        answered: { server, isServing: false, refused: [] },
        samples: [],
        diskAskedMs: -diskMs,
        polledMs: 0,
        poller: this.#createPoller(() => this.#poll(added)),
      };
      if (this.#isRunning) void added.poller.pollNow();
      return added;
    });
    for (const server of before.values()) server.poller.stop();
  }

  /** Adds a line to the list of events. */
  addEvent(who: string, text: string, stage: Stage): void {
    this.#happenings.add({ atMs: Date.now(), who, text }, stage);
    this.#onChange();
  }

  /** Polls more often for a while, since states are about to change. */
  pollFaster(): void {
    this.#watchfulUntilMs = performance.now() + watchfulMs;
    if (this.#isRunning) { for (const poller of this.#pollers) void poller.pollNow(); }
  }

  get #pollers(): Poller[] {
    return [...this.#servers.map(({ poller }) => poller), this.#launcherPoller ?? []].flat();
  }

  #createPoller(poll: () => Promise<void>): Poller {
    return new Poller(poll, () => performance.now() < this.#watchfulUntilMs ? busyMs : quietMs);
  }

  async #poll(server: Watched): Promise<void> {
    const { address } = server;
    const name = server.view.server;
    const lastPolledMs = server.polledMs;
    server.polledMs = Date.now();
    const leader = this.#servers.find(({ view }) => view.state === "leader")?.view.zxid ?? undefined;
    const now = addCountTrend(server.answered, await readStatus(address, answerMaxMs, this.#ask));
    const { report, figures } = now;
    server.answered = now;
    const all = this.#servers.map(({ answered }) => answered);
    const sickness = now.sickness ? { cause: now.sickness.cause, text: explainSickness(now.sickness) } : null;
    const differs = findDigestMismatches([now], all).find(({ severity }) => severity === "error");
    const mismatch = differs === undefined ? null : `${differs.seen}. Next: ${differs.advice}`;
    if (report === undefined) {
      if (this.#ensembleDir !== null) await this.#fetchLauncherStatus(this.#ensembleDir);
      const state = this.#readLauncherState(name) ?? stateOf(now);
      const localRemedy = this.#ensembleDir === null || now.problem !== undefined
        ? undefined
        : formatLocalRemedy(this.#ensembleDir, [...this.#localServers.values()]);
      const problem = findServerProblem({ ...now, localRemedy }, all);
      server.last = undefined;
      return this.#recordView(
        server,
        { ...nothingKnown, server: name, problem, sickness, mismatch, state },
        noFigures,
        lastPolledMs,
      );
    }
    const atMs = performance.now();
    const isDiskDue = atMs - server.diskAskedMs >= diskMs;
    const dirs = isDiskDue ? await examineServer(address, answerMaxMs, ["dirs"], this.#ask) : undefined;
    if (isDiskDue) server.diskAskedMs = atMs;
    const rates = computeServerRates(server.last?.evidence, now, (atMs - (server.last?.atMs ?? NaN)) / 1000);
    server.last = { atMs, evidence: now };
    const number = (name: string) => figures?.has(name) ? Number(figures.get(name)) : null;
    const diskError = findDiskError(now);
    const waiting = explainWaiting(now, all);
    const election = report.mode === "leader" && figures && readElection(figures);
    if (election && server.explainedEpoch !== parseEpoch(report.zxid)) {
      server.explainedEpoch = parseEpoch(report.zxid);
      // On the first poll, the election may have happened long ago.
      const isFirst = server.view.state === nothingKnown.state;
      const who = isFirst ? "Earlier" : `Epoch ${server.explainedEpoch}`;
      const happening = { atMs: Date.now(), who, text: describeElection(election) };
      this.#happenings.add(happening, isFirst ? Stage.earlier : Stage.election, lastPolledMs);
    }
    this.#recordView(server, {
      ...nothingKnown,
      server: name,
      state: report.mode,
      problem: diskError !== undefined
        ? `${diskError.seen}. Next: ${diskError.advice}`
        : waiting
        ? formatWaitReason(waiting)
        : null,
      sickness,
      mismatch,
      zxid: report.zxid,
      latencyMs: report.latencyMs,
      outstanding: report.outstanding,
      znodes: report.znodes,
      watches: number("watch_count"),
      dataBytes: number("approximate_data_size"),
      diskBytes: dirs?.diskBytes ?? server.view.diskBytes,
      uptimeMs: number("uptime"),
      version: report.version,
    }, {
      requestsPerSecond: rates.requestsPerSecond === undefined ? null : Math.round(rates.requestsPerSecond),
      latencyMs: rates.latencyMs ?? null,
      fsyncMs: rates.fsyncMs ?? null,
      behind: countLagTxns(report.zxid, leader) ?? null,
      connections: report.connections,
      sessions: number("global_sessions"),
    }, lastPolledMs);
  }

  /** @param sinceMs The earliest time at which the server's state can have changed. */
  #recordView(server: Watched, view: ServerView, figures: Figures, sinceMs: number): void {
    const before = server.view.state;
    server.view = view;
    const atMs = Date.now();
    const last = server.samples.at(-1);
    // The charts span minutes, so keep only about one sample per normal interval, plus state changes.
    if (last === undefined || atMs - last.atMs >= quietMs * 0.9 || last.state !== view.state) {
      const epoch = view.zxid === null ? null : parseEpoch(view.zxid);
      server.samples = [...server.samples.slice(1 - samplesMax), {
        atMs,
        state: view.state,
        epoch,
        ...figures,
      }];
    }
    if (view.state !== before && before !== nothingKnown.state) {
      this.pollFaster();
      const happening = { atMs, who: view.server, text: `${before} → ${view.state}` };
      this.#happenings.add(happening, classifyChange(before, view.state), sinceMs);
    }
    this.#onChange();
  }

  async #fetchLauncherStatus(ensembleDir: string): Promise<void> {
    const reply = await askLauncher(ensembleDir, { command: "status" }).catch(() => undefined);
    const local = reply?.kind === "status" ? reply.servers : [];
    this.#localServers = new Map(local.map((each) => [each.client, each]));
  }

  /** States that only the launcher knows: the process is paused, does not run, or does not listen yet. */
  #readLauncherState(server: string): string | null {
    const state = this.#localServers.get(server)?.state;
    return state === "paused" || state === "down" || state === "starting" ? state : null;
  }
}

const nothingKnown: ServerView = {
  server: "",
  localId: null,
  part: null,
  state: "not asked yet",
  isCut: false,
  problem: null,
  sickness: null,
  mismatch: null,
  zxid: null,
  latencyMs: null,
  outstanding: null,
  znodes: null,
  watches: null,
  dataBytes: null,
  diskBytes: null,
  uptimeMs: null,
  version: null,
  samples: [],
};
