import { type Acl, type ClientOptions, Perms, ZkError, type ZooKeeper } from "../../mod.ts";
import { computeDigestId } from "../../src/auth/digest_auth.ts";
import { IpAuth } from "../../src/auth/ip_auth.ts";
import { digestBytes } from "../../src/base/digest_algorithms.ts";
import { systemHasher } from "../../src/io/system_hasher.ts";

/** Hash algorithms that servers may use for the `digest` scheme. */
const algorithms = Object.keys(digestBytes);
const addresses = new IpAuth();

/** Decides whether a past ACL would let this session read. Servers can check only current ACLs. */
export type PastRights = (acl: readonly Acl[]) => boolean;

/** @param options The options with which the session was opened. */
export async function readPastRights(client: ZooKeeper, { auth = [] }: ClientOptions): Promise<PastRights> {
  // For a digest id the server reports only the user name, but ACLs also contain the hash.
  const digests = auth.filter(({ scheme }) => scheme === "digest").flatMap(({ auth: login }) => {
    const text = typeof login === "string" ? login : new TextDecoder().decode(login);
    return algorithms.map((algorithm) => ({
      scheme: "digest",
      id: computeDigestId(systemHasher, algorithm, text),
    }));
  });
  const others = (await fetchIdentities(client)).filter(({ scheme }) => scheme !== "digest");
  if (others.some(({ scheme }) => scheme === "super")) return () => true;
  const ids = [...digests, ...others];
  return (acl) => aclAllowsRead(acl, ids);
}

/** @returns True if the ACL lets a client read without a login, from the address of this session. */
export async function isReadableByEveryone(client: ZooKeeper, acl: readonly Acl[]): Promise<boolean> {
  return aclAllowsRead(acl, (await fetchIdentities(client)).filter(({ scheme }) => scheme === "ip"));
}

/** A user's name as it appears in ACLs. */
interface Id {
  readonly scheme: string;
  readonly id: string;
}

function aclAllowsRead(acl: readonly Acl[], ids: readonly Id[]): boolean {
  const isMeant = (entry: Acl) =>
    entry.scheme === "world" && entry.id === "anyone" ||
    ids.some(({ scheme, id }) =>
      scheme === entry.scheme && (scheme === "ip" ? addresses.matches(id, entry.id ?? "") : id === entry.id)
    );
  return acl.length === 0 || acl.some((entry) => (entry.perms & Perms.read) !== 0 && isMeant(entry));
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
