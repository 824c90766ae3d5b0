import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { SimServer } from "../machine/sim_server.ts";
import type { ClientEvent } from "../checkers/checker.ts";
import type { Request } from "../clients/operation.ts";
import type { SimSession } from "../clients/sim_session.ts";
import { ports } from "../sim_config.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";

/** The time from a request to its success, over any number of connections and sessions. In virtual ms. */
export interface Wait {
  readonly fromMs: number;
  readonly toMs: number;
  /** True if the client was without a connection meanwhile. */
  readonly hasReconnected: boolean;
}

/** A reply to a read. */
export interface Read {
  readonly atMs: number;
  readonly server: number;
  /** For how long a txn that the reply does not show had been committed when the read was sent. */
  readonly ageMs: number;
}

export const probeSessionMs = 6000;
/** Longest time between a success and the next request, ms. */
const pauseMsMax = 300;
/** The same for writers in a run without other clients. There the logs are at rest most of the time. */
const rareWriteMsMax = 20_000;

/** A client that only writes or only reads, one request at a time, and records what a user would notice. */
export class Probe {
  readonly does: "write" | "read";
  /** The servers that it knows. */
  readonly servers: readonly SimServer[];
  readonly reads: Read[] = [];
  disconnects = 0;
  readonly #ensemble: SimEnsemble;
  readonly #sessionMs: number;
  readonly #chance: Chance;
  readonly #waits: Wait[] = [];
  /** Txns that no reply has shown yet. */
  readonly #unseen: { readonly zxid: Zxid; readonly committedMs: number }[] = [];
  #session: SimSession;
  #pending: { readonly fromMs: number; hasReconnected: boolean } | null = null;
  #sent = 0;
  #isOver = false;

  /** Connects, and sends no request before {@link begin}. */
  constructor(ensemble: SimEnsemble, does: Probe["does"], servers: readonly SimServer[], sessionMs: number) {
    this.#sessionMs = sessionMs;
    this.does = does;
    this.servers = servers;
    this.#ensemble = ensemble;
    this.#chance = ensemble.chance.fork();
    this.#session = this.#open();
    ensemble.listeners.push({ onClient: (event) => this.#onClient(event) });
    if (does === "write") return;
    ensemble.history.onCommitted(({ zxid }) => this.#unseen.push({ zxid, committedMs: ensemble.nowMs }));
  }

  get session(): SimSession {
    return this.#session;
  }

  /** The last one may not have ended yet. */
  get waits(): Wait[] {
    const open = this.#pending === null ? [] : [{ ...this.#pending, toMs: this.#ensemble.nowMs }];
    return [...this.#waits, ...open];
  }

  get name(): string {
    const where = this.servers.length === 1 ? `server ${this.servers[0].id}` : "all servers";
    return `${this.#session.client}, which knows ${where},`;
  }

  begin(): void {
    const isRare = this.does === "write" && this.#ensemble.parameters.clients === 0;
    this.#ensemble.scheduler.after(this.#chance.between(0, isRare ? rareWriteMsMax : pauseMsMax), () => {
      if (this.#isOver) return;
      this.#pending = { fromMs: this.#ensemble.nowMs, hasReconnected: !this.#session.isEstablished };
      this.#send();
    });
  }

  /** Sends no more requests. */
  end(): void {
    this.#isOver = true;
  }

  #open(): SimSession {
    const servers = this.#chance.shuffled(this.servers).map(({ host }) => ({
      host: host.name,
      port: ports.client,
    }));
    return this.#ensemble.openSession({ servers, timeoutMs: this.#sessionMs });
  }

  #send(): void {
    if (this.#pending === null || this.#isOver || !this.#session.isEstablished) return;
    const request: Request = this.does === "write"
      ? { kind: "setData", path: probedPath, data: `${this.#session.client} ${++this.#sent}`, version: -1 }
      : { kind: "getData", path: probedPath, watch: false };
    this.#session.submit(request);
  }

  /** A session must not be called from within its own events, so each next step is an event of its own. */
  #onClient(event: ClientEvent): void {
    const { scheduler, nowMs } = this.#ensemble;
    const id = "operation" in event ? event.operation.session : event.session;
    if (id !== this.#session.id || this.#isOver) return;
    if (event.kind === "ended") scheduler.after(0, () => this.#session = this.#open());
    if (event.kind === "connected" && this.#pending !== null) scheduler.after(0, () => this.#send());
    if (event.kind === "disconnected") {
      this.disconnects++;
      if (this.#pending !== null) this.#pending.hasReconnected = true;
    }
    if (event.kind !== "replied" || event.operation.request.kind === "ping") return;
    const { error, zxid, server, invokedMs } = event.operation;
    if (error !== 0) return void scheduler.after(pauseMsMax, () => this.#send());
    if (this.#pending === null) return;
    this.#waits.push({ ...this.#pending, toMs: nowMs });
    this.#pending = null;
    if (this.does === "read") this.reads.push({ atMs: nowMs, server, ageMs: this.#ageOf(zxid, invokedMs) });
    this.begin();
  }

  #ageOf(zxid: Zxid, sentMs: number): number {
    while (this.#unseen.length > 0 && this.#unseen[0].zxid <= zxid) this.#unseen.shift();
    return this.#unseen.length === 0 ? 0 : Math.max(sentMs - this.#unseen[0].committedMs, 0);
  }
}

const probedPath = "/probed";

/**
 * Starts a writer and a reader for each list of servers. The ensemble must be healthy.
 *
 * @returns Null if they are not served.
 */
export function startProbes(
  ensemble: SimEnsemble,
  lists: readonly (readonly SimServer[])[],
  sessionMs = probeSessionMs,
): Probe[] | null {
  const probes = lists.flatMap((
    list,
  ) => [new Probe(ensemble, "write", list, sessionMs), new Probe(ensemble, "read", list, sessionMs)]);
  if (!ensemble.run(30_000, () => probes.every(({ session }) => session.isEstablished))) return null;
  const create = { kind: "create", path: probedPath, data: "", ephemeral: false, sequential: false } as const;
  const creation = probes[0].session.submit(create);
  ensemble.run(100 + pauseMsMax);
  if (creation.outcome !== "replied") return null;
  for (const probe of probes) probe.begin();
  ensemble.run(pauseMsMax);
  return probes;
}
