/** Texts about failed TLS handshakes and logins between servers, shared by the server and the CLI. */
import type { FailedHandshake } from "../base/network.ts";

export const handshakeRemedy = "correct the certificates, the trust stores or the ssl.quorum settings";
export const loginRemedy = "repair the logins between the servers";

export function describeFailedHandshakes(failures: readonly FailedHandshake[]): string {
  const causes = [...Map.groupBy(failures, ({ reason }) => reason)]
    .map(([reason, some]) => `with ${some.map(({ address }) => address).join(", ")}: ${reason}`);
  return `TLS fails ${causes.join("; and ")}`;
}

/** @returns The lines for `srvr`, the only four-letter word that is always enabled. */
export function formatHandshakeLines(failures: readonly FailedHandshake[] = []): string {
  return failures.map(({ address, reason }) =>
    `Failed handshake: ${address}; ${reason.replace(/\s+/g, " ")}\n`
  )
    .join("");
}

/**
 * Finds the lines of {@link formatHandshakeLines} in a `srvr` reply.
 * @returns Undefined if there are none.
 */
export function readHandshakeLines(srvr: string): FailedHandshake[] | undefined {
  const lines = [...srvr.matchAll(/^Failed handshake: (\S+); (.*)$/gm)];
  return lines.length === 0 ? undefined : lines.map(([, address, reason]) => ({ address, reason }));
}
