import { nativeBytesMin, nativeChecksums } from "./native_checksums.ts";

/*
 * CRC-32 (IEEE 802.3, reflected polynomial 0xEDB88320), the one of java.util.zip.CRC32.
 *
 * It processes eight bytes in one step ("slicing by eight"). Table k has the CRC of each byte followed by k
 * zero bytes. Eight arrays are faster than one with offsets.
 */
const table0 = new Int32Array(256).map((_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = (value >>> 1) ^ (0xedb88320 & -(value & 1));
  return value;
});
const table1 = makeNextTable(table0);
const table2 = makeNextTable(table1);
const table3 = makeNextTable(table2);
const table4 = makeNextTable(table3);
const table5 = makeNextTable(table4);
const table6 = makeNextTable(table5);
const table7 = makeNextTable(table6);

function makeNextTable(table: Int32Array): Int32Array {
  return table.map((value) => (value >>> 8) ^ table0[value & 0xff]);
}

/**
 * Computes the CRC-32 of the bytes `view[start, end)`.
 *
 * @param seed CRC of the bytes before these; 0 for the first range.
 * @returns The CRC as an int32, which the runtime handles faster than an unsigned one.
 */
export function crc32(view: DataView, start: number, end: number, seed: number): number {
  if (end - start >= nativeBytesMin && nativeChecksums !== null) {
    const bytes = new Uint8Array(view.buffer, view.byteOffset + start, end - start);
    return nativeChecksums.crc32(bytes, seed >>> 0) | 0;
  }
  let crc = ~seed;
  let at = start;
  for (const last = end - 8; at <= last; at += 8) {
    const first = crc ^ view.getInt32(at, true);
    const second = view.getInt32(at + 4, true);
    crc = table3[second & 0xff] ^ table2[(second >> 8) & 0xff] ^
      table1[(second >> 16) & 0xff] ^ table0[(second >> 24) & 0xff] ^
      (table7[first & 0xff] ^ table6[(first >> 8) & 0xff]) ^
      (table5[(first >> 16) & 0xff] ^ table4[(first >> 24) & 0xff]);
  }
  if (at + 4 <= end) {
    const word = crc ^ view.getInt32(at, true);
    crc = table3[word & 0xff] ^ table2[(word >> 8) & 0xff] ^
      table1[(word >> 16) & 0xff] ^ table0[(word >> 24) & 0xff];
    at += 4;
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ table0[(crc ^ view.getUint8(at)) & 0xff];
  return ~crc;
}
