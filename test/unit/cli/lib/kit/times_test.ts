import { expect, test } from "bun:test";
import {
  isTimeOrZxid,
  readTime,
  readZxid,
  showTime,
  type TimeUse,
} from "../../../../../cli/lib/kit/text/times.ts";
import { Chance } from "../../../../kit/memory/chance.ts";
import { collectPrinted } from "../../../../kit/printed.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";
import { expectFailure } from "../../../../kit/failure.ts";

const now = new Date(2026, 11, 21, 10, 30, 15);
const read = async (text: string) => {
  using _ = collectPrinted();
  const date = new Date(await readTime(text, "show", now.getTime()));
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
  expect(await readTime("2026-12-21T08:00:00Z", "show")).toBe(Date.UTC(2026, 11, 21, 8));
});

test("other text and future times are refused", async () => {
  for (const text of ["", "soon", "2026-99-01", "2h ago at home", "0x15", "17"]) {
    await expectFailure(readTime(text, "show", now.getTime()), "is not a time. Examples:");
  }
  await expectFailure(readTime("tomorrow", "show", now.getTime()), "is in the future");
});

test("a moment is a time, a zxid or now", async () => {
  const texts = ["now", "2h ago", "0x1a3", "2026-12-21", "backup.gz", "a"];
  expect(await Promise.all(texts.map(isTimeOrZxid))).toEqual([true, true, true, true, false, false]);
});

test("zxids are hexadecimal with 0x, else decimal", () => {
  expect(["0x10", "16", "10a", "-1", "0x"].map(readZxid)).toEqual([16, 16, null, null, null]);
  expect(["10000000a", "0X000000010000000A", "0x10000000a\r"].map(readZxid)).toEqual(
    Array(3).fill(0x10000000a),
  );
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
    expect(await readTime(text, "show", timeMs)).toBe(timeMs);
  }
});

/** A Monday. */
const monday = "2026-12-21T12:00Z";

/** @returns The time that is taken, and the others that a warning names. */
async function listMeanings(text: string, nowMs: number): Promise<number[]> {
  using printed = collectPrinted();
  const timeMs = await readTime(text, "show", nowMs);
  const [, others] = /warning: .* also mean (.*): write/.exec(printed.err) ?? [];
  return [timeMs, ...others?.split(" or ").map(Date.parse) ?? []];
}

const rows: [zone: string, text: string, meaningsInUtc: string, now?: string][] = [
  ["UTC", "10.02.2026", "02-10T00:00"],
  ["UTC", "1. 2. 26 14:30", "02-01T14:30"],
  ["UTC", "13/02/2026", "02-13T00:00"],
  ["UTC", "02/02/2026", "02-02T00:00"],
  ["UTC", "2026/10/02", "10-02T00:00"],
  ["UTC", "10/02/2026", "10-02T00:00 02-10T00:00"],
  ["UTC", "10-02-2026 8:00", "10-02T08:00 02-10T08:00"],
  ["UTC", "10/02", "10-02T00:00 02-10T00:00"],
  ["UTC", "01/12/2026", "01-12T00:00", "2026-06-01"],
  ["UTC", "2 Days Ago", "12-19T12:00"],
  ["UTC", "-2d", "12-19T12:00"],
  ["UTC", "7 days", "12-14T12:00"],
  ["UTC", "1h30m", "12-21T10:30"],
  ["UTC", "1.5w", "12-11T00:00"],
  ["UTC", "-0.5 weeks", "12-18T00:00"],
  ["UTC", "half a week ago", "12-18T00:00"],
  ["UTC", "half an hour ago", "12-21T11:30"],
  ["UTC", "0.1d", "12-21T09:36"],
  ["UTC", "1.01h ago", "12-21T10:59:24"],
  ["UTC", "1.5w 2d", "12-09T00:00"],
  ["UTC", "2m30.5s", "12-21T11:57:29.500"],
  ["UTC", "1.5d 0.5h", "12-19T23:30"],
  ["UTC", "about 1.5 hours earlier", "12-21T10:30"],
  ["UTC", "0.5y", "06-21T12:00"],
  ["UTC", "1.0mo", "11-21T12:00"],
  ["UTC", "0.25s", "12-21T11:59:59.750"],
  ["UTC", "Now", "12-21T12:00"],
  ["UTC", "1 month ago", "02-28T12:00", "2026-03-31T12:00Z"],
  ["UTC", "2026-12-01 08:00:00,123", "12-01T08:00:00.123"],
  ["UTC", "2026-12-01T24:00", "12-02T00:00"],
  ["UTC", "2026-12-01 08:00:00 +0800 CST", "12-01T00:00"],
  ["UTC", "2026-12-01 08:00:00 +0800 +08", "12-01T00:00"],
  ["UTC", "2026-12-01 08:00:00 +0545 +0545", "12-01T02:15"],
  ["Europe/Berlin", "2026-12-01-08:00", "12-01T07:00"],
  ["Europe/Berlin", "2026-12-01:08:00:00", "12-01T07:00"],
  ["Europe/Berlin", "2026-12-01-08:00-03:00", "12-01T11:00"],
  ["UTC", "1mo15d", "11-06T12:00"],
  ["UTC", "1y6mo", "06-21T12:00", "2027-12-21T12:00Z"],
  ["UTC", "1d1m30s", "12-20T11:58:30"],
  ["UTC", "thursday 14:00", "12-17T14:00"],
  ["UTC", "monday 14:00", "12-14T14:00"],
  ["UTC", "monday 9am", "12-21T09:00"],
  ["UTC", "yesterday at noon", "12-20T12:00"],
  ["UTC", "2pm on Dec 1", "12-01T14:00"],
  ["UTC", "monday last week", "12-07T00:00", "2026-12-18"],
  ["Asia/Tokyo", "yesterday 18:00 UTC", "12-21T18:00", "2026-12-21T20:00Z"],
  ["UTC", "yesterday 3 in the afternoon", "12-20T15:00"],
  ["UTC", "yesterday at 11 at night", "12-20T23:00"],
  ["UTC", "Mar 3", "03-03T00:00"],
  ["UTC", "yesterday evening at 8", "12-20T20:00"],
  ["UTC", "yesterday at 8", "12-20T08:00"],
  ["UTC", "yesterday midnight", "12-20T00:00"],
  ["UTC", "this week", "12-20T00:00"],
  ["Asia/Shanghai", "Tue Dec  1 08:00:00 CST 2026", "12-01T00:00"],
  ["Asia/Shanghai", "2026-12-01 08:00 CST", "12-01T00:00"],
  ["Asia/Shanghai", "Dec 1 08:00 PST", "12-01T16:00 12-01T00:00"],
  ["America/New_York", "Dec 1 08:00 CST", "12-01T14:00 12-01T00:00 12-01T13:00"],
  ["America/New_York", "Jul 1 08:00 EST", "07-01T13:00"],
  ["Europe/London", "Jul 1 08:00 GMT 2026", "07-01T08:00"],
  ["Europe/Berlin", "1h", "03-29T00:05", "2026-03-29T01:05Z"],
  ["Europe/Berlin", "1h", "10-25T00:05", "2026-10-25T01:05Z"],
  ["Europe/Berlin", "2 days ago 14:00", "03-28T13:00", "2026-03-30T12:00Z"],
  ["Europe/Berlin", "2026-10-25 02:30", "10-25T00:30 10-25T01:30"],
  ["Europe/Berlin", "yesterday UTC", "12-20T00:00"],
  ["America/Santiago", "2026-09-06", "09-06T04:00"],
];
for (const [zone, text, meanings, now = monday] of rows) {
  test(`in ${zone}, "${text}" means ${meanings}, in any letter case`, async () => {
    process.env.TZ = zone;
    for (const typed of [text, text.toLowerCase(), text.toUpperCase()]) {
      expect(await listMeanings(typed, Date.parse(now))).toEqual(
        meanings.split(" ").map((time) => Date.parse(`2026-${time}Z`)),
      );
    }
  });
}

test.each([
  ["2026-11-31", "no such day"],
  ["2026-02-29T08:00:00Z", "no such day"],
  ["2026-11-31 8am", "is not a time"],
  ["31.11.2026", "is not a time"],
  ["2026-13-02 8am", "is not a time"],
  ["2026-12-01 08:00+01:75", "is not a time"],
  ["yesterday 14:00 -5 min", "is not a time"],
  ["2026-12-01 08:00 -1 day", "is not a time"],
  ["2026-12-01 08:00 +0100 foo", "is not a time"],
  ["2026-12-01-0800", "is not a time"],
  ["10000000d", "is not a time"],
  ["a few hours ago", "is not a time"],
  ["yesterday evening", "an hour"],
  ["this morning", "an hour"],
  ["last night", "an hour"],
  ["last night at 11", "an hour"],
  ["10:00-11:00", "is a period"],
  ["Mon Dec 1 2026", "2026-12-01 is a Tuesday"],
  ["2026-03-29 02:30", "clocks skipped it"],
  ["1.5mo", "use whole numbers"],
  ["0.1y", "use whole numbers"],
  ["half a month ago", "use whole numbers"],
  ["1.5mo 2d", "use whole numbers"],
  ["6M", "write 6min or 6mo"],
  ["1M15d", "write 1min15d or 1mo15d"],
  ["1y6m", "write 1y6min or 1y6mo"],
  ["1 year 6 m ago", "or 1 year 6 mo ago"],
  ["next thursday", "is in the future"],
  ["+0.5h", "is in the future"],
  ["in half an hour", "is in the future"],
  ["0.5 hours from now", "is in the future"],
])("%s is refused: %s", async (text, problem) => {
  process.env.TZ = "Europe/Berlin";
  await expectFailure(readTime(text, "show", Date.parse(monday)), problem);
});

/** @returns What a command prints on stderr as it reads a time. */
async function readNotice(text: string, use: TimeUse): Promise<string> {
  process.env.TZ = "Asia/Kolkata";
  using printed = collectPrinted();
  await readTime(text, use, Date.parse(monday));
  return printed.err;
}

test.each(["now", "7d", "2 Hours ago", "1.5h", "2026-12-01T08:00:00.123Z", "2026-12-01 08:00+01:00"])(
  "no command says how it read %s, which is exact in any zone",
  async (text) => {
    for (const use of ["show", "write", "delete"] as const) expect(await readNotice(text, use)).toBe("");
  },
);

test.each(["2026-12-20", "2026-12-20 00:00", "yesterday 00:00"])(
  "a command that writes or deletes says how it read the local time %s",
  async (text) => {
    for (const use of ["write", "delete"] as const) {
      expect(await readNotice(text, use)).toBe(`zoon: "${text}" is read as 2026-12-20T00:00:00.000+05:30\n`);
    }
  },
);

test.each(["yesterday", "yesterday at 5", "1h30m", "1 Dec", "2026-12-01-08:00", "Dec 1 08:00 UTC"])(
  "every command says how it read %s, which is a guess",
  async (text) => {
    for (const use of ["show", "write", "delete"] as const) {
      expect(await readNotice(text, use)).toStartWith(`zoon: "${text}" is read as 2026-12-`);
    }
  },
);

/** The names that `date` prints in January and in July. */
const zoneNames = Object.entries({
  "UTC": ["UTC"],
  "Africa/Algiers": ["CET"],
  "America/Chicago": ["CST", "CDT"],
  "America/Halifax": ["AST", "ADT"],
  "America/Havana": ["CST", "CDT"],
  "America/Los_Angeles": ["PST", "PDT"],
  "America/New_York": ["EST", "EDT"],
  "America/Santiago": ["-03", "-04"],
  "America/St_Johns": ["NST", "NDT"],
  "Asia/Jerusalem": ["IST", "IDT"],
  "Asia/Kathmandu": ["+0545"],
  "Asia/Kolkata": ["IST"],
  "Asia/Manila": ["PST"],
  "Asia/Shanghai": ["CST"],
  "Asia/Taipei": ["CST"],
  "Australia/Lord_Howe": ["+11", "+1030"],
  "Australia/Sydney": ["AEDT", "AEST"],
  "Europe/Berlin": ["CET", "CEST"],
  "Europe/Dublin": ["GMT", "IST"],
  "Europe/London": ["GMT", "BST"],
  "Europe/Moscow": ["MSK"],
  "Pacific/Guam": ["ChST"],
  "Pacific/Honolulu": ["HST"],
  "Pacific/Pago_Pago": ["SST"],
});

/** @returns A time as programs and people write it. */
function listSpellings(time: Temporal.ZonedDateTime, zoneName: string) {
  const [date, clock] = time.toPlainDateTime().toString().split("T");
  const [weekday, , month] = new Date(date).toUTCString().split(/,? /);
  const { year, day, hour } = time;
  const offset = time.offset.replace(":", "");
  const withHalfOfDay = `${hour % 12 || 12}${clock.slice(2)} ${hour < 12 ? "AM" : "PM"}`;
  return {
    // Our log and output, `stat`, `date -R` and git.
    withOffset: [
      new Date(time.epochMilliseconds).toISOString(),
      showTime(time.epochMilliseconds),
      `${date} ${clock}.000000000 ${offset}`,
      `${weekday}, ${day} ${month} ${year} ${clock} ${offset}`,
      `${weekday} ${month} ${day} ${clock} ${year} ${offset}`,
    ],
    // `date` in two locales, and systemd.
    withName: [
      `${weekday} ${month} ${String(day).padStart(2)} ${clock} ${zoneName} ${year}`,
      `${weekday} ${day} ${month} ${year} ${withHalfOfDay} ${zoneName}`,
      `${weekday} ${date} ${clock} ${zoneName}`,
    ],
    local: [
      `${date} ${clock},000`,
      `${day}.${time.month}.${year} ${clock}`,
      `${day}/${time.month}/${year} ${clock}`,
      `${time.month}/${day}/${year}, ${withHalfOfDay}`,
    ],
  };
}

test("a random moment in any zone and spelling is read back, or named in a warning", async () => {
  for (let seed = 1; seed <= countCases(400); seed++) {
    const chance = new Chance(seed);
    const [zone, names] = chance.pick(zoneNames);
    const january = Temporal.ZonedDateTime.from(`2025-01-01[${zone}]`);
    const day = january.add({ hours: chance.whole(0, 12_000) });
    const change = chance.happens(0.5) ? day.getTimeZoneTransition("next") : null;
    const time = (change ?? day).add({ seconds: chance.whole(-7200, 7200) });
    const timeMs = time.epochMilliseconds;
    const read = (text: string) => listMeanings(text, Date.UTC(2027, 0));

    process.env.TZ = zone;
    const { withOffset, withName, local } = listSpellings(
      time,
      names[time.offset === january.offset ? 0 : 1],
    );
    for (const text of [...withOffset, ...withName]) {
      expect(await read(text), `${zone}: ${text}`).toEqual([timeMs]);
    }
    for (const text of local) expect(await read(text), `${zone}: ${text}`).toContain(timeMs);
    const minutes = chance.whole(0, 200);
    expect(await listMeanings(`${minutes}m`, timeMs), `${time}`).toEqual([timeMs - minutes * 60_000]);

    process.env.TZ = "Asia/Tokyo";
    for (const text of [...withOffset, ...withName]) expect(await read(text), text).toContain(timeMs);
  }
});
