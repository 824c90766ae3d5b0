/** HTTP commands about the ensemble. They have no equivalent four-letter word. */
import { counterOf, epochOf, zxidToHex } from "../../protocol/zxid.ts";
import { type EnsembleAddress, type EnsembleMember, findMember, votersOf } from "../../quorum/membership.ts";
import type { CommandContext, CommandFields } from "../command.ts";
import type { Json } from "../http/jackson.ts";

export function lastSnapshot({ view }: CommandContext): CommandFields {
  const last = view.lastSnapshot;
  return {
    zxid: last === undefined ? "ffffffffffffffff" : zxidToHex(last.zxid),
    timestamp: last === undefined ? 0 : Math.floor(last.timeMs / 1000),
  };
}

export function leader({ view }: CommandContext): CommandFields {
  const member = view.ensemble?.member;
  if (member === undefined) return { error: "server is not initialized" };
  const { membership, leaderId = -1 } = member;
  return {
    is_leader: view.mode === "leader",
    leader_id: leaderId,
    leader_ip: findMember(membership, leaderId)?.addresses[0].host ?? "",
  };
}

export function votingView({ view }: CommandContext): CommandFields {
  const membership = view.ensemble?.member?.membership;
  const servers = new Map<string, Json>();
  for (const server of membership === undefined ? [] : votersOf(membership)) {
    const at = (port: (address: EnsembleAddress) => number) =>
      server.addresses.map((address) => `${address.host}:${port(address)}`);
    servers.set(String(server.id), {
      server_addresses: at((address) => address.quorumPort),
      election_addresses: at((address) => address.electionPort),
      client_address: clientAddress(server) ?? "",
      learner_type: "participant",
    });
  }
  return { current_config: servers };
}

export function zabState({ view }: CommandContext): CommandFields {
  const member = view.ensemble?.member;
  if (member === undefined) return { voting: false, zabstate: "" };
  const serverId = view.config.serverId!;
  const server = findMember(member.membership, serverId);
  return {
    myid: serverId,
    is_leader: view.mode === "leader",
    quorum_address: makeAddressFields(server, (address) => address.quorumPort),
    election_address: makeAddressFields(server, (address) => address.electionPort),
    client_address: clientAddress(server) ?? null,
    voting: server !== undefined && !server.observer,
    last_zxid: `0x${zxidToHex(view.lastZxid)}`,
    zab_epoch: epochOf(view.lastZxid),
    zab_counter: counterOf(view.lastZxid),
    zabstate: view.ensemble?.peerState.split(" - ")[1] ?? "election",
  };
}

function clientAddress(server: EnsembleMember | undefined): string | undefined {
  return server?.client === undefined
    ? undefined
    : `${server.client.host || "0.0.0.0"}:${server.client.port}`;
}

/**
 * @returns The addresses in the format of Apache's class MultipleAddresses, which repeats them in several
 *   fields.
 */
function makeAddressFields(
  server: EnsembleMember | undefined,
  port: (address: EnsembleAddress) => number,
): Json {
  const addresses = server?.addresses ?? [];
  const all = addresses.map((address) => `${address.host}:${port(address)}`);
  return {
    all_addresses: all,
    wildcard_addresses: addresses.map((address) => `0.0.0.0:${port(address)}`),
    all_ports: addresses.map(port),
    all_host_strings: addresses.map((address) => address.host),
    reachable_address: all[0] ?? "",
    all_reachable_addresses: all,
    all_reachable_addresses_or_all: all,
    reachable_or_one: all[0] ?? "",
    one: all[0] ?? "",
    empty: all.length === 0,
  };
}
