import { getSicknessRemedy } from "../../../src/admin/sickness_text.ts";
import { explainNotAllServing } from "./all_serving.ts";
import { examineServer, explainWaiting, readStatus, type ServerEvidence } from "./server_evidence.ts";
import { expandServerNames, readConnectionString } from "../connect/server_addresses.ts";
import {
  findLeaders,
  findServerProblem,
  isServingLearner,
  readMonitorReport,
  stateOf,
} from "./server_status.ts";
import { formatStatus } from "./status_text.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { getClientTls } from "../connect/client_tls.ts";
import { addLocalRemedy } from "./local_remedy.ts";
import { watchMismatchCounts } from "./mismatch_count.ts";
import { describeOpenPort, type TriedPort, tryPorts } from "./port_probes.ts";
import { parseDigestState } from "./server_report.ts";
import type { ServersAnswer } from "../kit/servers_answer.ts";

/**
 * Asks servers for their state and load. The answer is good if exactly one leader or standalone server
 * serves: two of them are a split ensemble.
 *
 * @param voters Their client addresses, if a zoo.cfg lists them.
 * @param needsAll The answer is good only if every server serves, too.
 * @throws {CliError} If the connection string is not valid.
 */
export async function askStatus(
  hosts: string,
  timeoutMs: number,
  voters?: readonly string[],
  needsAll = false,
): Promise<ServersAnswer & { readonly nothingListens: boolean; readonly areAllLearners: boolean }> {
  const addresses = await expandServerNames(readConnectionString(hosts).servers);
  const replies = await addLocalRemedy(addresses, await readAllStatuses(addresses, timeoutMs), timeoutMs);
  const servers = await watchMismatchCounts(addresses, replies, timeoutMs);
  const open = await findOpenPorts(addresses, servers, timeoutMs);
  const gap = needsAll
    ? explainNotAllServing(servers, await readMembers(addresses, servers, timeoutMs))
    : null;
  const verdict = gap === null ? "All servers serve.\n" : `Not all servers serve: ${gap}.\n`;
  return {
    text: ({ paint, width }) =>
      formatStatus(servers, paint, width, voters) + formatOpenPorts(open ?? []) + (needsAll ? verdict : ""),
    json: {
      ...statusToJson(servers),
      ...(open && { openPorts: open }),
      ...(needsAll && { allServe: gap === null }),
    },
    isGood: findLeaders(servers).length === 1 && gap === null,
    areAllLearners: servers.every(isServingLearner),
    nothingListens: servers.every(({ nothingListens }) => nothingListens),
  };
}

/** @returns The `server.N` lines of the leader; undefined if there is none, or it does not answer `conf`. */
async function readMembers(
  addresses: readonly ServerAddress[],
  servers: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<readonly string[] | undefined> {
  const leader = addresses.find((_, at) => stateOf(servers[at]) === "leader");
  return leader && (await examineServer(leader, timeoutMs, ["conf"])).members;
}

/**
 * @returns The ports of the ensemble that need no certificate; undefined unless this command connects by TLS.
 */
async function findOpenPorts(
  addresses: readonly ServerAddress[],
  servers: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<TriedPort[] | undefined> {
  const tls = getClientTls();
  const serving = addresses.filter((_, at) => servers[at].report !== undefined);
  if (tls === undefined || serving.length === 0) return undefined;
  const { findPorts } = await import("./ensemble_ports.ts");
  const { ports } = await findPorts(serving, tls, timeoutMs);
  return (await tryPorts(ports, timeoutMs)).filter(({ open }) => open !== undefined);
}

/** Queries all servers. Repeats if one was slow, as the others may have elected a leader meanwhile. */
async function readAllStatuses(
  addresses: readonly ServerAddress[],
  timeoutMs: number,
): Promise<ServerEvidence[]> {
  const beganMs = performance.now();
  const first = await Promise.all(addresses.map((each) => readStatus(each, timeoutMs)));
  if (performance.now() - beganMs < timeoutMs / 2) return first;
  return await Promise.all(
    first.map((status, at) => status.problem !== undefined ? status : readStatus(addresses[at], timeoutMs)),
  );
}

function formatOpenPorts(ports: readonly TriedPort[]): string {
  if (ports.length === 0) return "";
  const lines = ports.map((port) => `  ${describeOpenPort(port)}\n`);
  return `\nOpen without a certificate ("zoon doctor" says how to close them):\n${lines.join("")}`;
}

/** @returns What `--json` prints. Values that a server does not report are left out. */
function statusToJson(servers: readonly ServerEvidence[]) {
  const leaders = findLeaders(servers);
  return {
    leader: leaders.length === 1 ? leaders[0].server : null,
    servers: servers.map((status) => {
      const { server, sickness, failedLookups, failedHandshakes } = status;
      const { mode: _mode, ...report } = status.report ?? {};
      const monitor = readMonitorReport(status);
      return {
        server,
        state: stateOf(status),
        problem: findServerProblem(status, servers) ?? undefined,
        sickness: sickness && { ...sickness, next: getSicknessRemedy(sickness) },
        failedLookups,
        failedHandshakes,
        ...report,
        ...parseDigestState(status.figures),
        ...(monitor && { ...monitor, waiting: explainWaiting(status, servers) }),
      };
    }),
  };
}
