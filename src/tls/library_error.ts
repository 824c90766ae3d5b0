export const wrongKeyPassword = "the password of its key is wrong or missing";
export const unsupportedKeyCipher = "its key is encrypted with an unsupported cipher or hash. " +
  'In a PEM file, replace the key with the output of "openssl pkcs8 -topk8 -provider legacy ' +
  '-provider default -in FILE" of OpenSSL 3. Convert a PKCS12 store with ' +
  '"keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12" of Java 17';

/** Explanations of OpenSSL and BoringSSL errors, matched by words in their messages and codes. */
const reasons: readonly (readonly [RegExp, string])[] = [
  [
    /pkcs8 routines.*(?:unknown|unsupported)|unsupported encryption|envelope routines::unsupported$/,
    unsupportedKeyCipher,
  ],
  [/key values mismatch|key type mismatch/, "the key does not match the certificate"],
  [/key too small|md too weak/, "the key or its signature is too weak for TLS"],
  [/wrong version number|packet length too long|http request/, "the other side does not speak TLS"],
  [/protocol version|unsupported protocol/, "the two sides have no TLS version in common"],
  [/no shared cipher|no cipher/, "the two sides have no cipher suite in common"],
  [
    /unknown ca|bad certificate|certificate (?:required|unknown)/,
    "the other side does not accept the certificate",
  ],
  [/peer did not return a certificate/, "the other side has no certificate"],
  [
    /bad decrypt|bad record mac|digest check failed|ssl routines(?!.*cert).*(?:decode|parse)/,
    "a TLS message is damaged",
  ],
  [
    /pem routines|asn\.?1|decode|no start line|base64|parse|invalid (?:private key|ca\b)/,
    "a key or certificate is damaged, or has an unknown format",
  ],
];

/** @returns The message of an error. Codes from the TLS library are replaced with plain words. */
export function describeTlsError(error: unknown): string {
  const { message = String(error) } = error as { message?: string };
  const words = readLibraryWords(error);
  if (words === undefined) return message;
  const known = reasons.find(([pattern]) => pattern.test(words));
  if (known !== undefined) return known[1];
  // An example message: "error:10000410:SSL routines:OPENSSL_internal:SSLV3_ALERT_HANDSHAKE_FAILURE".
  const [, reason = message] = /routines:[^:]*:([^:\n]+)/.exec(message) ?? [];
  return `TLS fails: ${reason.toLowerCase().replaceAll("_", " ")}`;
}

/**
 * @returns False if a handshake has failed for another reason than the peer's certificate: a message was
 *   damaged, or the peer has sent an alert.
 */
export function isAboutPeerCertificate(error: Error): boolean {
  const words = readLibraryWords(error);
  // The errors of a chain's check are not in the library's format.
  return words === undefined || (/cert|key|algorithm|signature type/.test(words) && !words.includes("alert"));
}

/** @returns Code and message in lower case; undefined if the error is not in the TLS library's format. */
function readLibraryWords(error: unknown): string | undefined {
  const { code = "", message = String(error) } = error as { code?: string; message?: string };
  const format = /error:[0-9a-f]{6,}:|OPENSSL|^ERR_(?:OSSL|SSL|BORINGSSL|MISSING_PASSPHRASE)/im;
  return format.test(`${code}\n${message}`)
    ? `${code} ${message}`.toLowerCase().replaceAll("_", " ")
    : undefined;
}
