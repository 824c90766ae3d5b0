import type { LocalServerState } from "../../../../src/local_ensemble/server_state.ts";
import type { LocalServerView } from "../../../../cli/lib/local_ensemble/control_protocol.ts";

/** A server for tests. */
export function view(
  id: number,
  state: LocalServerState,
  more: Partial<LocalServerView> = {},
): LocalServerView {
  const down = state === "down";
  return {
    id,
    role: "participant",
    state,
    reason: null,
    cause: null,
    pid: down ? null : 4000 + id,
    client: `127.0.0.1:${2180 + id}`,
    quorumPort: 2280 + id,
    electionPort: 2380 + id,
    zxid: down ? null : "0x100000000",
    connections: down ? null : 0,
    rssBytes: down ? null : 50 * 1024 * 1024,
    isCut: false,
    fsyncDelayMs: 0,
    log: `/ensemble/${id}/zoon.log`,
    ...more,
  };
}
