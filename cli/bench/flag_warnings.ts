/** Warns about flags that probably do not do what the user meant. */
import { hasValues, type MixPart, mustRunAlone, needsKeys } from "./load/operations.ts";
import { benchFlagRows, type BenchFlags } from "./options.ts";
import { joinWords } from "./report/names.ts";
import type { FlagRows } from "../lib/kit/command_line/flag_rows.ts";

export function warnAboutUnusedFlags(flags: BenchFlags, mix: readonly MixPart[]): string[] {
  const operations = mix.map(({ operation }) => operation);
  const { inFlight, valueSize, keys, distribution, depth } = flags;
  const hasCaches = flags.watches?.some(Boolean);
  const unused = {
    ...operations.some(mustRunAlone) && { "in-flight": inFlight?.some((count) => count > 1) },
    ...!hasCaches && !operations.some(hasValues) && { "value-size": valueSize },
    ...!operations.some(needsKeys) && { distribution, ...!hasCaches && { keys, depth } },
  };
  const remarks = Object.entries(unused).filter(([, value]) => value).map(([flag]) =>
    `--${flag} has no effect on --mix ${operations.join()}.` +
    (flag === "in-flight" ? " For more load, raise --connections." : "")
  );
  const isAlone = flags.servers?.every((count) => count === 1) && !flags.observers?.some(Boolean);
  if (isAlone && flags.networkDelay?.some(Boolean)) {
    remarks.push("--network-delay has no effect on one server: clients stay next to their server.");
  }
  return remarks;
}

/**
 * Warns if a list looks like one number that its flag accepts, such as 4,500. Round values before a comma, as
 * in 10,100, look like a list.
 *
 * @param key The key of `--vary`.
 */
export function warnIfThousandsSeparator(flag: string, labels: readonly string[], key?: string): string[] {
  const [list, number] = [labels.join(), labels.join("")];
  if (!/^\d{1,3}(,\d{3})+(ms)?$/.test(list) || list.includes("0,")) return [];
  if (key === undefined && !accepts(flag, number)) return [];
  const typed = key === undefined ? `--${flag} ${list}` : `${key}=${list}`;
  return [`${typed} is a list of ${joinWords(labels)}. For one value, write ${number}.`];
}

function accepts(flag: string, value: string): boolean {
  try {
    (benchFlagRows as FlagRows)[flag].value!.read!(value);
    return true;
  } catch {
    return false;
  }
}
