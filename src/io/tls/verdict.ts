/**
 * Anybody who reaches a port can show a certificate. So an exception while a connection is judged must cost
 * only that connection. That is safe because judging changes no shared state: the server gets the connection
 * only after the verdict.
 */
import { describeBug } from "../../base/assert.ts";
import type { PeerCertificate } from "../../base/network.ts";
import { readCertificate } from "../../tls/certificate.ts";
import { DerError } from "../../tls/der.ts";

/** The result of checking the other side of a TLS connection. */
export interface Verdict {
  /** Why the other side is refused; absent if it is accepted. */
  readonly problem?: string;
  /** The certificate of an accepted peer, if it has shown one. */
  readonly certificate?: PeerCertificate;
}

/**
 * @param certificate In DER.
 * @param problem What the checks have found. Without a problem, the certificate must still be readable.
 */
export function makeVerdict(certificate: Uint8Array | undefined, problem: string | undefined): Verdict {
  if (problem !== undefined || certificate === undefined) return { problem };
  try {
    return { certificate: readCertificate(certificate) };
  } catch (error) {
    if (!(error instanceof DerError)) throw error;
    return { problem: `a name in its certificate cannot be read: ${error.message}` };
  }
}

/** @returns The result of `judge`. If that throws or rejects, a refusal that names the bug. */
export function judgeSafely<Result extends Verdict | Promise<Verdict>>(
  judge: () => Result,
): Result | Verdict {
  const refuse = (error: unknown) => ({ problem: describeBug(error) });
  try {
    const result = judge();
    return result instanceof Promise ? result.catch(refuse) as Result : result;
  } catch (error) {
    return refuse(error);
  }
}
