import type { Option } from "@commander-js/extra-typings";
import { findClosestWord } from "../../src/base/nearest.ts";
import { parseProperties } from "../../src/base/properties_file.ts";

/** Apache's long flags with one dash, which commander would read as a cluster of single letters. */
const apacheFlags: Readonly<Record<string, string>> = {
  "-server": "--server",
  "-timeout": "--timeout",
  "-client-configuration": "--client-configuration",
  "-waitforconnection": "--wait-for-connection",
};

/** Flags that make `zkCli.sh` behave like `zoon shell`. */
const scriptFlags = /^(?:-f|--(?:file|var|check|strict|json|pipeline))(?:=|$)/;

/** Matches our short flags, combined (`-rk`) or with a value (`-szk1:2181`), but not a word like `-force`. */
const shortFlags = /^-(?:[rk]+|[sfh]|[sf].*[^A-Za-z].*)$/;

/**
 * Drops the unknown flags before the command, as Apache's shell does. Scripts rely on that for `-cmd`. Next
 * to one of our flags for scripts they stay, and are refused: a misspelt `--check` must not run the script.
 */
export function dropUnknownFlags(args: readonly string[], options: readonly Option[]): readonly string[] {
  const longFlags = ["--help", ...options.map(({ long }) => long)];
  const kept: string[] = [];
  let at = 0;
  for (; args[at]?.startsWith("-") && args[at] !== "--"; at++) {
    const arg = args[at];
    if (scriptFlags.test(arg)) return args;
    if (takesValue(arg, options)) kept.push(...args.slice(at++, at + 1));
    else if (arg in apacheFlags || shortFlags.test(arg) || longFlags.includes(arg.split("=")[0])) {
      kept.push(arg);
    }
  }
  return [...kept, ...args.slice(at)];
}

/**
 * Replaces zkCli's flags by ours, up to the first word of the command. The rest is left as it is, but
 * `--server` is moved to the front.
 *
 * @param onUnknown Called for a word that resembles one of zkCli's flags: commander would read `-serve x` as
 *   `-s erve`.
 * @see Apache's ZooKeeperMain.MyCommandOptions.parseOptions
 */
export function fromApacheFlags(
  args: readonly string[],
  options: readonly Option[],
  onUnknown: (flag: string, advice: string) => void = () => {},
): string[] {
  const out: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at];
    if (arg === "--") return [...out, ...args.slice(at)];
    if (!arg.startsWith("-")) return [...out, ...moveServerFlagToFront(args.slice(at))];
    const apache = apacheFlags[arg];
    if (apache === undefined && /^-[a-z]{3,}$/.test(arg)) {
      const near = findClosestWord(arg, Object.keys(apacheFlags));
      if (near !== null) onUnknown(arg, `Did you mean ${near}?`);
    }
    out.push(apache ?? arg);
    if (takesValue(arg, options) && at + 1 < args.length) out.push(args[++at]);
  }
  return out;
}

/** True if the word after this flag, ours or zkCli's, is its value. */
function takesValue(flag: string, options: readonly Option[]): boolean {
  const ours = apacheFlags[flag] ?? flag;
  return options.some(({ short, long, required }) => required && (ours === short || ours === long));
}

/** Moves a `--server` flag in front of the command, unless it comes after `--`. */
function moveServerFlagToFront(words: readonly string[]): readonly string[] {
  const at = words.findIndex((word) => word === "--" || word === "--server" || word.startsWith("--server="));
  if (at < 0 || words[at] === "--") return words;
  const length = words[at] === "--server" ? 2 : 1;
  return at + length > words.length
    ? words
    : [...words.slice(at, at + length), ...words.toSpliced(at, length)];
}

/**
 * Checks whether a properties file of Apache's client turns on TLS.
 *
 * @param text A properties file, as `-client-configuration` names it.
 * @returns What is wrong, in a sentence; null if nothing is.
 */
export function findClientConfigProblem(text: string): string | null {
  for (const [key, { value }] of parseProperties(text)) {
    const name = key.replace(/^zookeeper\./, "");
    // Apache's client treats any value but "true" as false, and would connect without TLS.
    if (name === "client.secure" && !/^(?:true|false)$/i.test(value)) {
      return `${key}=${value} must be true or false`;
    }
  }
  return null;
}
