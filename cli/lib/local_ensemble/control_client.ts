import { type CliError, failure } from "../kit/errors.ts";
import {
  connectLauncher,
  describeSilentLauncher,
  type NoAnswer,
  readLine,
  toSocketAddress,
} from "../connect/which_server/launcher_socket.ts";
import { isLauncherRunning, readPid } from "../connect/which_server/running_ensemble.ts";
import { awaitWithTimeout } from "../kit/await_with_timeout.ts";
import {
  type ControlReply,
  controlReply,
  type ControlRequest,
  formatControlLine,
  type LocalServerView,
  parseControlLine,
} from "./control_protocol.ts";
import { launcherPidFile, launcherSocketPath } from "./ensemble_directory.ts";

/** The slowest command is `down`, which gives observers, followers and the leader 10 s each to stop. */
const commandMaxMs = 60_000;

/**
 * Sends a command to the launcher of an ensemble and waits for the answer.
 *
 * @returns undefined if no launcher is running.
 * @throws {CliError} If the launcher is silent, belongs to another user, ends before it answers, or is not
 *   understood.
 */
export async function askLauncher(
  dataDir: string,
  request: ControlRequest,
  pingMaxMs = 5_000,
): Promise<ControlReply | undefined> {
  // A suspended launcher would carry out the command whenever it is resumed, so it must answer a ping first.
  // Launchers of all versions refuse that unknown command at once.
  const pong = await exchange(dataDir, { command: "ping" }, pingMaxMs);
  const answer = typeof pong === "string" ? pong : await exchange(dataDir, request, commandMaxMs);
  if (answer === "absent" || (answer === "forbidden" && !await isLauncherRunning(dataDir))) return undefined;
  if (typeof answer === "string") throw explainNoAnswer(dataDir, answer);
  if (answer.line === null) throw failure("the launcher exited before it answered");
  const reply = parseControlLine(controlReply, answer.line);
  if (reply !== undefined) return reply;
  throw failure("the ensemble runs under another version of zoon, and this version cannot parse its answer");
}

/** Sends one line of JSON and reads the reply line, which is null if the launcher exits first. */
async function exchange(
  dataDir: string,
  request: object,
  maxMs: number,
): Promise<{ readonly line: string | null } | NoAnswer> {
  const socket = await connectLauncher(toSocketAddress(launcherSocketPath(dataDir)));
  if (typeof socket === "string") return socket;
  socket.write(formatControlLine(request));
  const line = await awaitWithTimeout(readLine(socket), maxMs);
  socket.destroy();
  return line === undefined ? "silent" : { line };
}

function explainNoAnswer(dataDir: string, reason: "silent" | "forbidden"): CliError {
  if (reason === "forbidden") {
    return failure(`the ensemble in ${dataDir} belongs to another user: run this command as that user`);
  }
  const pid = readPid(launcherPidFile(dataDir));
  return failure(
    describeSilentLauncher(`in ${dataDir}`) +
      (pid === undefined ? "" : `, or run: kill -CONT ${pid}`),
  );
}

/** @returns The state of each server; none if no launcher answers. */
export async function fetchLocalServers(dataDir: string): Promise<readonly LocalServerView[]> {
  const reply = await askLauncher(dataDir, { command: "status" });
  return reply?.kind === "status" ? reply.servers : [];
}
