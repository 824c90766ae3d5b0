import { bracketIpv6, parseIpv6Groups } from "../base/host.ts";
import { Hierarchical } from "./hierarchical.ts";
import { Majority } from "./majority.ts";
import type { Quorum, ServerId } from "./quorum.ts";

export interface ClientAddress {
  /** Address or name to bind; "" means every address. */
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
}

/** An address to which other servers connect. */
export interface EnsembleAddress {
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
}

/** One server of an ensemble: the content of a `server.N` line. */
export interface EnsembleMember {
  readonly id: ServerId;
  /** The server's addresses: at least one, and more only with `multiAddress.enabled`. */
  readonly addresses: readonly EnsembleAddress[];
  readonly observer: boolean;
  /** The client address, which follows the `;`. Undefined if `clientPort` sets the address instead. */
  readonly client: ClientAddress | undefined;
  /**
   * The part after a second `;`, as from Apache 3.10 on. Missing if the address is set by `secureClientPort`
   * instead.
   */
  readonly secureClient?: ClientAddress;
}

/**
 * The members of an ensemble and their votes: the lines server.N, group.N and weight.N of zoo.cfg, of a
 * dynamic configuration file, or of a text from another server.
 */
export interface Membership {
  /** The members, in the order of their ids. */
  readonly servers: readonly EnsembleMember[];
  /** Group of each server. Undefined: there are no groups, and each voter has one vote. */
  readonly groups: ReadonlyMap<ServerId, number> | undefined;
  /** Weight of each server that has a weight.N line. Default: 1. */
  readonly weights: ReadonlyMap<ServerId, number>;
  /**
   * - after a reconfiguration: the zxid of its txn
   * - before the first one: the zxid with which the first leader's epoch began
   * - before the first leader, and without `reconfigEnabled`: 0
   */
  readonly version: number;
}

/** @returns The servers that vote, in the order of their ids. */
export function votersOf(membership: Membership): EnsembleMember[] {
  return membership.servers.filter((server) => !server.observer);
}

export function findMember(membership: Membership, id: ServerId): EnsembleMember | undefined {
  return membership.servers.find((server) => server.id === id);
}

/**
 * Weight of a server's vote. A server without weight never leads (FastLeaderElection.totalOrderPredicate).
 *
 * @returns 0 for observers and non-members, whatever their line says.
 */
export function weightOf(membership: Membership, id: ServerId): number {
  const server = findMember(membership, id);
  if (server === undefined || server.observer) return 0;
  return membership.groups === undefined ? 1 : membership.weights.get(id) ?? 1;
}

/**
 * @returns The rule for a quorum: a majority of the voters or, with groups, of the groups.
 *   (QuorumPeerConfig.createQuorumVerifier)
 */
export function makeQuorum(membership: Membership): Quorum {
  const voters = votersOf(membership).map((server) => server.id);
  if (membership.groups === undefined) return new Majority(voters);
  return new Hierarchical(voters, membership.groups, membership.weights);
}

/** True if two members have the same hosts and quorum ports. */
export function haveSameQuorumAddresses(left: EnsembleMember, right: EnsembleMember): boolean {
  const listed = ({ addresses }: EnsembleMember) =>
    addresses.map(({ host, quorumPort }) => `${normalizeHost(host)} ${quorumPort}`).sort().join(",");
  return listed(left) === listed(right);
}

/**
 * True if two lines may mean the same addresses with different spelling, such as `localhost` and `127.0.0.1`:
 * the ports are the same, and one of the hosts is a name, which has to be looked up.
 */
export function mayBeSameQuorumAddresses(left: EnsembleMember, right: EnsembleMember): boolean {
  const ports = ({ addresses }: EnsembleMember) =>
    addresses.map(({ quorumPort }) => quorumPort).sort().join();
  const isLookedUp = ({ host }: EnsembleAddress) => isWildcard(host) || !/^[0-9.]+$|:/.test(host);
  return ports(left) === ports(right) && [...left.addresses, ...right.addresses].some(isLookedUp);
}

/**
 * True for an address that means all addresses of a machine, such as 0.0.0.0. Others cannot connect to it.
 */
export function isWildcard(host: string): boolean {
  return host === "" || /^0+(\.0+){0,3}$/.test(host) || /^[0:]+$/.test(host);
}

/**
 * @returns The host in a form that can be compared: lower case, and IPv6 addresses with all zeros, as Java
 *   writes them. Configuration files may have the short form.
 */
export function normalizeHost(host: string): string {
  const lower = host.toLowerCase();
  const [address, ...zone] = lower.split("%");
  const groups = parseIpv6Groups(address);
  return groups === undefined
    ? lower
    : [groups.map((group) => group.toString(16)).join(":"), ...zone].join("%");
}

/**
 * @returns The membership as text, for notifications, NEWLEADER packets and the data of /zookeeper/config: a
 *   line for each server, group and weight, then `version=<hexadecimal>` without a newline. The order of
 *   servers, groups and weights has no meaning. (QuorumMaj.toString, QuorumHierarchical.toString)
 */
export function formatMembership(membership: Membership): string {
  return [...formatMembershipLines(membership), `version=${membership.version.toString(16)}`].join("\n");
}

/**
 * @returns The lines of {@link formatMembership} without the version: the content of a dynamic configuration
 *   file.
 */
export function formatMembershipLines(membership: Membership): string[] {
  const lines = membership.servers.map((server) => `server.${server.id}=${formatServerLine(server)}`);
  const { groups } = membership;
  if (groups === undefined) return lines;
  const members = Map.groupBy(sortAscending(groups.keys()), (id) => groups.get(id)!);
  for (const group of sortAscending(members.keys())) {
    lines.push(`group.${group}=${members.get(group)!.join(":")}`);
  }
  const voters = votersOf(membership).map((server) => server.id);
  for (const id of sortAscending(new Set([...voters, ...membership.weights.keys()]))) {
    lines.push(`weight.${id}=${membership.weights.get(id) ?? 1}`);
  }
  return lines;
}

function sortAscending(numbers: Iterable<number>): number[] {
  return [...numbers].sort((left, right) => left - right);
}

/**
 * @returns The value of a `server.N` line: addresses in the order of their hosts, role, and the addresses for
 *   clients.
 */
export function formatServerLine(server: EnsembleMember): string {
  const addresses = server.addresses
    .toSorted((left, right) => left.host < right.host ? -1 : left.host > right.host ? 1 : 0)
    .map(({ host, quorumPort, electionPort }) => `${bracketIpv6(host)}:${quorumPort}:${electionPort}`)
    .join("|");
  const role = server.observer ? "observer" : "participant";
  const clients = [server.client, server.secureClient]
    .map((each) => each === undefined ? ";" : `;${bracketIpv6(each.host || "0.0.0.0")}:${each.port}`);
  return `${addresses}:${role}${clients.join("").replace(/;+$/, "")}`;
}

/**
 * Finds lines that open a port without TLS in an ensemble whose clients use TLS. One such port is enough to
 * read and change all data.
 *
 * @returns The members with such a port. None if all have one: then it is intended.
 */
export function findPlaintextMembers({ servers }: Membership): EnsembleMember[] {
  const plain = servers.filter(({ client }) => client !== undefined);
  return plain.length === servers.length ? [] : plain;
}

/** @returns The warning about a member that {@link findPlaintextMembers} found. */
export function formatPlaintextPortWarning({ id, client }: EnsembleMember): string {
  return `server.${id} opens port ${client!.port} for clients without TLS, ` +
    "but other members have no such port. " +
    'If that is not intended, end its line with ";;" followed by its TLS port';
}
