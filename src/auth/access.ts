import type { PeerCertificate } from "../base/network.ts";
import type { Acl, AuthId } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import type { AuthProvider } from "./auth_provider.ts";

const noCredential = new Uint8Array();
const loginsShownMax = 8;
const loginsLengthMax = 100;

/**
 * Decides what a client may do, by its ids and the ACLs of znodes. Also checks new ACLs before they are
 * stored. (ZooKeeperServer.checkACL, PrepRequestProcessor.fixupACL)
 */
export class Access {
  readonly #providers = new Map<string, AuthProvider>();
  readonly #skipAcl: boolean;
  /**
   * Cache for ACLs with more than {@link shortListMax} entries: results by the permissions and the client's
   * ids. A search through 20,000 entries takes some 10 ms, and one request may read thousands of znodes with
   * the same ACL.
   */
  readonly #results = new WeakMap<readonly Acl[], Map<string, boolean>>();

  /** @param skipAcl If true, every client has all permissions (`skipACL`). New ACLs are still validated. */
  constructor(providers: readonly AuthProvider[], skipAcl: boolean) {
    for (const provider of providers) this.#providers.set(provider.scheme, provider);
    this.#skipAcl = skipAcl;
  }

  /**
   * @returns The ids of a new connection: the client's address, and the subject of its certificate if it has
   *   one.
   */
  makeInitialIds(remoteAddress: string, certificate: PeerCertificate | undefined): readonly AuthId[] {
    const address = { scheme: "ip", id: remoteAddress };
    if (certificate === undefined) return [address];
    const own = this.#providers.get("x509")?.authenticate(noCredential, remoteAddress, certificate);
    return [address, ...own ?? []];
  }

  provider(scheme: string): AuthProvider | undefined {
    return this.#providers.get(scheme);
  }

  /** @returns The user names of a client, such as `bob,CN=app`; "" without a login. Long lists are cut. */
  describeLogins(ids: readonly AuthId[]): string {
    const text = ids.values().flatMap(({ scheme, id }) => {
      const provider = this.#providers.get(scheme ?? "");
      return provider === undefined || scheme === "ip" ? [] : [provider.loginOf(id ?? "")];
    }).take(loginsShownMax).toArray().join(",");
    return text.length > loginsLengthMax ? `${text.slice(0, loginsLengthMax)}…` : text;
  }

  /** @returns True if a client with these ids has at least one of the permissions `perms`. */
  allows(acl: readonly Acl[], perms: number, ids: readonly AuthId[]): boolean {
    if (this.#skipAcl || acl.length === 0) return true;
    for (let index = 0; index < ids.length; index++) if (ids[index].scheme === "super") return true;
    return acl.length <= shortListMax ? this.#grants(acl, perms, ids) : this.#grantsCached(acl, perms, ids);
  }

  #grantsCached(acl: readonly Acl[], perms: number, ids: readonly AuthId[]): boolean {
    let results = this.#results.get(acl);
    if (results === undefined) {
      results = new Map();
      this.#results.set(acl, results);
    }
    const key = JSON.stringify([perms, ids.map(({ scheme, id }) => [scheme, id])]);
    let result = results.get(key);
    if (result === undefined) {
      result = this.#grants(acl, perms, ids);
      if (results.size >= resultsMax) results.clear();
      results.set(key, result);
    }
    return result;
  }

  #grants(acl: readonly Acl[], perms: number, ids: readonly AuthId[]): boolean {
    for (let index = 0; index < acl.length; index++) {
      const entry = acl[index];
      if ((entry.perms & perms) === 0) continue;
      if (entry.scheme === "world" && entry.id === "anyone") return true;
      const provider = entry.scheme === null ? undefined : this.#providers.get(entry.scheme);
      if (provider === undefined) continue;
      for (let held = 0; held < ids.length; held++) {
        const id = ids[held];
        if (id.scheme === entry.scheme && provider.matches(id.id ?? "", entry.id ?? "")) return true;
      }
    }
    return false;
  }

  /**
   * Checks the ACL that a client sent, and replaces entries of scheme `auth` by the client's own ids.
   *
   * @returns The ACL to store, or the error for the client:
   *   - INVALIDACL
   *   - MARSHALLINGERROR if the list is too long for a txn and, as in Apache, for a `world` entry without an
   *     id
   */
  resolveAcl(acl: readonly Acl[] | null, ids: readonly AuthId[]): readonly Acl[] | ErrorCode {
    if (acl === null || acl.length === 0) return ErrorCode.invalidACL;
    const stored: Acl[] = [];
    const seen = acl.length > 1 ? new Set<string>() : null;
    for (let index = 0; index < acl.length; index++) {
      const entry = acl[index];
      if (seen !== null) {
        const key = makeAclKey(entry);
        if (seen.has(key)) continue;
        seen.add(key);
      }
      if (entry.scheme === null) return ErrorCode.invalidACL;
      if (entry.scheme === "world" && entry.id === null) return ErrorCode.marshallingError;
      if (entry.scheme === "world" && entry.id === "anyone") {
        stored.push(entry);
      } else if (entry.scheme === "auth") {
        const before = stored.length;
        for (const id of ids) {
          if (id.scheme !== null && this.#providers.get(id.scheme)?.isAuthenticated === true) {
            stored.push({ perms: entry.perms, scheme: id.scheme, id: id.id });
          }
        }
        if (stored.length > storedMax) return ErrorCode.marshallingError;
        if (stored.length === before) return ErrorCode.invalidACL;
      } else {
        const provider = this.#providers.get(entry.scheme);
        if (provider === undefined || !provider.isValidAclId(entry.id ?? "")) return ErrorCode.invalidACL;
        stored.push(entry);
      }
    }
    return stored;
  }
}

/** Permission checks are cached for ACLs with more entries than this. */
const shortListMax = 64;
/** Largest number of cached results for one ACL. */
const resultsMax = 1000;

/**
 * More entries do not fit in a txn. Each `auth` entry becomes one entry for each id, so without a limit they
 * could fill the memory.
 */
const storedMax = 200_000;

/** @returns A key for the entry. Different entries have different keys. */
function makeAclKey({ perms, scheme, id }: Acl): string {
  return `${perms} ${scheme?.length} ${scheme}${id === null ? "" : `:${id}`}`;
}
