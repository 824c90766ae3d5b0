import { expect, test } from "bun:test";
import { decodeLatin1 } from "../../../src/base/bytes.ts";

test.each([0, 1, 8191, 8192, 8193, 1_000_000])("%d bytes are converted as Buffer converts them", (size) => {
  const bytes = Buffer.alloc(size, Uint8Array.from({ length: 257 }, (_, at) => at));
  expect(decodeLatin1(bytes)).toBe(bytes.toString("latin1"));
});
