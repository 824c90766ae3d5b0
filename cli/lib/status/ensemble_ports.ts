/** Finds all ports of all members of an ensemble, given some of its servers. */
import { connect, type TlsOptions } from "../../../mod.ts";
import { tlsLineNames } from "../../../src/admin/words/tls_lines.ts";
import { formatServer, type ServerAddress } from "../../../src/client/connection_string.ts";
import { isLoopback } from "../../../src/base/host.ts";
import { isWildcard, type Membership } from "../../../src/quorum/membership.ts";
import { parseMembershipText } from "../../../src/quorum/membership_text.ts";
import { readEnvironmentCredentials } from "../connect/credentials.ts";
import { sendFourLetterWord } from "../connect/four_letter_word.ts";
import type { ServerPort } from "./port_probes.ts";
import { parsePairs } from "./server_report.ts";

export interface EnsemblePorts {
  readonly ports: readonly ServerPort[];
  /** The members. Undefined for a standalone server, or if `problem` is set. */
  readonly membership?: Membership;
  /** Why the ports between the servers are unknown. */
  readonly problem?: string;
}

/** A server's replies to `srvr` and, if the word is allowed, to `conf`. */
interface Told {
  readonly address: ServerAddress;
  readonly srvr: ReadonlyMap<string, string>;
  readonly conf: string;
}

/** Default ports, assumed for an Apache server that does not report its own. */
const usualPorts = { client: 2181, HTTP: 8080 } as const;

/** @param tls How to connect to `servers`; null without TLS. Never rejects. */
export async function findPorts(
  servers: readonly ServerAddress[],
  tls: TlsOptions | null,
  timeoutMs: number,
): Promise<EnsemblePorts> {
  const askAll = async (addresses: readonly ServerAddress[]) =>
    (await Promise.all(addresses.map((each) => fetchSrvrAndConf(each, tls, timeoutMs)))).filter((each) =>
      each !== undefined
    );
  const named = await askAll(servers);
  const member = named.find(({ srvr }) => srvr.get("Mode") !== "standalone");
  if (member === undefined) return { ports: deduplicatePorts(named.flatMap(parseReportedPorts)) };
  try {
    const membership = await fetchMembership(member, tls, timeoutMs);
    const unnamed = membership.servers.map(({ addresses: [{ host }], client, secureClient }) => ({
      host,
      port: (tls === null ? client : secureClient)?.port ?? member.address.port,
    })).filter(({ host }) => !isWildcard(host) && !servers.some((each) => each.host === host));
    const told = [...named, ...await askAll(unnamed)];
    const listed = listMemberPorts(membership, member.address.host);
    const ports = deduplicatePorts([...told.flatMap(parseReportedPorts), ...listed]);
    return { membership, ports: ports.filter((port) => !isClosedToOtherMachines(port, membership)) };
  } catch (error) {
    const problem =
      `cannot read the list of members from ${formatServer(member.address)}: ${(error as Error).message}. ` +
      "Add conf to its 4lw.commands.whitelist";
    return { ports: deduplicatePorts(named.flatMap(parseReportedPorts)), problem };
  }
}

/** True for a client port that a `server.N` line opens only on loopback, as for the probes in a pod. */
function isClosedToOtherMachines({ host, port }: ServerPort, { servers }: Membership): boolean {
  return isLoopback(host) &&
    servers.some(({ addresses, client }) =>
      client?.port === port && isLoopback(client.host) && !isLoopback(addresses[0].host)
    );
}

/**
 * @param ownHost Takes the place of 0.0.0.0, by which a server may list itself.
 * @returns The ports in the `server.N` lines.
 */
export function listMemberPorts({ servers }: Membership, ownHost: string): ServerPort[] {
  return servers.flatMap(({ addresses, client, secureClient }) =>
    addresses.flatMap(({ host: listed, electionPort, quorumPort }): ServerPort[] => {
      const host = isWildcard(listed) ? ownHost : listed;
      return [
        { kind: "election", host, port: electionPort },
        { kind: "quorum", host, port: quorumPort },
        ...[client, secureClient].filter((each) => each !== undefined)
          .map((each) => ({
            kind: "client" as const,
            host: isWildcard(each.host) ? host : each.host,
            port: each.port,
          })),
      ];
    })
  );
}

/** Removes duplicate ports, and also port 0, which means that the system chooses the port. */
export function deduplicatePorts(ports: readonly ServerPort[]): ServerPort[] {
  return [
    ...new Map(ports.filter(({ port }) => port > 0).map((each) => [formatServer(each), each])).values(),
  ];
}

/** @returns Undefined if the server does not serve. */
async function fetchSrvrAndConf(
  address: ServerAddress,
  tls: TlsOptions | null,
  timeoutMs: number,
): Promise<Told | undefined> {
  const textOf = async (word: string) => {
    const answer = await sendFourLetterWord(address, word, timeoutMs, tls);
    return answer.kind === "text" ? answer.text : "";
  };
  const srvr = parsePairs(await textOf("srvr"), ": ");
  return srvr.has("Mode") ? { address, srvr, conf: await textOf("conf") } : undefined;
}

function parseReportedPorts({ address: { host, port }, srvr, conf }: Told): ServerPort[] {
  const keys = parsePairs(conf, "=");
  // Do not guess on loopback: there the usual ports could belong to another server.
  const isGuessed = !srvr.get("Zookeeper version")?.includes("zoon") &&
    !/^(?:127\.|::1$|localhost$)/.test(host);
  const usual = isGuessed ? usualPorts : undefined;
  const ports = [
    ["client", port],
    ["client", srvr.get(tlsLineNames.clientPort) ?? keys.get("clientPort") ?? usual?.client],
    ["client", srvr.get(tlsLineNames.secureClientPort) ?? keys.get("secureClientPort")],
    ["HTTP", srvr.get(tlsLineNames.httpPort) ?? usual?.HTTP],
  ] as const;
  return ports.map(([kind, number]) => ({ kind, host, port: Number(number ?? 0) }));
}

/** Takes the members from `conf`, or else opens a session to read them. */
async function fetchMembership(
  { address, conf }: Told,
  tls: TlsOptions | null,
  timeoutMs: number,
): Promise<Membership> {
  const [, listed] = conf.split("membership: \n");
  if (listed !== undefined) return parseMembershipText(listed);
  await using client = await connect(formatServer(address), {
    ...readEnvironmentCredentials(),
    tls: tls ?? undefined,
    connectTimeoutMs: timeoutMs,
  });
  return parseMembershipText(new TextDecoder().decode((await client.getConfig()).data ?? undefined));
}
