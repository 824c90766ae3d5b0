/** Bytes as text that people can edit. */

/** @returns Lines of 16 bytes in hexadecimal. */
export function formatHex(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    lines.push([...bytes.subarray(at, at + 16)].map((byte) => byte.toString(16).padStart(2, "0")).join(" "));
  }
  return lines.join("\n");
}

/** Parses hex bytes, with or without spaces between them. @throws {Error} If the text is not valid hex. */
export function parseHex(text: string): Uint8Array<ArrayBuffer> {
  const digits = text.replace(/\s+/g, "");
  const wrong = /[^\da-f]/i.exec(digits);
  if (wrong !== null) throw new Error(`“${wrong[0]}” is not a hexadecimal digit`);
  if (digits.length % 2 !== 0) throw new Error("one digit is missing: each byte needs two hex digits");
  return Uint8Array.from(
    { length: digits.length / 2 },
    (_, i) => parseInt(digits.slice(2 * i, 2 * i + 2), 16),
  );
}

/** @returns A big-endian counter of 4 or 8 bytes as text; null if the bytes are not a counter. */
export function formatCounter(bytes: Uint8Array): string | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  if (bytes.length === 4) return String(view.getInt32(0));
  return bytes.length === 8 ? String(view.getBigInt64(0)) : null;
}

/** @param length 4 or 8. @throws {Error} If the text is not a whole number that fits in `length` bytes. */
export function parseCounter(text: string, length: number): Uint8Array<ArrayBuffer> {
  if (!/^\s*-?\d+\s*$/.test(text)) throw new Error("That is not a whole number");
  const value = BigInt(text);
  if (BigInt.asIntN(8 * length, value) !== value) throw new Error(`That does not fit into ${length} bytes`);
  const bytes = new Uint8Array(length);
  const view = new DataView(bytes.buffer);
  if (length === 4) view.setInt32(0, Number(value));
  else view.setBigInt64(0, value);
  return bytes;
}
