import { sicknessRemedy } from "../../../src/admin/sickness_text.ts";
import type { ServerReport } from "./server_report.ts";
import { distinctServers, readConnectionString } from "../kit/connect/server_addresses.ts";
import {
  failedLookupsOf,
  isServingLearner,
  leadersOf,
  problemOf,
  reportOf,
  seenTogether,
  type ServerStatus,
  sicknessOf,
  statusOf,
} from "./server_status.ts";
import { stateOf, statusText } from "./status_text.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { clientTls } from "../kit/connect/client_tls.ts";
import { openPortText, type TriedPort, tryPorts } from "./port_probes.ts";
import type { ServersAnswer } from "./servers_answer.ts";

/**
 * Asks servers for their state and load. The answer is good if exactly one leader or standalone server
 * serves: two of them are a split ensemble.
 *
 * @param voters Their client addresses, if a zoo.cfg lists them.
 * @throws {CliError} The connection string is not valid.
 */
export async function askStatus(
  hosts: string,
  timeoutMs: number,
  voters?: readonly string[],
): Promise<ServersAnswer & { readonly nothingListens: boolean; readonly areAllLearners: boolean }> {
  const addresses = await distinctServers(readConnectionString(hosts).servers);
  const servers = seenTogether(await askAll(addresses, timeoutMs));
  const open = await openPorts(addresses, servers, timeoutMs);
  return {
    text: ({ paint, width }) => statusText(servers, paint, width, voters) + openText(open ?? []),
    json: { ...statusJson(servers), ...(open && { openPorts: open }) },
    isGood: leadersOf(servers).length === 1,
    areAllLearners: servers.every(isServingLearner),
    nothingListens: servers.every(({ finding }) => finding.kind === "unreachable" && finding.nothingListens),
  };
}

/**
 * @returns The ports of the ensemble that need no certificate; undefined unless this command connects by TLS.
 */
async function openPorts(
  addresses: readonly ServerAddress[],
  servers: readonly ServerStatus[],
  timeoutMs: number,
): Promise<TriedPort[] | undefined> {
  const tls = clientTls();
  const serving = addresses.filter((_, at) => servers[at].finding.kind === "serving");
  if (tls === undefined || serving.length === 0) return undefined;
  const { findPorts } = await import("./ensemble_ports.ts");
  const { ports } = await findPorts(serving, tls, timeoutMs);
  return (await tryPorts(ports, timeoutMs)).filter(({ open }) => open !== undefined);
}

/** While one server is waited for, the others may elect a leader. So after a long wait, it asks again. */
async function askAll(addresses: readonly ServerAddress[], timeoutMs: number): Promise<ServerStatus[]> {
  const beganMs = performance.now();
  const first = await Promise.all(addresses.map((each) => statusOf(each, timeoutMs)));
  if (performance.now() - beganMs < timeoutMs / 2) return first;
  return await Promise.all(
    first.map((status, at) =>
      status.finding.kind === "unreachable" ? status : statusOf(addresses[at], timeoutMs)
    ),
  );
}

function openText(ports: readonly TriedPort[]): string {
  if (ports.length === 0) return "";
  const lines = ports.map((port) => `  ${openPortText(port)}\n`);
  return `\nOpen without a certificate ("zoon doctor" says how to close them):\n${lines.join("")}`;
}

/** @returns What `--json` prints. Values that a server does not report are left out. */
function statusJson(servers: readonly ServerStatus[]) {
  const leaders = leadersOf(servers);
  return {
    leader: leaders.length === 1 ? leaders[0].server : null,
    servers: servers.map((status) => ({
      server: status.server,
      state: stateOf(status),
      ...problemJson(status),
      ...sicknessJson(status),
      failedLookups: failedLookupsOf(status),
      ...reportJson(status),
      ...status.monitor,
    })),
  };
}

function problemJson(status: ServerStatus): { problem?: string } {
  const problem = problemOf(status);
  return problem === null ? {} : { problem };
}

function sicknessJson(status: ServerStatus) {
  const sickness = sicknessOf(status);
  return sickness && { sickness: { ...sickness, next: sicknessRemedy(sickness) } };
}

/** @returns The report without the mode, which is in `state`. */
function reportJson(status: ServerStatus): Partial<ServerReport> {
  const { mode: _mode, ...rest } = reportOf(status) ?? {};
  return rest;
}
