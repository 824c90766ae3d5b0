/**
 * RC2 (RFC 2268), to read the PKCS12 stores that OpenSSL 1 and Java up to 15 write by default. Runtimes no
 * longer have this cipher. It is weak, but a store's certificates are no secret: its keys are encrypted by
 * another one.
 */

/** A fixed permutation of all bytes. */
const table = Uint8Array.from(
  (
    "d978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2179a59f587b34f1361456d8d09817d32" +
    "bd8f40eb86b77b0bf09521225c6b4e8254d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626" +
    "6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed708e8eade8052eef784aa72ac354d6a2a" +
    "961ad2715a1549744b9fd05e0418a4ecc2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731" +
    "2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a90d38341bab33ffb0bb480c5fb9b1cd2e" +
    "c5f3db47e5a59c770aa62068fe7fc1ad"
  ).match(/../g)!,
  (hex) => parseInt(hex, 16),
);

/** By how many bits each of the four words of a block is rotated. */
const rotations = [1, 2, 3, 5];
const blockBytes = 8;

/**
 * Decrypts in CBC mode, and removes the padding.
 * @throws {Error} If the padding is wrong, which a wrong key causes.
 */
export function decryptRc2(key: Uint8Array, iv: Uint8Array, bytes: Uint8Array): Uint8Array {
  const words = expandKey(key);
  const output = new Uint8Array(bytes.length);
  let before = iv;
  for (let at = 0; at + blockBytes <= bytes.length; at += blockBytes) {
    const block = bytes.subarray(at, at + blockBytes);
    output.set(decryptBlock(words, block).map((byte, index) => byte ^ before[index]), at);
    before = block;
  }
  const padding = output[output.length - 1];
  const isPadded = bytes.length % blockBytes === 0 && padding >= 1 && padding <= blockBytes &&
    output.subarray(-padding).every((byte) => byte === padding);
  if (!isPadded) throw new Error("wrong padding");
  return output.subarray(0, -padding);
}

/** @returns The key schedule: 64 words of 16 bits. The effective key length is the key's full length. */
function expandKey(key: Uint8Array): Uint16Array {
  const bytes = new Uint8Array(128);
  bytes.set(key);
  const { length } = key;
  for (let at = length; at < 128; at++) bytes[at] = table[(bytes[at - 1] + bytes[at - length]) & 0xff];
  bytes[128 - length] = table[bytes[128 - length]];
  for (let at = 127 - length; at >= 0; at--) bytes[at] = table[bytes[at + 1] ^ bytes[at + length]];
  return Uint16Array.from({ length: 64 }, (_, at) => bytes[2 * at] | (bytes[2 * at + 1] << 8));
}

function decryptBlock(key: Uint16Array, block: Uint8Array): Uint8Array {
  const r = Uint16Array.from({ length: 4 }, (_, at) => block[2 * at] | (block[2 * at + 1] << 8));
  const word = (at: number) => r[at & 3];
  for (let round = 15; round >= 0; round--) {
    for (let at = 3; at >= 0; at--) {
      const rotated = (r[at] >>> rotations[at]) | (r[at] << (16 - rotations[at]));
      r[at] = rotated - key[4 * round + at] - (word(at - 1) & word(at - 2)) - (~word(at - 1) & word(at - 3));
    }
    // Undoes RC2's mashing rounds, which follow mixing rounds 5 and 11.
    if (round === 11 || round === 5) {
      for (let at = 3; at >= 0; at--) r[at] -= key[word(at - 1) & 63];
    }
  }
  return new Uint8Array(r.buffer).slice();
}
