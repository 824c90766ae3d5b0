/** Commands for a running local ensemble. Each throws a `CliError` if none runs in the directory. */
import { failure } from "../kit/errors.ts";
import { formatDataDirFlag } from "../connect/which_server/default_directories.ts";
import { getProgramName } from "../kit/self.ts";
import { formatDuration } from "../kit/text/quantities.ts";
import { askLauncher } from "./control_client.ts";
import type { ControlReply, ControlRequest } from "./control_protocol.ts";
import { readLayout } from "./read_layout.ts";
import type { ServerAction } from "./server_actions.ts";
import { formatServerTable } from "./server_table.ts";
import { findLeaderId } from "../../../src/local_ensemble/server_state.ts";
import type { ServersAnswer } from "../kit/servers_answer.ts";

type Reply<Kind> = Extract<ControlReply, { kind: Kind }>;

/** @returns The state of the launcher and its servers. */
export function fetchEnsembleState(dataDir: string): Promise<Reply<"status">> {
  return sendCommand(dataDir, { command: "status" }, "status");
}

/** Runs `ensemble status`, which succeeds if there is a leader. */
export async function showEnsemble(dataDir: string): Promise<ServersAnswer> {
  const { servers, pid, upMs } = await fetchEnsembleState(dataDir);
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
  const request = { command: action, servers: [...servers], delayMs };
  const { results } = await sendCommand(dataDir, request, "results");
  const problems = results.filter(({ done }) => !done).map(({ message }) => message);
  return {
    text: () => joinLines(results.filter(({ done }) => done).map(({ message }) => message)),
    json: { command: action, results: results.map(({ server, ...rest }) => ({ node: server, ...rest })) },
    isGood: problems.length === 0,
    problems,
  };
}

/** Runs `ensemble down`. */
export async function stopLocalEnsemble(dataDir: string): Promise<ServersAnswer> {
  await sendCommand(dataDir, { command: "down" }, "down");
  return {
    text: () => `the ensemble in ${dataDir} is down\n`,
    json: { command: "down", dataDir },
    isGood: true,
  };
}

async function sendCommand<Kind extends ControlReply["kind"]>(
  dataDir: string,
  request: ControlRequest,
  expected: Kind,
): Promise<Reply<Kind>> {
  const reply = await askLauncher(dataDir, request);
  if (reply?.kind === expected) return reply as Reply<Kind>;
  if (reply?.kind === "refused") throw failure(reply.message);
  if (reply !== undefined) throw failure(`the launcher sent an unexpected answer: ${reply.kind}`);
  const [problem, starts] = readLayout(dataDir) === undefined
    ? [`there is no ensemble in ${dataDir}`, "makes one"]
    : [`the ensemble in ${dataDir} is not running`, "starts it"];
  throw failure(`${problem}: "${getProgramName()} ensemble${formatDataDirFlag(dataDir)}" ${starts}`);
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
