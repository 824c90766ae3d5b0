/** Digest length in bytes of each hash function of the `digest` scheme, keyed by its Java name. */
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
