#!/usr/bin/env bun
/**
 * Writes docs/reference/keys.md from the table of keys. Run it after a change of a key: a test compares the
 * two.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { KeyRow } from "../src/config/key_row.ts";
import { keySections, knownKeys } from "../src/config/keys.ts";
import { root } from "../packaging/repository.ts";

export const keyPageFile: string = join(root, "docs", "reference", "keys.md");

const rows = knownKeys as Readonly<Record<string, KeyRow<unknown>>>;

const head = `<!-- deno-fmt-ignore-file -->
<!-- Made by scripts/key_page.ts -->
# All keys of zoo.cfg

Each key may also be given as \`--set KEY=VALUE\`, or as the [JVM flag](../guide/server.md#jvm-flags) \`-Dzookeeper.KEY=VALUE\`. For a key marked †, the flag is
\`-DKEY=VALUE\`, and Apache ignores the key in \`zoo.cfg\`.

These keys have a number in their name:

| key | value | meaning |
| --- | --- | --- |
| \`server.N\` | \`host:quorumPort:electionPort[:observer][;clientPort[;secureClientPort]]\` | a [member](../guide/members.md) of the ensemble |
| \`group.N\` | server ids, separated by colons | hierarchical quorum: a quorum needs a majority in more than half of the groups |
| \`weight.N\` | a whole number | the votes of server N in its group |
| \`superUser\`, \`superUser.N\` | a user of SASL | [the super user](../guide/security.md#the-super-user) |
| \`authProvider.N\` | a Java class | Apache's own classes are built in. With any other, the server does not start |
`;

export function keyPage(): string {
  const rest = Object.keys(rows).filter((key) => !hasEffect(rows[key]));
  const working = Object.entries(keySections).map(([title, keys]) => {
    const names = Object.keys(keys).filter((key) => hasEffect(rows[key]));
    const table = section(
      title,
      "",
      ["key", "value", "default", "meaning"],
      names.filter((key) => !repeatsClientKey(key)).map((key) => [nameOf(key), ...describeKey(key)]),
    );
    // Each is named in full, so that a search finds it.
    const repeated = names.filter(repeatsClientKey).map(nameOf).join(", ");
    if (repeated === "") return table;
    return `${table}\nThese work like [the keys for clients](#tls-for-clients) with the same ending: ${repeated}.\n`;
  });
  return [
    head,
    ...working,
    section(
      "Keys without effect",
      "Zoon accepts these keys. If a value asks for something that Zoon does not do, the server logs a warning at its start.",
      ["in Apache", "keys"],
      [...Map.groupBy(rest.filter((key) => rows[key].refusal === undefined), (key) => rows[key].about!)]
        .map(([meaning, keys]) => [meaning, keys.map(nameOf).join(", ")]),
    ),
    section(
      "Keys that prevent the start",
      "They ask for security features that Zoon does not have.",
      ["key", "asks for", "instead"],
      rest.flatMap((key) => {
        const { refusal } = rows[key];
        return refusal === undefined ? [] : [[nameOf(key), refusal.protection, refusal.instead]];
      }),
    ),
  ].join("\n");
}

/** @returns The cells for value, default and meaning. */
function describeKey(key: string): string[] {
  return [valueOf(key), defaultOf(rows[key]), rows[key].about!];
}

/** True for a TLS key of another port, if its row would be the same as that of the key for clients. */
function repeatsClientKey(key: string): boolean {
  const clientKey = key.replace(/^(?:ssl\.quorum|metricsProvider\.ssl)\./, "ssl.");
  return clientKey !== key && clientKey in rows && Bun.deepEquals(describeKey(key), describeKey(clientKey));
}

function nameOf(key: string): string {
  return `\`${key}\`${rows[key].isJavaOnly ? " †" : ""}`;
}

/** The first sentence of what a message demands. */
function valueOf(key: string): string {
  const { expected, isIgnored } = rows[key];
  if (isIgnored !== undefined) return "yes or no";
  return expected.split('. "')[0].replace("a whole number of ", "")
    .replace(/[<*[\]$]/g, "\\$&");
}

function hasEffect({ isOnlyInApache, refusal }: KeyRow<unknown>): boolean {
  return !isOnlyInApache && refusal === undefined;
}

function defaultOf({ default: value, defaultText = "", format = String }: KeyRow<unknown>): string {
  return value === undefined ? defaultText : `\`${format(value)}\``;
}

function section(
  title: string,
  text: string,
  columns: readonly string[],
  cells: readonly (readonly string[])[],
): string {
  const lines = [columns, columns.map(() => "---"), ...cells].map((row) => `| ${row.join(" | ")} |\n`);
  return `## ${title}\n\n${text === "" ? "" : `${text}\n\n`}${lines.join("")}`;
}

if (import.meta.main) writeFileSync(keyPageFile, keyPage());
