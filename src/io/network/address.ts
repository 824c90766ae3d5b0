import { networkInterfaces } from "node:os";
import { isLoopback, parseIpv6Groups } from "../../base/host.ts";
import type { IpVersions } from "../../config/server_config.ts";

/** @returns The addresses of a name that a server uses, in the order in which it tries them. */
export function sortAddresses(addresses: readonly string[], versions: IpVersions): string[] {
  const [ipv4, ipv6] = [addresses.filter(isIpv4), addresses.filter((address) => !isIpv4(address))];
  return {
    "IPv4 first": [...ipv4, ...ipv6],
    "IPv6 first": [...ipv6, ...ipv4],
    "system's order": [...addresses],
    "IPv4 only": ipv4,
  }[versions];
}

/**
 * Chooses the address of a name to listen on: the first one of this machine that others can reach, else the
 * first one of this machine. Debian's /etc/hosts gives the machine's name the address 127.0.1.1, often beside
 * its real one.
 */
export function chooseListenAddress(
  addresses: readonly string[],
  isOwn: (address: string) => boolean = isOwnAddress,
): string {
  const own = addresses.length > 1 ? addresses.filter(isOwn) : [];
  // A link-local IPv6 address works only together with the name of its interface.
  const usable = own.filter((address) => !/^fe80:/i.test(address));
  return usable.find((address) => !isLoopback(address)) ?? usable[0] ?? addresses[0];
}

/** True for an address of this machine. */
export function isOwnAddress(address: string): boolean {
  if (address.startsWith("127.")) return true;
  try {
    return Object.values(networkInterfaces()).flat().some((each) => each?.address === address);
  } catch {
    // A sandbox may forbid listing the interfaces. Assume that the address is local: if not, `listen` fails.
    return true;
  }
}

/**
 * Writes a numeric address as ZooKeeper shows clients' addresses (Java's InetAddress): IPv4 in dots, IPv6 as
 * eight hexadecimal groups without padding or `::`. IPv4 mapped into IPv6 becomes IPv4; a scope (`%eth0`)
 * stays. Any other text is returned unchanged.
 */
export function normalizeAddress(address: string): string {
  if (!address.includes(":")) return address;
  const [bare, scope] = address.split("%", 2);
  const groups = parseIpv6Groups(bare.replace(/[^:]+$/, ipv4ToGroups));
  if (groups === undefined) return address;
  if (groups[5] === 0xffff && groups.slice(0, 5).every((group) => group === 0)) {
    return `${groups[6] >> 8}.${groups[6] & 0xff}.${groups[7] >> 8}.${groups[7] & 0xff}`;
  }
  const text = groups.map((group) => group.toString(16)).join(":");
  return scope === undefined ? text : `${text}%${scope}`;
}

/**
 * True for four numbers from 0 to 255 with dots, without leading zeros. `node:net` has this, too, but makes a
 * start slower.
 */
export function isIpv4(host: string): boolean {
  const parts = host.split(".");
  return parts.length === 4 && parts.every((part) => String(Number(part) & 0xff) === part);
}

/** The last two groups of an IPv6 address may be written as an IPv4 address. */
function ipv4ToGroups(text: string): string {
  if (!isIpv4(text)) return text;
  const [a, b, c, d] = text.split(".").map(Number);
  return `${(a << 8 | b).toString(16)}:${(c << 8 | d).toString(16)}`;
}
