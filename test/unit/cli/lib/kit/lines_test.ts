import { describe, expect, test } from "bun:test";
import { CliError } from "../../../../../cli/lib/kit/errors.ts";
import { decodeLines } from "../../../../../cli/lib/kit/text/lines.ts";

async function* inPieces(bytes: Uint8Array, size: number) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}
const read = (bytes: Uint8Array, size = 3) => Array.fromAsync(decodeLines(inPieces(bytes, size)));

describe("a script for the shell", () => {
  const text = "create /a zo\u00eb\r\n\r\nls /";
  const lines = ["create /a zo\u00eb", "", "ls /"];
  const utf16 = Uint8Array.from([0xff, 0xfe, ...[...text].flatMap((char) => [char.charCodeAt(0), 0])]);

  test("is read as Linux, Windows, Notepad and PowerShell write it", async () => {
    expect(await read(new TextEncoder().encode(text))).toEqual(lines);
    expect(await read(new TextEncoder().encode(`\ufeff${text}\n`))).toEqual(lines);
    expect(await read(utf16)).toEqual(lines);
    expect(await read(utf16, 1)).toEqual(lines);
    expect(await read(new TextEncoder().encode(text.replaceAll("\n", "")))).toEqual(lines);
    expect(await read(new TextEncoder().encode(text.replace("ls /", "\ufeffls /\r")))).toEqual(lines);
    expect(await read(new Uint8Array())).toEqual([]);
  });

  test("is refused in UTF-16 without a byte-order mark", async () => {
    expect((await read(utf16.subarray(2)).catch((thrown) => thrown)).message).toContain(
      "UTF-16 without a byte-order mark",
    );
  });

  test("is refused in a legacy code page: its data would be stored with other characters", async () => {
    const legacy = Uint8Array.from(text, (char) => char.charCodeAt(0));
    const error = await read(legacy).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(CliError);
    expect(error.message).toBe("the script is not UTF-8, at line 1 or later: save it as UTF-8");
  });
});

describe("decodeLines()", () => {
  async function split(...chunks: string[]): Promise<string[]> {
    async function* bytes() {
      for (const chunk of chunks) yield await Promise.resolve(new TextEncoder().encode(chunk));
    }
    return await Array.fromAsync(decodeLines(bytes()));
  }

  test("joins lines over chunks, drops CR, and takes a last line without an end", async () => {
    expect(await split("ls", " /\r\nget", " /a\n\nquit")).toEqual(["ls /", "get /a", "", "quit"]);
    expect(await split()).toEqual([]);
    expect(await split("a\n")).toEqual(["a"]);
  });

  test("joins a character cut in two", async () => {
    const euro = new TextEncoder().encode("€\n");
    async function* bytes() {
      yield await Promise.resolve(euro.subarray(0, 1));
      yield euro.subarray(1);
    }
    expect(await Array.fromAsync(decodeLines(bytes()))).toEqual(["€"]);
  });
});
