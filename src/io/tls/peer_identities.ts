import type { Logger } from "../../base/log.ts";
import type { QuorumTlsConfig } from "../../config/tls_config.ts";
import { type Resolve, Usage } from "./certificate_names.ts";
import type { ExpiryWarnings } from "./expiry_warnings.ts";
import { findOwnCertificateProblem } from "./own_certificate.ts";
import { TlsIdentity } from "./tls_identity.ts";

/** This server's TLS identities for accepting and dialling peers. Without `dialStores` they are the same. */
export class PeerIdentities {
  readonly accepting: TlsIdentity;
  readonly dialling: TlsIdentity;
  readonly #config: QuorumTlsConfig;

  /** @throws {ConfigError} If a file cannot be used. */
  constructor(config: QuorumTlsConfig, logger: Logger, expiry?: ExpiryWarnings) {
    this.#config = config;
    const { dialStores, trustStore, clientAuth } = config;
    // Each side's certificate is checked with the trust store of the other side.
    this.accepting = new TlsIdentity(config, logger, expiry, {
      usage: Usage.serverAuth,
      checkedWith: (dialStores ?? config).trustStore,
    });
    this.dialling = dialStores === undefined
      ? this.accepting
      : new TlsIdentity({ ...config, ...dialStores }, logger, expiry, {
        usage: Usage.clientAuth,
        checkedWith: clientAuth === "none" ? undefined : trustStore,
      });
  }

  /**
   * Checks this server's certificates as other servers will check them.
   *
   * @param hosts The hosts of this server's `server.N` line.
   * @returns The first certificate that they will refuse, and why; undefined if they will accept all.
   */
  async findProblem(
    hosts: readonly string[],
    resolve: Resolve,
  ): Promise<{ readonly path: string; readonly reason: string } | undefined> {
    const { keyStore, dialStores, checksNames, checksCallers, clientAuth } = this.#config;
    const sides = [
      ["server", this.accepting, keyStore, checksNames],
      ["client", this.dialling, dialStores?.keyStore ?? keyStore, checksCallers],
    ] as const;
    for (const [side, { certificate }, { path }, checksHosts] of sides) {
      // Servers with this setting ask a caller for no certificate.
      if (side === "client" && clientAuth === "none") continue;
      const reason = await findOwnCertificateProblem(certificate, checksHosts ? hosts : [], resolve, [side]);
      if (reason !== undefined) return { path, reason };
    }
    return undefined;
  }
}
