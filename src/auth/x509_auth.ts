import type { PeerCertificate } from "../base/network.ts";
import { isCertificateSubject } from "../base/subject.ts";
import type { AuthId } from "../protocol/acl.ts";
import { AuthProvider } from "./auth_provider.ts";

/**
 * Scheme `x509`: ids are the subjects of client certificates, as Java writes them
 * (X509AuthenticationProvider). TLS has already checked the certificate.
 */
export class X509Auth extends AuthProvider {
  readonly scheme = "x509";
  readonly isAuthenticated = true;
  readonly #superUser: string | undefined;

  /** @param superUser Subject of the super user's certificate (`X509AuthenticationProvider.superUser`). */
  constructor(superUser: string | undefined) {
    super();
    this.#superUser = superUser;
  }

  /** The credential is ignored: only the certificate counts. */
  authenticate(
    _credential: Uint8Array,
    _remoteAddress: string,
    certificate?: PeerCertificate,
  ): readonly AuthId[] | null {
    if (certificate === undefined) return null;
    const own = { scheme: this.scheme, id: certificate.subject };
    return own.id === this.#superUser ? [{ scheme: "super", id: own.id }, own] : [own];
  }

  /**
   * Accepts only subjects formatted as Java prints them. Apache also accepts other forms, but those never
   * match a client.
   */
  isValidAclId(aclId: string): boolean {
    return isCertificateSubject(aclId);
  }
}
