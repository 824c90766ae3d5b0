import { isPortFree, reserveBlocks } from "../../src/local_ensemble/free_port.ts";
import { describePortOwner, findPortOwner, type PortOwner } from "../lib/kit/process/port_owner.ts";
import { computeConsolePort, type Layout, planLayout } from "../lib/local_ensemble/layout.ts";
import { basePortMax } from "../lib/local_ensemble/ensemble_limits.ts";
import { formatDataDirFlag } from "../lib/connect/which_server/default_directories.ts";
import { findServerByPid } from "./process_table.ts";

export interface ServerPort {
  readonly port: number;
  readonly id: number;
  /** What the port is for. */
  readonly use: "clients" | "quorum" | "elections";
}

/** @returns All ports of an ensemble, those for clients first. */
export function listServerPorts({ servers }: Layout): ServerPort[] {
  return [
    ...servers.map(({ id, clientPort }): ServerPort => ({ port: clientPort, id, use: "clients" })),
    ...servers.map(({ id, quorumPort }): ServerPort => ({ port: quorumPort, id, use: "quorum" })),
    ...servers.map(({ id, electionPort }): ServerPort => ({ port: electionPort, id, use: "elections" })),
  ];
}

/** @returns The ports of an ensemble that other processes use, or that this user may not open. */
export async function findBusyPorts(layout: Layout): Promise<ServerPort[]> {
  const all = listServerPorts(layout);
  const free = await Promise.all(all.map(({ port }) => isPortFree(port)));
  return all.filter((_, index) => !free[index]);
}

/**
 * Looks for a base port with which all ports of an ensemble are free.
 *
 * @param candidates Base ports to try, in this order.
 * @returns undefined if there is none.
 */
export async function findFreeBasePort(
  layout: { readonly voters: number; readonly observers: number },
  candidates: Iterable<number>,
): Promise<number | undefined> {
  for (const basePort of candidates) {
    if (basePort > basePortMax) continue;
    if ((await findBusyPorts(planLayout({ ...layout, basePort }))).length === 0) return basePort;
  }
  return undefined;
}

/**
 * Like {@link findFreeBasePort}, but reserves the ports until this process ends. So no other ensemble chooses
 * them before the servers listen, or while a server is down.
 */
export async function reserveBasePort(
  size: { readonly voters: number; readonly observers: number },
  candidates = randomBasePorts(),
): Promise<number | undefined> {
  for (const basePort of candidates) {
    const layout = planLayout({ ...size, basePort });
    const consolePort = computeConsolePort(layout);
    const areFree = async () => (await findBusyPorts(layout)).length === 0 && await isPortFree(consolePort);
    if (await reserveBlocks(basePort, consolePort, areFree)) return basePort;
  }
  return undefined;
}

/** Yields random base ports below 32768. Operating systems use higher ports for outgoing connections. */
export function* randomBasePorts(): Iterable<number> {
  for (let tries = 0; tries < 200; tries++) yield 10_000 + Math.floor(Math.random() * 22_000);
}

/** Yields 20 base ports in steps of 1000 above `basePort`, then random ones. */
export function* suggestBasePorts(basePort: number): Iterable<number> {
  for (let step = 1; step <= 20; step++) yield basePort + 1000 * step;
  yield* randomBasePorts();
}

/** Maximum number of busy ports listed in a message. */
const namedMax = 3;

/**
 * @returns A message that names the busy ports, the processes that use them if known, and the remedy.
 *
 * @param zoon How to call this program.
 * @param retry The command that starts the ensemble on other ports; undefined if all are busy.
 */
export function describeBusyPorts(
  busy: readonly ServerPort[],
  { zoon, retry, ownerOf = findPortOwner }: {
    readonly zoon: string;
    readonly retry: string | undefined;
    readonly ownerOf?: (port: number) => PortOwner | undefined;
  },
): string {
  const named = busy.slice(0, namedMax);
  const lines = named.map((each) => describeBusyPort(each, ownerOf));
  const ensembles = new Set(named.flatMap(({ port }) => {
    const owner = ownerOf(port);
    return owner === undefined ? [] : findServerByPid(owner.pid)?.directory ?? [];
  }));
  if (busy.length > namedMax) lines.push(`and ${busy.length - namedMax} more ports are in use`);
  for (const directory of ensembles) {
    lines.push(`Stop that ensemble: ${zoon} ensemble down${formatDataDirFlag(directory)}`);
  }
  if (ensembles.size === 0) lines.push("Stop the processes that use them");
  if (retry !== undefined) lines.push(`or use other ports: ${retry}`);
  return lines.join("\n");
}

/** @returns A message that names a busy port, and the process that uses it if known. */
export function describeBusyPort(
  { port, id, use }: ServerPort,
  ownerOf: (port: number) => PortOwner | undefined = findPortOwner,
): string {
  const what = `port ${port} (server ${id}, ${use}) is used by`;
  const owner = ownerOf(port);
  if (owner === undefined) return `${what} another process, or this user is not allowed to open it`;
  const server = findServerByPid(owner.pid);
  const by = `${what} ${describePortOwner(owner)}`;
  return server === undefined ? by : `${by}, server ${server.id} of the ensemble in ${server.directory}`;
}
