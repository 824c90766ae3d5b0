/**
 * Reports the ports that answer without a certificate, in an ensemble that uses TLS. Without TLS, all ports
 * are known to be open.
 */
import { connect } from "../../../mod.ts";
import { tlsLineNames } from "../../../src/admin/words/tls_lines.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { getClientTls } from "../connect/client_tls.ts";
import { sendFourLetterWord } from "../connect/four_letter_word.ts";
import { deduplicatePorts, findPorts, listMemberPorts } from "../status/ensemble_ports.ts";
import type { Finding } from "../status/finding.ts";
import {
  adviseOnOpenPort,
  describeOpenPort,
  describePort,
  type ServerPort,
  type TriedPort,
  tryPorts,
} from "../status/port_probes.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

/** Probes the ports of all members of the ensemble that the running servers belong to. */
export async function checkOpenPorts(
  servers: readonly ServerAddress[],
  evidence: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<Finding[]> {
  const tls = getClientTls() ?? null;
  const hasTls = tls !== null || evidence.some(({ conf }) => Number(conf?.get("secureClientPort")) > 0) ||
    (await Promise.all(servers.map((each) => reportsTlsPort(each, timeoutMs)))).includes(true);
  if (!hasTls) return [];
  const { ports, problem } = await findPorts(servers, tls, timeoutMs);
  const findings = await probePorts(ports, timeoutMs);
  if (problem === undefined) return findings;
  const seen = "could not check whether the quorum and election ports require a certificate";
  return [...findings, { severity: "note", where: "ensemble", seen, advice: problem }];
}

/**
 * Tries the ports that a zoo.cfg lists. If the server does not run, the lines that would open them are
 * reported.
 */
export async function checkListedPorts(
  config: ServerConfig,
  zooCfg: string,
  timeoutMs: number,
): Promise<Finding[]> {
  const { ensemble, tls } = config;
  if (ensemble === undefined || (tls ?? ensemble.tls) === undefined) return [];
  const ports = deduplicatePorts(listMemberPorts(ensemble.membership, "127.0.0.1")).filter(({ kind }) =>
    kind !== "client"
  );
  // Drop the notes about unreachable ports: checkNetwork() already reports those members.
  const measured = (await probePorts(ports, timeoutMs)).filter(({ severity }) => severity !== "note");
  const { takesPlain = true, clientAuth } = ensemble.tls ?? {};
  if (measured.length > 0 || ensemble.sasl?.demandsLogin || (!takesPlain && clientAuth === "need")) {
    return measured;
  }
  const open = takesPlain ? "without TLS" : "without a certificate";
  return [{
    severity: "warning",
    where: zooCfg,
    seen: `other servers can connect ${open}: anybody can join and read all data`,
    advice: adviseOnOpenPort({ ...ports[0], open, speaksTls: ensemble.tls !== undefined }),
  }];
}

async function reportsTlsPort(server: ServerAddress, timeoutMs: number): Promise<boolean> {
  const answer = await sendFourLetterWord(server, "srvr", timeoutMs);
  return answer.kind === "text" && answer.text.includes(`\n${tlsLineNames.clientPort}: `);
}

async function probePorts(ports: readonly ServerPort[], timeoutMs: number): Promise<Finding[]> {
  const tried = await tryPorts(ports, timeoutMs);
  const findings = await Promise.all(tried.map(async (port): Promise<Finding[]> => {
    const where = port.host;
    if (port.problem !== undefined) {
      const seen = `cannot check whether ${describePort(port)} requires a certificate: ${port.problem}`;
      return [{
        severity: "note",
        where,
        seen,
        advice: "if a firewall blocks the port, run this command on one of the servers",
      }];
    }
    if (port.open === undefined || await demandsLogin(port, timeoutMs)) return [];
    return [{ severity: "warning", where, seen: describeOpenPort(port), advice: adviseOnOpenPort(port) }];
  }));
  return findings.flat();
}

/** True if this is a client port that rejects requests from clients without a SASL login. */
async function demandsLogin(port: TriedPort, timeoutMs: number): Promise<boolean> {
  if (port.kind !== "client") return false;
  const tls = port.open === "without TLS" ? undefined : { ca: getClientTls()?.ca };
  try {
    await using client = await connect(formatServer(port), { tls, connectTimeoutMs: timeoutMs });
    await client.exists("/");
    return false;
  } catch (error) {
    return (error as { code?: number }).code === ErrorCode.sessionClosedRequireSaslAuth;
  }
}
