import type { PeerCertificate } from "../base/network.ts";
import type { AuthId } from "../protocol/acl.ts";

/**
 * An authentication scheme: it gives ids to clients, and matches them with the ids in ACLs
 * (AuthenticationProvider).
 */
export abstract class AuthProvider {
  abstract readonly scheme: string;
  /**
   * True if an ACL entry of scheme `auth` expands to the ids that the client has in this provider's scheme.
   */
  abstract readonly isAuthenticated: boolean;
  /**
   * Checks the credential of an `auth` request.
   *
   * @returns The client's new ids; null if the credential is refused.
   */
  abstract authenticate(
    credential: Uint8Array,
    remoteAddress: string,
    certificate?: PeerCertificate,
  ): readonly AuthId[] | null;
  abstract isValidAclId(aclId: string): boolean;

  /** @returns True if an ACL entry with the id `aclId` applies to a client with the id `id`. */
  matches(id: string, aclId: string): boolean {
    return id === aclId;
  }

  /** @returns The part of an id that is the user's name, for whoAmI. */
  userOf(id: string): string {
    return id;
  }

  /** @returns The user's name for operators. It never contains a secret. */
  loginOf(id: string): string {
    return this.userOf(id);
  }
}
