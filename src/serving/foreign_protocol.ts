/** First four bytes of HTTP requests. */
const httpStarts = ["GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI", "PATC", "CONN", "PRI "];

/** A TLS connection begins with a handshake record (0x16) of version 3.x. */
const tlsStart = 0x1603;

/**
 * Recognises clients of other protocols, which often reach a client port by a wrong port number.
 *
 * @param length The first four bytes of a connection, read as the length of a frame.
 * @returns The protocol's name; undefined if it is unknown.
 */
export function detectForeignProtocol(length: number): "HTTP" | "TLS" | undefined {
  if (length >>> 16 === tlsStart) return "TLS";
  return httpStarts.includes(readLengthAsText(length) ?? "") ? "HTTP" : undefined;
}

/** @returns The four bytes of a frame's length, if they are ASCII text, such as a mistyped word. */
export function readLengthAsText(length: number): string | undefined {
  const text = String.fromCharCode(length >>> 24, length >>> 16 & 0xff, length >>> 8 & 0xff, length & 0xff);
  return /^[ -~\t\r\n]+$/.test(text) ? text : undefined;
}
