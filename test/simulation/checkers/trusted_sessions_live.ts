import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";

export interface Clocks {
  /** Virtual time. */
  nowMs(): number;
  /** Largest error of a machine's clock, as a share. */
  readonly spread: number;
}

/**
 * No client trusts a session whose end is committed, so a lock has one holder. A client trusts its session
 * while it is connected, for two thirds of the timeout from the time when the last reply was sent.
 */
export class TrustedSessionsLive implements Checker {
  readonly property = "TrustedSessionsLive";
  readonly #clocks: Clocks;
  readonly #fail: Fail;
  /** The part of its timeout for which a session is trusted. */
  readonly #trustedPart: number;
  readonly #trustedUntilMs = new Map<bigint, number>();
  /** The zxid of each closeSession. */
  readonly #ends = new Map<bigint, number>();
  readonly #closedByClient = new Set<bigint>();

  constructor(history: AgreedHistory, clocks: Clocks, fail: Fail) {
    this.#clocks = clocks;
    this.#fail = fail;
    // The guide promises two thirds for clocks that are within 2 %. Of worse ones, the rest is checked.
    this.#trustedPart = Math.min(2 / 3, 1 / (1 + clocks.spread) - 0.3 / (1 - clocks.spread));
    history.onCommitted(({ zxid, header: { type, clientId } }) => {
      if (type !== OpCode.closeSession) return;
      this.#ends.set(clientId, zxid);
      this.#check(clientId);
    });
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "assured") {
      const before = this.#trustedUntilMs.get(event.session) ?? 0;
      const untilMs = event.sentMs + this.#trustedPart * event.timeoutMs;
      this.#trustedUntilMs.set(event.session, Math.max(before, untilMs));
      this.#check(event.session);
    } else if (event.kind === "disconnected" || event.kind === "ended") {
      this.#trustedUntilMs.delete(event.session);
    } else if (event.kind === "invoked" && event.operation.request.kind === "closeSession") {
      this.#closedByClient.add(event.operation.session);
    }
  }

  #check(session: bigint): void {
    const end = this.#ends.get(session);
    if (end === undefined || this.#closedByClient.has(session)) return;
    const leftMs = (this.#trustedUntilMs.get(session) ?? 0) - this.#clocks.nowMs();
    if (leftMs <= 0) return;
    this.#fail(
      `${zxidText(end)} has ended session ${sessionIdToHex(session)}, and its client trusts it for ${
        Math.ceil(leftMs)
      } ms more`,
    );
  }
}
