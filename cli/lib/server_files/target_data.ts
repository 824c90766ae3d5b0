/**
 * Chooses the data directory for commands that read earlier states. `connect/target.ts` has the rule. Besides
 * a local ensemble, the data may be that of a single server in ./zoon-data, or of the installed server.
 */
import { existsSync, globSync, realpathSync, statSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { dirname, join } from "node:path";
import { isLoopback } from "../../../src/base/host.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { nodeDialer } from "../../../src/io/network/node_network.ts";
import { readProcessStat } from "../../../src/io/process/system_file.ts";
import { getClientTls } from "../kit/connect/client_tls.ts";
import { readInstalledAddresses } from "../kit/connect/installed_addresses.ts";
import { readServersVariable } from "../kit/connect/named_servers.ts";
import { lookUpSrv, readConnectionString } from "../kit/connect/server_addresses.ts";
import {
  chooseEnsemble,
  chooseTarget,
  printEnsembleNotice,
  type TargetFlags,
} from "../kit/connect/target.ts";
import { wrongUsage } from "../kit/errors.ts";
import { findInstalledZooCfg } from "../kit/files/installed_config.ts";
import { namedDataDir } from "../kit/local_ensemble.ts";
import { writeErr } from "../kit/output.ts";
import { findPortOwner } from "../kit/process/port_owner.ts";
import { layoutName } from "../kit/running_ensemble.ts";
import { findProcessUsingData, findRunningServerPid } from "./data_user.ts";
import { findStorage, isMember, noDataError } from "./server_storage.ts";

const singleDataDir = "zoon-data";

/** A connection string, and the data directory or zoo.cfg of one of its servers. */
export interface TargetData {
  readonly servers: string;
  readonly dataDir: string;
}

/**
 * For a command that opens no session.
 *
 * @param named The value of `--data-dir`.
 * @throws {CliError} `ZOON_SERVER` names servers whose data is not here.
 */
export async function chooseData(named: string | undefined): Promise<string> {
  if (named !== undefined) return chooseNodeDataDir(named);
  if (namedDataDir === undefined && existsSync(singleDataDir)) return singleDataDir;
  const ensemble = await chooseEnsemble();
  if (ensemble !== undefined) return chooseNodeDataDir(ensemble);
  const servers = readServersVariable();
  return servers === undefined ? findInstalledZooCfg() ?? singleDataDir : await findDefaultDataPath(servers);
}

/**
 * For a command that combines the data with a session. Unless the user has named both, they belong together.
 *
 * @throws {CliError} If only one of the two is named, and the other cannot be found.
 */
export async function chooseTargetData({ server, dataDir }: TargetFlags): Promise<TargetData> {
  if (dataDir !== undefined) {
    const chosen = await chooseServers(chooseNodeDataDir(dataDir), server);
    const variable = readServersVariable();
    if (server === undefined && variable !== undefined && variable !== chosen.servers) {
      writeErr(
        `zoon: --data-dir overrides ZOON_SERVER; using ${chosen.servers}. Use -s to choose other servers\n`,
      );
    }
    return chosen;
  }
  const { servers, findEnsemble } = await chooseTarget({ server }, { isVerbose: true });
  const ensemble = await findEnsemble();
  if (ensemble === undefined) return { servers, dataDir: await findDefaultDataPath(servers) };
  printEnsembleNotice(ensemble);
  return { servers, dataDir: chooseNodeDataDir(ensemble) };
}

/** Chooses the servers that belong to the given data directory. @param server The value of `-s`. */
async function chooseServers(dataDir: string, server: string | undefined): Promise<TargetData> {
  const { config } = findStorage(dataDir);
  if (!existsSync(dataDir)) throw noDataError(dataDir, config);
  const { configFile, storage } = config;
  const ensemble = existsSync(storage.dataDir) ? dirname(dirname(realpathSync(storage.dataDir))) : undefined;
  if (ensemble !== undefined && existsSync(join(ensemble, layoutName))) {
    const { servers, findEnsemble } = await chooseTarget({ server, dataDir: ensemble });
    await findEnsemble();
    return { servers, dataDir };
  }
  const variable = readServersVariable();
  const listed = configFile && readInstalledAddresses(configFile, getClientTls() !== undefined)?.all;
  const keepsVariable = variable !== undefined && await isServedFrom(variable, dataDir) === true;
  const target = await chooseTarget({ server: server ?? (keepsVariable ? variable : listed) });
  const { servers } = target;
  if (await isServedFrom(servers, dataDir) === false || await target.findEnsemble() !== undefined) {
    const problem = `${servers} is not the server of ${dataDir}`;
    if (server === undefined) throw wrongUsage(`${problem}: name the servers to write to with -s`);
    writeErr(`zoon: warning: ${problem}\n`);
  }
  return { servers, dataDir };
}

/** @returns The path itself, or for a local ensemble the data directory of the node that wrote last. */
export function chooseNodeDataDir(path: string): string {
  if (!existsSync(join(path, layoutName))) return path;
  const logs = globSync("*/data/version-2/log.*", { cwd: path }).map((log) => join(path, log));
  const [newest] = logs.toSorted((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs);
  return newest === undefined ? join(path, "1", "data") : dirname(dirname(newest));
}

/** @returns ./zoon-data or the installed zoo.cfg. @throws {CliError} If these servers use neither. */
async function findDefaultDataPath(servers: string): Promise<string> {
  for (const path of [singleDataDir, findInstalledZooCfg()]) {
    if (path !== undefined && existsSync(path) && await isServedFrom(servers, path) === true) return path;
  }
  throw wrongUsage(
    `cannot find the data of ${servers} here. ` +
      "Name the data directory of one of these servers, or its zoo.cfg, with --data-dir",
  );
}

/**
 * Tells by the zoo.cfg, or else by the process that has the port, whether servers use some data.
 * @returns Undefined if that cannot be seen: the servers are elsewhere, or are another user's.
 */
async function isServedFrom(servers: string, path: string): Promise<boolean | undefined> {
  const addresses = await resolveServerAddresses(servers);
  const files = findStorage(path);
  const { configFile, storage } = files.config;
  const pid = findRunningServerPid(storage.dataDir);
  const isInUse = (pid ?? findProcessUsingData({ ...files, isConfigured: false })) !== undefined;
  // Do not trust the zoo.cfg of a stopped standalone server: another server may now be using its port.
  if (configFile !== undefined && (isInUse || isMember(files))) {
    const lists = [false, true].flatMap((isTls) => readInstalledAddresses(configFile, isTls)?.all ?? []);
    const listed = (await Promise.all(lists.map(resolveServerAddresses))).flat();
    if (addresses.some((one) => listed.some(({ host, port }) => host === one.host && port === one.port))) {
      return true;
    }
  }
  const owners = addresses.flatMap(({ host, port }) =>
    host === thisMachine ? findPortOwner(port)?.pid ?? [] : []
  );
  if (owners.length === 0 || (isInUse && pid === undefined)) return undefined;
  // With --workers, the server's child processes own the port.
  return owners.some((owner) => owner === pid || Number(readProcessStat(owner)[1]) === pid);
}

const thisMachine = "localhost";

/** @returns The numeric addresses of servers, with {@link thisMachine} for each address of this machine. */
async function resolveServerAddresses(servers: string): Promise<ServerAddress[]> {
  const own = Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
  const named = await lookUpSrv(readConnectionString(servers).servers);
  const resolved = await Promise.all(named.map(async ({ host, port }) => {
    const addresses = await nodeDialer.resolve(host).catch(() => [host]);
    return addresses.map((it) => ({ host: isLoopback(it) || own.includes(it) ? thisMachine : it, port }));
  }));
  return resolved.flat();
}
