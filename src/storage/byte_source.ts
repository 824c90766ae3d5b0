import type { ReadableFile } from "../base/disk.ts";

/** A stream of bytes. */
export interface ByteSource {
  /**
   * Copies the next bytes to `target[start, end)`.
   *
   * @returns Number of bytes; 0 at the end.
   * @throws {BadSnapshotError} If compressed bytes are damaged or cut short.
   */
  read(target: Uint8Array, start: number, end: number): number;
}

/** The bytes of a file. */
export class FileSource implements ByteSource {
  readonly #file: ReadableFile;
  /** Position of the next byte in the file. */
  position: number;

  constructor(file: ReadableFile, position = 0) {
    this.#file = file;
    this.position = position;
  }

  read(target: Uint8Array, start: number, end: number): number {
    const count = this.#file.readAt(target.subarray(start, end), this.position);
    this.position += count;
    return count;
  }
}

/** @returns The blocks as one stream. Each block is produced when its first byte is read. */
export function joinBlocks(blocks: Iterator<Uint8Array, void>): ByteSource {
  let rest: Uint8Array | void = new Uint8Array(0);
  return {
    read(target, start, end) {
      while (rest?.length === 0) rest = blocks.next().value;
      if (rest === undefined) return 0;
      const count = Math.min(end - start, rest.length);
      target.set(rest.subarray(0, count), start);
      rest = rest.subarray(count);
      return count;
    },
  };
}
