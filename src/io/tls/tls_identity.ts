import { constants, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import type { Logger } from "../../base/log.ts";
import { ConfigError } from "../../config/config_error.ts";
import { type DialStores, isTls13Suite, type TlsSettings } from "../../config/tls_config.ts";
import { toOpenSslCipherName } from "../../tls/cipher_suites.ts";
import { offeredCurves } from "../../tls/curves.ts";
import { describeTlsError, isAboutPeerCertificate } from "../../tls/library_error.ts";
import { hasAuthorityKeyId } from "../../tls/certificate.ts";
import { isRevoked, readRevocationLists, type RevocationList } from "../../tls/revocation_list.ts";
import type { BunSocket } from "../network/bun_socket.ts";
import {
  formatIssuer,
  formatNames,
  formatSubject,
  hasNameResolvingTo,
  matchesHost,
  readNames,
  type Resolve,
  Usage,
} from "./certificate_names.ts";
import { type CertificateUse, listCertificateEndings } from "./certificate_endings.ts";
import { chooseKey } from "./choose_key.ts";
import { ExpiryWarnings } from "./expiry_warnings.ts";
import { FileStamps } from "./file_stamps.ts";
import { findSharedNames, sharedNameProblem } from "./shared_names.ts";
import type { CertificateWithSigners } from "./signers.ts";
import { makeFileError, openStore, openTrustStore, parseFile, useFileOrThrow } from "./store_files.ts";

/** Shortest time between two checks for changed files. A new connection causes a check. */
const lookEveryMs = 1000;
/**
 * A timer causes checks too. A port between servers may get no connection for weeks, and the warnings of
 * expiry must end when the files are renewed.
 */
const idleLookMs = 60_000;
/** With a revocation list the timer is faster: connections must end when their certificate is revoked. */
const revokedLookMs = 2000;
/** Maximum number of revoked certificates that one log line names. */
const namesMax = 10;
/** Matches the errors for a peer without a certificate: the first if none is required, else the second. */
const missingCertificatePattern = /issuer|PEER_DID_NOT_RETURN_A_CERTIFICATE/;

/** TLS options of Bun's sockets. */
interface TlsOptions {
  readonly secureContext: unknown;
  readonly requestCert: boolean;
  readonly rejectUnauthorized: boolean;
}

/**
 * A server's key and certificate, and the authorities that it trusts. Changed files are used from the next
 * connection on, without a restart. If they cannot be read, the old ones stay in use.
 */
export class TlsIdentity {
  readonly #config: TlsSettings;
  readonly #logger: Logger;
  readonly #use: CertificateUse;
  #options: TlsOptions;
  readonly #stamps: FileStamps;
  #seen: string;
  /** When the files were last checked; Infinity while the timer waits for their stamp. */
  #lookedMs = performance.now();
  /** When to choose a key from the store again; Infinity if the store has only one. */
  #keyUntilMs = Infinity;
  readonly #expiry: ExpiryWarnings;
  /** Names that several trusted authorities have. */
  #sharedNames: readonly string[] = [];
  #revoked: readonly RevocationList[] = [];
  /** Open connections whose peer sent a certificate. Empty without a revocation list. */
  readonly #open = new Set<BunSocket>();
  /** This server's certificate, as PEM. */
  certificate = "";
  /** The certificates that this server sends in a handshake. */
  shown!: CertificateWithSigners;
  /** The certificates of the trust store. */
  trusted: readonly X509Certificate[] = [];

  /**
   * @param use By default, the certificate is shown to clients.
   * @throws {ConfigError} If a file is missing, a password is wrong, or key and certificate do not belong
   *   together.
   */
  constructor(
    config: TlsSettings & { readonly dialStores?: DialStores },
    logger: Logger,
    expiry = new ExpiryWarnings(logger, Date.now),
    use: CertificateUse = {
      usage: Usage.serverAuth,
      checkedWith: (config.dialStores ?? config).trustStore,
      isForClients: true,
    },
  ) {
    this.#use = use;
    this.#expiry = expiry;
    this.#config = config;
    this.#logger = logger;
    const stores = [config.keyStore, config.trustStore, use.checkedWith];
    this.#stamps = new FileStamps([
      ...stores.flatMap((store) => [store?.path, store?.passwordPath]),
      config.revokedPath,
    ]);
    this.#seen = this.#stamps.readSync();
    this.#options = this.#load();
    setInterval(() => this.#lookInBackground(), config.revokedPath === undefined ? idleLookMs : revokedLookMs)
      .unref();
  }

  /** From now on, closes the connection when the certificate of its peer is revoked. */
  watch(connection: BunSocket): void {
    if (this.#config.revokedPath === undefined || connection.certificate === undefined) return;
    connection.trackIn(this.#open);
    // The revocation list may have changed during the handshake.
    if (isRevoked(connection.certificate, this.#revoked)) this.#closeRevoked();
  }

  #closeRevoked(): void {
    const names = new Set<string>();
    let connections = 0;
    for (const connection of this.#open) {
      const certificate = connection.certificate!;
      if (!isRevoked(certificate, this.#revoked)) continue;
      connections++;
      names.add(certificate.subject);
      connection.destroy();
    }
    if (connections === 0) return;
    this.#logger.warn("Connections closed: their certificates were revoked", {
      connections,
      certificates: [...names].slice(0, namesMax).join("; ") + (names.size > namesMax ? "; …" : ""),
    });
  }

  /** Options for the next connection. */
  get options(): TlsOptions {
    if (performance.now() - this.#lookedMs >= lookEveryMs) this.#reloadIfChanged(this.#stamps.readSync());
    return this.#options;
  }

  /** The files may lie on a share that hangs. Until it answers, no connection looks at them either. */
  async #lookInBackground(): Promise<void> {
    if (this.#lookedMs === Infinity) return;
    this.#lookedMs = Infinity;
    this.#reloadIfChanged(await this.#stamps.read());
  }

  #reloadIfChanged(stamp: string): void {
    this.#lookedMs = performance.now();
    this.#expiry.check();
    if (stamp === this.#seen && Date.now() < this.#keyUntilMs) return;
    this.#seen = stamp;
    try {
      this.#options = this.#load();
      this.#logger.info("The new TLS files are in use");
      this.#closeRevoked();
    } catch (error) {
      this.#logger.error("The new TLS files cannot be used: the old ones stay in use", {
        error: (error as Error).message,
      });
    }
  }

  /**
   * Decides after the handshake whether the peer of an accepted connection may stay.
   *
   * @param other The peer's name in the returned reason, such as `the client`.
   * @param error The error of the handshake, or of the check of the certificate.
   * @returns Why the peer is refused; undefined if it is accepted.
   */
  findPeerProblem(
    other: string,
    certificate: Uint8Array | undefined,
    error: Error | null,
  ): string | undefined {
    if (error === null) return undefined;
    if (certificate !== undefined) {
      return describeFailedHandshake(certificate, error) + this.explainSharedNames(error);
    }
    if (!missingCertificatePattern.test(error.message)) return describeTlsError(error);
    return this.#config.clientAuth === "need"
      ? `${other} has no certificate, or none that this server accepts`
      : undefined;
  }

  /** @returns A sentence to add to a refusal that authorities with one name may have caused; else "". */
  explainSharedNames(error: Error | null): string {
    const isCause = this.#sharedNames.length > 0 && error?.message.includes("signature failure");
    return isCause ? `. The likely cause: ${sharedNameProblem}` : "";
  }

  /**
   * Checks that a client's certificate names the host that the client connects from. So a stolen one is
   * useless elsewhere.
   *
   * @returns Why the client is refused; undefined if it is accepted. A promise only if names must be looked
   *   up.
   */
  findClientHostProblem(certificate: Uint8Array, address: string, resolve: Resolve) {
    const shown = new X509Certificate(certificate);
    if (matchesHost(shown, address)) return undefined;
    const problem = `its certificate is for ${formatNames(shown)}, expected ${address}`;
    return hasNameResolvingTo(shown, address, resolve)
      .then((isNamed) => isNamed ? undefined : `${problem} (ssl.clientHostnameVerification)`);
  }

  #load(): TlsOptions {
    const { prefix, keyStore, trustStore, revokedPath, clientAuth, versions, cipherSuites } = this.#config;
    const keyStoreKey = `${keyStore.key}.location`;
    const ciphers = formatCipherList(cipherSuites ?? [], prefix);
    const { keys } = openStore(keyStore);
    if (keys.length === 0) throw makeFileError(keyStore.path, keyStoreKey, "has no private key");
    const { pems: trusted = [], certificates: authorities = [] } = trustStore
      ? openTrustStore(trustStore)
      : {};
    const revoked = revokedPath === undefined
      ? []
      : parseFile(revokedPath, `${prefix}crl.location`, "used", readRevocationLists);
    if (revoked.length > 0) this.#warnOfMissingIssuers(authorities);
    return useFileOrThrow(keyStore.path, keyStoreKey, () => {
      const { own, privateKey, others, untilMs } = chooseKey(keys, Date.now(), this.#use.usage);
      this.certificate = own;
      this.#keyUntilMs = untilMs;
      const { context } = createSecureContext({
        key: privateKey.export({ type: "pkcs8", format: "pem" }),
        cert: [own, ...others].join(""),
        ...(trusted.length === 0 ? {} : { ca: [...trusted] }),
        // As in Java, each certificate in the store is trusted. Its issuer need not be in the store.
        allowPartialTrustChain: true,
        ...(revoked.length === 0 ? {} : { crl: revoked.map(({ pem }) => pem) }),
        // A resumed session skips the check of the certificate, which may have expired meanwhile.
        secureOptions: constants.SSL_OP_NO_TICKET,
        ecdhCurve: offeredCurves,
        minVersion: versions[0],
        maxVersion: versions[versions.length - 1],
        ...(ciphers === "" ? {} : { ciphers }),
      });
      this.#revoked = revoked;
      this.#sharedNames = findSharedNames(authorities);
      this.shown = { own: new X509Certificate(own), others: others.map((pem) => new X509Certificate(pem)) };
      this.trusted = authorities;
      this.#warnOfSharedName(this.shown.own);
      this.#expiry.replace(this, [
        ...listCertificateEndings(this, this.#config, this.#use),
        ...revoked.flatMap(({ nextUpdateMs: endsMs }) =>
          endsMs === undefined ? [] : [{ what: "A certificate revocation list", path: revokedPath!, endsMs }]
        ),
      ]);
      return {
        secureContext: context,
        requestCert: clientAuth !== "none",
        rejectUnauthorized: clientAuth === "need",
      };
    });
  }

  /**
   * With revocation lists, TLS also checks the trusted authorities themselves. For that it needs those that
   * signed them.
   */
  #warnOfMissingIssuers(certificates: readonly X509Certificate[]): void {
    const subjects = new Set(certificates.map((each) => readNames(each).subject));
    const missing = certificates.filter((each) => !subjects.has(readNames(each).issuer)).map(formatIssuer);
    if (missing.length === 0) return;
    this.#logger.warn(
      "Certificates will be refused: with a revocation list, the trust store needs every authority up to the root, " +
        "and each authority needs its own revocation list",
      { path: this.#config.trustStore!.path, missing: missing.slice(0, namesMax).join("; ") },
    );
  }

  /** The certificates of the other side are probably made like this server's. */
  #warnOfSharedName(own: X509Certificate): void {
    if (!this.#sharedNames.includes(readNames(own).issuer) || hasAuthorityKeyId(own.raw)) return;
    this.#logger.warn(`Certificates like this server's may be refused: ${sharedNameProblem}`, {
      path: this.#config.trustStore!.path,
      issuer: formatIssuer(own),
    });
  }
}

/**
 * @returns OpenSSL's names of the cipher suites of TLS 1.2, joined by colons.
 * @throws {ConfigError} If a suite is unknown.
 */
function formatCipherList(suites: readonly string[], prefix: string): string {
  return suites.filter((suite) => !isTls13Suite(suite)).map((suite) => {
    const name = toOpenSslCipherName(suite);
    if (name !== undefined) return name;
    throw new ConfigError([{ where: `${prefix}ciphersuites`, rule: `${suite} is unknown or outdated` }]);
  }).join(":");
}

/** @returns The message for a handshake that has failed after the peer showed its certificate. */
export function describeFailedHandshake(certificate: Uint8Array, error: Error): string {
  if (!isAboutPeerCertificate(error)) return describeTlsError(error);
  const shown = new X509Certificate(certificate);
  return `the certificate of ${formatSubject(shown)}, signed by ${formatIssuer(shown)}, ` +
    `is not valid here: ${describeTlsError(error)}`;
}
