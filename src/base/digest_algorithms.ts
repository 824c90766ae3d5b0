/** Hash functions for the scheme `digest`, by their names in Java, and the bytes of their digests. */
export const digestBytes: Readonly<Record<string, number>> = {
  SHA1: 20,
  MD5: 16,
  "SHA-224": 28,
  "SHA-256": 32,
  "SHA-384": 48,
  "SHA-512": 64,
  "SHA-512/224": 28,
  "SHA-512/256": 32,
  "SHA3-224": 28,
  "SHA3-256": 32,
  "SHA3-384": 48,
  "SHA3-512": 64,
};
