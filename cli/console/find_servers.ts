/**
 * Where the console finds the servers, the launcher of a local ensemble, and the logs that hold the history.
 */
import { askLauncher } from "../lib/local_ensemble/control_client.ts";
import { serverPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import { findLeaderId, isServing } from "../../src/local_ensemble/server_state.ts";
import { chooseTarget } from "../lib/connect/which_server/target.ts";
import { failure } from "../lib/kit/errors.ts";
import { readEnsemble } from "../lib/connect/which_server/running_ensemble.ts";
import type { ServerFiles } from "./znode_history.ts";
import type { ConsoleFlags } from "./command.ts";

/** Finds the servers, and the directory of their local ensemble if they have one. */
export async function findServers(
  flags: ConsoleFlags,
): Promise<{ hosts: string; ensembleDir: string | null }> {
  const { servers, ensemble: dataDir } = await chooseTarget(flags);
  const ensemble = dataDir === undefined ? undefined : await readEnsemble(dataDir);
  if (flags.dataDir !== undefined && !ensemble?.isRunning) {
    throw failure(`--data-dir ${flags.dataDir}: no ensemble is running there`);
  }
  // The page identifies a local ensemble's servers by address, so proxy addresses would not match.
  return {
    hosts: servers,
    ensembleDir: await ensemble?.isUsedBy(servers) === "yes" ? ensemble!.path : null,
  };
}

/** @returns A function that finds a server's logs; null if there are none on this machine. */
export function createFileFinder(
  { logDir, snapshotDir }: ConsoleFlags,
  ensembleDir: string | null,
): (() => Promise<ServerFiles | null>) | null {
  if (logDir !== undefined) {
    const files = { logs: logDir, snapshots: snapshotDir ?? logDir };
    return () => Promise.resolve(files);
  }
  if (ensembleDir === null) return null;
  return async () => {
    const reply = await askLauncher(ensembleDir, { command: "status" }).catch(() => undefined);
    if (reply?.kind !== "status") return null;
    const server = findLeaderId(reply.servers) ?? reply.servers.find(({ state }) => isServing(state))?.id;
    if (server === undefined) return null;
    const { data } = serverPaths(ensembleDir, server);
    return { logs: data, snapshots: data };
  };
}
