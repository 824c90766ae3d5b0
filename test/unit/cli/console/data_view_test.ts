import { describe, expect, test } from "bun:test";
import { buildDataViews, decodeBase64, encodeBase64 } from "../../../../cli/console/web/data_view.ts";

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

  test("JSON with numbers that a double cannot hold as it is", async () => {
    expect(await first('{"id":72057594037927937}')).toEqual({
      form: "text",
      text: '{"id":72057594037927937}',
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

test("text survives base64", () => {
  const text = "ünï\0 \u{1f600}";
  expect(new TextDecoder().decode(decodeBase64(encodeBase64(new TextEncoder().encode(text))))).toBe(text);
});
