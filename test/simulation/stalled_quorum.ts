import { OpCode } from "../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../src/protocol/session_id.ts";
import { txnTypeOf } from "../../src/protocol/txn.ts";
import type { Zxid } from "../../src/protocol/zxid.ts";
import type { Chance } from "../kit/memory/chance.ts";
import { askToResume } from "./clients/bare_reconnect.ts";
import type { SimSession } from "./clients/sim_session.ts";
import type { SimServer } from "./machine/sim_server.ts";
import type { SimEnsemble } from "./sim_ensemble.ts";

type Machine = ReturnType<SimEnsemble["addForeignMachine"]>;

/**
 * Stalls the disks of a quorum for longer than a session's timeout. The leader then ends sessions, but cannot
 * commit their ends, nor the moves of the sessions that reconnect.
 *
 * Meanwhile some clients reconnect, give up that attempt, and ask the same server again after about a session
 * timeout. The product's client would have given up its session by then; kazoo and the C client ask on.
 *
 * Property `EndedSessionsStayEnded`: no server resumes a session for a client that asked after the leader had
 * proposed the session's end, if that txn is committed.
 */
export class StalledQuorum {
  /** When the last stall ends. */
  untilMs = 0;
  readonly #ensemble: SimEnsemble;
  readonly #chance: Chance;
  readonly #machine: Machine;
  /** When each closeSession txn was proposed. */
  readonly #proposedMs = new Map<Zxid, number>();
  /** By session: when its committed end was proposed. */
  readonly #endedMs = new Map<bigint, number>();
  /** By session: when the last attempt began that a server answered by resuming the session. */
  readonly #askedMs = new Map<bigint, number>();

  constructor(ensemble: SimEnsemble, chance: Chance, machine: Machine) {
    this.#ensemble = ensemble;
    this.#chance = chance;
    this.#machine = machine;
    ensemble.listeners.push({
      onTrace: (_server, event) => {
        if (event.kind !== "propose" || txnTypeOf(event.entry, 0) !== OpCode.closeSession) return;
        this.#proposedMs.set(event.zxid, ensemble.nowMs);
      },
    });
    ensemble.history.onCommitted(({ zxid, header: { type, clientId } }) => {
      if (type !== OpCode.closeSession) return;
      this.#endedMs.set(clientId, this.#proposedMs.get(zxid) ?? Infinity);
      this.#check(clientId);
    });
  }

  /**
   * Does nothing during an earlier stall, or without a leader.
   * @param isOver True once all faults are healed.
   */
  strike(isOver: () => boolean): void {
    const { clients, history, nowMs, parameters: { tickMs, sessionTicks } } = this.#ensemble;
    if (nowMs < this.untilMs || this.#ensemble.leader() === undefined) return;
    const untilMs = this.untilMs = nowMs + tickMs * (sessionTicks + this.#chance.between(3, 7));
    for (const { diskTimes } of this.#pickQuorum()) diskTimes.slowed = { byMs: Infinity, untilMs };
    for (const client of clients) {
      const { session } = client;
      if (session?.isEstablished !== true || !history.hasBegun(session.id)) continue;
      if (this.#chance.happens(0.2)) continue;
      // A move waits for its commit only if a txn of the session is in flight.
      client.abandonAfterWrite(tickMs / 4, () => isOver() || this.#askTwice(session, isOver));
    }
  }

  /** Often all servers: they may share a disk. */
  #pickQuorum(): SimServer[] {
    const servers = this.#chance.shuffled(this.#ensemble.servers);
    if (this.#chance.happens(0.7)) return servers;
    const isQuorum = (count: number) =>
      this.#ensemble.isQuorum(new Set(servers.slice(0, count).map(({ id }) => id)));
    return servers.filter((_, at) => !isQuorum(at));
  }

  #askTwice(session: SimSession, isOver: () => boolean): void {
    const { scheduler, servers, parameters: { tickMs } } = this.#ensemble;
    const { timeoutMs } = session.machine;
    const server = this.#chance.pick(servers);
    this.#ask(session, server, this.#chance.between(0, timeoutMs));
    scheduler.after(timeoutMs + tickMs * this.#chance.between(0.5, 3), () => {
      if (!isOver()) this.#ask(session, server, Math.max(0, this.untilMs - scheduler.nowMs) + tickMs);
    });
  }

  #ask(session: SimSession, server: SimServer, patienceMs: number): void {
    const { nowMs, scheduler } = this.#ensemble;
    const giveUp = askToResume(this.#ensemble, this.#machine, session, server, (isResumed) => {
      if (!isResumed) return;
      this.#askedMs.set(session.id, Math.max(nowMs, this.#askedMs.get(session.id) ?? 0));
      this.#check(session.id);
    });
    scheduler.after(patienceMs, () => this.#machine.process.take("timer", giveUp));
  }

  #check(session: bigint): void {
    const lateMs = (this.#askedMs.get(session) ?? 0) - (this.#endedMs.get(session) ?? Infinity);
    if (lateMs <= 0) return;
    this.#ensemble.report(
      "EndedSessionsStayEnded",
      `session ${sessionIdToHex(session)} was resumed for a client that asked ${Math.ceil(lateMs)} ms ` +
        "after its end was proposed",
    );
  }
}
