import type { ByteSource } from "../byte_source.ts";
import { BadSnapshotError } from "../errors.ts";
import { FileWindow } from "../file_window.ts";

/** Size of the xerial snappy stream header: the magic `82 SNAPPY 00`, a version and a compatible version. */
const headerBytes = 16;
/** A block that is larger, packed or unpacked, counts as damage. Java writes blocks of 32 KiB. */
const blockBytesMax = 64 * 1024 * 1024;

/** Decompresses a snappy stream: a header, then blocks of `int length + raw snappy`. */
export function* unsnappy(packed: ByteSource): Generator<Uint8Array, void> {
  const window = new FileWindow(packed);
  if (!window.has(headerBytes)) throw new BadSnapshotError("its snappy header is cut short", true);
  window.at += headerBytes;
  while (window.has(4)) {
    const length = window.view.getInt32(window.at);
    if (length < 0 || length > blockBytesMax) {
      throw new BadSnapshotError(`a snappy block has an invalid length of ${length} bytes`);
    }
    window.at += 4;
    if (!window.has(length)) throw new BadSnapshotError("a snappy block is cut short", true);
    yield unpackBlock(window.bytes.subarray(window.at, window.at + length));
    window.at += length;
  }
}

/*
 * A raw snappy block (google/snappy, format_description.txt): its unpacked length as a varint, then elements.
 * The low two bits of an element's first byte say what it is:
 *
 *   0  literal: length - 1 in the upper six bits, or, from 60 on, in as many bytes as it is above 59
 *   1  copy: length - 4 in three bits, offset in the upper three bits and the next byte
 *   2  copy: length - 1 in the upper six bits, offset in two bytes
 *   3  the same with an offset of four bytes
 *
 * The package snappyjs is not used here: it never returns for some damaged blocks, so recovery could not try
 * an older snapshot.
 */

function unpackBlock(packed: Uint8Array): Uint8Array {
  let at = 0;
  const number = (bytes: number): number => {
    if (at + bytes > packed.length) throw makeDamagedBlockError();
    let value = 0;
    for (let index = bytes - 1; index >= 0; index--) value = value * 256 + packed[at + index];
    at += bytes;
    return value;
  };
  let length = 0;
  for (let scale = 1;; scale *= 128) {
    const byte = number(1);
    length += (byte & 0x7f) * scale;
    if (length > blockBytesMax) throw makeDamagedBlockError();
    if (byte < 0x80) break;
    if (scale > blockBytesMax) throw makeDamagedBlockError();
  }
  const block = new Uint8Array(length);
  let end = 0;
  while (at < packed.length) {
    const tag = number(1);
    const kind = tag & 3;
    if (kind === 0) {
      const inTag = tag >>> 2;
      const count = (inTag < 60 ? inTag : number(inTag - 59)) + 1;
      if (at + count > packed.length || end + count > length) throw makeDamagedBlockError();
      block.set(packed.subarray(at, at + count), end);
      at += count;
      end += count;
      continue;
    }
    const count = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    const offset = kind === 1 ? (tag >>> 5) * 256 + number(1) : number(kind === 2 ? 2 : 4);
    if (offset === 0 || offset > end || end + count > length) throw makeDamagedBlockError();
    // Copy byte by byte, because the source may overlap the destination.
    for (const until = end + count; end < until; end++) block[end] = block[end - offset];
  }
  if (end !== length) throw makeDamagedBlockError();
  return block;
}

function makeDamagedBlockError(): BadSnapshotError {
  return new BadSnapshotError("a snappy block is damaged");
}
