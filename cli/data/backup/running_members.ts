import { formatHostAndPort } from "../../../src/base/host.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { findConnectionProblem } from "../../lib/connect/connection_problem.ts";

const timeoutMs = 1_000;

/**
 * Finds the other members of an ensemble that run, by connecting to their election ports.
 *
 * @returns For example `server.2 (zk2:3888)`.
 */
export async function findRunningMembers({ ensemble, serverId }: ServerConfig): Promise<string[]> {
  const others = ensemble?.membership.servers.filter(({ id }) => id !== serverId) ?? [];
  const answers = others.flatMap(({ id, addresses }) =>
    addresses.map(async ({ host, electionPort }) => {
      const problem = await findConnectionProblem(host, electionPort, timeoutMs);
      return problem === undefined ? [`server.${id} (${formatHostAndPort(host, electionPort)})`] : [];
    })
  );
  return (await Promise.all(answers)).flat();
}
