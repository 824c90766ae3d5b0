import { isIP } from "node:net";
import { formatHostAndPort, isLoopback } from "../../../src/base/host.ts";
import { noAddress } from "../../../src/base/host_names.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { chooseListenAddress, isOwnAddress, sortAddresses } from "../../../src/io/network/address.ts";
import { nodeDialer } from "../../../src/io/network/node_network.ts";
import { type EnsembleAddress, type EnsembleMember, isWildcard } from "../../../src/quorum/membership.ts";
import { findConnectionProblem } from "../connect/connection_problem.ts";
import type { AddFinding } from "../status/finding.ts";
import { describeBlockedMemberPort } from "./quorum_port_check.ts";
import { explainTimeout } from "../kit/text/timeouts.ts";

/** An address of a `server.N` line that leads to this machine. */
type LocalAddress = EnsembleAddress & { readonly id: number };

/**
 * Checks from this machine whether the members of an ensemble can resolve and reach each other.
 *
 * @param resolve Finds the addresses of a name.
 * @param isOwn True for an address of this machine.
 * @returns Whether `myid` names a member on another machine.
 */
export async function checkNetwork(
  config: ServerConfig,
  timeoutMs: number,
  add: AddFinding,
  resolve: (host: string) => Promise<readonly string[]> = nodeDialer.resolve,
  isOwn: (address: string) => boolean = isOwnAddress,
): Promise<{ readonly hasWrongId: boolean }> {
  const voters = new Map<string, string[]>();
  const here: LocalAddress[] = [];
  const ownNames: { readonly name: string; readonly host: string; readonly address: string }[] = [];
  let hasRemoteMember = false;
  const { servers } = config.ensemble!.membership;
  const hosts = servers.flatMap(({ addresses }) => addresses.map(({ host }) => host));
  const lookups = new Map(
    hosts.map((host) => [host, isIP(host) === 0 ? awaitLookup(resolve(host), timeoutMs) : [host]]),
  );
  for (const server of servers) {
    for (const address of server.addresses) {
      const { host } = address;
      const found = await lookups.get(host)!;
      const name = `server.${server.id}`;
      if (typeof found === "string") {
        add(
          "error",
          `${name}: the DNS lookup of ${host} fails: ${found}`,
          "check the name servers in /etc/resolv.conf, or add the name to /etc/hosts",
        );
        continue;
      }
      const addresses = isIP(host) === 0 ? sortAddresses(found, config.ipVersions) : found;
      if (addresses.length === 0) {
        add("error", `${name}: the name ${host} has no address`, "add it to DNS or /etc/hosts");
        continue;
      }
      if (isWildcard(host) || addresses.some(isOwn)) here.push({ ...address, id: server.id });
      else hasRemoteMember = true;
      const used = chooseListenAddress(addresses, isOwn);
      if (!server.observer && isIP(host) === 0) voters.getOrInsert(used, []).push(host);
      if (server.id !== config.serverId) {
        await checkMemberPorts(server, { ...address, host: used }, timeoutMs, add);
      } else if (!config.ensemble!.listenOnAllAddresses) ownNames.push({ name, host, address: used });
    }
  }
  const hasWrongId = checkOwnId(config, checkWildcards(here, add), add);
  // Members on this machine can connect to a loopback address.
  for (const { name, host, address } of hasRemoteMember ? ownNames : []) {
    checkOwnName(name, host, address, add);
  }
  for (const [address, hosts] of voters) {
    if (new Set(hosts).size < 2) continue;
    add(
      "warning",
      `${hosts.join(" and ")} are the same machine, ${address}: if it fails, the quorum may be lost`,
      "spread them",
    );
  }
  return { hasWrongId };
}

/**
 * Reports a wildcard that came from another machine, with its zoo.cfg. Its line has the same port as the one
 * member that names this machine. Members that do share a machine have different ports.
 *
 * @returns The ids of the members that belong on this machine.
 */
function checkWildcards(here: readonly LocalAddress[], add: AddFinding): number[] {
  const ids = new Set(here.map(({ id }) => id));
  for (const { id, host, electionPort } of here.filter(({ host }) => isWildcard(host))) {
    const rivals = here.filter((each) =>
      each.id !== id && each.electionPort === electionPort && !isWildcard(each.host)
    );
    if (rivals.length !== 1) continue;
    const [rival] = rivals;
    ids.delete(id);
    add(
      "error",
      `server.${id} (${host}) and server.${rival.id} (${rival.host}) both lead to port ${electionPort} of this machine`,
      `if this machine is server ${rival.id}, replace ${host} with the host of server ${id}. ` +
        `Otherwise correct the address of server.${rival.id}`,
    );
  }
  return [...ids];
}

/**
 * Reports a `myid` that came from another machine, with its data or an image.
 * @param here Servers with an address of this machine.
 * @returns True if the id is wrong.
 */
function checkOwnId({ serverId, storage }: ServerConfig, here: readonly number[], add: AddFinding): boolean {
  if (here.length === 0 || serverId === undefined || here.includes(serverId)) return false;
  const names = here.map((id) => `server.${id}`).join(" and ");
  add(
    "error",
    `this is server ${serverId}, but this machine has the address of ${names}: two servers may have the same id`,
    `write ${here[0]} into ${storage.dataDir}/myid, unless the data there belongs to server ${serverId}`,
  );
  return true;
}

/**
 * Reports a host name that leaves only loopback to listen on, where no other server can connect.
 * @param address The one that the server listens on.
 */
function checkOwnName(name: string, host: string, address: string, add: AddFinding): void {
  if (host === "localhost" || isIP(host) !== 0 || !isLoopback(address)) return;
  add(
    "error",
    `${name} is this server, and its name ${host} resolves to ${address} here: others cannot connect`,
    `remove the name from the ${address} line of /etc/hosts, or set quorumListenOnAllIPs=true`,
  );
}

/**
 * Probes a member's ports. All members listen on their election port, but Apache's servers listen on the
 * quorum port only while they lead.
 */
async function checkMemberPorts(
  { id, observer }: EnsembleMember,
  address: EnsembleAddress,
  timeoutMs: number,
  add: AddFinding,
): Promise<void> {
  const { host, electionPort } = address;
  const problem = await findConnectionProblem(host, electionPort, timeoutMs);
  if (problem !== undefined) {
    const address = formatHostAndPort(host, electionPort);
    return add(
      "warning",
      `server.${id} cannot be reached at its election port ${address}: ${problem}`,
      "start it if it is not running; open both ports of its server line between all members",
    );
  }
  const finding = observer ? undefined : await describeBlockedMemberPort(id, address, "other", timeoutMs);
  if (finding !== undefined) add(finding.severity, finding.seen, finding.advice);
}

/** @returns The addresses (none for an unknown name), or the reason why DNS gave no answer. */
function awaitLookup(
  lookup: Promise<readonly string[]>,
  timeoutMs: number,
): Promise<readonly string[] | string> {
  return new Promise((done) => {
    const timer = setTimeout(done, timeoutMs, `no answer within ${explainTimeout(timeoutMs)}`);
    lookup.then(done, ({ code }) => done(code === noAddress ? [] : `the name service failed (${code})`))
      .finally(() => clearTimeout(timer));
  });
}
