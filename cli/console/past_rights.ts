import { type Acl, type ClientOptions, Perms, ZkError, type ZooKeeper } from "../../mod.ts";
import { computeDigestId } from "../../src/auth/digest_auth.ts";
import { IpAuth } from "../../src/auth/ip_auth.ts";
import { digestBytes } from "../../src/base/digest_algorithms.ts";
import { systemHasher } from "../../src/io/system_hasher.ts";
import { isAuthEntry } from "../lib/subtrees/acls.ts";

/** Hash algorithms that servers may use for the `digest` scheme. */
const algorithms = Object.keys(digestBytes);
const addresses = new IpAuth();

/**
 * Decides whether a past or future ACL gives this session a permission (default: read). Servers can check
 * only current ACLs.
 *
 * @param ifUnknown The answer if it depends on identities or hashes that the server does not report
 *   (default: false).
 */
export type PastRights = (acl: readonly Acl[], perm?: number, ifUnknown?: boolean) => boolean;

/** @param client Null if no server can be asked. @param options Those with which the session was opened. */
export async function readPastRights(
  client: ZooKeeper | null,
  { auth = [] }: ClientOptions,
): Promise<PastRights> {
  // For a digest id the server reports only the user name, but ACLs also contain the hash.
  const digests = auth.filter(({ scheme }) => scheme === "digest").flatMap(({ auth: login }) => {
    const text = typeof login === "string" ? login : new TextDecoder().decode(login);
    return algorithms.map((algorithm) => ({
      scheme: "digest",
      id: computeDigestId(systemHasher, algorithm, text),
    }));
  });
  const reported = client === null ? [] : await fetchIdentities(client);
  const others = reported.filter(({ scheme }) => scheme !== "digest");
  if (others.some(({ scheme }) => scheme === "super")) return () => true;
  const ids = [...digests, ...others];
  // Without the admin permission, a server reports each hash as "x".
  const mayMatch = ({ scheme, id }: Acl) =>
    scheme === "digest" ? digests.some((own) => `${own.id.split(":")[0]}:x` === id) : reported.length === 0;
  return (acl, perm = Perms.read, ifUnknown = false) =>
    aclAllows(acl, ids, perm) ||
    (ifUnknown && acl.some((entry) => entry.perms & perm && mayMatch(entry)));
}

/** @returns True if the ACL lets a client read without a login, from the address of this session. */
export async function isReadableByEveryone(client: ZooKeeper, acl: readonly Acl[]): Promise<boolean> {
  return aclAllows(acl, (await fetchIdentities(client)).filter(({ scheme }) => scheme === "ip"), Perms.read);
}

/** A user's name as it appears in ACLs. */
interface Id {
  readonly scheme: string;
  readonly id: string;
}

function aclAllows(acl: readonly Acl[], ids: readonly Id[], perm: number): boolean {
  const isMeant = (entry: Acl) =>
    entry.scheme === "world" && entry.id === "anyone" ||
    isAuthEntry(entry) && ids.some(({ scheme }) => scheme !== "ip") ||
    ids.some(({ scheme, id }) =>
      scheme === entry.scheme && (scheme === "ip" ? addresses.matches(id, entry.id ?? "") : id === entry.id)
    );
  return acl.length === 0 || acl.some((entry) => (entry.perms & perm) !== 0 && isMeant(entry));
}

async function fetchIdentities(client: ZooKeeper): Promise<Id[]> {
  try {
    return (await client.whoAmI()).map(({ scheme, user }) => ({ scheme, id: user }));
  } catch (error) {
    // Servers before 3.7 do not report a session's identities.
    if (error instanceof ZkError && client.state === "connected") return [];
    throw error;
  }
}
