import type { Hasher } from "../base/hash.ts";

/** The runtime's hash functions. As in Java, the dash in a name is optional: `SHA-1` or `SHA1`. */
export const systemHasher: Hasher = {
  digest(algorithm, bytes) {
    // Loaded on first use, which saves 4 ms at startup.
    const { createHash } = process.getBuiltinModule("node:crypto");
    return new Uint8Array(
      createHash(algorithm.toLowerCase().replace("sha-", "sha").replace("/", "-")).update(bytes).digest(),
    );
  },
};
