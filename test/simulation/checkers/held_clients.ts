import type { TraceEvent } from "../../../src/base/trace.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { moveMarkCxid } from "../../../src/protocol/session_move.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";
import { decodeEntry } from "./znode_history.ts";

/** The clock of a server or worker. */
export interface ProcessTime {
  monotonicMs(): number;
  /** For how long it has been paused or blocked so far, in virtual ms. */
  readonly stalledMs: number;
}

export type ProcessTimes = (node: number) => ProcessTime | null;

/**
 * @returns When a held connection is due to be closed, by its server's clock. The guide promises these
 *   numbers.
 */
function deadlineOf({ heardMs, timeoutMs }: Extract<TraceEvent, { kind: "hold" }>): number {
  return heardMs + Math.min(2000, 0.3 * timeoutMs);
}

/**
 * A server that has a role again in time, and has only been sent the txns that it lacked, has not let its
 * clients go.
 */
export class ClientsAreKept implements Checker {
  readonly property = "ClientsAreKept";
  readonly #times: ProcessTimes;
  readonly #fail: Fail;
  /** For each server without a role: the deadlines of its clients, and those who were let go. */
  readonly #waits = new Map<number, { deadlines: Map<bigint, number>; letGo: bigint[] }>();

  constructor(times: ProcessTimes, fail: Fail) {
    this.#times = times;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#waits.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    const wait = this.#waits.get(server);
    if (event.kind === "hold") {
      const deadlines = (wait?.deadlines ?? new Map()).set(event.session, deadlineOf(event));
      this.#waits.set(server, { deadlines, letGo: wait?.letGo ?? [] });
    }
    if (wait === undefined) return;
    if (event.kind === "holdEnd" && !event.isKept) wait.letGo.push(event.session);
    const isDataReplaced =
      event.kind === "receive" && (event.packet === "TRUNC" || event.packet === "SNAP") ||
      event.kind === "load" && event.from === "leader";
    if (isDataReplaced || event.kind === "refuse") this.#waits.delete(server);
    if (event.kind !== "upToDate" && event.kind !== "established") return;
    this.#waits.delete(server);
    const nowMs = this.#times(server)!.monotonicMs();
    const lost = wait.letGo.find((session) => nowMs < (wait.deadlines.get(session) ?? 0));
    if (lost !== undefined) {
      this.#fail(`server ${server} has a role in time, and has let ${sessionIdToHex(lost)} go`);
    }
  }
}

/** No connection is held beyond its deadline, except while its server does not run. */
export class HoldsEndInTime implements Checker {
  readonly property = "HoldsEndInTime";
  readonly #times: ProcessTimes;
  readonly #fail: Fail;
  readonly #held = new Map<number, Map<bigint, { untilMs: number; stalledMs: number }>>();

  constructor(times: ProcessTimes, fail: Fail) {
    this.#times = times;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#held.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "hold" && !this.#held.has(server)) this.#held.set(server, new Map());
    const held = this.#held.get(server);
    const time = held && this.#times(server);
    if (!held || !time) return;
    const nowMs = time.monotonicMs();
    for (const [session, { untilMs, stalledMs }] of held) {
      // Timers count whole ms, and a clock may be a tenth too fast.
      if (nowMs <= untilMs + 2 + 1.1 * (time.stalledMs - stalledMs)) continue;
      this.#fail(
        `server ${server} holds ${sessionIdToHex(session)} ${Math.round(nowMs - untilMs)} ms too long`,
      );
    }
    if (event.kind === "hold") {
      held.set(event.session, { untilMs: Math.max(nowMs, deadlineOf(event)), stalledMs: time.stalledMs });
    }
    if (event.kind === "holdEnd" && held.delete(event.session) && held.size === 0) this.#held.delete(server);
  }
}

/** A leader refuses a write with SESSIONMOVED only if the session has moved at some time. */
export class OnlyMovedAreRefused implements Checker {
  readonly property = "OnlyMovedAreRefused";
  readonly #fail: Fail;
  readonly #moved = new Set<bigint>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onTrace(_server: number, event: TraceEvent): void {
    if (event.kind !== "propose") return;
    const { header: { clientId, cxid }, body } = decodeEntry(event.entry);
    if (body.type !== OpCode.error || body.code !== ErrorCode.sessionMoved) return;
    if (cxid === moveMarkCxid) this.#moved.add(clientId);
    else if (!this.#moved.has(clientId)) {
      this.#fail(
        `${zxidText(event.zxid)} refuses a write of ${sessionIdToHex(clientId)}, which has never moved`,
      );
    }
  }
}
