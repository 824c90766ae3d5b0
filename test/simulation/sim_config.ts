import type { EnsembleConfig, ServerConfig } from "../../src/config/server_config.ts";
import { loadServerConfig } from "../../src/config/zoo_cfg.ts";
import type { MemoryDisk } from "../kit/memory/memory_disk.ts";
import type { Parameters } from "./parameters.ts";
import { machineOf } from "./machine/sim_server.ts";

/** Where each server's configuration lies on its disk. */
const zooCfgPath = "/conf/zoo.cfg";
const jaasPath = "/conf/jaas.conf";
const jaas = `QuorumServer { M required user_server="secret"; };
QuorumLearner { M required username="server" password="secret"; };`;
/** In the order in which a running ensemble gets them. */
const loginKeys = ["enableSasl", "learnerRequireSasl", "serverRequireSasl"];
/** Ports of every server; each has a machine of its own. */
export const ports = { client: 2181, quorum: 2888, election: 3888 } as const;

const groupsOfThree = 3;

/** @returns A server's own line. */
export function serverLine(id: number, role: "participant" | "observer"): string {
  return `server.${id}=${machineOf(id).name}:${ports.quorum}:${ports.election}:${role};${ports.client}`;
}

/** @returns Id of the server that is a mirror; undefined if there is none. */
export function mirrorOf({ hasMirror, voters, observers }: Parameters): number | undefined {
  return hasMirror && observers > 0 ? voters + observers : undefined;
}

/** @returns The server, group and weight lines of the ensemble that a simulation begins with. */
export function memberLines({ voters, observers, hierarchical }: Parameters): string[] {
  const lines: string[] = [];
  for (let id = 1; id <= voters + observers; id++) {
    lines.push(serverLine(id, id <= voters ? "participant" : "observer"));
  }
  if (!hierarchical) return lines;
  for (let group = 1; group <= groupsOfThree; group++) {
    const members: number[] = [];
    for (let id = group; id <= voters; id += groupsOfThree) members.push(id);
    lines.push(`group.${group}=${members.join(":")}`);
  }
  // A voter without weight never leads and never counts.
  for (let id = 1; id <= voters; id++) lines.push(`weight.${id}=${id === voters ? 0 : id % 2 + 1}`);
  return lines;
}

/**
 * Lays a server's configuration on its disk, as an operator does before its first start, or before it joins.
 *
 * @param members Server, group and weight lines.
 */
export function installConfig(
  { id, disk }: { readonly id: number; readonly disk: MemoryDisk },
  parameters: Parameters,
  members = memberLines(parameters),
): void {
  const { tickMs, initLimit, syncLimit, snapCount, preAllocKb, voters, observers, faults } = parameters;
  const lines = [
    "dataDir=/data",
    `tickTime=${tickMs}`,
    `initLimit=${initLimit}`,
    `syncLimit=${syncLimit}`,
    `snapCount=${snapCount}`,
    `preAllocSize=${preAllocKb}`,
    "4lw.commands.whitelist=*",
    // Some time passes between the search for empty containers and their deletion.
    "znode.container.checkIntervalMs=300",
    "znode.container.maxPerMinute=200",
  ];
  if (parameters.localSessions) lines.push("localSessionsEnabled=true", "localSessionsUpgradingEnabled=true");
  if (parameters.readOnlyMode) lines.push("readonlymode.enabled=true");
  lines.push(`silentLeaderMs=${parameters.silentLeaderMs}`);
  for (const [key, value] of Object.entries(parameters.ownKeys[id - 1] ?? {})) lines.push(`${key}=${value}`);
  if (parameters.preferredLeader > 0) lines.push(`preferredLeaders=${parameters.preferredLeader}`);
  if (faults.crowd > 0 && id % 2 === 1) lines.push("globalOutstandingLimit=20");
  if (faults.reconfig > 0) lines.push("reconfigEnabled=true");
  if (voters + observers === 1) lines.push(`clientPort=${ports.client}`);
  else lines.push(...members, ...loginLines(parameters, id));
  disk.put(jaasPath, new TextEncoder().encode(jaas));
  disk.put(zooCfgPath, new TextEncoder().encode(lines.join("\n")));
}

/** Lines with which a server logs in to others and lets them log in. */
function loginLines({ loginSteps }: Parameters, id: number): string[] {
  if (loginSteps === 0) return [];
  const keys = loginKeys.slice(0, loginSteps + id % 2);
  return [`java.security.auth.login.config=${jaasPath}`, ...keys.map((key) => `quorum.auth.${key}=true`)];
}

/**
 * Reads a server's configuration from its disk, and shortens what would never happen in a simulation's time.
 */
export function readConfig(disk: MemoryDisk, id: number, parameters: Parameters): ServerConfig {
  const config = loadConfig(disk, id);
  const { committedTxnsKept, snapshotSizeFactor, purgeEveryMs, faults } = parameters;
  return {
    ...config,
    ensemble: config.ensemble && ensembleOf(config.ensemble, id, parameters),
    auth: { ...config.auth, skipAcl: faults.reconfig > 0 },
    storage: {
      ...config.storage,
      committedTxnsKept,
      snapshotSizeFactor,
      purge: purgeEveryMs > 0 ? { keepSnapshots: 3, everyMs: purgeEveryMs, isConfigured: true } : undefined,
    },
  };
}

/** Configurations by server and text. To parse one at each start takes a tenth of a short simulation. */
const parsed = new Map<string, ServerConfig>();
const parsedMax = 100;

function loadConfig(disk: MemoryDisk, serverId: number): ServerConfig {
  let filesRead = 0;
  const readFile = (path: string) => {
    if (!disk.exists(path)) return undefined;
    if (path !== zooCfgPath) filesRead++;
    return disk.bytesOf(path);
  };
  const key = `${serverId} ${new TextDecoder().decode(readFile(zooCfgPath))}`;
  const config = parsed.get(key) ??
    loadServerConfig({ file: zooCfgPath, overrides: [], serverId, readFile }).config;
  if (parsed.size === parsedMax) parsed.clear();
  // The key does not show changes of other files.
  if (filesRead === 0) parsed.set(key, config);
  return config;
}

/** The servers do not know of the mirror. */
function ensembleOf(config: EnsembleConfig, id: number, parameters: Parameters): EnsembleConfig {
  const mirror = mirrorOf(parameters);
  const { membership } = config;
  return {
    ...config,
    zxidCounterMax: parameters.zxidCounterMax,
    membership: { ...membership, servers: membership.servers.filter((server) => server.id !== mirror) },
    ...(id === mirror ? { isMirror: true, reconfigEnabled: true } : {}),
  };
}
