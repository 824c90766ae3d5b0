import type { Hasher } from "../base/hash.ts";

/** The runtime's hash functions. Their names may have a dash or not, as in Java: `SHA-1`, `SHA1`. */
export const systemHasher: Hasher = {
  digest(algorithm, bytes) {
    // Loaded at the first use, which saves 4 ms at the start.
    const { createHash } = process.getBuiltinModule("node:crypto");
    return new Uint8Array(
      createHash(algorithm.toLowerCase().replace("sha-", "sha").replace("/", "-")).update(bytes).digest(),
    );
  },
};
