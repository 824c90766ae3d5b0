/**
 * Servers may spell the same `server.N` line in different ways. Apache writes an IPv6 address with all its
 * zeros. And a server may list itself as 0.0.0.0 or [::], to listen on all addresses.
 */
import { parseMemberLines } from "../../../src/quorum/member_lines.ts";
import {
  type ClientAddress,
  type EnsembleMember,
  formatServerLine,
  isWildcard,
  normalizeHost,
} from "../../../src/quorum/membership.ts";
import type { ServerEvidence } from "../status/server_evidence.ts";

/**
 * @returns The same replies, where each server's own `server.N` line is the line that the other servers have
 *   for it, if only its wildcards make the two differ. If the others disagree, it takes neither side.
 */
export function replaceOwnWildcards(servers: readonly ServerEvidence[]): ServerEvidence[] {
  return servers.map((server) => {
    const key = `server.${server.conf?.get("serverId")}=`;
    const ofOthers = servers.flatMap(({ conf, members = [] }) =>
      conf?.get("serverId") === server.conf?.get("serverId") ? [] : members
    ).filter((line) => line.startsWith(key));
    if (new Set(ofOthers.map(normalizeLine)).size !== 1) return server;
    const [given] = ofOthers;
    const members = server.members?.map((line) =>
      line.startsWith(key) && isSameButForWildcards(line, given) ? given : line
    );
    return { ...server, members };
  });
}

/** @returns A `server.N` line in a form that can be compared. */
export function normalizeLine(line: string): string {
  const member = parseLine(line);
  return member === undefined ? line : `server.${member.id}=${formatServerLine(member)}`;
}

function isSameButForWildcards(ownLine: string, otherLine: string): boolean {
  const [own, other] = [ownLine, otherLine].map(parseLine);
  if (own === undefined || other === undefined) return false;
  const fill = <Address extends Pick<ClientAddress, "host">>(address: Address, given?: Address) =>
    given !== undefined && isWildcard(address.host) ? { ...address, host: given.host } : address;
  const filled = {
    ...own,
    addresses: own.addresses.map((address) =>
      fill(address, other.addresses.find(({ quorumPort }) => quorumPort === address.quorumPort))
    ),
    client: own.client && fill(own.client, other.client),
    secureClient: own.secureClient && fill(own.secureClient, other.secureClient),
  };
  return formatServerLine(filled) === formatServerLine(other);
}

/** @returns The member, with its IPv6 addresses in a form that can be compared. */
function parseLine(line: string): EnsembleMember | undefined {
  const [key, value] = line.replace(/(?<=\[)[^\]]*/g, normalizeHost).split("=");
  return parseMemberLines([{ key, value }], { version: 0, multiAddress: true }).membership.servers[0];
}
