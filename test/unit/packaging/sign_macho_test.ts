import { expect, test } from "bun:test";
import { isSignatureValid, signMachO } from "../../../packaging/executable/sign_macho.ts";

/** A Mach-O file of three pages, with a segment for code and one for the signature. */
function machO(): Uint8Array {
  const file = new Uint8Array(10_000).fill(7);
  const view = new DataView(file.buffer);
  const codeBytes = 9_000;
  file.fill(0, 0, 32 + 72 + 72 + 16);
  [0xfeedfacf, 0x01000007, 3, 2, 3, 160, 0, 0].forEach((word, index) =>
    view.setUint32(4 * index, word, true)
  );
  for (
    const [at, name, offset, size] of [[32, "__TEXT", 0, 8192], [104, "__LINKEDIT", 8192, 1808]] as const
  ) {
    view.setUint32(at, 0x19, true);
    view.setUint32(at + 4, 72, true);
    file.set(new TextEncoder().encode(name), at + 8);
    view.setBigUint64(at + 40, BigInt(offset), true);
    view.setBigUint64(at + 48, BigInt(size), true);
  }
  [0x1d, 16, codeBytes, 1000].forEach((word, index) => view.setUint32(176 + 4 * index, word, true));
  return file;
}

test("an executable gets a signature of its bytes, and a changed byte breaks it", () => {
  const file = machO();
  const signed = signMachO(file, "zoon");
  expect(isSignatureValid(signed)).toBe(true);
  expect(signed.subarray(200, 9_000)).toEqual(file.subarray(200, 9_000));
  const view = new DataView(signed.buffer);
  // The segment and the load command end where the file does.
  expect(Number(view.getBigUint64(104 + 40, true) + view.getBigUint64(104 + 48, true))).toBe(signed.length);
  expect(view.getUint32(176 + 8, true) + view.getUint32(176 + 12, true)).toBe(signed.length);
  signed[8_999] ^= 1;
  expect(isSignatureValid(signed)).toBe(false);
  expect(isSignatureValid(signMachO(signed, "zoon"))).toBe(true);
});

test("other files are refused", () => {
  expect(() => signMachO(new Uint8Array(100), "zoon")).toThrow("no 64-bit Mach-O file");
});
