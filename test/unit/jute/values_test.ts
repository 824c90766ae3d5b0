import { describe, expect, test } from "bun:test";
import { AssertionError } from "../../../src/base/assert.ts";
import { limits } from "../../../src/base/limits.ts";
import { decodeText, JuteError, JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";

const text = (reader: JuteReader) => reader.string();
const bytes = (...values: number[]) => Uint8Array.from(values);

/** How values of each kind are written and read. */
const kinds = {
  bool: [(w: JuteWriter, value: boolean) => w.bool(value), (r: JuteReader) => r.bool()],
  int: [(w: JuteWriter, value: number) => w.int(value), (r: JuteReader) => r.int()],
  long: [(w: JuteWriter, value: bigint) => w.long(value), (r: JuteReader) => r.long()],
  number: [(w: JuteWriter, value: number) => w.longNumber(value), (r: JuteReader) => r.longNumber()],
  buffer: [(w: JuteWriter, value: Uint8Array | null) => w.buffer(value), (r: JuteReader) => r.buffer()],
  string: [(w: JuteWriter, value: string | null) => w.string(value), text],
  vector: [
    (w: JuteWriter, value: readonly (string | null)[] | null) =>
      w.vector(value, (to, item) => to.string(item)),
    (r: JuteReader) => r.vector(text),
  ],
} as const;

/** Values of each kind, and their bytes. */
const values: readonly (readonly [kind: keyof typeof kinds, value: unknown, hex: string, name?: string])[] = [
  ["bool", false, "00"],
  ["bool", true, "01"],
  ["int", 0, "00000000"],
  ["int", -1, "ffffffff"],
  ["int", -0x80000000, "80000000"],
  ["int", 0x7fffffff, "7fffffff"],
  ["long", 0x0100001335490000n, "0100001335490000"],
  ["long", -2n, "fffffffffffffffe"],
  ["number", 0x500000001, "0000000500000001"],
  ["number", 0x5ffffffff, "00000005ffffffff"],
  ["number", -1, "ffffffffffffffff"],
  ["number", -0x100000001, "fffffffeffffffff"],
  ["number", Number.MAX_SAFE_INTEGER, "001fffffffffffff"],
  ["buffer", null, "ffffffff"],
  ["buffer", bytes(), "00000000"],
  ["buffer", bytes(0, 255, 7), "0000000300ff07"],
  ["string", null, "ffffffff"],
  ["string", "", "00000000"],
  ["string", "/a/b", "000000042f612f62"],
  ["string", "/é", "000000032fc3a9"],
  ["string", "a😀", "0000000561f09f9880"],
  ["string", "\ufeffa", "00000004efbbbf61", "with a BOM"],
  ["string", "x".repeat(300), "0000012c" + "78".repeat(300), "long ASCII"],
  ["string", "€".repeat(50), "00000096" + "e282ac".repeat(50), "long other text"],
  ["vector", null, "ffffffff"],
  ["vector", [], "00000000"],
  ["vector", ["a", null], "000000020000000161ffffffff"],
];
const samples = [
  ...values.map(([kind, value, hex, name = String(value)]) => {
    const [write, read] = kinds[kind] as unknown as [
      (w: JuteWriter, value: unknown) => void,
      (r: JuteReader) => unknown,
    ];
    return { name: `${kind} ${name}`, write: (w: JuteWriter) => write(w, value), read, value, hex };
  }),
  {
    name: "long given unsigned",
    write: (w: JuteWriter) => w.long(0xff00000000000001n),
    read: kinds.long[1],
    value: -0xffffffffffffffn,
    hex: "ff00000000000001",
  },
  {
    name: "long in halves",
    write: (w: JuteWriter) => w.longHalves(-1, 0xfffffffe),
    read: kinds.long[1],
    value: -2n,
    hex: "fffffffffffffffe",
  },
];

describe("every kind of value", () => {
  for (const { name, write, read, value, hex } of samples) {
    test(`${name}: written, read back, at any place, and cut short at each byte`, () => {
      const writer = new JuteWriter(1);
      write(writer);
      expect(writer.view().toHex()).toBe(hex);
      const encoded = writer.copy();

      const whole = new JuteReader(encoded);
      expect(read(whole)).toEqual(value);
      expect(whole.remaining).toBe(0);

      const padded = new Uint8Array(encoded.length + 20).fill(0xee);
      padded.set(encoded, 7);
      const inside = new JuteReader(padded, 7, 7 + encoded.length);
      expect(read(inside)).toEqual(value);
      expect(inside.remaining).toBe(0);

      for (let length = 0; length < encoded.length; length++) {
        // The bytes beyond the range are there, and must not be seen.
        expect(() => read(new JuteReader(encoded, 0, length))).toThrow(JuteError);
      }
    });
  }

  test("all of them one after the other, through one reader and one writer used again", () => {
    const writer = new JuteWriter(4);
    const reader = new JuteReader();
    for (let round = 0; round < 3; round++) {
      writer.reset();
      for (const sample of samples) sample.write(writer);
      expect(writer.view().toHex()).toBe(samples.map((sample) => sample.hex).join(""));
      reader.reset(writer.copy());
      for (const sample of samples) expect(sample.read(reader)).toEqual(sample.value);
      expect(reader.remaining).toBe(0);
    }
  });
});

describe("JuteReader", () => {
  const reading = (hex: string) => new JuteReader(Uint8Array.fromHex(hex));

  test("any non-zero byte is true", () => {
    for (const byte of [1, 2, 0x80, 0xff]) expect(new JuteReader(bytes(byte)).bool()).toBe(true);
  });

  test("lengths other than -1 below zero are refused", () => {
    for (const hex of ["fffffffe", "80000000"]) {
      expect(() => reading(hex).buffer()).toThrow(JuteError);
      expect(() => reading(hex).string()).toThrow(JuteError);
    }
  });

  test("a field may take the whole range, however large, and no more", () => {
    const field = new Uint8Array(4 + 3_000_000);
    new DataView(field.buffer).setInt32(0, 3_000_000);
    expect(new JuteReader(field).buffer()!.length).toBe(3_000_000);
    expect(() => new JuteReader(field, 0, field.length - 1).buffer()).toThrow(JuteError);
  });

  test("an impossible length is refused before memory is allocated", () => {
    expect(() => reading("7fffffff00").string()).toThrow(JuteError);
    expect(() => reading("7fffffff00").vector((r) => r.bool())).toThrow(JuteError);
    const many = new JuteReader(new Uint8Array(limits.vectorCountMax + 10).fill(0));
    new DataView(many.bytes.buffer).setInt32(0, limits.vectorCountMax + 1);
    expect(() => many.vector((r) => r.bool())).toThrow(JuteError);
  });

  test("negative counts of a vector other than -1 read as empty", () => {
    expect(reading("fffffffe").vector((r) => r.int())).toEqual([]);
    expect(reading("80000000").vectorCount()).toBe(0);
    expect(reading("ffffffff").vectorCount()).toBe(-1);
  });

  test("64-bit numbers too large to be exact keep their order against exact ones", () => {
    const ordered = [
      "8000000000000000",
      "ffdfffffffffffff",
      "ffffffffffffffff",
      "0000000000000000",
      "001fffffffffffff",
      "0020000000000000",
      "7fffffffffffffff",
    ].map((hex) => reading(hex).longNumber());
    expect(ordered).toEqual([...ordered].sort((a, b) => a - b));
    expect(ordered[5]).toBeGreaterThan(ordered[4]);
    expect(ordered[6]).toBe(2 ** 63);
    expect(ordered[0]).toBe(-(2 ** 63));
  });

  test("malformed UTF-8 becomes U+FFFD, short or long", () => {
    expect(reading("00000003" + "61ff62").string()).toBe("a\ufffdb");
    expect(reading("00000064" + "61".repeat(99) + "c3").string()).toBe("a".repeat(99) + "\ufffd");
  });

  test("decodeText() agrees with the platform's decoder at every length around its shortcut", () => {
    for (let length = 0; length <= 70; length++) {
      for (const at of [-1, 0, length >> 1, length - 2]) {
        const encoded = new Uint8Array(length + 4).fill(0x61);
        if (at >= 0 && at + 1 < length) encoded.set([0xc3, 0xa9], at + 2);
        expect(decodeText(encoded, 2, length)).toBe(
          new TextDecoder().decode(encoded.subarray(2, 2 + length)),
        );
      }
    }
  });

  test("skip() stays in the range", () => {
    const reader = new JuteReader(bytes(1, 2, 3), 0, 2);
    reader.skip(2);
    expect(() => reader.skip(1)).toThrow(JuteError);
    expect(reader.remaining).toBe(0);
  });

  test("fieldLength() leaves the bytes unread", () => {
    const reader = reading("0000000201020304");
    expect(reader.fieldLength()).toBe(2);
    expect(reader.position).toBe(4);
    expect(reading("ffffffff").fieldLength()).toBe(-1);
  });

  test("reset() switches to other bytes", () => {
    const memory = bytes(9, 9, 9, 9, 0, 0, 0, 5, 0, 0, 0, 6);
    const reader = new JuteReader(memory.subarray(4));
    expect(reader.int()).toBe(5);
    reader.reset(memory.subarray(8));
    expect(reader.int()).toBe(6);
    reader.reset(memory, 4, 8);
    expect([reader.int(), reader.remaining]).toEqual([5, 0]);
  });
});

describe("JuteWriter", () => {
  test("what is written stays through every growth", () => {
    const writer = new JuteWriter(1);
    let expected = "";
    for (let count = 0; count < 300; count++) {
      writer.byte(count & 0xff);
      writer.int(count);
      expected += (count & 0xff).toString(16).padStart(2, "0") + count.toString(16).padStart(8, "0");
    }
    expect(writer.view().toHex()).toBe(expected);
  });

  test("intAt() writes over a length known only later", () => {
    const writer = new JuteWriter();
    writer.int(0);
    writer.string("abc");
    writer.intAt(0, writer.length - 4);
    expect(writer.view().toHex()).toBe("0000000700000003616263");
  });

  test("rewind() drops the end, and only backwards", () => {
    const writer = new JuteWriter();
    writer.int(1);
    writer.int(2);
    writer.rewind(4);
    expect(writer.view().toHex()).toBe("00000001");
    expect(() => writer.rewind(5)).toThrow(AssertionError);
  });

  test("reset() releases only a buffer beyond the given size", () => {
    const writer = new JuteWriter(16);
    writer.raw(new Uint8Array(1000));
    const grown = writer.bytes;
    writer.reset(grown.length);
    expect(writer.bytes).toBe(grown);
    writer.reset(100);
    expect([writer.bytes.length, writer.length]).toEqual([100, 0]);
    writer.raw(new Uint8Array(200).fill(3));
    expect(writer.view()).toEqual(new Uint8Array(200).fill(3));
  });

  test("copy() stays valid, view() does not", () => {
    const writer = new JuteWriter();
    writer.int(1);
    const [copy, view] = [writer.copy(), writer.view()];
    writer.intAt(0, 2);
    expect([copy.toHex(), view.toHex()]).toEqual(["00000001", "00000002"]);
  });

  test("byte runs of every length are copied correctly", () => {
    const source = Uint8Array.from({ length: 300 }, (_, index) => (index * 7) & 0xff);
    const inner = source.subarray(20);
    const view = new DataView(inner.buffer, inner.byteOffset, inner.byteLength);
    for (let count = 0; count < 270; count++) {
      const writer = new JuteWriter(8);
      writer.byte(1);
      writer.rawRange(inner, 3, count);
      writer.rawRangeWithView(inner, view, 3, count);
      writer.raw(inner.subarray(3, 3 + count));
      const expected = inner.subarray(3, 3 + count).toHex();
      expect(writer.view().toHex()).toBe("01" + expected + expected + expected);
    }
  });
});
