import { sessionIdToHex } from "../../src/protocol/session_id.ts";
import type { AgreedHistory } from "../simulation/checkers/agreed_history.ts";
import type { Checker, ClientEvent, Fail } from "../simulation/checkers/checker.ts";
import { isWrite } from "../simulation/clients/operation.ts";
import type { SessionRecord } from "./recording.ts";

/** What {@link SessionTimes} knows besides events. */
export interface SessionClock {
  readonly tickMs: number;
  /** Time of the present event. */
  nowMs(): number;
  session(id: bigint): SessionRecord | undefined;
  /** True if a replaced leader that has never seen this session may have called it expired. */
  mayBeUnknown(session: SessionRecord): boolean;
  /** Time of the first event that proves the session's end committed; Infinity if there is none. */
  findCommittedEndMs(id: bigint): number;
}

/**
 * Checks that no session expires while its client is active, and that none outlives its client. Only chaos
 * checks this: in the simulator a client may be paused, and its clock may run at another rate.
 */
export class SessionTimes implements Checker {
  readonly property = "SessionTimes";
  readonly #history: AgreedHistory;
  readonly #clock: SessionClock;
  readonly #fail: Fail;
  /** When each session sent the newest write that was answered. */
  readonly #heardMs = new Map<bigint, number>();

  constructor(history: AgreedHistory, clock: SessionClock, fail: Fail) {
    this.#history = history;
    this.#clock = clock;
    this.#fail = fail;
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "replied" && event.operation.error === 0 && isWrite(event.operation.request)) {
      const { session, invokedMs } = event.operation;
      this.#heardMs.set(session, Math.max(this.#heardMs.get(session) ?? 0, invokedMs));
    } else if (event.kind === "ended" && (event.how === "told expired" || event.how === "gave up")) {
      this.#onExpired(event.session, event.how);
    }
  }

  /** Called when all sessions without a client have had the time to expire. */
  onQuiet(): void {
    for (const [session, paths] of this.#history.znodes.ephemerals) {
      if (this.#clock.session(session)?.how === "live") continue;
      for (const path of paths) this.#fail(`${path} outlived its session ${sessionIdToHex(session)}`);
    }
  }

  #onExpired(id: bigint, how: "told expired" | "gave up"): void {
    const session = this.#clock.session(id);
    if (session === undefined) return;
    // A replaced leader can call a session expired, but cannot commit its end. So the commit must be in time.
    const mayBeWrong = how === "told expired" && this.#clock.mayBeUnknown(session);
    const expiredMs = mayBeWrong ? this.#clock.findCommittedEndMs(id) : this.#clock.nowMs();
    // If a follower dies, the leader does not learn which clients were active since its last ping, half a
    // tick ago at most.
    const heardMs = this.#heardMs.get(id) ?? session.askedMs;
    const earlyMs = heardMs + session.timeoutMs - this.#clock.tickMs - expiredMs;
    if (earlyMs <= 0) return;
    this.#fail(
      `session ${sessionIdToHex(id)} of ${session.client} (${session.timeoutMs} ms) expired ` +
        `${Math.round(earlyMs)} ms too early`,
    );
  }
}
