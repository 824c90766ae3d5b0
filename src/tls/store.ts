/** A key store or trust store that cannot be read. The message says why, without the file's name. */
export class StoreError extends Error {
  override name = "StoreError";
}

/** The content of a key store or trust store, as PEM. */
export interface Store {
  /** Private keys with their certificate chains. */
  readonly keys: readonly StoredKey[];
  /** Certificates that are trusted to sign others, as PEM. */
  readonly trusted: readonly string[];
}

/** A private key with its certificate chain. */
export interface StoredKey {
  /** The private key as PEM. It is encrypted if there is a `passphrase`. */
  readonly key: string;
  readonly passphrase?: string;
  /**
   * PEM. The key's own certificate, then those that signed it. From a PEM file: all certificates, in the
   * file's order.
   */
  readonly chain: readonly string[];
}

/**
 * Cryptographic functions of the runtime that stores need. Algorithms have their usual names, such as
 * `sha256`.
 */
export interface StoreCrypto {
  hash(algorithm: string, ...parts: readonly Uint8Array[]): Uint8Array;
  hmac(algorithm: string, key: Uint8Array, bytes: Uint8Array): Uint8Array;
  pbkdf2(
    algorithm: string,
    password: Uint8Array,
    salt: Uint8Array,
    options: { readonly iterations: number; readonly length: number },
  ): Uint8Array;
  /** @throws {Error} If the padding is invalid, which usually means that the key is wrong. */
  decrypt(algorithm: string, key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): Uint8Array;
}

/** @returns The password in big-endian UTF-16, the form that JKS and PKCS12 hash. */
export function encodeUtf16(text: string): Uint8Array {
  const view = new DataView(new ArrayBuffer(text.length * 2));
  for (let at = 0; at < text.length; at++) view.setUint16(at * 2, text.charCodeAt(at));
  return new Uint8Array(view.buffer);
}
