/**
 * DER, the encoding of certificates, keys and PKCS12 stores: values made of a tag, a length and content
 * (X.690).
 */

/** The bytes are not valid DER, or hold an unexpected value. */
export class DerError extends Error {
  override name = "DerError";
}

/** Tags of the types that certificates and stores use. */
export const Tag = {
  integer: 0x02,
  octetString: 0x04,
  objectId: 0x06,
  utf8String: 0x0c,
  printableString: 0x13,
  teletexString: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
} as const;

/** Java's limit. */
const objectIdBytesMax = 4096;

/** A DER-encoded value, which may contain nested values. */
export class DerValue {
  readonly tag: number;
  /** The value without tag and length. */
  readonly content: Uint8Array;
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array, contentStart: number) {
    this.tag = bytes[0];
    this.bytes = bytes;
    this.content = bytes.subarray(contentStart);
  }

  /** The values inside a sequence, a set or a context-specific field. @throws {DerError} */
  get children(): DerValue[] {
    return readAll(this.content);
  }

  /** @returns This value. @throws {DerError} If it has a different tag. */
  as(tag: number, what: string): DerValue {
    if (this.tag !== tag) throw new DerError(`expected ${what}, but found something else`);
    return this;
  }

  /** An object identifier, such as `1.2.840.113549.1.7.1`. @throws {DerError} */
  get objectId(): string {
    const { content } = this.as(Tag.objectId, "an object identifier");
    if (content.length > objectIdBytesMax) throw new DerError("an object identifier is too large");
    // A number can have any size: below 2.25 it is a UUID.
    const numbers: bigint[] = [];
    let number = 0n;
    for (const byte of content) {
      number = number * 128n + BigInt(byte & 0x7f);
      if (byte > 0x7f) continue;
      numbers.push(number);
      number = 0n;
    }
    const [first = 0n, ...rest] = numbers;
    const top = first < 80n ? first / 40n : 2n;
    return [top, first - 40n * top, ...rest].join(".");
  }

  /** The value as a non-negative integer. @throws {DerError} If it is not one, or is too large. */
  get integer(): number {
    const { content } = this.as(Tag.integer, "a number");
    if (content.length === 0 || content.length > 5 || content[0] > 0x7f) {
      throw new DerError("a number is out of range");
    }
    return content.reduce((value, byte) => value * 256 + byte, 0);
  }
}

/** @returns The value at the start of `bytes`. @throws {DerError} If it is truncated or not valid DER. */
export function readDer(bytes: Uint8Array): DerValue {
  if (bytes.length < 2) throw new DerError("unexpected end of data");
  let length = bytes[1];
  let start = 2;
  if (length > 0x7f) {
    const size = length & 0x7f;
    if (size === 0 || size > 4) throw new DerError("a length has an unsupported encoding");
    if (bytes.length < 2 + size) throw new DerError("unexpected end of data");
    length = 0;
    for (; start < 2 + size; start++) length = length * 256 + bytes[start];
  }
  if (start + length > bytes.length) throw new DerError("unexpected end of data");
  return new DerValue(bytes.subarray(0, start + length), start);
}

function readAll(bytes: Uint8Array): DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length;) {
    const value = readDer(bytes.subarray(at));
    values.push(value);
    at += value.bytes.length;
  }
  return values;
}
