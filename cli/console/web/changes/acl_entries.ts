/** Converts ACL entries between the text form `scheme:id:permissions` and separate fields. */

export interface AclEntry {
  readonly scheme: string;
  readonly id: string;
  /** Permission letters, in the order of {@link permissions}. */
  readonly perms: string;
}

export const permissions = [
  ["c", "create"],
  ["d", "delete"],
  ["r", "read"],
  ["w", "write"],
  ["a", "admin"],
] as const;

/** ZooKeeper's built-in ACL schemes. `id` is set if the scheme has only one possible id. */
export const schemes: Readonly<
  Record<string, { readonly id?: string; readonly hint: string; readonly help?: string }>
> = {
  world: { id: "anyone", hint: "anyone" },
  auth: { id: "", hint: "every user that this session is logged in as" },
  digest: { hint: "user:hash", help: "zoon shell digest user:password prints the hash" },
  sasl: { hint: "SASL user name" },
  x509: { hint: "subject of a client's certificate" },
  ip: { hint: "address, such as 10.0.0.0/8" },
};

/** Reads an entry. The id may have colons. */
export function readAclText(text: string): AclEntry {
  const [first, last] = [text.indexOf(":"), text.lastIndexOf(":")];
  return { scheme: text.slice(0, first), id: text.slice(first + 1, last), perms: text.slice(last + 1) };
}

export function formatAclEntry({ scheme, id, perms }: AclEntry): string {
  return `${scheme}:${id}:${perms}`;
}

/**
 * @returns What somebody else set, with each permission of each id that was granted or taken in `mine`. An id
 *   that either side has removed stays removed.
 */
export function mergeAcl(
  before: readonly AclEntry[],
  mine: readonly AclEntry[],
  theirs: readonly AclEntry[],
): AclEntry[] {
  const ids = new Map([...theirs, ...mine].map((entry) => [`${entry.scheme}:${entry.id}`, entry]));
  return [...ids.values()].flatMap(({ scheme, id }) => {
    const [old, own, other] = [before, mine, theirs].map((acl) =>
      acl.filter((entry) => entry.scheme === scheme && entry.id === id).map(({ perms }) => perms).join("")
    );
    if (old !== "" && (own === "" || other === "")) return [];
    const perms = permissions.map(([letter]) => letter)
      .filter((letter) => (own.includes(letter) === old.includes(letter) ? other : own).includes(letter))
      .join("");
    return perms === "" ? [] : { scheme, id, perms };
  });
}

/** @returns The names of the granted permissions, or "everything" or "nothing". */
export function formatPermissions(perms: string): string {
  const names = permissions.filter(([letter]) => perms.includes(letter)).map(([, name]) => name);
  return names.length === permissions.length ? "everything" : names.join(", ") || "nothing";
}
