import { isIP } from "node:net";

/** True if others could connect to this host: it is a host name or an IP address, and not a wildcard. */
export function canPublishHost(host: string): boolean {
  if (isIP(host) !== 0) return !/^[0.:]+$/.test(host);
  return /^(?!-)[\p{L}\d_-]+(?:\.[\p{L}\d_-]+)*\.?$/u.test(host) && !/^[\d.]+$/.test(host);
}
