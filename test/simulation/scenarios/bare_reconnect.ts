import { ignoringEvents } from "../../../src/base/network.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../../src/protocol/connect.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import type { SimSession } from "../clients/sim_session.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { ports } from "../sim_config.ts";
import type { Stage } from "./stage.ts";

/**
 * Abandons a session's connection, and asks a server to resume the session. Unlike a client library, it has
 * neither a pause before the attempt nor a timeout.
 *
 * @returns `isResumed` is true from the server's answer that the session is valid until the connection ends.
 */
export function reconnect(
  { ensemble }: Stage,
  session: SimSession,
  server: SimServer,
): { isResumed: boolean } {
  session.abandon();
  const request = new JuteWriter();
  request.int(0);
  encodeConnectRequest(request, {
    protocolVersion: 0,
    lastZxidSeen: 0,
    timeoutMs: session.machine.timeoutMs,
    sessionId: session.id,
    password: sessionPassword(session.id),
    readOnly: null,
  });
  request.intAt(0, request.length - 4);
  const outcome = { isResumed: false };
  const onData = (frame: Uint8Array) => {
    outcome.isResumed = decodeConnectResponse(new JuteReader(frame.subarray(4))).timeoutMs > 0;
  };
  const { host, process } = ensemble.addForeignMachine();
  void ensemble.network.for(process, host).dial(server.host.name, ports.client, 1000, (socket) => {
    socket.write(request.view());
    return { ...ignoringEvents, onData, onClose: () => outcome.isResumed = false };
  });
  return outcome;
}
