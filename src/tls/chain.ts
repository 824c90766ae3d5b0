import { isSameBytes } from "../base/bytes.ts";
import { readCertificateFields } from "./certificate.ts";

/**
 * @returns A certificate, then the one in `others` that signed it, then that one's signer, and so on: the
 *   order of TLS.
 */
export function buildCertificateChain(own: Uint8Array, others: readonly Uint8Array[]): Uint8Array[] {
  const chain = [own];
  const left = others.filter((each) => each !== own).map((der) => ({ der, ...readCertificateFields(der) }));
  for (let last = readCertificateFields(own); chain.length <= others.length;) {
    const at = left.findIndex(({ subject }) => isSameBytes(subject.bytes, last.issuer.bytes));
    if (at < 0) break;
    const [issuer] = left.splice(at, 1);
    chain.push(issuer.der);
    last = issuer;
  }
  return chain;
}
