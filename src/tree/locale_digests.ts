import { decodeText } from "../jute/reader.ts";
import { contentCrc, pathCrc, znodeDigest } from "./digest.ts";

/** The highest character of ASCII, and of ISO 8859-1. Java encodes a higher one as "?". */
const highestCharacters = [0x7f, 0xff];
const questionMark = 0x3f;

/**
 * Apache hashes paths in the charset of its locale (ZOOKEEPER-3915), and Zoon hashes them in UTF-8. So a
 * right tree with a znode such as /café can have several digests. This class knows those for two charsets:
 * ASCII, which Java 17 uses without `LANG`, and ISO 8859-1.
 */
export class LocaleDigests {
  /** For each charset, its digest minus the digest for UTF-8. */
  readonly #offsets = highestCharacters.map(() => 0n);

  /** Adds a znode that counts in the digest. `path`, `data` and `stat` are offsets in `view`. */
  add(
    view: DataView,
    path: number,
    pathLength: number,
    data: number,
    dataLength: number,
    stat: number,
  ): void {
    let bits = 0;
    for (let at = path; at < path + pathLength; at++) bits |= view.getUint8(at);
    if (bits < 0x80) return;
    const hashWith = (crc: number) => znodeDigest(contentCrc(crc, view, data, dataLength), view, stat) >>> 0;
    const usual = hashWith(pathCrc(view, path, pathLength));
    const text = decodeText(new Uint8Array(view.buffer, view.byteOffset), path, pathLength);
    const characters = Array.from(text, (character) => character.codePointAt(0)!);
    for (const [index, highest] of highestCharacters.entries()) {
      const encoded = Uint8Array.from(characters, (code) => code > highest ? questionMark : code);
      this.#offsets[index] += BigInt(
        hashWith(pathCrc(new DataView(encoded.buffer), 0, encoded.length)) - usual,
      );
    }
  }

  /** True if a path is not ASCII. */
  get dependsOnCharset(): boolean {
    return this.#offsets.some((offset) => offset !== 0n);
  }

  /** @param digest The digest for UTF-8. @returns True if `expected` is the digest for some charset. */
  matches(digest: bigint, expected: bigint): boolean {
    return digest === expected || this.#offsets.includes(expected - digest);
  }
}
