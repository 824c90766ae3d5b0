/**
 * Finds a member of which this machine reaches only one of the two ports between servers. If both are closed,
 * this machine may just be outside the firewall.
 */
import { formatHostAndPort } from "../../../src/base/host.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import { type EnsembleAddress, isWildcard, votersOf } from "../../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { findConnectionProblem, nothingListensThere } from "../connect/connection_problem.ts";
import type { Finding } from "../status/finding.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

/** Probe timeout. It allows for one TCP retransmission of a lost SYN, which happens after 1 s. */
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
    parseVoters(servers[at].members!).flatMap(({ id, addresses: listed }) => {
      const asked = servers.find(({ conf }) => conf?.get("serverId") === String(id));
      // Skip a quorum port that the leader already reports as blocked.
      if (servers.some(({ figures }) => figures?.has(`blocked_quorum_port_${id}`))) return [];
      const isZoon = asked?.report?.version.includes("-zoon-") === true;
      const kind = isZoon ? "Zoon" : asked?.report?.mode === "leader" ? "leader" : "other";
      return listed.map(async (address) => {
        const host = isWildcard(address.host) ? addresses[at].host : address.host;
        const finding = await describeBlockedMemberPort(id, { ...address, host }, kind, timeoutMs);
        return finding === undefined ? [] : [{ ...finding, where: asked?.server ?? host }];
      });
    }),
  );
  return findings.flat();
}

/**
 * @param kind Apache's servers listen on the quorum port only while they lead. And they log each probe of
 *   their election port, so that is tried only if it matters.
 */
export async function describeBlockedMemberPort(
  id: number,
  { host, quorumPort, electionPort }: EnsembleAddress,
  kind: "Zoon" | "leader" | "other",
  timeoutMs: number,
): Promise<Omit<Finding, "where"> | undefined> {
  const probe = (port: number) => findConnectionProblem(host, port, Math.min(timeoutMs, probeMaxMs));
  const problem = await probe(quorumPort);
  if (problem === undefined ? kind !== "Zoon" : problem === nothingListensThere && kind === "other") {
    return undefined;
  }
  const electionProblem = await probe(electionPort);
  if ((problem === undefined) === (electionProblem === undefined)) return undefined;
  const [open, blocked, port, harm] = problem === undefined
    ? ["quorum", "election", electionPort, "they may miss this server's votes in the next election"]
    : ["election", "quorum", quorumPort, "they cannot follow this one if it is elected"];
  return {
    severity: "warning",
    seen: `server.${id} can be reached at its ${open} port, ` +
      `but not at its ${blocked} port ${formatHostAndPort(host, port)}: ${problem ?? electionProblem}`,
    advice: `open that port for the other servers: ${harm}`,
  };
}

function parseVoters(members: readonly string[]) {
  try {
    return votersOf(parseMembershipText(members.join("\n")));
  } catch (error) {
    if (error instanceof MembershipTextError) return [];
    throw error;
  }
}
