/**
 * Finds a member that can win an election and then not be followed: its election port can be reached from
 * this machine, and its quorum port cannot. If both are closed, this machine may just be outside the
 * firewall.
 */
import { hostAndPort } from "../../src/base/host.ts";
import type { ServerAddress } from "../../src/client/connection_string.ts";
import { type EnsembleAddress, isWildcard, votersOf } from "../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../src/quorum/membership_text.ts";
import { connectionProblem, nothingListensThere } from "../kit/connect/connection_problem.ts";
import type { Finding } from "../servers/finding.ts";
import type { ServerEvidence } from "../servers/server_evidence.ts";

/** Long enough for TCP to repeat a lost first packet, which it does after 1 s. */
const probeMaxMs = 1_500;

/** Tries the quorum ports of the voters that running servers list in `conf`. */
export async function checkQuorumPorts(
  addresses: readonly ServerAddress[],
  servers: readonly ServerEvidence[],
  timeoutMs: number,
): Promise<Finding[]> {
  const at = servers.findIndex(({ members = [] }) => members.length > 0);
  if (at < 0) return [];
  const findings = await Promise.all(
    votersIn(servers[at].members!).flatMap(({ id, addresses: listed }) => {
      const asked = servers.find(({ conf }) => conf?.get("serverId") === String(id));
      // Apache's servers listen on the quorum port only while they lead.
      const listens = asked?.report?.mode === "leader" || asked?.report?.version.includes("-zoon-") === true;
      return listed.map(async (address) => {
        const host = isWildcard(address.host) ? addresses[at].host : address.host;
        const finding = await quorumPortFinding(id, { ...address, host }, listens, timeoutMs);
        return finding === undefined ? [] : [{ ...finding, where: asked?.server ?? host }];
      });
    }),
  );
  return findings.flat();
}

/** @param listens True if the server is known to listen, so that a refused connection is a fault, too. */
export async function quorumPortFinding(
  id: number,
  { host, quorumPort, electionPort }: EnsembleAddress,
  listens: boolean,
  timeoutMs: number,
): Promise<Omit<Finding, "where"> | undefined> {
  const probe = (port: number) => connectionProblem(host, port, Math.min(timeoutMs, probeMaxMs));
  const problem = await probe(quorumPort);
  if (problem === undefined || (problem === nothingListensThere && !listens)) return undefined;
  if (await probe(electionPort) !== undefined) return undefined;
  return {
    severity: "warning",
    seen: `server.${id} can be reached at its election port, but not at its quorum port ${
      hostAndPort(host, quorumPort)
    }: ${problem}`,
    advice: "open that port for the other servers: they cannot follow this one if it is elected",
  };
}

function votersIn(members: readonly string[]) {
  try {
    return votersOf(parseMembershipText(members.join("\n")));
  } catch (error) {
    if (error instanceof MembershipTextError) return [];
    throw error;
  }
}
