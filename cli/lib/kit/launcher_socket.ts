import { connect, type Socket } from "node:net";

/** Name of the launcher's socket in the directory of a local ensemble. */
export const launcherSocketName = "control.sock";

/**
 * @returns What to listen on and connect to for the socket at an absolute path. On Windows that is a named
 *   pipe.
 */
export function socketAddress(path: string): string {
  return process.platform === "win32"
    ? `\\\\.\\pipe\\zoon-${Bun.hash(path.toLowerCase()).toString(16)}`
    : path;
}

/**
 * Sends a command to the launcher of a local ensemble and waits for the reply, without a time limit. Both are
 * one line of JSON.
 *
 * @param path Path of the launcher's socket.
 * @returns The line; undefined if no launcher is running, and null if it ends before it replies.
 */
export async function askLauncherSocket(path: string, command: object): Promise<string | undefined | null> {
  const socket = connect(socketAddress(path));
  const connected = await new Promise<boolean>((done) => {
    socket.once("connect", () => done(true));
    socket.once("error", () => done(false));
  });
  if (!connected) return undefined;
  socket.write(`${JSON.stringify(command)}\n`);
  return await readLine(socket).finally(() => socket.destroy());
}

/** The longest line that either side accepts, in characters. */
const lineMax = 1024 * 1024;

/** @returns The first line from a socket; null if it is too long or has no end. */
export async function readLine(socket: Socket): Promise<string | null> {
  const { promise, resolve } = Promise.withResolvers<string | null>();
  let text = "";
  socket.setEncoding("utf8");
  socket.on("data", (chunk: string) => {
    text += chunk;
    const end = text.indexOf("\n");
    if (end >= 0) resolve(text.slice(0, end));
    else if (text.length > lineMax) resolve(null);
  });
  socket.on("error", () => socket.destroy());
  socket.once("close", () => resolve(null));
  return await promise;
}
