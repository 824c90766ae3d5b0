import { ignoringEvents } from "../../../src/base/network.ts";
import { type FrameHandler, FrameSplitter } from "../../../src/jute/frame.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../../src/protocol/connect.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import type { SimSession } from "./sim_session.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { ports } from "../sim_config.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";

const responseBytesMax = 64;

/**
 * Abandons a session's connection, and asks a server to resume the session. Unlike a client library, it has
 * neither a pause before the attempt nor a timeout.
 *
 * @returns `isResumed` is true from the server's answer that the session is valid until the connection ends.
 */
export function reconnect(
  { ensemble }: { readonly ensemble: SimEnsemble },
  session: SimSession,
  server: SimServer,
): { isResumed: boolean } {
  session.abandon();
  const outcome = { isResumed: false };
  askToResume(ensemble, ensemble.addForeignMachine(), session, server, (is) => outcome.isResumed = is);
  return outcome;
}

/**
 * Asks a server, from `machine`, to resume a session.
 *
 * @param onState Gets true if the server resumes the session; false if it refuses, or the connection ends.
 * @returns A function that gives up the attempt, or the connection.
 */
export function askToResume(
  ensemble: SimEnsemble,
  { host, process }: ReturnType<SimEnsemble["addForeignMachine"]>,
  session: SimSession,
  server: SimServer,
  onState: (isResumed: boolean) => void,
): () => void {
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
  const splitter = new FrameSplitter(responseBytesMax);
  const handler: FrameHandler = {
    onFrame(bytes, start, end) {
      onState(decodeConnectResponse(new JuteReader(bytes.subarray(start, end))).timeoutMs > 0);
      return true;
    },
    onBadLength: (length) => ensemble.report("assert", `a connect response of ${length} bytes`),
  };
  const onData = (bytes: Uint8Array) => void splitter.push(bytes, handler);
  const dialed = ensemble.network.for(process, host).dial(server.host.name, ports.client, 1000, (socket) => {
    socket.write(request.view());
    return { ...ignoringEvents, onData, onClose: () => onState(false) };
  }).catch(() => null);
  return () => void dialed.then((socket) => socket?.destroy());
}
