import { DerError, type DerValue, readDer } from "../../tls/der.ts";

/** @returns The value in the field `[number]` of a sequence. */
const findField = (sequence: DerValue | undefined, number: number) =>
  sequence?.children.find(({ tag }) => tag === 0xa0 + number)?.children[0];

/**
 * Sets the key version number of a ticket to 0, for which the library takes the newest key. The number is
 * only a hint: it is neither encrypted nor signed.
 *
 * @param token A client's first token: an object identifier, two bytes, and an AP-REQ (RFC 4121, RFC 4120).
 * @returns A copy. It is unchanged if the token has another form.
 */
export function clearKeyVersion(token: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(token);
  try {
    const { content } = readDer(copy);
    const request = readDer(content.subarray(readDer(content).bytes.length + 2)).children[0];
    const ticket = findField(request, 3)?.children[0];
    findField(findField(ticket, 3), 1)?.content.fill(0);
  } catch (error) {
    if (!(error instanceof DerError)) throw error;
  }
  return copy;
}
