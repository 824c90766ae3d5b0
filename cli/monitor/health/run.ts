import type { PeerCertificate } from "node:tls";
import { hasFallenBehind } from "../../../src/admin/sickness_text.ts";
import { srvScheme } from "../../../src/client/connection_string.ts";
import { lookUpSrv, readConnectionString } from "../../lib/connect/server_addresses.ts";
import { ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { addLocalRemedy } from "../../lib/status/local_remedy.ts";
import { readStatus } from "../../lib/status/server_evidence.ts";
import { explainSickness, findServerProblem, stateOf } from "../../lib/status/server_status.ts";
import { findNamedServers } from "../../lib/connect/which_server/target.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { findInstalledZooCfg } from "../../lib/connect/which_server/installed_config.ts";
import { locateByZooCfg } from "../../lib/server_config/installed_server.ts";
import { locateOwnServer, type OwnServer } from "../../lib/server_config/own_server.ts";

const certificateRemedy = "--ready needs an answer, and so a client certificate that this server accepts. " +
  "Name one in zoo.cfg by ssl.client.keyStore.location";

/**
 * Asks one server for its state and prints it in one line.
 *
 * @param mustServe True if a server is not healthy unless it serves clients, its disk keeps up, and its
 *   certificate is valid now.
 * @throws {CliError} If the address is malformed.
 */
export async function runHealth(
  { server, zooCfg }: { readonly server?: string; readonly zooCfg?: string },
  mustServe: boolean,
  timeoutMs: number,
): Promise<ExitCode> {
  const { address, ask } = zooCfg === undefined
    ? await chooseServer(server)
    : await locateByZooCfg(zooCfg, server, locateOwnServer);
  if (address === undefined) {
    throw wrongUsage(
      `the dataDir of ${zooCfg} has no readable myid that matches one of its servers: name the server with -s`,
    );
  }
  const resolved = await resolveAddress(address);
  let dateProblem: string | undefined;
  const checkDates = (certificate: PeerCertificate) => dateProblem = findDateProblem(certificate, Date.now());
  const status = await readStatus(
    resolved,
    timeoutMs,
    ask && ((to, word, ms) => ask(to, word, ms, checkDates)),
  );
  // A restart renews no certificate, so only --ready fails. A server that gives no answer fails below.
  if (dateProblem !== undefined) {
    if (mustServe) throw failure(`${status.server} is not ready: ${dateProblem}`);
    writeErr(`zoon: warning: ${status.server}: ${dateProblem}\n`);
  }
  // A restart would not make the server accept the certificate from its own zoo.cfg.
  if (ask !== undefined && status.refusesClient) {
    if (mustServe) throw failure(`${status.server} ${status.problem}. ${certificateRemedy}`);
    writeOut("answers, but does not accept the certificate of this check\n");
    return ExitCode.done;
  }
  const { report, sickness } = status;
  const advice = sickness && showText(explainSickness(sickness));
  if (mustServe && hasFallenBehind(sickness)) {
    writeErr(`zoon: ${status.server} is not ready: ${advice}\n`);
    return ExitCode.failed;
  }
  if (advice !== undefined) writeErr(`zoon: warning: ${status.server}: ${advice}\n`);
  if (isHealthy(stateOf(status), mustServe)) {
    writeOut(`${report?.mode ?? "answers, serves no clients yet"}\n`);
    return ExitCode.done;
  }
  const [explained] = await addLocalRemedy([resolved], [status], timeoutMs);
  writeErr(`zoon: ${status.server} ${findServerProblem(explained)}\n`);
  return ExitCode.failed;
}

/** @returns Why a server's certificate is not valid at this time, and the remedy; undefined if it is. */
function findDateProblem({ valid_from, valid_to }: PeerCertificate, nowMs: number): string | undefined {
  const [from, to] = [new Date(valid_from), new Date(valid_to)];
  const remedy = "the file in ssl.keyStore.location: the server reloads it without a restart";
  if (nowMs > to.getTime()) return `its certificate has expired, at ${to.toISOString()}. Replace ${remedy}`;
  return nowMs < from.getTime()
    ? `its certificate is not valid before ${from.toISOString()}. Correct the clock, or replace ${remedy}`
    : undefined;
}

/** Uses `ZOON_SERVER` only if it names one server: in a container it may list a whole ensemble. */
async function chooseServer(server: string | undefined): Promise<OwnServer> {
  if (server !== undefined) return { address: server };
  const named = findNamedServers()?.servers;
  if (named !== undefined && !named.includes(",") && !named.startsWith(srvScheme)) return { address: named };
  const zooCfg = findInstalledZooCfg();
  const own = zooCfg === undefined ? undefined : await locateOwnServer(zooCfg);
  return own?.address === undefined ? { address: process.env.ZOO_PORT_NUMBER || "2181" } : own;
}

/**
 * A server whose whitelist lacks `srvr` does answer. Whether it serves clients is unknown then, and it counts
 * as healthy.
 */
function isHealthy(state: ReturnType<typeof stateOf>, mustServe: boolean): boolean {
  return state === "looking" ? !mustServe : state !== "unreachable";
}

/** A bare number means that port on 127.0.0.1, as in the script `zookeeper-ready`. */
async function resolveAddress(text: string) {
  const servers = await lookUpSrv(
    readConnectionString(/^\d+$/.test(text) ? `127.0.0.1:${text}` : text).servers,
  );
  if (servers.length === 1) return servers[0];
  throw wrongUsage(`-s ${text}: name one server, or use "zoon status" to check several`);
}
