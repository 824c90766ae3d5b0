import { ipv6Groups } from "../../base/host.ts";

/**
 * Writes a numeric address as ZooKeeper shows clients' addresses (Java's InetAddress): IPv4 in dots, IPv6 as
 * eight hexadecimal groups without padding or `::`. IPv4 mapped into IPv6 becomes IPv4; a scope (`%eth0`)
 * stays. Any other text is returned unchanged.
 */
export function normalAddress(address: string): string {
  if (!address.includes(":")) return address;
  const [bare, scope] = address.split("%", 2);
  const groups = ipv6Groups(bare.replace(/[^:]+$/, dotsAsGroups));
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
function dotsAsGroups(text: string): string {
  if (!isIpv4(text)) return text;
  const [a, b, c, d] = text.split(".").map(Number);
  return `${(a << 8 | b).toString(16)}:${(c << 8 | d).toString(16)}`;
}
