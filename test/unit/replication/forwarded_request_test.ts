import { expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { closeSession } from "../../../src/pipeline/ops/close_session.ts";
import { setData } from "../../../src/pipeline/ops/set_data.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { containerOwner, noSession } from "../../../src/protocol/session_id.ts";
import {
  checkSession,
  decodeForwardedRequest,
  type ForwardedRequest,
} from "../../../src/replication/leader/forwarded_request.ts";

test.each(
  [
    ["of a local session", {}, "ok"],
    ["of a session without an owner", { session: { owner: null } }, "ok"],
    ["of another learner's session", { session: { owner: {} } }, "sessionMoved"],
    ["of an unknown global session", { mayBeLocal: false }, "sessionExpired"],
    ["that closes an unknown session", { op: closeSession }, "sessionExpired"],
    ["without a session id", { sessionId: noSession }, "sessionExpired"],
    ["in the name of all containers", { sessionId: containerOwner }, "sessionExpired"],
    ["in the name of a TTL", { sessionId: (-1n << 56n) + 5n }, "sessionExpired"],
    ["that is no write", { op: null }, "unimplemented"],
  ] as const,
)("the leader checks a learner's request %s", (_, changes, error) => {
  const usual = { sessionId: 2n << 56n, session: null, mayBeLocal: true, op: setData, from: {} };
  const request = { ...usual, body: new JuteReader(), ...changes } as ForwardedRequest;
  expect(checkSession(request, { localSessions: true, serverId: 1 })).toBe(ErrorCode[error]);
});

test.each([["setData", setData], ["closeSession", closeSession], ["getData", null]] as const)(
  "only a write is accepted as a learner's operation: %s",
  (name, op) => {
    const writer = new JuteWriter();
    for (const field of [0, 1, 1, OpCode[name]]) writer.int(field);
    const body = new JuteReader();
    body.reset(writer.copy());
    const packet = { data: () => body, authIds: () => [] };
    expect(decodeForwardedRequest({} as never, packet as never, { find() {} } as never).op).toBe(op);
  },
);
