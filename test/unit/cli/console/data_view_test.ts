import { describe, expect, test } from "bun:test";
import { buildDataViews, formatForDiff } from "../../../../cli/console/web/data_view.ts";
import { indentJson } from "../../../../cli/console/web/indent_json.ts";

const read = (data: string | number[]) =>
  buildDataViews(typeof data === "string" ? new TextEncoder().encode(data) : Uint8Array.from(data));
const first = async (data: string | number[]) => (await read(data)).views[0];

describe("data is shown in its most readable form", () => {
  test("JSON with indents, and dates beside times in ms", async () => {
    const { form, text } = await first('{"at":1797841035672,"n":5}');
    expect(form).toBe("json");
    expect(text).toMatch(/^\{\n {2}"at": 1797841035672, {2}← 2026-12-2\d \d\d:\d\d:\d\d\n {2}"n": 5\n\}$/);
  });

  test("also where times are text, as Kafka's brokers write them", async () => {
    expect((await first('{"timestamp":"1797841035672"}')).text).toContain('"1797841035672"  ← 2026-12-2');
  });

  test("JSON with the stored digits", async () => {
    expect(await first('{"id":72057594037927937,"far":1e400,"price":19.90}')).toEqual({
      form: "json",
      text: '{\n  "id": 72057594037927937,\n  "far": 1e400,\n  "price": 19.90\n}',
    });
  });

  test("text, with escapes for what could not be seen", async () => {
    expect(await first("a\tb\r\nc\u202ed")).toEqual({ form: "text", text: "a\tb\nc\\u202ed" });
    expect((await first("1797841035672")).text).toContain("← 2026-12-2");
  });

  test("counters of 4 and 8 bytes", async () => {
    expect(await first([0, 0, 1, 2])).toEqual({ form: "number", text: "258" });
    expect(await first([0, 0, 0, 0, 0, 0, 1, 2])).toEqual({ form: "number", text: "258" });
  });

  test("anything else as hex", async () => {
    expect(await first([0xff, 0x41])).toEqual({ form: "hex", text: `000000  ${"ff 41".padEnd(47)}  ·A` });
  });

  test("gzip unpacked, but not without end", async () => {
    const packed = await buildDataViews(Bun.gzipSync("hello"));
    expect(packed).toMatchObject({ packing: "gzip", bytes: 5, isCut: false });
    expect(packed.views[0]).toEqual({ form: "text", text: "hello" });
    const bomb = await buildDataViews(Bun.gzipSync(new Uint8Array(50_000_000).fill(0x61)));
    expect(bomb).toMatchObject({ packing: "gzip", bytes: 1024 * 1024, isCut: true });
    expect((await read([0x1f, 0x8b, 1, 2])).packing).toBe(null);
  });
});

describe("indenting JSON", () => {
  test("changes only blanks", () => {
    const text = String
      .raw`{"t":30.0,"s":{"10":"a","2":"\u00e9\/"},"r":0.12345678901234567890,"t":-0,"e":1E+2}`;
    expect(indentJson(text)!.replace(/\s/g, "")).toBe(text);
  });

  test("lays out as JSON.stringify does, also a megabyte", () => {
    const item = { a: [], b: {}, c: [[1], { d: null }], "e,:": ' {"[\\ ', f: true };
    const value = Array.from({ length: 15_000 }, () => item);
    for (const blank of [0, "\t"]) {
      expect(indentJson(JSON.stringify(value, null, blank)) === JSON.stringify(value, null, 2)).toBe(true);
    }
  });

  test.each(["1", "{a:1}", "[1,]", "[1] // c", `${"[".repeat(5000)}${"]".repeat(5000)}`])(
    "leaves alone text %#",
    (text) => {
      expect(indentJson(text)).toBe(null);
    },
  );
});

describe("a diff", () => {
  const bytes = (text: string) => new TextEncoder().encode(text);

  test.each([
    [bytes("[1.10]"), bytes("[1.1]")],
    [bytes("[1]"), bytes("[ 1 ]")],
    [bytes("a\r\nb"), bytes("a\nb")],
    [bytes("\u200b"), bytes("\\u200b")],
    [Uint8Array.of(0, 0, 0, 1), Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 1)],
    [bytes("a"), Bun.gzipSync("a")],
    [bytes(""), Bun.gzipSync("")],
    [Bun.gzipSync("a".repeat(2_000_000)), Bun.gzipSync(`${"a".repeat(2_000_000)}b`)],
  ])("shows a difference whenever the bytes differ (%#)", async (before, after) => {
    const [old, now] = await formatForDiff(before, after);
    expect(old).not.toBe(now);
  });

  test.each([
    ["a\r\nb\nc", "a\r\nb\r\nC", ["a\\x0d\nb\nc", "a\\x0d\nb\\x0d\nC"]],
    ["a", "A\r", ["a", "A\\x0d"]],
    ["a\r\nb", "a\r\nB", ["a\nb", "a\nB"]],
    ["[1,\n2]", "[1,\r\n3]", ["[1,\n2]", "[1,\\x0d\n3]"]],
    ["[1,2]", "[1, 3]", ["[1,2]", "[1, 3]"]],
    ["[1]", "[2,3]", ["[\n  1\n]", "[\n  2,\n  3\n]"]],
  ])("of %j and %j hides no change behind another", async (before, after, shown) => {
    expect<readonly string[]>(await formatForDiff(bytes(before), bytes(after))).toEqual(shown);
  });

  test("of four bytes shows them beside the number", async () => {
    const [, now] = await formatForDiff(new Uint8Array(), Uint8Array.of(0, 0xff, 0x10, 0x80));
    expect(now).toStartWith("16715904\n000000  00 ff 10 80 ");
  });

  test("of binary data counts the bytes that it does not show", async () => {
    const [, now] = await formatForDiff(new Uint8Array(20_000), new Uint8Array(20_000).fill(1));
    expect(now).toEndWith(`\n… ${20_000 - 16 * 1024} more bytes differ`);
  });
});
