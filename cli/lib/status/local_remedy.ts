/** A server does not know that it belongs to a local ensemble, where one command undoes each fault. */
import { dirname } from "node:path";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { findDefaultEnsemble, resolveOwnDirectory } from "../connect/which_server/default_ensemble.ts";
import { CliError } from "../kit/errors.ts";
import { ensembleDirWithoutFlag, formatDataDirFlag } from "../connect/which_server/default_directories.ts";
import type { Place } from "../connect/which_server/place.ts";
import { ensembleHost, readEnsemble } from "../connect/which_server/running_ensemble.ts";
import { getProgramName } from "../kit/self.ts";
import type { LocalServerView } from "../local_ensemble/control_protocol.ts";
import { examineServer, type ServerEvidence } from "./server_evidence.ts";
import { parseWaiting } from "./waiting.ts";

/** Adds the remedy to the servers of a local ensemble, if one waits for others, or none serves. */
export async function addLocalRemedy(
  addresses: readonly ServerAddress[],
  servers: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<readonly ServerEvidence[]> {
  const waiting = addresses.find((_, at) => parseWaiting(servers[at].figures) !== undefined);
  const isLocal = addresses.every(({ host }) => [ensembleHost, "localhost"].includes(host.toLowerCase()));
  if (!isLocal || (waiting === undefined && servers.some(({ isServing }) => isServing))) return servers;
  const hosts = servers.map(({ server }) => server).join(",");
  for await (const ensemble of findEnsembles(waiting, timeoutMs)) {
    if (ensemble === undefined || await ensemble.isUsedBy(hosts) !== "yes") continue;
    const localRemedy = formatLocalRemedy(ensemble.path, await fetchServers(ensemble.path, timeoutMs));
    return servers.map((server) => ({ ...server, localRemedy }));
  }
  return servers;
}

/** @returns The commands that bring all servers back; undefined if none is down, paused or cut off. */
export function formatLocalRemedy(dataDir: string, servers: readonly LocalServerView[]): string | undefined {
  const commands = Object.entries({
    start: servers.filter(({ state }) => state === "down"),
    resume: servers.filter(({ state }) => state === "paused"),
    heal: servers.filter(({ isCut }) => isCut),
  }).filter(([, some]) => some.length > 0).map(([action, some]) => {
    const ids = some.map(({ id }) => id).join(" ");
    return `\`${getProgramName()} ensemble ${action} ${ids}${formatDataDirFlag(dataDir)}\``;
  });
  return commands.length === 0 ? undefined : `run ${commands.join(" and ")}`;
}

async function* findEnsembles(
  running: ServerAddress | undefined,
  timeoutMs: number,
): AsyncGenerator<Place | undefined> {
  yield readEnsemble(ensembleDirWithoutFlag);
  // A server runs in its own folder of the ensemble's directory.
  const home = running && (await examineServer(running, timeoutMs, ["envi"])).environment?.get("user.dir");
  const directory = home && resolveOwnDirectory(dirname(home));
  if (directory) yield readEnsemble(directory);
  const onDefaultPorts = await findDefaultEnsemble();
  if (onDefaultPorts !== "silent") yield onDefaultPorts;
}

/** @returns No servers if the launcher does not answer. */
async function fetchServers(dataDir: string, timeoutMs: number): Promise<readonly LocalServerView[]> {
  const { askLauncher } = await import("../local_ensemble/control_client.ts");
  try {
    const reply = await askLauncher(dataDir, { command: "status" }, timeoutMs);
    return reply?.kind === "status" ? reply.servers : [];
  } catch (error) {
    if (error instanceof CliError) return [];
    throw error;
  }
}
