/**
 * Finds the client ports of the server that is installed on this machine. It reads only the lines that name
 * them: that is fast, and works for a user who may not read the server's keys and data.
 */
import { formatHostAndPort } from "../../../../src/base/host.ts";
import { ConfigError } from "../../../../src/config/config_error.ts";
import { readEntriesLeniently, readMyId } from "../../../../src/config/config_file.ts";
import { parseMemberLines } from "../../../../src/quorum/member_lines.ts";
import { type ClientAddress, type EnsembleMember, isWildcard } from "../../../../src/quorum/membership.ts";
import { readFile } from "../../kit/files/read_file.ts";

export interface InstalledAddresses {
  /** `host:port` of this machine's server; undefined if it is unclear which member this machine is. */
  readonly own: string | undefined;
  /** The same server as the other members reach it, by its host in `server.N`. */
  readonly ownByName: string | undefined;
  /** This server's client address as configured. The host is empty or a wildcard for all interfaces. */
  readonly listening: ClientAddress | undefined;
  /** `host:port,host:port…` of all members. */
  readonly all: string;
  /** Number of `server.N` lines. `all` has fewer addresses if members share one, or have none. */
  readonly memberCount: number;
  /** `host:port` of each voter; undefined if the quorum is not a simple majority of them. */
  readonly voters: readonly string[] | undefined;
  /** True if these ports speak TLS. */
  readonly isSecure: boolean;
}

/**
 * @param wantsTls Prefer the TLS ports. If false, they are used only for servers without a plain port.
 * @returns Undefined if the zoo.cfg cannot be read, or has no port for clients.
 */
export function readInstalledAddresses(zooCfg: string, wantsTls: boolean): InstalledAddresses | undefined {
  const entries = readLines(zooCfg);
  const keys = new Map(entries.map(({ key, value }) => [key, value]));
  const lines = [...entries, ...readLines(keys.get("dynamicConfigFile"))];
  const { servers, groups } = parseMemberLines(lines, { version: 0, multiAddress: true }).membership;
  const id = ignoreConfigError(() => readMyId(keys.get("dataDir"), { readFile }, false));
  const self = servers.length === 1 ? servers[0] : servers.find((each) => each.id === id);

  const addressOf = (kind: "client" | "secureClient", member?: EnsembleMember): ClientAddress | undefined => {
    const port = Number(keys.get(`${kind}Port`));
    // clientPortAddress and secureClientPortAddress apply only to this machine, not to the other members.
    const host = member === self ? keys.get(`${kind}PortAddress`) ?? "" : "";
    return member?.[kind] ?? (port > 0 ? { host, port } : undefined);
  };
  const kinds = wantsTls ? ["secureClient", "client"] as const : ["client", "secureClient"] as const;
  const kind = kinds.find((each) => addressOf(each, self ?? servers[0]) !== undefined);
  if (kind === undefined) return undefined;
  const named = (member: EnsembleMember | undefined, otherwise = "") => {
    const address = addressOf(kind, member);
    const host = [address?.host ?? "", otherwise].find((each) => !isWildcard(each)) ?? "127.0.0.1";
    return address && formatHostAndPort(host, address.port);
  };
  const isSecure = kind === "secureClient";
  // With TLS, use the server's host name: certificates rarely cover 127.0.0.1.
  const own = named(self, isSecure ? self?.addresses[0].host : "");
  const addressOfMember = (member: EnsembleMember) => named(member, member.addresses[0].host);
  // The members may share one address on loopback, as in pods. It then leads only to this machine's server.
  const all = [...new Set(servers.flatMap((each) => addressOfMember(each) ?? []))];
  const voters = servers.filter(({ observer }) => !observer).map((each) => addressOfMember(each) ?? "");
  return {
    own,
    ownByName: self && addressOfMember(self),
    listening: addressOf(kind, self),
    all: all.join(",") || own!,
    memberCount: servers.length,
    voters: groups === undefined ? voters : undefined,
    isSecure,
  };
}

function readLines(path: string | undefined) {
  return path === undefined ? [] : ignoreConfigError(() => readEntriesLeniently(path, { readFile })) ?? [];
}

/** The server and `zoon doctor` report such errors. */
function ignoreConfigError<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
}
