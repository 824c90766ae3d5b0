import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { dropFinalDot } from "../../base/host.ts";

/** Returns the addresses of a name; none if it cannot be resolved. */
export type Resolve = (name: string) => Promise<readonly string[]>;

/** Largest number of a certificate's names that are looked up in DNS. */
const lookupsMax = 8;

/** Stands for an empty name in messages. */
const noName = "(no name)";

/**
 * The only place that reads the names of a certificate. The runtime gives `undefined` or `null` for a name
 * that is empty or that it cannot print, although its types promise a string.
 *
 * @returns Subject and issuer with one attribute in each line, and the alternative names with commas between
 *   them. A missing name is "".
 */
export function readNames(
  { subject, issuer, subjectAltName }: Partial<
    Pick<X509Certificate, "subject" | "issuer" | "subjectAltName">
  >,
): { readonly subject: string; readonly issuer: string; readonly alternatives: string } {
  return { subject: subject ?? "", issuer: issuer ?? "", alternatives: subjectAltName ?? "" };
}

/** @returns The subject, for a message. If it is empty, the alternative names. */
export function formatSubject(certificate: X509Certificate): string {
  return joinLines(readNames(certificate).subject) || formatNames(certificate);
}

export function formatIssuer(certificate: X509Certificate): string {
  return joinLines(readNames(certificate).issuer) || noName;
}

/** @returns The alternative names, for a message. If there are none, the subject. */
export function formatNames(certificate: X509Certificate): string {
  const { alternatives, subject } = readNames(certificate);
  return alternatives.replaceAll(/(?:DNS|IP Address):/g, "") || joinLines(subject) || noName;
}

function joinLines(name: string): string {
  return name.replaceAll("\n", ", ");
}

/**
 * @returns True if a certificate names a host. The common name counts only if there are no other names, as in
 *   Java.
 */
export function matchesHost(certificate: X509Certificate, host: string): boolean {
  if (host === "") return false;
  // The check throws for an IPv6 address with a zone, such as fe80::1%eth0.
  if (isIP(host) !== 0) return certificate.checkIP(host.replace(/%.*/, "")) !== undefined;
  return [host, dropFinalDot(host)].some((name) => certificate.checkHost(name, { partialWildcards: false }));
}

/** Extended key usages, by OID. */
export const Usage = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;
const anyUsage = "2.5.29.37.0";

/** @returns True if a certificate allows a {@link Usage}. A certificate that lists no usages allows all. */
export function allowsKeyUsage({ keyUsage }: X509Certificate, usage: string): boolean {
  const usages: readonly string[] | undefined = keyUsage;
  return usages === undefined || usages.includes(usage) || usages.includes(anyUsage);
}

/**
 * Looks up the names of a certificate in DNS. (Apache looks up the name of the address. That is often one
 * that no certificate has.)
 *
 * @returns True if one of the names has this address.
 */
export function hasNameResolvingTo(
  certificate: X509Certificate,
  address: string,
  resolve: Resolve,
): Promise<boolean> {
  const names = listDnsNames(certificate).filter((name) => !name.includes("*")).slice(0, lookupsMax);
  return new Promise((done, fail) => {
    // Return at the first match, since the lookup of another name may hang.
    const lookups = names.map(async (name) => (await resolve(name)).includes(address) && done(true));
    Promise.all(lookups).then(() => done(false), fail);
  });
}

export function listDnsNames(certificate: X509Certificate): string[] {
  const { alternatives, subject } = readNames(certificate);
  if (alternatives === "") return [...subject.matchAll(/^CN=(.+)$/gm)].map(([, name]) => name);
  return [...alternatives.matchAll(/(?:^|, )DNS:([^,"]+)/g)].map(([, name]) => name);
}

/**
 * @param host A host name or an address, also in the brackets of a URL.
 * @returns The name by which the other side may choose its certificate (SNI); "" sends none. SNI allows only
 *   letters, digits, hyphens and dots, and no address. Java closes the connection for other names.
 */
export function toServerName(host: string): string {
  const name = dropFinalDot(host);
  return isIP(name) === 0 && /^[a-z\d]+(?:(?:\.|-+)[a-z\d]+)*$/i.test(name) ? name : "";
}
