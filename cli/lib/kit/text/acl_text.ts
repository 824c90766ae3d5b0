import { type Acl, Perms } from "../../../../mod.ts";
import type { Json } from "./json.ts";
import { showText } from "./show.ts";

/** Letters of the permissions in the order in which they are shown (ZKUtil.getPermString). */
const letters: readonly (readonly [string, number])[] = [
  ["c", Perms.create],
  ["d", Perms.delete],
  ["r", Perms.read],
  ["w", Perms.write],
  ["a", Perms.admin],
];

/** An ACL that was read from text, with the faults found in it. */
export interface ParsedAcl {
  readonly acl: Acl[];
  /** One line for each entry or letter that was ignored. */
  readonly complaints: string[];
}

/** Matches a comma between two entries, but not one in a subject such as `x509:CN=ann,O=Example:r`. */
const entryEnd = /(?<!\\),(?!\s*[A-Za-z][\w.]*=)/;

/**
 * Reads `scheme:id:perms,scheme:id:perms`. An entry is split at its first and last colon, so an id may
 * contain colons. Faulty entries are ignored and reported.
 *
 * @see Apache's AclParser
 */
export function parseAcl(text: string): ParsedAcl {
  const complaints: string[] = [];
  const acl = text.replace(/,+$/, "").split(entryEnd).flatMap((part) =>
    parseAclEntry(part, complaints) ?? []
  );
  return { acl, complaints };
}

/** Reads one `scheme:id:perms`. @returns Null if it is not an entry. Faults are added to `complaints`. */
export function parseAclEntry(entry: string, complaints: string[]): Acl | null {
  const first = entry.indexOf(":");
  const last = entry.lastIndexOf(":");
  if (first === last) {
    complaints.push(`${entry} does not have the form scheme:id:perm`);
    return null;
  }
  let perms = 0;
  for (const letter of entry.slice(last + 1)) {
    const bit = letters.find(([name]) => name === letter)?.[1];
    if (bit === undefined) complaints.push(`Unknown perm type: ${letter}`);
    else perms |= bit;
  }
  return { scheme: entry.slice(0, first), id: entry.slice(first + 1, last), perms };
}

/** @returns The letters of a sum of permissions, such as `cdrwa`. */
export function formatPerms(perms: number): string {
  return letters.filter(([, bit]) => (perms & bit) !== 0).map(([letter]) => letter).join("");
}

/**
 * Two lines per entry, as `getAcl` shows them: the id in jute's text form, which ends in a line feed, then
 * the permissions.
 *
 * @see Apache's GetAclCommand, ToStringOutputArchive.escapeString
 */
export function formatAcl(acl: readonly Acl[]): string {
  return acl.map(({ scheme, id, perms }) =>
    `${formatJuteString(scheme)},${formatJuteString(id)}\n: ${formatPerms(perms)}`
  )
    .join("\n");
}

/** @returns A key that is the same for two ACLs only if they are equal. */
export function computeAclKey(acl: readonly Acl[]): string {
  return JSON.stringify(acl.map(({ perms, scheme, id }) => [perms, scheme, id]));
}

/** True if the ACL permits everything to everybody. */
export function isOpenAcl(acl: readonly Acl[]): boolean {
  return acl.length === 1 && acl[0].scheme === "world" && acl[0].perms === Perms.all;
}

/** A server shows `x` in place of a password's hash to a session without the permission `a`. */
export function hasHiddenHash(acl: readonly Acl[]): boolean {
  return acl.some(({ scheme, id }) => scheme === "digest" && id?.endsWith(":x") === true);
}

export function aclToJson(acl: readonly Acl[]): Json {
  return acl.map(({ scheme, id, perms }) => ({ scheme, id, perms: formatPerms(perms) }));
}

function formatJuteString(text: string | null): string {
  return text === null ? "" : `'${showText(text.replace(/[\0\n\r,}%]/g, encodeURIComponent))}`;
}
