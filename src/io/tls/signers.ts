/**
 * Finds who has signed a certificate, by name and signature alone. It does not judge whether TLS accepts the
 * chain: only a handshake shows that. No function here throws for an unusual certificate.
 */
import { constants, verify, type X509Certificate } from "node:crypto";
import { readDer } from "../../tls/der.ts";
import { readNames } from "./certificate_names.ts";

/** A certificate, and the other certificates of its key store, in the store's order. */
export interface CertificateWithSigners {
  readonly own: X509Certificate;
  readonly others: readonly X509Certificate[];
}

const rsaPss = "1.2.840.113549.1.1.10";
const pssHashes = ["sha256", "sha384", "sha512", "sha224", "sha1"];
/** Signatures that the TLS library can check: RSA and ECDSA with SHA-1 or SHA-2, and Ed25519. */
const checkedAlgorithms =
  /^1\.(?:2\.840\.113549\.1\.1\.(?:5|1[1-4])|2\.840\.10045\.4\.(?:1|3\.[1-4])|3\.101\.112)$/;

/** @returns True if the TLS library finds the signature correct. */
export function canVerify(certificate: X509Certificate, signer: X509Certificate): boolean {
  try {
    return certificate.verify(signer.publicKey);
  } catch {
    return false;
  }
}

/**
 * @returns True if name and signature fit, also where only Java can tell. If the runtime lacks the type of
 *   the key or of the signature, the name suffices.
 */
export function isSignedBy(certificate: X509Certificate, signer: X509Certificate): boolean {
  if (foldName(readNames(certificate).issuer) !== foldName(readNames(signer).subject)) return false;
  if (canVerify(certificate, signer)) return true;
  try {
    const key = signer.publicKey;
    const [signed, algorithm, signature] = readDer(certificate.raw).children;
    const id = algorithm.children[0].objectId;
    if (id !== rsaPss) return !checkedAlgorithms.test(id);
    // The TLS library accepts only a salt that is as long as the hash.
    const anySalt = {
      key,
      padding: constants.RSA_PKCS1_PSS_PADDING,
      saltLength: constants.RSA_PSS_SALTLEN_AUTO,
    };
    // The first byte of a bit string counts its unused bits.
    return key.asymmetricKeyType === "rsa" &&
      pssHashes.some((hash) => verify(hash, signed.bytes, anySalt, signature.content.subarray(1)));
  } catch {
    return true;
  }
}

/** X.509 compares names without regard to letter case and repeated spaces. */
function foldName(name: string): string {
  return name.toLowerCase().replace(/ +/g, " ");
}

/** @returns True if the certificate is trusted itself, or if any chain leads from it to a trusted signer. */
export function hasTrustedSigner(
  { own, others }: CertificateWithSigners,
  trusted: readonly X509Certificate[],
  signs = isSignedBy,
): boolean {
  const reached = new Set([own]);
  for (const certificate of reached) {
    if (trusted.some((each) => each.raw.equals(certificate.raw) || signs(certificate, each))) return true;
    for (const other of others) if (signs(certificate, other)) reached.add(other);
  }
  return false;
}

/**
 * Follows the one chain that TLS follows. Of several renewals of an authority, TLS can use each one in a
 * trust store, but only the first in a key store.
 *
 * @returns The signers from the key store, in order, and the trusted certificate at which the chain ends.
 *   That is `own` if it is trusted itself, and undefined if the chain reaches none.
 */
export function followChain(
  { own, others }: CertificateWithSigners,
  trusted: readonly X509Certificate[],
): { readonly signers: readonly X509Certificate[]; readonly anchor: X509Certificate | undefined } {
  const signers: X509Certificate[] = [];
  if (trusted.some(({ raw }) => raw.equals(own.raw))) return { signers, anchor: own };
  for (let last = own;;) {
    const [anchor] = trusted.filter((each) => isSignedBy(last, each))
      .sort((one, other) => readExpiryMs(other) - readExpiryMs(one));
    if (anchor !== undefined || isRoot(last)) return { signers, anchor };
    const next = others.find((each) => !signers.includes(each) && isSignedBy(last, each));
    if (next === undefined) return { signers, anchor };
    signers.push(last = next);
  }
}

function isRoot(certificate: X509Certificate): boolean {
  return isSignedBy(certificate, certificate);
}

/** @returns When a certificate expires, in ms since 1970. */
export function readExpiryMs({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
