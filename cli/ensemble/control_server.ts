import { rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { readLine, toSocketAddress } from "../lib/connect/which_server/launcher_socket.ts";
import {
  type ControlReply,
  type ControlRequest,
  controlRequest,
  formatControlLine,
  parseControlLine,
} from "../lib/local_ensemble/control_protocol.ts";

/** How long the launcher waits for pending replies when it exits, in ms. */
const lastAnswersMs = 1_000;

/**
 * Listens for commands on a Unix socket. It replaces a socket that an earlier launcher left: the caller holds
 * the lock of the directory, so no other launcher is running.
 *
 * @param handle Carries out a command. Must not reject.
 * @returns `close` removes the socket, after a short wait for pending answers.
 * @throws {Error} If the socket cannot be created.
 */
export async function serveControl(
  path: string,
  handle: (request: ControlRequest) => Promise<ControlReply>,
): Promise<{ close(): Promise<void> }> {
  rmSync(path, { force: true });
  const pending = new Set<Promise<void>>();
  const server = createServer((socket) => {
    const work = serveConnection(socket, handle).finally(() => pending.delete(work));
    pending.add(work);
  });
  await new Promise<void>((done, fail) => server.once("error", fail).listen(toSocketAddress(path), done));
  return {
    async close() {
      server.close();
      await Promise.race([Promise.all(pending), Bun.sleep(lastAnswersMs)]);
      rmSync(path, { force: true });
    },
  };
}

/** Resolves once the answer is sent, or the client has disconnected. */
async function serveConnection(
  socket: Socket,
  handle: (request: ControlRequest) => Promise<ControlReply>,
): Promise<void> {
  const closed = new Promise<void>((done) => socket.once("close", () => done()));
  const line = await readLine(socket);
  if (line === null) return void socket.destroy();
  const request = parseControlLine(controlRequest, line);
  const reply: ControlReply = request === undefined
    ? {
      kind: "refused",
      message: "the ensemble was started by another version of zoon, which does not support this command",
    }
    : await handle(request);
  socket.end(formatControlLine(reply));
  await closed;
}
