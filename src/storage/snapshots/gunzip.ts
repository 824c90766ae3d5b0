import { Gunzip } from "fflate/browser";
import type { ByteSource } from "../byte_source.ts";
import { BadSnapshotError } from "../errors.ts";

/**
 * Compressed bytes that are read at once. Deflate compresses at most 1032 to 1, so they become 16 MB at most.
 */
const inputBytes = 16 * 1024;

/**
 * Decompresses a gzip stream of one or more members, in bounded memory. It works synchronously, as recovery
 * does.
 *
 * The checksums of gzip are ignored, and a stream that is cut short is no error here: a snapshot has
 * checksums of its own.
 */
export function* gunzip(packed: ByteSource): Generator<Uint8Array, void> {
  const ready: Uint8Array[] = [];
  const stream = new Gunzip((bytes) => ready.push(bytes));
  for (let count = -1; count !== 0;) {
    // Gunzip holds on to the array until it has consumed all of it.
    const input = new Uint8Array(inputBytes);
    count = packed.read(input, 0, inputBytes);
    try {
      stream.push(input.subarray(0, count), count === 0);
    } catch (error) {
      throw new BadSnapshotError(`its gzip stream is damaged: ${(error as Error).message}`);
    }
    yield* ready.splice(0);
  }
}
