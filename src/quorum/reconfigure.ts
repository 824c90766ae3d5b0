import { parseId, parseServer } from "./member_lines.ts";
import {
  type ClientAddress,
  type EnsembleMember,
  isWildcard,
  makeQuorum,
  type Membership,
  normalizeHost,
  votersOf,
} from "./membership.ts";
import { MembershipTextError, parseMembershipText } from "./membership_text.ts";
import type { ServerId } from "./quorum.ts";

/** A client's request to change the membership. (ReconfigRequest) */
export interface ReconfigRequest {
  /** Servers to add or to change: `server.N=…;client`, separated by commas. */
  readonly joining: string | null;
  /** Ids to remove, separated by commas. */
  readonly leaving: string | null;
  /** The whole new membership, with commas or newlines between lines. Overrides the two fields above. */
  readonly newMembers: string | null;
  /** The membership version that the request expects to replace; -1 for the current version. */
  readonly fromVersion: number;
}

/** What a leader needs to check a reconfiguration. */
export interface ReconfigState {
  readonly committed: Membership;
  /** The proposed membership during a reconfiguration, else the committed one. */
  readonly lastSeen: Membership;
  /** At least two voters must remain: a single one would be standalone (`standaloneEnabled`). */
  readonly standaloneEnabled: boolean;
  /** Servers may have several addresses (`multiAddress.enabled`). */
  readonly multiAddress: boolean;
  /**
   * True if a server acks proposals now: this leader, and each follower that is up to date, member or not.
   * Observers do not.
   */
  isSynced(id: ServerId): boolean;
}

/** Why a reconfiguration is refused: a code, and a message for the operator. */
export interface ReconfigRefusal {
  readonly refused: "in progress" | "other version" | "bad arguments" | "no quorum";
  readonly reason: string;
}

/** True if the result of {@link reconfigure} is a refusal. */
export function isRefusal(result: Membership | ReconfigRefusal): result is ReconfigRefusal {
  return "refused" in result;
}

/**
 * Computes the membership that a client asks for, with Apache's checks in Apache's order. Where Apache fails
 * with an unexpected exception and answers MARSHALLINGERROR, the answer here is "bad arguments".
 *
 * @param version Version of the new membership: the zxid of its txn.
 * @see Apache's PrepRequestProcessor.pRequest2Txn, case reconfig; Leader.isQuorumSynced
 */
export function reconfigure(
  request: ReconfigRequest,
  state: ReconfigState,
  version: number,
): Membership | ReconfigRefusal {
  const { committed, lastSeen } = state;
  if (lastSeen.version !== committed.version) {
    return {
      refused: "in progress",
      reason: `the change to version ${formatVersion(lastSeen.version)} is not committed`,
    };
  }
  if (request.fromVersion !== -1 && request.fromVersion !== lastSeen.version) {
    const reason = `the request expects version ${formatVersion(request.fromVersion)}, ` +
      `but the current version is ${formatVersion(lastSeen.version)}`;
    return { refused: "other version", reason };
  }
  const next = request.newMembers === null
    ? applyMembershipChange(request, state, version)
    : parseNewMembership(request.newMembers, version);
  if (typeof next === "string") return { refused: "bad arguments", reason: next };
  const problem = findMembershipProblem(next, state);
  if (problem !== undefined) return { refused: "bad arguments", reason: problem };

  const synced = new Set(votersOf(next).map(({ id }) => id).filter((id) => state.isSynced(id)));
  if (!makeQuorum(next).contains(synced)) {
    const ids = [...synced].join(", ") || "none";
    const reason = `too few voters of the new membership are connected and up to date: ${ids}`;
    return { refused: "no quorum", reason };
  }
  return next;
}

/** @returns The parsed membership, or an error message if the text is invalid. */
function parseNewMembership(text: string, version: number): Membership | string {
  try {
    return { ...parseMembershipText(text.replaceAll(",", "\n")), version };
  } catch (error) {
    if (error instanceof MembershipTextError) return error.message;
    throw error;
  }
}

/**
 * @returns The membership after removing and adding servers, or an error message if the change is invalid.
 */
function applyMembershipChange(
  { joining, leaving }: ReconfigRequest,
  { lastSeen, multiAddress }: ReconfigState,
  version: number,
): Membership | string {
  if (lastSeen.groups !== undefined) {
    return "an ensemble with groups can only be changed by giving the whole membership";
  }
  const servers = new Map(lastSeen.servers.map((server) => [server.id, server]));
  for (const text of splitItems(leaving, ",")) {
    const id = parseId(text);
    if (id === undefined) return `"${text}" is not the id of a server`;
    servers.delete(id);
  }
  for (const text of splitItems(joining, ",")) {
    const server = parseJoiningServer(text, multiAddress);
    if (typeof server === "string") return `"${text}" ${server}`;
    // Require a client port only if every existing member has one. Apache always requires it.
    if (!hasClientPort(server) && lastSeen.servers.every(({ client }) => client !== undefined)) {
      return `"${text}" must have a client port`;
    }
    for (const other of servers.values()) {
      const clash = other.id === server.id
        ? undefined
        : listAddresses(server).find((address) => listAddresses(other).includes(address));
      if (clash !== undefined) return `server ${server.id} would share ${clash} with server ${other.id}`;
    }
    servers.set(server.id, server);
  }
  const ordered = [...servers.values()].sort((left, right) => left.id - right.id);
  return { servers: ordered, groups: undefined, weights: new Map(), version };
}

/** Like StringUtils.split: trims the parts and drops empty ones. */
function splitItems(list: string | null, separator: "," | "="): string[] {
  return (list ?? "").split(separator).map((item) => item.trim()).filter((item) => item !== "");
}

/** Reads `server.N=…`. Apache only requires that the key ends with the id. */
function parseJoiningServer(text: string, multiAddress: boolean): EnsembleMember | string {
  const [key, value, ...rest] = splitItems(text, "=");
  if (value === undefined || rest.length > 0) return "must look like server.N=host:port:port;clientPort";
  const id = parseId(key.slice(key.lastIndexOf(".") + 1));
  if (id === undefined) return "must be named server.N, where N is a whole number";
  return parseServer(id, value, multiAddress);
}

function hasClientPort({ client, secureClient }: EnsembleMember): boolean {
  return client !== undefined || secureClient !== undefined;
}

/**
 * Host and port of each address, to find servers with the same one. Addresses that every machine has do not
 * count.
 */
function listAddresses(server: EnsembleMember): string[] {
  const all: ClientAddress[] = server.addresses.flatMap(({ host, quorumPort, electionPort }) => [
    { host, port: quorumPort },
    { host, port: electionPort },
  ]);
  all.push(...[server.client, server.secureClient].filter((each) => each !== undefined));
  return all.map(({ host, port }) => ({ host: normalizeHost(host), port }))
    .filter(({ host }) => !isWildcardOrLoopback(host))
    .map(({ host, port }) => `${host}:${port}`);
}

/** Wildcard and loopback addresses. (QuorumServer.excludedSpecialAddresses) */
function isWildcardOrLoopback(host: string): boolean {
  return isWildcard(host) || host === "localhost" || host.startsWith("127.") || host === "0:0:0:0:0:0:0:1";
}

function findMembershipProblem(next: Membership, state: ReconfigState): string | undefined {
  const voters = votersOf(next).length;
  const least = state.standaloneEnabled ? 2 : 1;
  if (voters < least) {
    const [left, needed] = [voters === 1 ? "voter" : "voters", least === 1 ? "is" : "are"];
    return `it would leave ${voters} ${left}, and ${least} ${needed} needed`;
  }
  const several = next.servers.find((server) => server.addresses.length > 1);
  if (several !== undefined && !state.multiAddress) {
    return `server ${several.id} has several addresses, which needs multiAddress.enabled=true`;
  }
  return undefined;
}

function formatVersion(version: number): string {
  return `0x${version.toString(16)}`;
}
