/** Byte array helpers that work in every runtime. They are not optimized for the hot path. */

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Decodes ISO-8859-1. (TextDecoder would use windows-1252, which differs from 0x80 to 0x9f.) */
export function decodeLatin1(bytes: Uint8Array): string {
  let text = "";
  // A call can take only a limited number of arguments.
  for (let at = 0; at < bytes.length; at += 8192) {
    text += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 8192));
  }
  return text;
}

/** @returns True if `bytes[start, start + length)` begins with `prefix`. */
export function hasPrefix(bytes: Uint8Array, start: number, length: number, prefix: Uint8Array): boolean {
  if (length < prefix.length) return false;
  for (let at = 0; at < prefix.length; at++) if (bytes[start + at] !== prefix[at]) return false;
  return true;
}

export function isSameBytes(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && hasPrefix(one, 0, one.length, other);
}
