/** Decides what a zone's name, such as CST, means. Offsets are in hours east of UTC. */

/** Names that `date` or Java print, and for which chrono has no offset or an outdated one. */
// deno-fmt-ignore
const corrections = {
  ALMT: 5, CHST: 10, HDT: -9, HST: -10, IRKT: 8, KRAT: 7, MAGT: 11, MART: -9.5, MEST: 2, MET: 1, NDT: -2.5,
  NFT: 11, NOVT: 7, NST: -3.5, OMST: 6, PYT: -3, VET: -4, VLAT: 10, WGST: -1, WGT: -2, YAKT: 9, YEKT: 5,
};

/** For chrono's option `timezones`, in minutes. */
export const correctedZones: Record<string, number> = Object.fromEntries(
  Object.entries(corrections).map(([name, hours]) => [name, hours * 60]),
);

/**
 * The zones that share a name, by the start of their long English names. The offset alone does not identify
 * the local zone: in New York, CST does not mean Cuba's time.
 */
const sharedNames: Record<string, Record<string, number> | undefined> = {
  AMT: { Amazon: -4, Armenia: 4 },
  AST: { Atlantic: -4, Arabia: 3 },
  BST: { British: 1, Bangladesh: 6 },
  CDT: { Central: -5, Cuba: -4 },
  // chrono takes CET in summer for CEST, but Algeria has no summer time.
  CET: { Central: 1 },
  CST: { Central: -6, China: 8, Taipei: 8, Taiwan: 8, Cuba: -5 },
  GST: { Gulf: 4, "South Georgia": -2 },
  IST: { India: 5.5, Irish: 1, Israel: 2 },
  PST: { Pacific: -8, Philippine: 8 },
  SST: { Samoa: -11, "American Samoa": -11, Singapore: 8 },
};

/**
 * @param text The time as it was typed, in upper case.
 * @param usualOffset The offset that chrono gives the zone's name in it.
 * @returns The times that it can mean, in ms since 1970: the local zone's alone, or else the usual one first.
 */
export function listTimesInNamedZone(
  text: string,
  clock: Temporal.PlainDateTime,
  usualOffset: number,
): number[] {
  const name = text.match(/(?<![A-Z])(?!SAT|OCT|SEPT|LAST)[A-Z]{2,3}T\b/)?.[0] ?? "";
  const toTimeMs = (offset: number) => clock.toZonedDateTime("UTC").epochMilliseconds - offset * 3_600_000;
  const isLocal = (timeMs: number, longName: string, offset: number) =>
    -new Date(timeMs).getTimezoneOffset() === offset * 60 && nameLocalZone(timeMs).startsWith(longName);

  const zones = Object.entries(sharedNames[name] ?? {});
  const local = zones.find(([longName, offset]) => isLocal(toTimeMs(offset), longName, offset));
  if (local !== undefined) return [toTimeMs(local[1])];
  return [usualOffset, ...zones.map(([, offset]) => offset)].map(toTimeMs);
}

/** @returns A name such as "China Standard Time". */
function nameLocalZone(timeMs: number): string {
  return new Intl.DateTimeFormat("en-US", { timeZoneName: "long" }).formatToParts(timeMs).at(-1)!.value;
}
