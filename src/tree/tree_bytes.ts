/**
 * What the parts of a tree count towards `maxTreeBytes`. The figures are close to the memory that they take,
 * but depend on the data alone: all servers count the same, and a delete frees at once what its create took.
 */

/** Bytes of a znode without its path and data: the stat, and its entries in the tables. */
export const znodeOverheadBytes = 64;

/** @returns The bytes that a znode counts towards `maxTreeBytes`. @param dataLength -1 for null data. */
export function znodeBytes(pathLength: number, dataLength: number): number {
  return znodeOverheadBytes + pathLength + Math.max(dataLength, 0);
}

/**
 * @returns The extra bytes of an ephemeral, for its entries in its session's list and in the closeSession
 * txn.
 */
export function ephemeralBytes(pathLength: number): number {
  return 80 + pathLength;
}

/** An ACL counts once, however many znodes use it. It is stored encoded, and also as objects while in use. */
export function aclBytes(encodedLength: number): number {
  return 300 + 3 * encodedLength;
}
