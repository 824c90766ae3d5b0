/** Finds the members of an ensemble that the user did not name. */
import { isIP } from "node:net";
import { formatServer, type ServerAddress } from "../../src/client/connection_string.ts";
import { type EnsembleMember, isWildcard, votersOf } from "../../src/quorum/membership.ts";
import { MembershipTextError, parseMembershipText } from "../../src/quorum/membership_text.ts";
import type { EnsembleView, ServerView } from "./ensemble_messages.ts";

/** A server to watch. */
export interface Member {
  readonly address: ServerAddress;
  readonly part: ServerView["part"];
}

export interface Members {
  readonly members: readonly Member[];
  readonly quorum: EnsembleView["quorum"];
}

/**
 * Reads `/zookeeper/config`.
 *
 * @param named Servers that the user named. They come first, even if they are not members.
 * @param resolve Gives the addresses of a host name, since the user and the list may name one server
 *   differently.
 */
export async function resolveMembers(
  config: string,
  named: readonly ServerAddress[],
  resolve: (host: string) => Promise<readonly string[]>,
): Promise<Members> {
  const others = named.map((address): Member => ({ address, part: null }));
  let membership;
  try {
    membership = parseMembershipText(config);
  } catch (error) {
    // A standalone server has an empty list.
    if (!(error instanceof MembershipTextError)) throw error;
    return { members: others, quorum: null };
  }
  const addressesOf = async ({ host, port }: ServerAddress) => {
    const hosts = isIP(host) ? [host] : await resolve(host).catch(() => []);
    return new Set([host, ...hosts].map((each) => formatServer({ host: each, port })));
  };
  const known = await Promise.all(others.map(({ address }) => addressesOf(address)));
  const members = [...others];
  // A server may list itself as 0.0.0.0. It is then the named server that no other line matches.
  const isUnnamed = ({ addresses }: EnsembleMember) => Number(isWildcard(addresses[0].host));
  const servers = membership.servers.toSorted((one, other) => isUnnamed(one) - isUnnamed(other));
  for (const { addresses, client, observer } of servers) {
    const part = observer ? "observer" : "voter";
    // If the member list has no client address, assume the same port as the other servers.
    const host = client === undefined || isWildcard(client.host) ? addresses[0].host : client.host;
    const address = { host, port: client?.port ?? named[0].port };
    const own = await addressesOf(address);
    const place = isWildcard(host)
      ? named.findIndex(({ port }, at) => members[at].part === null && port === address.port)
      : known.findIndex((each) => !each.isDisjointFrom(own));
    if (place < 0) members.push({ address, part });
    else members[place] = { address: named[place], part };
  }
  const voters = votersOf(membership).length;
  const isPlain = membership.groups === undefined && membership.weights.size === 0;
  return { members, quorum: isPlain ? { voters, needed: Math.floor(voters / 2) + 1 } : null };
}
