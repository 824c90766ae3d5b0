/** @returns The host as it is written before a port: an IPv6 address gets brackets. */
export function bracketIpv6(host: string): string {
  return host.includes(":") ? `[${host}]` : host;
}

/** @returns `host:port`, with brackets around an IPv6 address. */
export function formatHostAndPort(host: string, port: number): string {
  return `${bracketIpv6(host)}:${port}`;
}

/**
 * @returns The eight numbers of an IPv6 address, which may be shortened by `::`; undefined for other text.
 */
export function parseIpv6Groups(address: string): number[] | undefined {
  const [head, tail, ...more] = address.split("::").map((half) => half === "" ? [] : half.split(":"));
  const missing = 8 - head.length - (tail?.length ?? 0);
  if (more.length > 0 || (tail === undefined ? missing !== 0 : missing < 1)) return undefined;
  const groups = [...head, ...new Array<string>(missing).fill("0"), ...tail ?? []];
  if (!groups.every((group) => /^[0-9a-f]{1,4}$/i.test(group))) return undefined;
  return groups.map((group) => parseInt(group, 16));
}

/** @returns A host name as certificates and TLS have it: without the dot that makes it absolute in DNS. */
export function dropFinalDot(host: string): string {
  return host.replace(/(?<=.)\.$/, "");
}

/** True for an IP address, false for a host name. */
export function isNumeric(host: string): boolean {
  return host.includes(":") || /^\d+(?:\.\d+){3}$/.test(host);
}

/** True for `localhost` and loopback IP addresses. */
export function isLoopback(host: string): boolean {
  return /^127(?:\.\d+){3}$/.test(host) || ["localhost", "::1", "0:0:0:0:0:0:0:1"].includes(host);
}
