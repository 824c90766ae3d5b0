import { expect, test } from "bun:test";
import { decodeBase64, decodeLatin1, encodeBase64 } from "../../../src/base/bytes.ts";

test.each([0, 1, 8191, 8192, 8193, 1_000_000])("%d bytes are converted as Buffer converts them", (size) => {
  const bytes = Buffer.alloc(size, Uint8Array.from({ length: 257 }, (_, at) => at));
  expect(decodeLatin1(bytes)).toBe(bytes.toString("latin1"));
  expect(encodeBase64(bytes)).toBe(bytes.toString("base64"));
  expect(bytes.equals(decodeBase64(bytes.toString("base64")))).toBe(true);
});
