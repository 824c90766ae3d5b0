/** Hash functions of the runtime. */
export interface Hasher {
  /**
   * @param algorithm Java's name, such as "SHA1" or "SHA-256".
   * @throws {Error} If there is no such algorithm.
   */
  digest(algorithm: string, bytes: Uint8Array): Uint8Array;
}
