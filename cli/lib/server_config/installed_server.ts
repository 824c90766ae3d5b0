/** Finds the addresses of the server installed on this machine, for commands that send four-letter words. */
import { getClientTls, useServerTlsStores } from "../connect/client_tls.ts";
import {
  type InstalledAddresses,
  readInstalledAddresses,
} from "../connect/which_server/installed_addresses.ts";
import { readConnectionString } from "../connect/server_addresses.ts";
import { chooseServers } from "../connect/which_server/target.ts";
import { findInstalledZooCfg } from "../connect/which_server/installed_config.ts";
import { wrongUsage } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { readConfigBytes } from "../kit/files/read_file.ts";

/**
 * @param onInstalled Called if the choice is the installed zoo.cfg.
 * @returns The servers that `status`, `top` and `doctor` ask by default.
 */
export async function chooseDefaultServers(
  onInstalled?: (addresses: InstalledAddresses) => void,
): Promise<string> {
  const findUsualServers = async () => {
    const installed = await locateInstalledServers();
    if (installed !== undefined) onInstalled?.(installed);
    return installed?.all ?? "127.0.0.1:2181";
  };
  return await chooseServers(undefined, { isVerbose: true, findUsualServers });
}

/**
 * Finds the addresses of the installed server and of the other members. If they speak only TLS and no flag
 * names certificates, this process connects with the server's own from now on.
 */
export async function locateInstalledServers(
  zooCfg = findInstalledZooCfg(),
): Promise<InstalledAddresses | undefined> {
  if (zooCfg === undefined) return undefined;
  const hasFlags = getClientTls() !== undefined;
  const addresses = readInstalledAddresses(zooCfg, hasFlags);
  if (addresses?.isSecure !== true || hasFlags) return addresses;
  // Loaded late, since most calls do not need the whole configuration.
  const { loadServerConfig } = await import("../../../src/config/zoo_cfg.ts");
  const { collectConfigSources } = await import("./config_sources.ts");
  try {
    const { tls } = loadServerConfig(collectConfigSources(zooCfg)).config;
    const ownHost = addresses.own && readConnectionString(addresses.own).servers[0].host;
    if (tls !== undefined) useServerTlsStores(tls, ownHost);
  } catch {
    // Not every user may read the server's key. The command then says that the port speaks TLS, and names the
    // flags.
  }
  return addresses;
}

/**
 * Finds servers by a zoo.cfg on the command line.
 *
 * @param server The value of `-s`.
 * @throws {CliError} If the file cannot be read or has no client port, or `-s` is given, too.
 */
export async function locateByZooCfg<Found>(
  zooCfg: string,
  server: string | undefined,
  locate: (zooCfg: string) => Promise<Found | undefined>,
): Promise<Found> {
  if (server !== undefined) throw wrongUsage(`${zooCfg} and -s both name the servers: give only one of them`);
  if (/(^|:)\d+$/.test(zooCfg)) {
    throw wrongUsage(`${zooCfg} is not a zoo.cfg. To name servers, write -s ${zooCfg}`);
  }
  try {
    readConfigBytes(zooCfg);
  } catch (error) {
    throw wrongUsage(`cannot read ${zooCfg}: ${describeFileError(error)}`);
  }
  const found = await locate(zooCfg);
  if (found === undefined) throw wrongUsage(`${zooCfg} has no client port: name the server with -s`);
  return found;
}
