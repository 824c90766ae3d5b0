/** The settings of resolv.conf(5). The runtimes apply them only to lookups of addresses. */
import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import process from "node:process";

export interface ResolverSettings {
  readonly searchDomains: readonly string[];
  /** A name with fewer dots is looked up in the search domains first. */
  readonly ndots: number;
  /** How long to wait for one name server. */
  readonly timeoutMs: number;
  /** How many times each name server is asked. */
  readonly attempts: number;
}

/** Where the settings come from. Each may be missing. */
export interface ResolverSources {
  readonly resolvConf?: string;
  /** `LOCALDOMAIN`, which replaces the search domains. */
  readonly localDomain?: string;
  /** `RES_OPTIONS`, which adds to the options. */
  readonly resOptions?: string;
  /** This machine's name. Its domain is the default search domain. */
  readonly hostName?: string;
}

export function readResolverSettings(): ResolverSettings {
  return parseResolverSettings({
    resolvConf: readIfPossible(() => readFileSync("/etc/resolv.conf", "utf8")),
    localDomain: readIfPossible(() => process.env.LOCALDOMAIN),
    resOptions: readIfPossible(() => process.env.RES_OPTIONS),
    hostName: readIfPossible(hostname),
  });
}

/** Windows has no resolv.conf, and Deno may lack a permission. */
function readIfPossible(read: () => string | undefined): string | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Of two values for a setting, the last one counts. Defaults and limits are those of glibc. */
export function parseResolverSettings(
  { resolvConf = "", localDomain, resOptions = "", hostName = "" }: ResolverSources,
): ResolverSettings {
  const findLines = (keyword: string) =>
    [...resolvConf.matchAll(new RegExp(`^(?:${keyword})[ \\t]+([^\\s#;][^\\n#;]*)`, "gm"))]
      .map(([, value]) => value);
  const options = [...findLines("options"), resOptions].join(" ").split(/\s+/);
  const readOption = (name: string, fallback: number, min: number, max: number) => {
    const option = options.findLast((each) => new RegExp(`^${name}:\\d+$`).test(each));
    return option === undefined ? fallback : Math.min(Math.max(Number(option.split(":")[1]), min), max);
  };
  const domains = localDomain ?? findLines("search|domain").at(-1) ?? hostName.replace(/^[^.]*/, "");
  return {
    searchDomains: domains.split(/\s+/).map((domain) => domain.replace(/^\.|\.$/g, "")).filter(Boolean),
    ndots: readOption("ndots", 1, 0, 15),
    timeoutMs: 1000 * readOption("timeout", 5, 1, 30),
    attempts: readOption("attempts", 2, 1, 5),
  };
}

/** @returns The names to look up for `name`, in order. Each ends with a dot. */
export function listFullNames(name: string, { searchDomains, ndots }: ResolverSettings): string[] {
  if (name.endsWith(".")) return [name];
  const searched = searchDomains.map((domain) => `${name}.${domain}.`);
  const dots = name.split(".").length - 1;
  return dots >= ndots ? [`${name}.`, ...searched] : [...searched, `${name}.`];
}
