import { describe, expect, test } from "bun:test";
import { decodeLatin1 } from "../../../src/base/bytes.ts";
import { splitCommaList } from "../../../src/base/text.ts";
import {
  decodeApacheText,
  decodePasswordFile,
  decodeText,
  normalizeText,
  normalizeToUtf8,
} from "../../../src/base/text_files.ts";

const utf8 = new TextEncoder();
const utf16 = (text: string, littleEndian: boolean) => {
  const view = new DataView(new ArrayBuffer(text.length * 2));
  for (let at = 0; at < text.length; at++) view.setUint16(at * 2, text.charCodeAt(at), littleEndian);
  return new Uint8Array(view.buffer);
};
const text = "dataDir=/zo\u00eb\r\nclientPort=1\r\n";

describe("a text file", () => {
  for (
    const [name, bytes] of [
      ["UTF-8", utf8.encode(text)],
      ["UTF-8 with a byte-order mark", utf8.encode(`\ufeff${text}`)],
      ["UTF-16 little-endian with a mark", utf16(`\ufeff${text}`, true)],
      ["UTF-16 big-endian with a mark", utf16(`\ufeff${text}`, false)],
    ] as const
  ) {
    test(`is read in ${name}`, () =>
      expect([decodeText(bytes), decodeApacheText(bytes)]).toEqual([text, text]));
  }

  test("is refused if it does not decode, with the name of the encoding", () => {
    expect(() => decodeText(Buffer.from(text, "latin1"))).toThrow("not valid UTF-8");
    for (const decode of [decodeText, decodeApacheText]) {
      expect(() => decode(utf16(`\ufeff${text}`, true).subarray(0, -1))).toThrow("not valid UTF-16LE");
    }
  });

  test("is refused in UTF-16 without a mark, also if it is valid UTF-8", () => {
    for (const isLittleEndian of [true, false]) {
      expect(() => decodeText(utf16("a=1", isLittleEndian))).toThrow("zero byte");
      for (const each of ["a=1", text]) {
        expect(() => decodeApacheText(utf16(each, isLittleEndian))).toThrow("zero byte");
      }
    }
  });

  test("may be in ISO 8859-1, or have a comment in GBK, if Apache reads it too", () => {
    expect(decodeApacheText(Buffer.from(text, "latin1"))).toBe(text);
    const mixed = Buffer.concat([Buffer.from("/* Jürgen */ ", "latin1"), Buffer.from('user_zoë="密码"')]);
    expect(decodeApacheText(mixed)).toBe('/* Jürgen */ user_zoë="密码"');
    expect(decodeApacheText(Buffer.from("#\xc5\xe4\xd6\xc3\na=1", "latin1"))).toEndWith("\na=1");
  });

  test("may be empty, or have one byte", () => {
    expect(decodeText(new Uint8Array())).toBe("");
    expect(decodeText(utf8.encode("7"))).toBe("7");
  });

  test("keeps its bytes, but for the mark and UTF-16", () => {
    const legacy = Uint8Array.of(0x61, 0xe9, 0x80, 0xff);
    expect(normalizeToUtf8(legacy)).toBe(legacy);
    expect(decodeLatin1(legacy)).toBe("a\u00e9\u0080\u00ff");
    expect(normalizeToUtf8(utf8.encode("\ufeffa"))).toEqual(utf8.encode("a"));
    expect(normalizeToUtf8(utf16("\ufeffzo\u00eb", true))).toEqual(utf8.encode("zo\u00eb"));
  });
});

test("text has the same lines, whichever system saved it", () => {
  for (const saved of ["a\nb\n", "\ufeffa\r\nb\r\n", "a\rb\r", "a\r\r\n\ufeffb\n"]) {
    expect(normalizeText(saved)).toBe("a\nb\n");
    expect(normalizeText(Buffer.from(`\ufeff${saved}`, "utf16le"))).toBe("a\nb\n");
  }
  expect(decodePasswordFile(Buffer.from("\ufeff open sesame \r\n\r\n", "utf16le"))).toBe(" open sesame ");
  expect(splitCommaList(" a, b ,,c,")).toEqual(["a", "b", "c"]);
});
