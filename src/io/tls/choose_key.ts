import type { KeyObject } from "node:crypto";
import type { StoredKey } from "../../tls/store.ts";
import { allowsKeyUsage, Usage } from "./certificate_names.ts";
import { openPrivateKey } from "./private_key.ts";

export interface ChosenKey {
  readonly stored: StoredKey;
  readonly privateKey: KeyObject;
  /** The key's certificate, as PEM. */
  readonly own: string;
  /** The certificates that signed the key's certificate, as PEM. */
  readonly others: readonly string[];
  /** When to repeat the choice, in ms since 1970, because another key may then be better. */
  readonly untilMs: number;
}

/**
 * Chooses a key whose certificate is valid now, and made for this usage, as Java's key manager does. Of
 * several, it takes the one that expires last: a store may have the old and the renewed key, or both
 * certificates of one key.
 *
 * @throws {Error} If no key can be used. The message says why.
 */
export function chooseKey(
  keys: readonly StoredKey[],
  nowMs: number,
  usage: string = Usage.serverAuth,
): ChosenKey {
  // Load node:crypto on first use, since client commands rarely need it.
  const { X509Certificate } = process.getBuiltinModule("node:crypto");
  const problems: Error[] = [];
  const candidates = keys.flatMap((stored) => {
    const { key, passphrase, chain } = stored;
    try {
      const privateKey = openPrivateKey(key, passphrase);
      // A key may have several certificates, because a renewal can keep the key.
      const certificates = chain.map((pem) => ({ own: pem, certificate: new X509Certificate(pem) }))
        .filter(({ certificate }) => certificate.checkPrivateKey(privateKey));
      if (certificates.length === 0) throw new Error("it has no certificate for its key");
      return certificates.map(({ own, certificate }) => {
        const [fromMs, endMs] = [Date.parse(certificate.validFrom), Date.parse(certificate.validTo)];
        return { stored, privateKey, own, fromMs, endMs, fits: allowsKeyUsage(certificate, usage) };
      });
    } catch (error) {
      problems.push(error as Error);
      return [];
    }
  });
  const rank = ({ fromMs, endMs, fits }: (typeof candidates)[number]) =>
    Number(fromMs <= nowMs && nowMs < endMs) * 2 + Number(fits);
  const [best] = candidates.toSorted((one, other) => rank(other) - rank(one) || other.endMs - one.endMs);
  if (best === undefined) throw problems[0];
  const changes = candidates.length === 1
    ? []
    : candidates.flatMap(({ fromMs, endMs }) => [fromMs, endMs]).filter((ms) => ms > nowMs);
  return {
    stored: best.stored,
    privateKey: best.privateKey,
    own: best.own,
    // In a PEM file, a key's chain contains every certificate in the file.
    others: best.stored.chain.filter((pem) => !candidates.some(({ own }) => own === pem)),
    untilMs: Math.min(Infinity, ...changes),
  };
}
