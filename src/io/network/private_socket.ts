import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Listener, ListenError, type Socket, type SocketEvents } from "../../base/network.ts";
import { BunSocket, socketHandlers } from "./bun_socket.ts";

/** Placeholder for the peer's address, which a Unix socket does not have. */
const peerName = "local";

/** A Unix socket in a directory that only this user can enter. */
export interface PrivateSocket {
  readonly path: string;
  /** Removes the socket and its directory. */
  remove(): void;
}

/**
 * @param name Says in the directory for temporary files what the socket is for.
 * @throws {Error} If that directory cannot be used.
 */
export function makePrivateSocket(name: string): PrivateSocket {
  const directory = mkdtempSync(resolve(tmpdir(), `zoon-${name}-`));
  return {
    path: join(directory, name),
    remove: () => rmSync(directory, { recursive: true, force: true }),
  };
}

/** Listens on a Unix socket. @throws {ListenError} */
export function listenOnUnixSocket(path: string, accept: (socket: Socket) => SocketEvents): Listener {
  try {
    const server = Bun.listen<BunSocket>({
      unix: path,
      allowHalfOpen: true,
      socket: {
        ...socketHandlers,
        open: (raw) => void BunSocket.open(raw, peerName, 0, accept),
      },
    });
    return { address: path, port: 0, close: () => server.stop() };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new ListenError(code ?? "EIO", `Cannot listen on ${path}: ${message}`);
  }
}

/** Connects to a Unix socket. @throws {Error} If nobody listens there. */
export async function dialUnixSocket(path: string, open: (socket: Socket) => SocketEvents): Promise<Socket> {
  let socket: Socket | undefined;
  await Bun.connect<BunSocket>({
    unix: path,
    allowHalfOpen: true,
    socket: {
      ...socketHandlers,
      open: (raw) => void (socket = BunSocket.open(raw, peerName, 0, open)),
    },
  });
  if (socket === undefined) throw new Error(`Cannot connect to ${path}`);
  return socket;
}
