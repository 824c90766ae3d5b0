import { failure } from "../kit/errors.ts";
import { askLauncherSocket } from "../kit/launcher_socket.ts";
import { type ControlReply, controlReply, type ControlRequest } from "./control_protocol.ts";

/**
 * Sends a command to the launcher of an ensemble and waits for the answer, without a time limit.
 *
 * @param path Path of the launcher's socket.
 * @returns undefined if no launcher is running.
 * @throws {CliError} If the launcher ends before it answers, or its answer is malformed.
 */
export async function askLauncher(path: string, request: ControlRequest): Promise<ControlReply | undefined> {
  const line = await askLauncherSocket(path, request);
  if (line === undefined) return undefined;
  if (line === null) throw failure("the launcher ended before it answered");
  try {
    return controlReply.parse(JSON.parse(line));
  } catch {
    throw failure("the ensemble runs under another version of zoon, whose answer is not understood");
  }
}
