/** Texts about a failed DNS lookup, shared by the server and the CLI: the `srvr` line and the remedy. */

/** The host name of a member that this server cannot look up. */
export interface FailedLookup {
  readonly host: string;
  readonly reason: string;
  /** The last known address, which the server keeps dialling; absent if no lookup has ever succeeded. */
  readonly lastAddress?: string;
}

export const lookupRemedy =
  "check the name in the server.N lines, and this server's DNS (getent hosts NAME, /etc/resolv.conf). " +
  "In a container cluster, a name may not resolve while its server is down";

/** @returns The lines for `srvr`, the only four-letter word that is always enabled. */
export function formatLookupFailures(lookups: readonly FailedLookup[] = []): string {
  return lookups.map(({ host, reason, lastAddress }) =>
    `Failed lookup: ${host}; ${reason}${lastAddress === undefined ? "" : `; last address ${lastAddress}`}\n`
  ).join("");
}

/**
 * Finds the lines of {@link formatLookupFailures} in a `srvr` reply.
 * @returns Undefined if there are none.
 */
export function readLookupLines(srvr: string): FailedLookup[] | undefined {
  const lines = [...srvr.matchAll(/^Failed lookup: (\S+); (.*?)(?:; last address (\S+))?$/gm)];
  return lines.length === 0
    ? undefined
    : lines.map(([, host, reason, lastAddress]) => ({ host, reason, lastAddress }));
}
