/**
 * The variables of Confluent's image `cp-zookeeper`: `ZOOKEEPER_SNAP_COUNT` is the key `snapCount`, and so
 * on.
 */
import { knownKeys } from "../../../src/config/keys.ts";
import type { Variables } from "./variable_reader.ts";

const prefix = "ZOOKEEPER_";
const lettersOf = (name: string) => name.replace(/[^a-z0-9]/gi, "").toLowerCase();

/**
 * The keys of zoo.cfg, indexed by their letters alone. The image takes no directories from variables, and
 * spells OCSP in its own way.
 */
const keys: ReadonlyMap<string, string> = new Map([
  ...[...Object.keys(knownKeys), "authProvider.x509", "authProvider.sasl"]
    .filter((key) => key !== "dataDir" && key !== "dataLogDir").map((key) => [lettersOf(key), key] as const),
  ["sslocps", "ssl.ocsp"],
  ["sslquorumocps", "ssl.quorum.ocsp"],
]);

/** @returns The zoo.cfg lines for Confluent's `ZOOKEEPER_*` variables, including groups and weights. */
export function buildConfluentConfigLines(variables: Variables): string[] {
  const lines = variables.names.filter((name) => name.startsWith(prefix)).flatMap((given) => {
    const keyOf = (name: string) => keys.get(lettersOf(name.slice(prefix.length)));
    const name = keyOf(given) === undefined ? given.replace(/_FILE$/, "") : given;
    const value = keyOf(name) && variables.get(name);
    return value === undefined ? [] : `${keyOf(name)}=${value}`;
  });
  const numbered = (kind: string, name: string) =>
    (variables.get(name) ?? "").split(";").filter((item) => item.trim() !== "")
      .map((item, index) => `${kind}.${index + 1}=${item.trim()}`);
  return [...lines, ...numbered("group", "ZOOKEEPER_GROUPS"), ...numbered("weight", "ZOOKEEPER_WEIGHTS")];
}
