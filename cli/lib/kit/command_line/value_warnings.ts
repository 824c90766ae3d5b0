/**
 * Finds values that may not mean what the user intended, for the commands of `zoon` and of its shell. Such a
 * value keeps its meaning. No warning repeats free text, which may be secret.
 */
import { formatTimeout, isImplausibleTimeout } from "../text/timeouts.ts";

/** @param name A flag or an argument, as the message calls it. */
export function describeEmptyValue(name: string): string {
  return `${name} is empty; if it comes from a variable, check that the variable is set`;
}

/** Checks a value that is not data. */
export function findTextWarning(name: string, text: string): string | undefined {
  if (text.trim() === "") return describeEmptyValue(name);
  return text.endsWith("\r") ? describeCarriageReturn(name, text) : undefined;
}

export function describeCarriageReturn(name: string, text: string): string {
  const has = text.endsWith("\r") ? "ends with" : "contains";
  return `${name} ${has} a carriage return; if it comes from a file, save that with Unix line endings`;
}

/**
 * Finds a flag that took the next flag as its value, as in `--data-dir $UNSET --tls`.
 *
 * @param text The word after the flag.
 */
export function findSwallowedFlag(
  flag: string,
  text: string,
  isFlag: (word: string) => boolean,
): string | undefined {
  if (text !== "--" && !isFlag(text.split("=")[0])) return undefined;
  const shown = text.replace(/=.*/s, "=…");
  return `${shown} is read as the value of ${flag}. ` +
    `Put the missing value before it or, if this is intended, write ${flag}=${shown}`;
}

/** Finds a number such as 10.000, which is ten thousand in many countries. */
export function findThousandsDot(name: string, text: string): string | undefined {
  const [, whole, unit] = /^([1-9]\d{0,2})\.000((?: ?ms)?)$/.exec(text) ?? [];
  return whole && `${name} ${text} is read as ${whole}${unit}; write ${whole}${unit} or ${whole}000${unit}`;
}

/**
 * A number without a unit is seconds for some flags, and milliseconds for others. Finds one that is more
 * usual in the other unit.
 *
 * @param ms The time that the text was read as.
 */
export function findTimeWarning(name: string, text: string, ms: unknown): string | undefined {
  if (!/^[1-9]\d*$/.test(text) || typeof ms !== "number") return findThousandsDot(name, text);
  const count = Number(text);
  if (!(ms === count ? isImplausibleTimeout(ms) : looksLikeMilliseconds(count))) return undefined;
  return `${name} ${text} is read as ${formatTimeout(ms)}; write ${text}s or ${text}ms`;
}

/** True for 250, 5000 and 30000. Many seconds are usually whole minutes, such as 300 or 3600. */
function looksLikeMilliseconds(count: number): boolean {
  return count >= 200 && (count % 60 !== 0 || count % 500 === 0);
}
