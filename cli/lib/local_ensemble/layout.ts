import { portStride } from "./ensemble_limits.ts";
import { ensembleHost } from "../connect/which_server/running_ensemble.ts";
import { formatCount } from "../kit/text/quantities.ts";

/** One server: its id, whether it votes, and its ports. */
export interface PlannedServer {
  readonly id: number;
  readonly role: "participant" | "observer";
  readonly clientPort: number;
  readonly quorumPort: number;
  readonly electionPort: number;
}

export interface Layout {
  readonly basePort: number;
  /** In the order of their ids. */
  readonly servers: readonly PlannedServer[];
}

/**
 * Plans an ensemble. Voters have the ids 1 to N, and observers the next ones. Server i takes clients on port
 * `basePort + i - 1`, followers 100 ports above that and elections 200 above.
 */
export function planLayout(
  { voters, observers, basePort }: { voters: number; observers: number; basePort: number },
): Layout {
  const servers = Array.from({ length: voters + observers }, (_, index): PlannedServer => ({
    id: index + 1,
    role: index < voters ? "participant" : "observer",
    ...computeServerPorts(basePort, index),
  }));
  return { basePort, servers };
}

/**
 * Each site takes the next ids, and the last site also has the observers.
 *
 * @param sites The number of voters in each site.
 * @returns The site of a server, counted from 1.
 */
export function findSite(sites: readonly number[], id: number): number {
  let lastId = 0;
  return sites.findIndex((voters) => id <= (lastId += voters)) + 1 || sites.length;
}

/** @returns The same servers with another base port. */
export function withBasePort(layout: Layout, basePort: number): Layout {
  const servers = layout.servers.map((server, index) => ({
    ...server,
    ...computeServerPorts(basePort, index),
  }));
  return { basePort, servers };
}

function computeServerPorts(basePort: number, index: number) {
  const clientPort = basePort + index;
  return { clientPort, quorumPort: clientPort + portStride, electionPort: clientPort + 2 * portStride };
}

/** @returns The console's port. It could collide only with the election port of a 100th server. */
export function computeConsolePort({ basePort }: Layout): number {
  return basePort + 3 * portStride - 1;
}

/** @returns True if the first server has ZooKeeper's usual port, on which commands look for servers. */
export function hasDefaultPorts({ basePort }: Layout): boolean {
  return basePort === 2181;
}

export function countLayoutVoters({ servers }: Layout): number {
  return servers.filter(({ role }) => role === "participant").length;
}

export function connectionString({ servers }: Layout): string {
  return servers.map(({ clientPort }) => `${ensembleHost}:${clientPort}`).join(",");
}

/** @returns For example `3 servers and 1 observer`. */
export function describeEnsembleSize(layout: Layout): string {
  const voters = countLayoutVoters(layout);
  const observers = layout.servers.length - voters;
  const voting = formatCount(voters, "server");
  return observers === 0 ? voting : `${voting} and ${formatCount(observers, "observer")}`;
}
