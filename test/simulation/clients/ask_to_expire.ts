import type { SessionEnd } from "../../../src/admin/http/close_session_command.ts";
import type { SimServer } from "../machine/sim_server.ts";

/** Ends a session as an operator does with `close_session`. @returns Gets the outcome, once there is one. */
export function askToExpire(server: SimServer, id: bigint): { end?: SessionEnd } {
  const outcome: { end?: SessionEnd } = {};
  const operator = { authorization: "digest super:any" };
  server.process!.take(
    "io",
    () => server.running?.admin.sessions.expire(id, operator, (end) => outcome.end = end),
  );
  return outcome;
}
