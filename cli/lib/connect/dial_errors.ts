/** Tells apart the ways in which a server can refuse a connection. */
import { getErrorCode, splitByAddress } from "../../../src/client/dial_problem.ts";

/** @returns True if this machine can use at least one address, and all usable ones refuse the connection. */
export function isRefused(error: Error): boolean {
  const codes = splitByAddress(error).map(getErrorCode);
  return codes.includes("ECONNREFUSED") &&
    codes.every((code) => code === "ECONNREFUSED" || code === "ENETUNREACH");
}

/**
 * @returns True if a server accepted the connection and then reset it. The code is EPIPE if its FIN came
 *   first, as with Apache at `maxClientCnxns`.
 */
export function isReset(error: Error): boolean {
  return splitByAddress(error).some((each) => ["ECONNRESET", "EPIPE"].includes(getErrorCode(each)));
}

/** @returns True if either side rejected the TLS handshake, so a retry would fail the same way. */
export function isTlsRefusal(error: Error): boolean {
  return /^ERR_(?:SSL|TLS)_|CERT|SIGNATURE/.test(getErrorCode(error));
}
