import { isIPv4 } from "node:net";
import {
  type ConnectionTarget,
  formatServer,
  parseConnectionString,
  type ServerAddress,
} from "../../../src/client/connection_string.ts";
import { BadArgumentsError } from "../../../src/client/errors.ts";
import { nodeDialer } from "../../../src/io/network/node_network.ts";
import { failure, wrongUsage } from "../kit/errors.ts";

/** Parses a connection string. @throws {CliError} If it is malformed. */
export function readConnectionString(text: string): ConnectionTarget {
  try {
    return parseConnectionString(text);
  } catch (error) {
    if (error instanceof BadArgumentsError) throw wrongUsage(error.reason);
    throw error;
  }
}

/**
 * @returns The same list, or for `dns-srv://NAME` the servers of its records, in a fixed order.
 * @throws {CliError} If DNS has none, or does not answer.
 */
export async function lookUpSrv(servers: readonly ServerAddress[]): Promise<readonly ServerAddress[]> {
  const records = servers.find(({ isSrv }) => isSrv);
  if (records === undefined) return servers;
  const found = await nodeDialer.resolveSrv(records.host).catch((error: Error) => {
    throw failure(`${formatServer(records)}: ${error.message}`);
  });
  return found.toSorted((one, other) => one.host.localeCompare(other.host) || one.port - other.port);
}

/** Timeout in ms after which an unresolved name counts as one server. The resolver retries after 5 s. */
const lookupMsMax = 6000;

/**
 * Resolves host names that stand for several servers, such as a headless service of Kubernetes or
 * `tasks.<service>` of Docker Swarm. A name with one IPv4 and one IPv6 address is one server.
 *
 * @returns The same list with each such name replaced by its addresses. Names that cannot be resolved stay.
 * @throws {CliError} See {@link lookUpSrv}.
 */
export async function expandServerNames(
  servers: readonly ServerAddress[],
  resolve: (host: string) => Promise<readonly string[]> = nodeDialer.resolve,
): Promise<readonly ServerAddress[]> {
  const late = new Promise<string[]>((done) => setTimeout(done, lookupMsMax, []).unref());
  const each = await Promise.all((await lookUpSrv(servers)).map(async (server) => {
    const addresses = await Promise.race([resolve(server.host).catch(() => []), late]);
    const v4 = addresses.filter(isIPv4);
    const v6 = addresses.filter((address) => !isIPv4(address));
    const largest = v4.length >= v6.length ? v4 : v6;
    return largest.length > 1 ? largest.toSorted().map((host) => ({ host, port: server.port })) : [server];
  }));
  return each.flat();
}
