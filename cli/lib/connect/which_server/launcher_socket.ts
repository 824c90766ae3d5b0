import { connect, type Socket } from "node:net";

/** Name of the launcher's socket in the directory of a local ensemble. */
export const launcherSocketName = "control.sock";

/**
 * @returns What to listen on and connect to for the socket at an absolute path. On Windows that is a named
 *   pipe.
 */
export function toSocketAddress(path: string): string {
  return process.platform === "win32"
    ? `\\\\.\\pipe\\zoon-${Bun.hash(path.toLowerCase()).toString(16)}`
    : path;
}

/** Why a launcher gives no answer: none runs, it belongs to another user, or it is suspended. */
export type NoAnswer = "absent" | "forbidden" | "silent";

/** @param where Identifies the ensemble, such as `in DIR`. */
export function describeSilentLauncher(where: string): string {
  return `the "zoon ensemble" ${where} does not answer. If Ctrl-Z has suspended it, type fg in its terminal`;
}

const reasonsByCode: Readonly<Record<string, NoAnswer>> = {
  EACCES: "forbidden",
  EPERM: "forbidden",
  // The launcher's backlog of unaccepted connections is full.
  EAGAIN: "silent",
};

/** Connects to a launcher. Never blocks on a suspended launcher, since the kernel accepts the connection. */
export function connectLauncher(address: string): Promise<Socket | NoAnswer> {
  return new Promise((done) => {
    const socket = connect(address, () => done(socket));
    socket.on("error", ({ code = "" }: NodeJS.ErrnoException) => done(reasonsByCode[code] ?? "absent"));
  });
}

/** The longest line that either side accepts, in characters. */
const lineMax = 1024 * 1024;

/** @returns The first line from a socket; null if the line is too long or unterminated. */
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
