import { X509Certificate } from "node:crypto";
import { isWildcard } from "../../quorum/membership.ts";
import { allowsKeyUsage, formatNames, matchesHost, type Resolve, Usage } from "./certificate_names.ts";

/**
 * Checks this server's own certificate as other servers will check it.
 *
 * @param hosts The hosts of this server's `server.N` line.
 * @param sides The sides of a handshake on which this server shows the certificate.
 * @returns Why they will refuse it; undefined if they will accept it.
 */
export async function findOwnCertificateProblem(
  pem: string,
  hosts: readonly string[],
  resolve: Resolve,
  sides: readonly ("server" | "client")[] = ["server", "client"],
): Promise<string | undefined> {
  const certificate = new X509Certificate(pem);
  const side = sides.find((each) => !allowsKeyUsage(certificate, Usage[`${each}Auth`]));
  if (side !== undefined) {
    return `its extended key usage does not allow ${side} authentication. ssl.quorum.keyStore needs server ` +
      "authentication, and client authentication too unless ssl.quorum.client.keyStore provides it";
  }
  for (const host of hosts) {
    if (isWildcard(host) || matchesHost(certificate, host)) continue;
    if ((await resolve(host)).some((address) => matchesHost(certificate, address))) continue;
    return `it is for ${formatNames(certificate)}, but the server.N line has ${host}`;
  }
  return undefined;
}
