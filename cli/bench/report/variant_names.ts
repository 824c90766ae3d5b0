/** Names the variants of a run by what differs between them. The words are in the rows of `options.ts`. */
import { type BenchFlagRows, benchFlagRows, type ListRow } from "../options.ts";
import { differInTls, type SavedRun } from "../saved_run.ts";
import { type Named, nameProduct } from "./names.ts";

type Parameters = SavedRun["parameters"];

export interface VariantNames extends Named {
  /** The name in JSON, such as `--fsync-delay 2ms`. */
  readonly jsonName: string;
}

/** @param flag A flag that takes a list, or the key of `--vary`. */
function findListRow(flag: string): ListRow {
  return (benchFlagRows as BenchFlagRows)[flag]?.list ?? {
    read: ({ ensemble }) => ensemble!.set.at(-1)!.slice(flag.length + 1),
    describe: (value) => `${flag}=${value}`,
  };
}

/** @returns The value that a load has for the flag of a list, or for the key of `--vary`. */
export function readListValue(flag: string, parameters: Parameters): string {
  return String(findListRow(flag).read(parameters));
}

/** @returns For example `3 servers`, `30 ms apart` or `forceSync=no`. */
export function describeListValue(flag: string, parameters: Parameters): string {
  return findListRow(flag).describe(readListValue(flag, parameters));
}

/** @param label The value as the user typed it. */
function nameForJson(flag: string, label: string): string {
  if (findListRow(flag).isCount) {
    return `${label} ${label === "1" ? flag.slice(0, -1) : flag}`;
  }
  return flag in benchFlagRows ? `--${flag} ${label}` : `${flag}=${label}`;
}

/**
 * Equal names are distinguished by their position in the list.
 *
 * @param flags The flags that have lists. Each variant has a label for each.
 */
export function nameListVariants(
  flags: readonly string[],
  variants: readonly { readonly parameters: Parameters; readonly labels: readonly string[] }[],
): VariantNames[] {
  const number = (names: readonly string[]) =>
    names.map((name, at) => names.indexOf(name) === names.lastIndexOf(name) ? name : `${name} (#${at + 1})`);
  const { noun, isCondition, isCount } = findListRow(flags[0]);
  const names = number(
    variants.map(({ parameters }) =>
      [noun?.(parameters) ?? [], flags.map((flag) => describeListValue(flag, parameters))].flat().join(" ")
    ),
  );
  const jsonNames = number(
    variants.map(({ labels }) => flags.map((flag, at) => nameForJson(flag, labels[at])).join(", ")),
  );
  return names.map((name, at) => ({
    name,
    ...isCondition && { subject: `servers with ${name}` },
    isPlural: isCondition || noun !== undefined ||
      (isCount && readListValue(flags[0], variants[at].parameters) !== "1"),
    jsonName: jsonNames[at],
  }));
}

/**
 * @returns `A (…)` and `B (…)`, naming what differs between the runs, or else their files or addresses.
 *   A label has only the words in the parentheses, if those differ.
 */
export function namePair(
  runs: readonly Omit<SavedRun, "results">[],
  sources: readonly string[],
): (VariantNames & { readonly label: string })[] {
  const nameTls = (tls?: boolean) => tls === undefined ? "TLS not recorded" : tls ? "TLS" : "no TLS";
  const nameBoth = (nameDelay: (flag: string, parameters: Parameters) => string) => {
    const traits = runs.map(({ parameters, parameters: { ensemble }, ensembles }) => {
      const servers = ensemble ? readListValue("servers", parameters) : String(ensembles[0].servers.length);
      return new Map<string, string>([
        ["product", nameProduct({ ensembles }) || "version unknown"],
        ["TLS", differInTls(runs) ? nameTls(ensembles[0].tls) : ""],
        ["servers", findListRow("servers").describe(servers)],
        ["observers", describeListValue("observers", parameters)],
        ...["fsync-delay", "network-delay"].map((flag) => [flag, nameDelay(flag, parameters)] as const),
        ...ensemble?.set.map((setting) => [setting.split("=")[0], setting] as const) ?? [],
      ]);
    });
    const [one, other] = traits;
    const differing = [...new Map([...one, ...other]).keys()].filter((key) =>
      one.get(key) !== other.get(key)
    );
    return traits.map((own, at) => {
      const text = differing.map((key) => own.get(key) ?? `default ${key}`).filter(Boolean).join(", ");
      return text || sources[at].replace(/,.*/, ",…");
    });
  };
  // Without an added delay, the bench does not know how far apart the servers are.
  const labels = nameBoth((flag, parameters) =>
    readListValue(flag, parameters) === "0" ? "" : describeListValue(flag, parameters)
  );
  const jsonNames = nameBoth((flag, parameters) =>
    nameForJson(flag, readListValue(flag, parameters).replace(/^[1-9]\d*$/, "$&ms"))
  );
  return labels.map((label, at) => {
    const [name, jsonName] = [label, jsonNames[at]].map((text) => `${"AB"[at]} (${text})`);
    return { name, jsonName, label: labels[0] === labels[1] ? name : label };
  });
}
