import { z } from "zod";
import { observersMax, portStride, votersMax } from "./ensemble_limits.ts";
import { ensembleHost } from "../connect/which_server/running_ensemble.ts";
import { formatCount } from "../kit/text/quantities.ts";

/** Maximum number of servers in one ensemble. */
const serversMax = votersMax + observersMax;

const port = z.int().min(1).max(65_535);

const plannedServer = z.object({
  id: z.int().min(1).max(serversMax),
  role: z.enum(["participant", "observer"]),
  clientPort: port,
  quorumPort: port,
  electionPort: port,
});

/** One server: its id, whether it votes, and its ports. */
export type PlannedServer = Readonly<z.infer<typeof plannedServer>>;

/** The shape of {@link Layout} in `ensemble.json`. */
export const layoutSchema = z.object({
  /** Identifies the file, and gives the version of its format. */
  zoonEnsemble: z.literal(1),
  basePort: port,
  nodes: z.array(plannedServer).min(1).max(serversMax),
});

/** The servers of an ensemble, in the order of their ids. */
export type Layout = Readonly<z.infer<typeof layoutSchema>>;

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
  return { zoonEnsemble: 1, basePort, nodes: servers };
}

/** @returns The same servers with another base port. */
export function withBasePort(layout: Layout, basePort: number): Layout {
  const servers = layout.nodes.map((server, index) => ({
    ...server,
    ...computeServerPorts(basePort, index),
  }));
  return { ...layout, basePort, nodes: servers };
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

export function countLayoutVoters({ nodes: servers }: Layout): number {
  return servers.filter(({ role }) => role === "participant").length;
}

export function connectionString({ nodes: servers }: Layout): string {
  return servers.map(({ clientPort }) => `${ensembleHost}:${clientPort}`).join(",");
}

/** @returns For example `3 servers and 1 observer`. */
export function describeEnsembleSize(layout: Layout): string {
  const voters = countLayoutVoters(layout);
  const observers = layout.nodes.length - voters;
  const voting = formatCount(voters, "server");
  return observers === 0 ? voting : `${voting} and ${formatCount(observers, "observer")}`;
}
