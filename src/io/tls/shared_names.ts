/**
 * Trusted authorities can have the same name, as after the key of one was replaced. A certificate picks its
 * signer among them by its authority key identifier. Without one, Java tries each, but our TLS library does
 * not.
 */
import type { X509Certificate } from "node:crypto";
import { readNames } from "./certificate_names.ts";

export const sharedNameProblem =
  "several trusted authorities have the same name, and a certificate without an authority key identifier is " +
  "checked against only one of them. Give each authority a name of its own, or issue certificates with that " +
  "identifier";

/** @returns The names that belong to authorities with different keys. */
export function findSharedNames(authorities: readonly X509Certificate[]): string[] {
  return [...Map.groupBy(authorities, (each) => readNames(each).subject)]
    .filter(([, [first, ...others]]) => others.some(({ publicKey }) => !publicKey.equals(first.publicKey)))
    .map(([name]) => name);
}
