/**
 * @param java Java's name of a cipher suite of TLS 1.2, as in zoo.cfg.
 * @returns OpenSSL's name; undefined for an unknown or outdated suite.
 */
export function toOpenSslCipherName(java: string): string | undefined {
  const match = /^TLS_(ECDHE_RSA|ECDHE_ECDSA|DHE_RSA|RSA)_WITH_AES_(128|256)_(GCM|CBC)_SHA(256|384)?$/.exec(
    java,
  );
  const chacha = /^TLS_(ECDHE_RSA|ECDHE_ECDSA)_WITH_CHACHA20_POLY1305_SHA256$/.exec(java);
  if (chacha !== null) return `${chacha[1].replace("_", "-")}-CHACHA20-POLY1305`;
  if (match === null) return undefined;
  const [, exchange, bits, mode, hash = ""] = match;
  const keys = exchange === "RSA" ? "" : `${exchange.replace("_", "-")}-`;
  return `${keys}AES${bits}-${mode === "GCM" ? "GCM-" : ""}SHA${hash}`;
}
