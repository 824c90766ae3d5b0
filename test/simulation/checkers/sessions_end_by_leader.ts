import type { TraceEvent } from "../../../src/base/trace.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";
import { decodeEntry } from "./znode_history.ts";

/** Only a leader ends sessions: no client hears that its session expired before a leader proposed that. */
export class SessionsEndByLeader implements Checker {
  readonly property = "SessionsEndByLeader";
  readonly #history: AgreedHistory;
  readonly #fail: Fail;
  readonly #leading = new Set<number>();
  /**
   * Sessions that were local when their clients lost the connection. Other servers call them expired, even if
   * a request on the old connection makes them global meanwhile.
   */
  readonly #leftAsLocal = new Set<bigint>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#history = history;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#leading.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "state") {
      if (event.state === "LEADING") this.#leading.add(server);
      else this.#leading.delete(server);
    } else if (event.kind === "propose" && !this.#leading.has(server)) {
      const { header } = decodeEntry(event.entry);
      if (header.type !== OpCode.closeSession) return;
      this.#fail(`server ${server}, which does not lead, ends a session in ${zxidText(event.zxid)}`);
    }
  }

  onClient(event: ClientEvent): void {
    const history = this.#history;
    if (event.kind === "connected") this.#leftAsLocal.delete(event.session);
    if (event.kind === "disconnected" && !history.hasBegun(event.session)) {
      this.#leftAsLocal.add(event.session);
    }
    if (event.kind !== "ended") return;
    const isLocal = this.#leftAsLocal.delete(event.session) || !history.hasBegun(event.session);
    if (event.how !== "told expired" || isLocal || history.wasEndProposed(event.session)) return;
    this.#fail(
      `session ${sessionIdToHex(event.session)} was said to have expired, and no leader has proposed that`,
    );
  }
}
