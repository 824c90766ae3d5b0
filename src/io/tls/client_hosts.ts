import { X509Certificate } from "node:crypto";
import { hasNameAt, isFor, namesIn } from "./certificate_names.ts";

/**
 * Checks that a client's certificate names the host that the client connects from. So a stolen one is useless elsewhere.
 *
 * @param resolve Returns the addresses of a name; none if it cannot be resolved.
 * @returns Why the client is refused; undefined if it is accepted. A promise only if names must be looked up.
 */
export function problemOfClientHost(
  certificate: Uint8Array,
  address: string,
  resolve: (name: string) => Promise<readonly string[]>,
): undefined | Promise<string | undefined> {
  const shown = new X509Certificate(certificate);
  if (isFor(shown, address)) return undefined;
  const problem = `its certificate is for ${
    namesIn(shown)
  }, expected ${address} (ssl.clientHostnameVerification)`;
  return hasNameAt(shown, address, resolve).then((isNamed) => isNamed ? undefined : problem);
}
