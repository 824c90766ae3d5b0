import { expect, test } from "bun:test";
import { JuteError, JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import {
  ChildKind,
  decodeChildKind,
  decodeLimit,
  encodeFilteredList,
  encodeListWithStatAndData,
  encodePathAndLimit,
} from "../../../src/protocol/keeper_requests.ts";
import { anyStat, encodeCheckStat } from "../../kit/serving/request_bodies.ts";

function hexOf(write: (writer: JuteWriter) => void): string {
  const writer = new JuteWriter();
  write(writer);
  return writer.view().toHex();
}

test("list requests end with a byte for the kind, and two more for stats and data", () => {
  expect(hexOf((writer) => encodeFilteredList(writer, "/a", true, ChildKind.ephemeral))).toBe(
    "00000002" + "2f61" + "01" + "02",
  );
  const fields = { stats: false, data: true };
  expect(hexOf((writer) => encodeListWithStatAndData(writer, "/a", false, ChildKind.persistent, fields)))
    .toBe(
      "00000002" + "2f61" + "00" + "01" + "00" + "01",
    );
});

test("an unknown child filter is refused", () => {
  expect(decodeChildKind(new JuteReader(Uint8Array.of(2)))).toBe(ChildKind.ephemeral);
  expect(() => decodeChildKind(new JuteReader(Uint8Array.of(3)))).toThrow(JuteError);
  expect(() => decodeChildKind(new JuteReader(new Uint8Array(0)))).toThrow(JuteError);
});

test("limits are unsigned", () => {
  for (const limit of [0, 1, 0x7fffffff, 0x80000000, 0xffffffff]) {
    const writer = new JuteWriter();
    encodePathAndLimit(writer, "/a", limit);
    expect(writer.view().toHex()).toBe("00000002" + "2f61" + limit.toString(16).padStart(8, "0"));
    expect(decodeLimit(new JuteReader(writer.copy(), 6))).toBe(limit);
  }
});

test("a checkStat ends with a Stat, in which -1 stands for any value", () => {
  expect(hexOf((writer) => encodeCheckStat(writer, "/a", 3, { ...anyStat, czxid: 0x500000002 }))).toBe(
    "00000002" + "2f61" + "00000003" + "0000000500000002" + "ff".repeat(60),
  );
});
