/** Commands for a running ensemble, from another terminal. */
import { CliError, ExitCode, failure } from "../lib/kit/errors.ts";
import { writeErr, writeOut } from "../lib/kit/output.ts";
import { selfName } from "../lib/kit/self.ts";
import { isScreen, paintOf } from "../lib/kit/text/style.ts";
import { durationText } from "../lib/kit/text/quantities.ts";
import { askLauncher } from "../lib/servers/control_client.ts";
import type { ControlReply, ControlRequest, NodeAction } from "../lib/servers/control_protocol.ts";
import { controlPath, readLayout } from "../lib/servers/ensemble_directory.ts";
import { dataDirFlag } from "./next_steps.ts";
import { nodeTable } from "./node_table.ts";
import { leaderOf, type NodeView } from "../lib/servers/node_view.ts";

/** Flags of every command for a running ensemble. */
export interface OrderFlags {
  readonly dataDir: string;
  readonly json: boolean;
  /** For `slow`. */
  readonly delayMs?: number;
}

/**
 * `zoon ensemble status`.
 * @returns 0 if there is a leader.
 * @throws {CliError} If no ensemble is running there.
 */
export async function showEnsemble({ dataDir, json }: OrderFlags): Promise<ExitCode> {
  const reply = await order(dataDir, { command: "status" });
  if (reply.kind !== "status") throw unexpected(reply);
  const { nodes, pid, upMs } = reply;
  const leader = leaderOf(nodes);
  if (json) {
    const connectionString = hostsOf(nodes);
    writeOut(`${JSON.stringify({ dataDir, pid, upMs, connectionString, leader: leader ?? null, nodes })}\n`);
  } else {
    const screen = isScreen();
    const paint = paintOf(screen);
    const lines = [
      ...nodeTable(nodes, { paint, width: screen && process.stdout.columns || Infinity }),
      "",
      `In ${dataDir} for ${durationText(upMs)} (process ${pid}); clients connect to ${hostsOf(nodes)}`,
    ];
    if (leader === undefined) lines.push(paint("red", "There is no leader."));
    writeOut(lines.map((line) => `${line}\n`).join(""));
  }
  return leader === undefined ? ExitCode.failed : ExitCode.done;
}

/**
 * `zoon ensemble kill`, `stop`, `start`, `pause`, `resume`, `cut`, `heal`, `slow` and `fast`.
 *
 * @returns 0 if it succeeded for all nodes.
 * @throws {CliError} If no ensemble is running there, or it has no such nodes.
 */
export async function orderNodes(
  action: NodeAction,
  nodes: readonly string[],
  { dataDir, json, delayMs }: OrderFlags,
): Promise<ExitCode> {
  const reply = await order(dataDir, { command: action, nodes: [...nodes], delayMs });
  if (reply.kind !== "results") throw unexpected(reply);
  const { results } = reply;
  if (json) writeOut(`${JSON.stringify({ command: action, results })}\n`);
  for (const { done, message } of json ? [] : results) {
    if (done) writeOut(`${message}\n`);
    else writeErr(`zoon: ${message}\n`);
  }
  return results.every(({ done }) => done) ? ExitCode.done : ExitCode.failed;
}

/** `zoon ensemble down`. @throws {CliError} If no ensemble is running there. */
export async function takeDown({ dataDir, json }: OrderFlags): Promise<ExitCode> {
  const reply = await order(dataDir, { command: "down" });
  if (reply.kind !== "down") throw unexpected(reply);
  writeOut(
    json ? `${JSON.stringify({ command: "down", dataDir })}\n` : `the ensemble in ${dataDir} is down\n`,
  );
  return ExitCode.done;
}

async function order(dataDir: string, request: ControlRequest): Promise<ControlReply> {
  const reply = await askLauncher(controlPath(dataDir), request);
  if (reply?.kind === "refused") throw failure(reply.message);
  if (reply !== undefined) return reply;
  const start = `"${selfName()} ensemble${dataDirFlag(dataDir)}"`;
  const layout = readLayout(dataDir);
  throw failure(
    layout === undefined
      ? `there is no ensemble in ${dataDir}: ${start} makes one`
      : `the ensemble in ${dataDir} is not running: ${start} starts it`,
  );
}

function unexpected({ kind }: ControlReply): CliError {
  return failure(`the launcher sent an unexpected answer: ${kind}`);
}

function hostsOf(nodes: readonly NodeView[]): string {
  return nodes.map(({ client }) => client).join(",");
}
