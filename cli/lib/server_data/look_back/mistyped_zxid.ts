import { epochOf, makeZxid, type Zxid, zxidToHex } from "../../../../src/protocol/zxid.ts";
import { readZxid, showTime } from "../../kit/text/times.ts";

/**
 * Guesses what somebody meant by a number that is the zxid of no txn.
 *
 * @param oldest With `newest`, the zxids that the files cover.
 * @returns A sentence to append to a message, or "" without a guess.
 */
export function guessMeaning(typed: string, oldest: Zxid, newest: Zxid): string {
  const number = readZxid(typed);
  if (number === null) return "";
  const digits = typed.trim().replace(/^0x/i, "");
  const hex = parseInt(digits, 16);
  // The same digits in hexadecimal; with too few or too many zeros; a counter without its epoch.
  const [, epoch, counter] = /^0*(.+?)0{3,}(.{1,8})$/.exec(digits) ?? [];
  const zxid = [hex, parseInt(`${epoch}${counter?.padStart(8, "0")}`, 16), makeZxid(epochOf(newest), 0) + hex]
    .find((guess) =>
      guess !== number && oldest <= guess && guess <= newest && (epochOf(guess) > 0 || epochOf(newest) === 0)
    );
  if (zxid !== undefined) return `. Did you mean 0x${zxidToHex(zxid)}?`;
  const timeMs = [number * 1000, number].find((ms) => ms > Date.UTC(2010, 0) && ms < Date.now() + 86_400_000);
  if (timeMs !== undefined && hex !== number) {
    return `. A number is a zxid: for that Unix time, write ${showTime(timeMs)}`;
  }
  const [, ...date] = /^(20\d\d)([01]\d)([0-3]\d)$/.exec(typed) ?? [];
  return date.length > 0 ? `. A number is a zxid: for that date, write ${date.join("-")}` : "";
}
