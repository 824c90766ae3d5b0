import type { Hasher } from "../base/hash.ts";
import type { AuthId } from "../protocol/acl.ts";
import { AuthProvider } from "./auth_provider.ts";

export interface DigestAuthSettings {
  /** Java's name of the hash function (`DigestAuthenticationProvider.digestAlg`). */
  readonly algorithm: string;
  /** `super:<base64>`, the id of the super user; null for none. */
  readonly superDigest: string | null;
}

/**
 * Scheme `digest`: ids are `user:base64(hash("user:password"))` (DigestAuthenticationProvider).
 *
 * It refuses nobody: a wrong password gives an id that no ACL has.
 */
export class DigestAuth extends AuthProvider {
  readonly scheme = "digest";
  readonly isAuthenticated = true;
  readonly #hasher: Hasher;
  readonly #settings: DigestAuthSettings;

  constructor(hasher: Hasher, settings: DigestAuthSettings) {
    super();
    this.#hasher = hasher;
    this.#settings = settings;
  }

  authenticate(credential: Uint8Array): readonly AuthId[] {
    const text = new TextDecoder().decode(credential);
    const id = computeDigestId(this.#hasher, this.#settings.algorithm, text);
    const own = { scheme: this.scheme, id };
    return id === this.#settings.superDigest ? [{ scheme: "super", id: "" }, own] : [own];
  }

  isValidAclId(aclId: string): boolean {
    return hasUserAndHash(aclId);
  }

  override userOf(id: string): string {
    return id.split(":", 1)[0];
  }

  /** A credential without a colon is a bare password, and the id has all of it in place of the user. */
  override loginOf(id: string): string {
    const user = this.userOf(id);
    return id === computeDigestId(this.#hasher, this.#settings.algorithm, user) ? "***" : user;
  }
}

/** @returns The id for `user:password`. The first colon ends the user's name. */
export function computeDigestId(hasher: Hasher, algorithm: string, userAndPassword: string): string {
  const [user] = userAndPassword.split(":", 1);
  return `${user}:${hasher.digest(algorithm, new TextEncoder().encode(userAndPassword)).toBase64()}`;
}

/** True if a `digest` ACL id has the form `user:hash`, which servers require. */
export function hasUserAndHash(aclId: string): boolean {
  const parts = aclId.split(":");
  // Java's split drops empty parts at the end.
  while (parts.length > 0 && parts[parts.length - 1] === "") parts.pop();
  return parts.length === 2;
}
