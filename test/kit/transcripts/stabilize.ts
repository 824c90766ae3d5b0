/** Replaces what differs from run to run in an output. Zxids stay, since each case has a new server. */

const varying: readonly (readonly [RegExp, string])[] = [
  // The times that a case writes itself are before 2026, and stay.
  [/\b20(?:2[6-9]|[3-9]\d)-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)?/g, "TIME"],
  // The formats of Apache's shell, of its purge, and of its tool for txn logs.
  [/\b[A-Z][a-z]{2} [A-Z][a-z]{2} \d\d [\d:]{8} UTC \d{4}/g, "TIME"],
  [/\b(?:[A-Z][a-z]{2} \d+, \d{4}|\d+\/\d+\/\d\d), [\d:]+\s[AP]M(?: UTC)?/g, "TIME"],
  [/(?<="(?:[cm]time|timestamp)":)\d+|(?<=\.before-)\d{8}T\d{6}/g, "TIME"],
  [/(?<= in )\d+\.\d+(?= seconds)/g, "TIME"],
  [/(?<=^(?:persistent|ephemeral|container|ttl)(?: +\d+){3}) +\w+/gm, "  AGE"],
  [/(?<=session(?: |":")|Owner = | {2})0x[1-9a-f][0-9a-f]{12,}/g, "SESSION"],
  [/(?<=checksum is )0x\w+, not 0x\w+/g, "CHECKSUM, not CHECKSUM"],
];

/** @param variables Texts such as a temporary path. Each is replaced by `$` and its name. */
export function stabilize(output: string, variables: Readonly<Record<string, string>>): string {
  let text = output;
  for (const [name, value] of Object.entries(variables)) text = text.replaceAll(value, () => `$${name}`);
  for (const [pattern, name] of varying) text = text.replaceAll(pattern, name);
  return text;
}
