import type { TraceEvent } from "../../../src/base/trace.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type Fail, zxidText } from "./checker.ts";

/**
 * Once a session's end is committed, no server that has applied that txn accepts the session again, as a
 * global or a local one. Its client would keep a lock that another client has taken.
 */
export class EndedSessionsAreRefused implements Checker {
  readonly property = "EndedSessionsAreRefused";
  readonly #fail: Fail;
  /** By session: the zxid of its committed closeSession. */
  readonly #ends = new Map<bigint, number>();

  constructor(history: AgreedHistory, fail: Fail) {
    this.#fail = fail;
    history.onCommitted(({ zxid, header: { type, clientId } }) => {
      if (type === OpCode.closeSession) this.#ends.getOrInsert(clientId, zxid);
    });
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind !== "session") return;
    const end = this.#ends.get(event.session);
    if (end === undefined || event.zxid < end) return;
    const session = sessionIdToHex(event.session);
    this.#fail(`server ${server} accepts session ${session} after it has applied its end, ${zxidText(end)}`);
  }
}
