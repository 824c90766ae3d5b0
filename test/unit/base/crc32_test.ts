import { expect, test } from "bun:test";
import { useNativeChecksums } from "../../../src/base/native_checksums.ts";
import { crc32 } from "../../../src/base/crc32.ts";

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
const fox = new TextEncoder().encode("The quick brown fox jumps over the lazy dog");
const bytes = viewOf(fox);

test("crc32() gives the well-known values", () => {
  expect(crc32(bytes, 0, 0, 0)).toBe(0);
  expect(crc32(viewOf(new TextEncoder().encode("123456789")), 0, 9, 0)).toBe(0xcbf43926 | 0);
  expect(crc32(bytes, 0, fox.length, 0)).toBe(0x414fa339);
});

test("crc32() over pieces is crc32() over the whole, wherever it is cut", () => {
  for (let cut = 0; cut <= fox.length; cut++) {
    expect(crc32(bytes, cut, fox.length, crc32(bytes, 0, cut, 0))).toBe(0x414fa339);
  }
});

test("crc32() looks at its range only", () => {
  const surrounded = new Uint8Array(fox.length + 20).fill(0xaa);
  surrounded.set(fox, 9);
  expect(crc32(viewOf(surrounded), 9, 9 + fox.length, 0)).toBe(0x414fa339);
});

test.each([false, true])("crc32() of a long range equals that of its bytes (native: %p)", (isNative) => {
  useNativeChecksums(isNative ? Bun.hash : null);
  const long = viewOf(new Uint8Array(2000).map((_, at) => at * at >> 3).subarray(5));
  for (const seed of [0, 7, -7]) {
    for (let at = 3, crc = seed; at < long.byteLength; at++) {
      crc = crc32(long, at, at + 1, crc);
      expect(crc32(long, 3, at + 1, seed)).toBe(crc);
    }
  }
});
