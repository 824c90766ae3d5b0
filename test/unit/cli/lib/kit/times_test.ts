import { expect, test } from "bun:test";
import { isTimeOrZxid, readTime, readZxid, showTime } from "../../../../../cli/lib/kit/text/times.ts";
import { expectFailure } from "../../../../kit/failure.ts";

const now = new Date(2026, 11, 21, 10, 30, 15);
const read = async (text: string) => {
  const date = new Date(await readTime(text, now.getTime()));
  return `${date.getMonth() + 1}-${date.getDate()} ${date.toTimeString().slice(0, 8)}`;
};

test("times are read as people write them", async () => {
  const times = {
    "now": "12-21 10:30:15",
    "2h ago": "12-21 08:30:15",
    "30m": "12-21 10:00:15",
    "90 minutes ago": "12-21 09:00:15",
    "3 days ago": "12-18 10:30:15",
    "1w": "12-14 10:30:15",
    "today": "12-21 00:00:00",
    "yesterday": "12-20 00:00:00",
    "yesterday 14:00": "12-20 14:00:00",
    "last monday 9am": "12-14 09:00:00",
    "09:15": "12-21 09:15:00",
    "2026-12-01": "12-1 00:00:00",
    "2026-12-01 08:00": "12-1 08:00:00",
    "Dec 20 10:00": "12-20 10:00:00",
  };
  for (const [text, time] of Object.entries(times)) {
    expect(`${text}: ${await read(text)}`).toBe(`${text}: ${time}`);
  }
  expect(await readTime("2026-12-21T08:00:00Z")).toBe(Date.UTC(2026, 11, 21, 8));
});

test("other text and future times are refused", async () => {
  for (const text of ["", "soon", "2026-99-01", "2h ago at home", "0x15", "17"]) {
    await expectFailure(readTime(text, now.getTime()), "is not a time. Examples:");
  }
  await expectFailure(readTime("tomorrow", now.getTime()), "is in the future");
});

test("a moment is a time, a zxid or now", async () => {
  const texts = ["now", "2h ago", "0x1a3", "2026-12-21", "backup.gz", "a"];
  expect(await Promise.all(texts.map(isTimeOrZxid))).toEqual([true, true, true, true, false, false]);
});

test("zxids are hexadecimal with 0x, else decimal", () => {
  expect(["0x10", "16", "10a", "-1", "0x"].map(readZxid)).toEqual([16, 16, null, null, null]);
});

test("times are shown with the local zone, in a form that is read again", async () => {
  const timeMs = Date.UTC(2026, 6, 1, 20, 5, 6, 7);
  const shown = {
    "UTC": "2026-07-01T20:05:06.007Z",
    "Europe/Berlin": "2026-07-01T22:05:06.007+02:00",
    "Asia/Kolkata": "2026-07-02T01:35:06.007+05:30",
    "America/St_Johns": "2026-07-01T17:35:06.007-02:30",
  };
  for (const [zone, text] of Object.entries(shown)) {
    process.env.TZ = zone;
    expect(showTime(timeMs)).toBe(text);
    expect(await readTime(text, timeMs)).toBe(timeMs);
  }
});
