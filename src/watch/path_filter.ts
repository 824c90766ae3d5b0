/*
 * Tells from the bytes of a path that it is not in a set of paths. Most changes are watched by nobody, and
 * this saves decoding their paths and looking them up.
 *
 * It counts the paths by their hash. With 100,000 paths, one in ten of the others is taken for one of them.
 * The hash covers only ASCII characters, so that it is the same for a string and for its UTF-8.
 */

const hashBits = 20;
/** A count that reaches this value is no longer exact, and never changes again. */
const countMax = 255;
const slash = 0x2f;

export class PathFilter {
  readonly #counts = new Uint8Array(2 ** hashBits);

  /** Adds a path to the filter (`change` is 1) or removes it (-1). @param hash From {@link hashPath}. */
  count(hash: number, change: 1 | -1): void {
    const place = hashToIndex(hash);
    if (this.#counts[place] < countMax) this.#counts[place] += change;
  }

  /** @returns False only if the set lacks the path `bytes[start, start + length)`. */
  mayHave(bytes: Uint8Array, start: number, length: number): boolean {
    let hash = 0;
    for (let at = start; at < start + length; at++) hash = extendHash(hash, bytes[at]);
    return this.#counts[hashToIndex(hash)] > 0;
  }

  /** @returns False only if the set lacks all ancestors of the path. */
  mayHaveAncestor(bytes: Uint8Array, start: number, length: number): boolean {
    let hash = 0;
    for (let at = start; at < start + length; at++) {
      if (bytes[at] === slash && this.#counts[hashToIndex(hash)] > 0) return true;
      hash = extendHash(hash, bytes[at]);
    }
    return false;
  }
}

/** @returns The hash of the path, as an int32. */
export function hashPath(path: string): number {
  let hash = 0;
  for (let at = 0; at < path.length; at++) hash = extendHash(hash, path.charCodeAt(at));
  return hash;
}

/** Adds a character to a hash. A slash counts as 0, so that "/" and "" have the same hash. */
function extendHash(hash: number, unit: number): number {
  return unit < 0x80 ? (Math.imul(hash, 131) + unit - slash) | 0 : hash;
}

function hashToIndex(hash: number): number {
  return Math.imul(hash, 0x9e3779b1) >>> (32 - hashBits);
}
