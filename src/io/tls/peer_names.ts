import { X509Certificate } from "node:crypto";
import type { QuorumTlsConfig } from "../../config/tls_config.ts";
import {
  allowsKeyUsage,
  formatNames,
  hasNameResolvingTo,
  matchesHost,
  type Resolve,
  Usage,
} from "./certificate_names.ts";
import { describeFailedHandshake } from "./tls_identity.ts";

/** TLS error code for a certificate that is valid, but issued for another name. */
const otherName = "ERR_TLS_CERT_ALTNAME_INVALID";

/** The address at which another server was dialled. */
export interface Dialled {
  readonly host: string;
  readonly address: string;
}

export interface PeerNamesOptions {
  readonly config: Pick<QuorumTlsConfig, "checksNames" | "checksCallers" | "dialStores">;
  /** @returns The hosts of all `server.N` lines that are in force or proposed. */
  memberHosts(): readonly string[];
  readonly resolve: Resolve;
}

/**
 * Checks the certificates of other servers, beyond what TLS does. Without it, any holder of a certificate
 * from the same authority could pose as a server.
 *
 * - **This server connects:** the other's certificate must have the host of its `server.N` line, or its
 *   address.
 * - **The other connects:** its certificate must have a host of any `server.N` line, or the address that it
 *   comes from. The address is for servers that are about to join, and so have no line yet. See
 *   {@link hasNameResolvingTo} for how it is compared. A certificate for clients only is refused, unless this
 *   server is configured for certificates with a single usage.
 */
export class PeerNames {
  readonly #options: PeerNamesOptions;

  constructor(options: PeerNamesOptions) {
    this.#options = options;
  }

  /**
   * Checks a server that this one has connected to.
   *
   * @param error What TLS found wrong.
   * @returns Why it is refused; undefined if it is accepted.
   */
  findDialledPeerProblem(
    certificate: Uint8Array,
    error: (Error & { readonly code?: string }) | null | undefined,
    { host, address }: Dialled,
  ): string | undefined {
    if (error && error.code !== otherName) return describeFailedHandshake(certificate, error);
    if (!this.#options.config.checksNames) return undefined;
    const shown = new X509Certificate(certificate);
    if (matchesHost(shown, address) || matchesHost(shown, host)) return undefined;
    const expected = host === address ? host : `${host} or ${address}`;
    return `it presents a certificate for ${formatNames(shown)}, ` +
      `expected ${expected} (ssl.quorum.hostnameVerification)`;
  }

  /**
   * Checks a server that has connected to this one.
   * @returns Why it is refused; undefined if it is accepted.
   */
  findCallerProblem(
    certificate: Uint8Array,
    address: string,
  ): string | undefined | Promise<string | undefined> {
    const { config, memberHosts } = this.#options;
    const shown = new X509Certificate(certificate);
    // If servers use one certificate for both directions, a client-only certificate cannot belong to a
    // server.
    if (config.dialStores === undefined && !allowsKeyUsage(shown, Usage.serverAuth)) {
      return `its certificate, for ${formatNames(shown)}, is for clients only. ` +
        "If servers connect with such certificates, " +
        "name their authority in ssl.quorum.server.trustStore.location";
    }
    if (!config.checksCallers) return undefined;
    if (matchesHost(shown, address) || memberHosts().some((host) => matchesHost(shown, host))) {
      return undefined;
    }
    return this.#findNonMemberProblem(shown, address);
  }

  async #findNonMemberProblem(shown: X509Certificate, address: string): Promise<string | undefined> {
    const { memberHosts, resolve } = this.#options;
    if (await hasNameResolvingTo(shown, address, resolve)) return undefined;
    return `its certificate is for ${formatNames(shown)}, expected a server of this ensemble ` +
      `(${memberHosts().join(", ")}) or ${address} (ssl.quorum.clientHostnameVerification)`;
  }
}
