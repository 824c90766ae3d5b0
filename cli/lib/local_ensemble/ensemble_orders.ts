/** Commands for a running local ensemble. Each throws a {@link CliError} if none runs in the directory. */
import { type CliError, failure } from "../kit/errors.ts";
import { formatDataDirFlag } from "../connect/which_server/default_directories.ts";
import { getProgramName } from "../kit/self.ts";
import { formatDuration } from "../kit/text/quantities.ts";
import { askLauncher } from "./control_client.ts";
import type { ControlReply, ControlRequest } from "./control_protocol.ts";
import { readLayout } from "./ensemble_directory.ts";
import type { ServerAction } from "./server_actions.ts";
import { formatServerTable } from "./server_table.ts";
import { findLeaderId } from "./server_view.ts";
import type { ServersAnswer } from "../kit/servers_answer.ts";

/** @returns The state of the launcher and its servers. */
export async function fetchEnsembleState(
  dataDir: string,
): Promise<Extract<ControlReply, { kind: "status" }>> {
  const reply = await sendCommand(dataDir, { command: "status" });
  if (reply.kind !== "status") throw unexpectedReplyError(reply);
  return reply;
}

/** Runs `ensemble status`, which succeeds if there is a leader. */
export async function showEnsemble(dataDir: string): Promise<ServersAnswer> {
  const { nodes: servers, pid, upMs } = await fetchEnsembleState(dataDir);
  const leader = findLeaderId(servers) ?? null;
  const connectionString = servers.map(({ client }) => client).join(",");
  return {
    text: (options) =>
      joinLines([
        ...formatServerTable(servers, options),
        "",
        `In ${dataDir} for ${formatDuration(upMs)} (process ${pid});` +
        (options.width === Infinity ? " " : "\n") + `clients connect to ${connectionString}`,
        ...leader === null ? [options.paint("red", "There is no leader.")] : [],
      ]),
    json: { dataDir, pid, upMs, connectionString, leader, nodes: servers },
    isGood: leader !== null,
  };
}

/**
 * Causes or undoes a fault. The answer is good if that was done for all servers.
 *
 * @param servers Ids, or `leader`.
 * @param delayMs For `slow`.
 */
export async function runServerAction(
  dataDir: string,
  action: ServerAction,
  servers: readonly string[],
  delayMs?: number,
): Promise<ServersAnswer> {
  const reply = await sendCommand(dataDir, { command: action, nodes: [...servers], delayMs });
  if (reply.kind !== "results") throw unexpectedReplyError(reply);
  const { results } = reply;
  const problems = results.filter(({ done }) => !done).map(({ message }) => message);
  return {
    text: () => joinLines(results.filter(({ done }) => done).map(({ message }) => message)),
    json: { command: action, results },
    isGood: problems.length === 0,
    problems,
  };
}

/** Runs `ensemble down`. */
export async function stopLocalEnsemble(dataDir: string): Promise<ServersAnswer> {
  const reply = await sendCommand(dataDir, { command: "down" });
  if (reply.kind !== "down") throw unexpectedReplyError(reply);
  return {
    text: () => `the ensemble in ${dataDir} is down\n`,
    json: { command: "down", dataDir },
    isGood: true,
  };
}

async function sendCommand(dataDir: string, request: ControlRequest): Promise<ControlReply> {
  const reply = await askLauncher(dataDir, request);
  if (reply?.kind === "refused") throw failure(reply.message);
  if (reply !== undefined) return reply;
  const [problem, starts] = readLayout(dataDir) === undefined
    ? [`there is no ensemble in ${dataDir}`, "makes one"]
    : [`the ensemble in ${dataDir} is not running`, "starts it"];
  throw failure(`${problem}: "${getProgramName()} ensemble${formatDataDirFlag(dataDir)}" ${starts}`);
}

function unexpectedReplyError({ kind }: ControlReply): CliError {
  return failure(`the launcher sent an unexpected answer: ${kind}`);
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
