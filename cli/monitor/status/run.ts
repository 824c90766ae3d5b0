import { sicknessRemedy } from "../../../src/admin/sickness_text.ts";
import { ExitCode } from "../../lib/kit/errors.ts";
import { hostsToAsk, reachNamed } from "../../lib/server_files/installed_server.ts";
import { howToStart } from "../../lib/kit/files/own_server_data.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import type { ServerReport } from "../../lib/servers/server_report.ts";
import { distinctServers, readConnectionString } from "../../lib/kit/connect/server_addresses.ts";
import { isScreen, paintOf } from "../../lib/kit/text/style.ts";
import {
  failedLookupsOf,
  leadersOf,
  problemOf,
  reportOf,
  seenTogether,
  type ServerStatus,
  sicknessOf,
  statusOf,
} from "../../lib/servers/server_status.ts";
import { stateOf, statusText } from "../../lib/servers/status_text.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { clientTls } from "../../lib/kit/connect/client_tls.ts";
import { namedServers } from "../../lib/kit/connect/named_servers.ts";
import { openPortText, type TriedPort, tryPorts } from "../../lib/servers/port_probes.ts";

export interface StatusFlags {
  readonly zooCfg?: string;
  readonly server?: string;
  readonly timeout: number;
  readonly json?: true;
}

/**
 * Asks the servers and prints a table.
 *
 * @returns 0 if exactly one leader or standalone server serves. Two of them are a split ensemble.
 * @throws {CliError} The connection string is not valid.
 */
export async function runStatus({ zooCfg, server, timeout, json }: StatusFlags): Promise<ExitCode> {
  const listed = zooCfg === undefined ? undefined : reachNamed(zooCfg, server);
  const hosts = listed?.all ?? server ?? await hostsToAsk();
  const addresses = await distinctServers(readConnectionString(hosts).servers);
  const servers = seenTogether(await askAll(addresses, timeout));
  const open = await openPorts(addresses, servers, timeout);
  const screen = isScreen();
  writeOut(
    json === true
      ? `${JSON.stringify({ ...statusJson(servers), ...(open && { openPorts: open }) })}\n`
      : statusText(servers, paintOf(screen), screen && process.stdout.columns || Infinity, listed?.voters) +
        openText(open ?? []),
  );
  if (leadersOf(servers).length === 1) return ExitCode.done;
  const isNoneHere = (zooCfg ?? server ?? namedServers()) === undefined &&
    servers.every(({ finding }) => finding.kind === "unreachable" && finding.nothingListens);
  if (isNoneHere && json !== true) writeErr(`\n${howToStart()}.\n`);
  return ExitCode.failed;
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
  const { findPorts } = await import("../../lib/servers/ensemble_ports.ts");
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
