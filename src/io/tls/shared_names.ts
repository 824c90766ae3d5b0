/**
 * Trusted authorities can have the same name, as after the key of one was replaced. A certificate picks its
 * signer among them by its authority key identifier. Without one, Java tries each, but our TLS library does
 * not.
 */
import type { X509Certificate } from "node:crypto";
import { isSameBytes } from "../../base/bytes.ts";
import { readCertificateFields } from "../../tls/certificate.ts";
import { readNames } from "./certificate_names.ts";

export const sharedNameProblem =
  "several trusted authorities have the same name, and a certificate without an authority key identifier is " +
  "checked against only one of them. Give each authority a name of its own, or issue certificates with that " +
  "identifier";

/** @returns The names that belong to authorities with different keys. */
export function findSharedNames(authorities: readonly X509Certificate[]): string[] {
  return [...Map.groupBy(authorities, (each) => readNames(each).subject)]
    .filter(([, [first, ...others]]) => others.some((other) => !isSameBytes(readKey(other), readKey(first))))
    .map(([name]) => name);
}

/** The runtime's own `publicKey` throws for a type of key that it lacks, such as Ed448. */
function readKey({ raw }: X509Certificate): Uint8Array {
  return readCertificateFields(raw).publicKey!.bytes;
}
