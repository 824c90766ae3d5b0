import * as z from "zod/mini";
import { parseSessionId, type SessionId, sessionIdToHex } from "../../protocol/session_id.ts";
import { findMember } from "../../quorum/membership.ts";
import type { StatusView } from "../status_view.ts";
import { readJsonBody } from "./json_body.ts";
import {
  type Caller,
  type CommandHost,
  type CommandOutcome,
  refuseIfNotAllowed,
} from "./snapshot_command.ts";

/** What has become of a request to end a session. */
export type SessionEnd =
  /** The closeSession txn is committed. */
  | "committed"
  | "unknown session"
  | "local session"
  | "not the leader"
  /** The leader could not propose or log the txn. */
  | "refused"
  /** The leadership ended first. The next leader may still commit the txn. */
  | "interrupted";

/** The server interface that the `close_session` command uses. */
export interface CloseSessionHost extends Pick<CommandHost, "authenticate"> {
  expire(id: SessionId, caller: Caller, done: (end: SessionEnd) => void): void;
  status(): Pick<StatusView, "serving" | "ensemble">;
}

const example = 'send a body such as {"session_id": "0x100007f3a0001"}';
const hexOnly = "session_id must be in hex, with 0x: tools that read JSON round a decimal id, and the " +
  'rounded id can be that of another session. Take the id from "zoon shell sessions", or from cons';
const bodySchema = z.object({ session_id: z.union([z.string(), z.number()]) });

/** The command `close_session`: the leader expires one session now. It is for the super user. */
export async function closeSession(
  host: CloseSessionHost,
  caller: Caller,
  body: AsyncIterable<Uint8Array> | null,
): Promise<CommandOutcome> {
  const refusal = refuseIfNotAllowed("close_session", { ...host, isEnabled: true }, caller);
  if (refusal !== undefined) return refusal;
  const read = await readJsonBody(body, example);
  if ("error" in read) return { status: 400, error: read.error };
  const request = bodySchema.safeParse(read.json);
  if (!request.success) return { status: 400, error: `Missing required field: session_id; ${example}` };
  const id = parseSessionId(String(request.data.session_id));
  if (id === null) return { status: 400, error: `${hexOnly}; ${example}` };
  const name = sessionIdToHex(id);
  switch (await new Promise<SessionEnd>((done) => host.expire(id, caller, done))) {
    case "committed":
      return { status: 200, fields: { session_id: name } };
    case "unknown session":
      return {
        status: 404,
        error: `the ensemble has no session ${name}: it has ended, or is a local session of another server`,
      };
    case "local session":
      return {
        status: 409,
        error: `${name} is a local session, which the leader cannot end. It owns no ephemeral znodes`,
      };
    case "not the leader":
      return refuseAtLearner(host.status());
    case "refused":
      return {
        status: 503,
        error: `session ${name} was not ended, as the leader takes no writes now. See its log, and try again`,
      };
    case "interrupted":
      return {
        status: 503,
        error:
          `this server stopped leading, so session ${name} may or may not end. Ask the next leader again`,
      };
  }
}

function refuseAtLearner({ serving, ensemble }: ReturnType<CloseSessionHost["status"]>): CommandOutcome {
  const { membership, leaderId } = ensemble?.member ?? {};
  const rule = "only the leader can end a session";
  if (!serving || membership === undefined || leaderId === undefined) {
    return { status: 503, error: `${rule}, and this server has none. Find it with zoon status` };
  }
  const host = findMember(membership, leaderId)?.addresses[0].host;
  return { status: 409, error: `${rule}: ask server ${leaderId}${host === undefined ? "" : ` at ${host}`}` };
}
