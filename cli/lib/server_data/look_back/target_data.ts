/** Reads a data directory or a zoo.cfg as a place, for the commands that need data. */
import { existsSync, globSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { isOwnAddress } from "../../../../src/io/network/address.ts";
import { nodeDialer } from "../../../../src/io/network/node_network.ts";
import { readProcessStat } from "../../../../src/io/process/system_file.ts";
import { isWildcard } from "../../../../src/quorum/membership.ts";
import { getClientTls } from "../../connect/client_tls.ts";
import { readInstalledAddresses } from "../../connect/which_server/installed_addresses.ts";
import { lookUpSrv, readConnectionString } from "../../connect/server_addresses.ts";
import { facts, followRule } from "../../connect/which_server/target.ts";
import { decideTarget, type TargetNames } from "../../connect/which_server/target_rule.ts";
import { judgeUse, type Place, type ServerData } from "../../connect/which_server/place.ts";
import { canSeeSockets, findListener } from "../../kit/process/port_owner.ts";
import { layoutName } from "../../connect/which_server/running_ensemble.ts";
import { findDataUser, findRunningServerPid, isLockedHere } from "../data_user.ts";
import { findStorage, isMember, noDataError } from "../server_storage.ts";

/**
 * For a command that opens no session.
 *
 * @param named The value of `--data-dir`.
 * @throws {CliError} `ZOON_SERVER` names servers whose data is not here.
 */
export async function chooseData(named: string | undefined): Promise<string> {
  const { path } = await followRule({ session: false, place: "data" }, { dataDir: named }, { readData });
  return chooseMemberDataDir(path!);
}

/**
 * For a command that combines the data with a session.
 *
 * @returns A connection string, and the data directory or zoo.cfg of one of its servers.
 * @throws {CliError} If one of the two cannot be found, or they do not belong together.
 */
export async function chooseTargetData(flags: TargetNames): Promise<{ servers: string; dataDir: string }> {
  const { servers, path } = await followRule({ session: true, place: "data" }, flags, { readData });
  return { servers: servers!, dataDir: chooseMemberDataDir(path!) };
}

/** @returns The absolute path that `undelete -s SERVERS` would read here; undefined if it would find none. */
export async function findDataOfServers(server: string): Promise<string | undefined> {
  const decision = await decideTarget({ session: true, place: "data" }, { server }, { ...facts, readData });
  return "refusal" in decision ? undefined : resolve(decision.path!);
}

/** @returns The path itself, or for a local ensemble the data directory of the server that wrote last. */
export function chooseMemberDataDir(path: string): string {
  if (!existsSync(join(path, layoutName))) return path;
  const logs = globSync("*/data/version-2/log.*", { cwd: path }).map((log) => join(path, log));
  const [newest] = logs.toSorted((one, other) => statSync(other).mtimeMs - statSync(one).mtimeMs);
  return newest === undefined ? join(path, "1", "data") : dirname(dirname(newest));
}

function readData(named: string): Place {
  const path = chooseMemberDataDir(named);
  const files = findStorage(path);
  if (!existsSync(path)) throw noDataError(path, files.config);
  const { configFile, storage: { dataDir } } = files.config;
  const above = existsSync(dataDir) ? dirname(dirname(realpathSync(dataDir))) : undefined;
  const [plain, secure] = [false, true].map((isTls) =>
    configFile ? readInstalledAddresses(configFile, isTls) : undefined
  );
  const addresses = getClientTls() === undefined ? plain : secure;
  const user = findDataUser(files.dirs, "write");
  // In a copy of a running server's directory, the lock file names that server.
  const pid = findRunningServerPid(dataDir) ?? user?.pid;
  const data: ServerData = {
    path: named,
    ensemble: above !== undefined && existsSync(join(above, layoutName)) ? above : undefined,
    servers: addresses?.all,
    own: addresses?.own,
    isMember: isMember(files),
    isRunning: user !== undefined || isLockedHere(dataDir),
    async lists(servers) {
      const [asked, ...listed] = await Promise.all([servers, plain?.all, secure?.all].map(findListeners));
      return asked.some((one) =>
        listed.flat().some(({ host, port }) => host === one.host && port === one.port)
      );
    },
    async checkProcesses(servers) {
      const local = (await findListeners(servers)).filter(({ isLocal }) => isLocal);
      const owners = local.flatMap((listener) => listener.pid ?? []);
      // With --workers, the server's child processes own the port.
      if (owners.some((owner) => owner === pid || Number(readProcessStat(owner)[1]) === pid)) return "yes";
      const isSeen = owners.length > 0 || (local.length > 0 && pid !== undefined && canSeeSockets(pid));
      return isSeen ? "no" : "unknown";
    },
  };
  return { ...data, isUsedBy: (servers) => judgeUse(data, servers) };
}

/** @returns Where the servers listen. Two names of this machine that reach one socket give the same host. */
async function findListeners(servers: string | undefined) {
  const named = servers === undefined ? [] : await lookUpSrv(readConnectionString(servers).servers);
  const found = await Promise.all(named.map(async ({ host, port }) => {
    const addresses = isWildcard(host) ? ["127.0.0.1"] : await nodeDialer.resolve(host).catch(() => [host]);
    return addresses.map((address) =>
      isOwnAddress(address)
        ? { ...findListener(address, port), port, isLocal: true }
        : { host: address, port, isLocal: false, pid: undefined }
    );
  }));
  return found.flat();
}
