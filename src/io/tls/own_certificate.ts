import { X509Certificate } from "node:crypto";
import { isWildcard } from "../../quorum/membership.ts";
import { allows, isFor, namesIn, type Resolve, Usage } from "./certificate_names.ts";

/**
 * Extended key usages that a certificate needs, by OID. A server accepts connections from other servers, and
 * makes some.
 */
const uses = new Map<string, string>([[Usage.serverAuth, "server"], [Usage.clientAuth, "client"]]);

/**
 * Checks this server's own certificate as other servers will check it.
 *
 * @param hosts The hosts of this server's `server.N` line.
 * @returns Why they will refuse it; undefined if they will accept it.
 */
export async function ownCertificateProblem(
  pem: string,
  hosts: readonly string[],
  resolve: Resolve,
): Promise<string | undefined> {
  const certificate = new X509Certificate(pem);
  for (const [use, side] of uses) {
    if (!allows(certificate, use)) {
      return `its extended key usage has no ${side} authentication; between servers it needs both, server and client`;
    }
  }
  for (const host of hosts) {
    if (isWildcard(host) || isFor(certificate, host)) continue;
    if ((await resolve(host)).some((address) => isFor(certificate, address))) continue;
    return `it is for ${namesIn(certificate)}, but the server.N line has ${host}`;
  }
  return undefined;
}
