/** Formats times like Java's Date.toString(), as zkCli does. */

/** Locales to search for a time zone's abbreviation. Each locale knows only the zones of its own region. */
const zoneLocales = ["en-US", "en-GB", "en-AU", "en-NZ", "en-IN", "en-ZA", "ja-JP", "ko-KR"];

/**
 * `Fri Nov 20 23:41:35 UTC 2026`, in the local time zone.
 *
 * @param ms Milliseconds since 1970.
 * @see Apache's StatPrinter
 */
export function formatLikeJavaDate(ms: number): string {
  const date = new Date(ms);
  const two = (value: number) => String(value).padStart(2, "0");
  const time = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  const minutes = -date.getTimezoneOffset();
  const zone = zoneNames.getOrInsertComputed(minutes, () => findZoneName(date, minutes));
  return `${date.toDateString().slice(0, "Fri Nov 20".length)} ${time} ${zone} ${date.getFullYear()}`;
}

/**
 * Names of this process's time zone by its distance from UTC in minutes: in most zones summer time has
 * another one.
 */
const zoneNames = new Map<number, string>();

/** Intl is slow to load, so UTC, the usual time zone of servers, is recognised without its locales. */
function findZoneName(date: Date, minutes: number): string {
  const zone = process.env.TZ;
  if (minutes === 0 && (zone === undefined || zone === "UTC" || zone === "Etc/UTC")) {
    if (Intl.DateTimeFormat().resolvedOptions().timeZone.endsWith("UTC")) return "UTC";
  }
  for (const locale of zoneLocales) {
    const name = formatZoneInLocale(date, locale);
    if (/^[A-Z]{2,5}$/.test(name)) return name;
  }
  const hours = String(Math.floor(Math.abs(minutes) / 60)).padStart(2, "0");
  return `GMT${minutes < 0 ? "-" : "+"}${hours}:${String(Math.abs(minutes) % 60).padStart(2, "0")}`;
}

function formatZoneInLocale(date: Date, locale: string): string {
  const parts = new Intl.DateTimeFormat(locale, { timeZoneName: "short" }).formatToParts(date);
  return parts.find((part) => part.type === "timeZoneName")?.value ?? "";
}
