/** Names the variants of a run by what differs between them. */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { differInTls, type SavedRun } from "../saved_run.ts";

type Parameters = SavedRun["parameters"];

/** @returns The value that a load has for the flag of a list, or for the key of `--vary`. */
export function readListValue(flag: string, { ensemble, valueBytes, ...load }: Parameters): string {
  if (flag === "servers") return String(ensemble!.servers);
  if (flag === "observers") return String(ensemble!.observers);
  if (flag === "fsync-delay") return String(ensemble?.fsyncDelayMs ?? 0);
  if (flag === "network-delay") return String(ensemble?.networkDelayMs ?? 0);
  if (flag === "value-size") return [...new Set(valueBytes)].join("-");
  if (flag === "in-flight") return String(load.inFlight);
  if (flag === "connections" || flag === "keys" || flag === "rate") return String(load[flag]);
  return ensemble!.set.at(-1)!.slice(flag.length + 1);
}

/** @returns For example `3 servers`, `--fsync-delay 2ms` or `forceSync=no`. */
function nameListValue(flag: string, label: string): string {
  if (/^(servers|observers|connections|keys)$/.test(flag)) {
    return `${label} ${label === "1" ? flag.slice(0, -1) : flag}`;
  }
  return /^(fsync-delay|network-delay|in-flight|value-size|rate)$/.test(flag)
    ? `--${flag} ${label}`
    : `${flag}=${label}`;
}

/** Equal values are distinguished by their position in the list. */
export function nameListValues(flag: string, labels: readonly string[]): string[] {
  return labels.map((label) => nameListValue(flag, label)).map((name, at, all) =>
    all.indexOf(name) === all.lastIndexOf(name) ? name : `${name} (#${at + 1})`
  );
}

/** @returns `A (…)` and `B (…)`, naming what differs between the runs, or else their files or addresses. */
export function namePair(runs: readonly Omit<SavedRun, "results">[], sources: readonly string[]): string[] {
  const nameTls = (tls?: boolean) => tls === undefined ? "TLS not recorded" : tls ? "TLS" : "no TLS";
  const nameDelay = (flag: string, ms?: number) => [flag, nameListValue(flag, ms ? `${ms}ms` : "0")] as const;
  const traits = runs.map(({ parameters: { ensemble }, ensembles }) =>
    new Map<string, string>([
      ["product", nameProduct({ ensembles }) || "version unknown"],
      ["TLS", differInTls(runs) ? nameTls(ensembles[0].tls) : ""],
      ["servers", formatCount(ensemble?.servers ?? ensembles[0].servers.length, "server")],
      ["observers", formatCount(ensemble?.observers ?? 0, "observer")],
      nameDelay("fsync-delay", ensemble?.fsyncDelayMs),
      nameDelay("network-delay", ensemble?.networkDelayMs),
      ...ensemble?.set.map((setting) => [setting.split("=")[0], setting] as const) ?? [],
    ])
  );
  const [one, other] = traits;
  const differing = [...new Map([...one, ...other]).keys()].filter((key) => one.get(key) !== other.get(key));
  return traits.map((own, at) => {
    const text = differing.map((key) => own.get(key) ?? `default ${key}`).join(", ");
    return `${"AB"[at]} (${text || sources[at].replace(/,.*/, ",…")})`;
  });
}

/** @returns Product and version of the servers, such as `Zoon 0.2.0`; "" if no server reported them. */
export function nameProduct({ ensembles: [{ servers }] }: Pick<SavedRun, "ensembles">): string {
  const names = servers.flatMap(({ version = "" }) =>
    version.replace(/.*-zoon-/, "Zoon ").replace(/^\d/, "Apache ZooKeeper $&") || []
  );
  return [...new Set(names)].join(" and ");
}

/** @returns The name of a run's servers, followed by `over TLS` if the bench connected with TLS. */
export function appendTls(name: string, { ensembles: [{ tls }] }: Pick<SavedRun, "ensembles">): string {
  return tls === true ? `${name} over TLS` : name;
}

/** @returns The name as the subject of a verb: `3 servers do`, but `forceSync=no does`. */
export function appendVerb(name: string, plural: string, singular = `${plural}s`): string {
  return `${name} ${/^\d\S* \w+s\b/.test(name) ? plural : singular}`;
}

/** @returns For example `a, b and c`. */
export function joinWords(words: readonly string[]): string {
  return new Intl.ListFormat("en-GB").format(words);
}
