/**
 * Unix sockets between the parts of one server.
 *
 * They lie in the directory for temporary files, which a cron job may empty at any time. Another user can
 * then take the name of our directory. So a socket that was removed gets a new name, and its old one is never
 * dialled again.
 */
import { existsSync, lstatSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { describeBug } from "../../base/assert.ts";
import { type Listener, ListenError, type Socket, type SocketEvents } from "../../base/network.ts";
import { BunSocket, socketHandlers } from "./bun_socket.ts";

/** Placeholder for the peer's address, which a Unix socket does not have. */
const peerName = "local";

/** Where a {@link PrivateSocket} is at present. */
export interface SocketPlace {
  readonly path: string;
  /** The user id that owns its directory. */
  readonly owner: number;
}

/** Listens at a path. @returns A function that stops accepting connections. */
type Listen = (path: string) => () => void;

/** A Unix socket in a directory that only this user can enter. */
export class PrivateSocket {
  readonly #name: string;
  #place: SocketPlace;
  #listener: { readonly listen: Listen; stop: () => void } | undefined;

  /**
   * @param name Says in the directory for temporary files what the socket is for.
   * @throws {Error} If that directory cannot be used.
   */
  constructor(name: string) {
    this.#name = name;
    this.#place = makePlace(name);
  }

  get place(): SocketPlace {
    return this.#place;
  }

  /** `listen` is called now, and again for each new place. */
  listen(listen: Listen): void {
    this.#listener = { listen, stop: listen(this.#place.path) };
  }

  /**
   * Moves to a new directory if the socket was removed. Open connections stay.
   *
   * @returns True if it has moved.
   * @throws {Error} If it cannot. {@link describeSocketError} gives the text for the log.
   */
  restore(): boolean {
    const old = this.#place, listener = this.#listener;
    if (isPrivate(old) && (listener === undefined || existsSync(old.path))) return false;
    const place = makePlace(this.#name);
    try {
      if (listener !== undefined) {
        const stopOld = listener.stop;
        listener.stop = listener.listen(place.path);
        stopOld();
      }
      this.#place = place;
      return true;
    } finally {
      removePlace(this.#place === place ? old : place);
    }
  }

  /** Stops listening, and removes the socket and its directory. */
  close(): void {
    this.#listener?.stop();
    this.#listener = undefined;
    removePlace(this.#place);
  }
}

/** Makes a directory that only this user can enter. @throws {Error} If it cannot. */
export function makePlace(name: string): SocketPlace {
  const directory = mkdtempSync(resolve(tmpdir(), `zoon-${name}-`));
  return { path: join(directory, name), owner: lstatSync(directory).uid };
}

/** @returns False if the directory is missing, or if another user has taken its name. */
export function isPrivate({ path, owner }: SocketPlace): boolean {
  try {
    return lstatSync(dirname(path)).uid === owner;
  } catch {
    return false;
  }
}

/** Removes a socket and its directory, unless that is another user's by now. */
export function removePlace(place: SocketPlace): void {
  try {
    if (isPrivate(place)) rmSync(dirname(place.path), { recursive: true, force: true });
  } catch {
    // The directory stays if the file system is read-only. That is harmless: its name is not used again.
  }
}

/** @returns The reason for the log, after an exception while a private socket was made or dialled. */
export function describeSocketError(error: unknown): string {
  const isOfSystem = error instanceof ListenError || (error instanceof Error && "syscall" in error);
  return isOfSystem
    ? `${error.message}. The server needs a Unix socket below ${tmpdir()}: check that it can create files there`
    : describeBug(error);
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

/** Connects to a private socket. @throws {Error} If nobody listens there, or it is no longer private. */
export async function dialUnixSocket(
  place: SocketPlace,
  open: (socket: Socket) => SocketEvents,
): Promise<Socket> {
  const { path } = place;
  if (!isPrivate(place)) throw new Error(`Cannot connect to ${path}: its directory was removed`);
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
