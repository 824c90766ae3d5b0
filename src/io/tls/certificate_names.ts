import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

/** Returns the addresses of a name; none if it cannot be resolved. */
export type Resolve = (name: string) => Promise<readonly string[]>;

/** Largest number of a certificate's names that are looked up in DNS. */
const lookupsMax = 8;

/**
 * @returns True if a certificate names a host. The common name counts only if there are no other names, as in
 *   Java.
 */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  if (host === "") return false;
  if (isIP(host) !== 0) return certificate.checkIP(host) !== undefined;
  return certificate.checkHost(host, { partialWildcards: false }) !== undefined;
}

/** Extended key usages, by OID. */
export const Usage = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;
const anyUsage = "2.5.29.37.0";

/** @returns True if a certificate allows a {@link Usage}. A certificate that lists no usages allows all. */
export function allowsKeyUsage({ keyUsage }: X509Certificate, usage: string): boolean {
  const usages: readonly string[] | undefined = keyUsage;
  return usages === undefined || usages.includes(usage) || usages.includes(anyUsage);
}

export function formatNames(certificate: X509Certificate): string {
  const { subjectAltName, subject } = certificate;
  return subjectAltName?.replaceAll(/(?:DNS|IP Address):/g, "") ?? subject.replaceAll("\n", ", ");
}

/**
 * Looks up the names of a certificate in DNS. (Apache looks up the name of the address. That is often one
 * that no certificate has.)
 *
 * @returns True if one of the names has this address.
 */
export async function hasNameResolvingTo(
  certificate: X509Certificate,
  address: string,
  resolve: Resolve,
): Promise<boolean> {
  const names = listDnsNames(certificate).filter((name) => !name.includes("*")).slice(0, lookupsMax);
  // Return at the first match, since the lookup of another name may hang.
  const matches = names.map(async (name) => (await resolve(name)).includes(address) || Promise.reject());
  return await Promise.any(matches).catch(() => false);
}

export function listDnsNames({ subjectAltName, subject }: X509Certificate): string[] {
  if (subjectAltName === undefined) return [...subject.matchAll(/^CN=(.+)$/gm)].map(([, name]) => name);
  return [...subjectAltName.matchAll(/(?:^|, )DNS:([^,"]+)/g)].map(([, name]) => name);
}
