import { constants, X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import { DiskError, type DiskErrorCode } from "../../base/disk.ts";
import type { Logger } from "../../base/log.ts";
import { decodePasswordFile } from "../../base/text.ts";
import { ConfigError } from "../../config/config_error.ts";
import { isTls13Suite, type StoreFile, type TlsSettings } from "../../config/tls_config.ts";
import { toOpenSslCipherName } from "../../tls/cipher_suites.ts";
import { describeTlsError } from "../../tls/library_error.ts";
import { readStore } from "../../tls/read_store.ts";
import { hasAuthorityKeyId } from "../../tls/certificate.ts";
import { isRevoked, readRevocationLists, type RevocationList } from "../../tls/revocation_list.ts";
import { type Store, StoreError } from "../../tls/store.ts";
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
import { chooseKey } from "./choose_key.ts";
import { ExpiryWarnings } from "./expiry_warnings.ts";
import { userName } from "../process_info.ts";
import { findSharedNames, sharedNameProblem } from "./shared_names.ts";
import { storeCrypto } from "./store_crypto.ts";

/** Shortest time between two checks for changed files. A new connection causes a check. */
const lookEveryMs = 1000;
/**
 * With a revocation list, a timer causes checks too: open connections must end when their certificate is
 * revoked.
 */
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
  readonly #usage: string;
  #options: TlsOptions;
  #seen: string;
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

  /**
   * @param usage Chooses among several keys of the store.
   * @throws {ConfigError} If a file is missing, a password is wrong, or key and certificate do not belong
   *   together.
   */
  constructor(
    config: TlsSettings,
    logger: Logger,
    expiry = new ExpiryWarnings(logger, Date.now),
    usage: string = Usage.serverAuth,
  ) {
    this.#usage = usage;
    this.#expiry = expiry;
    this.#config = config;
    this.#logger = logger;
    this.#seen = this.#readFileStamps();
    this.#options = this.#load();
    if (config.revokedPath !== undefined) setInterval(() => this.options, revokedLookMs).unref();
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
    const nowMs = performance.now();
    if (nowMs - this.#lookedMs < lookEveryMs) return this.#options;
    this.#lookedMs = nowMs;
    this.#expiry.check();
    const stamp = this.#readFileStamps();
    if (stamp === this.#seen && Date.now() < this.#keyUntilMs) return this.#options;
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
    return this.#options;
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
      return describeInvalidCertificate(certificate, error) + this.explainSharedNames(error);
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
    const { keys } = open(keyStore);
    if (keys.length === 0) throw makeFileError(keyStore.path, keyStoreKey, "has no private key");
    const trusted = trustStore === undefined ? [] : open(trustStore).trusted;
    if (trustStore !== undefined && trusted.length === 0) {
      throw makeFileError(
        trustStore.path,
        `${trustStore.key}.location`,
        "has no CA certificate",
      );
    }
    const authorities = trustStore === undefined
      ? []
      : useFileOrThrow(trustStore.path, `${trustStore.key}.location`, () =>
        trusted.map((pem) =>
          new X509Certificate(pem)
        ));
    const trustedEndMs = Math.max(...authorities.map(readExpiryMs));
    const revoked = revokedPath === undefined
      ? []
      : parse(revokedPath, `${prefix}crl.location`, "used", readRevocationLists);
    if (revoked.length > 0) this.#warnOfMissingIssuers(authorities);
    return useFileOrThrow(keyStore.path, keyStoreKey, () => {
      const { own, privateKey, others, untilMs } = chooseKey(keys, Date.now(), this.#usage);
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
        minVersion: versions[0],
        maxVersion: versions[versions.length - 1],
        ...(ciphers === "" ? {} : { ciphers }),
      });
      this.#revoked = revoked;
      this.#sharedNames = findSharedNames(authorities);
      this.#warnOfSharedName(new X509Certificate(own));
      this.#expiry.replace(this, [
        {
          what: "This server's certificate",
          path: keyStore.path,
          endsMs: readExpiryMs(new X509Certificate(own)),
        },
        // Peers can connect until the last CA certificate expires, so warn only about that certificate.
        ...(trustStore === undefined
          ? []
          : [{ what: "The last trusted CA certificate", path: trustStore.path, endsMs: trustedEndMs }]),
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

  /** @returns Inode, modification time and size of all files: it changes when a file does. */
  #readFileStamps(): string {
    const { keyStore, trustStore, revokedPath } = this.#config;
    const stores = [keyStore, trustStore].flatMap((store) => [store?.path, store?.passwordPath]);
    return [...stores, revokedPath].filter((path) => path !== undefined).map((path) => {
      try {
        const { ino, mtimeMs, size } = statSync(path);
        return `${ino} ${mtimeMs} ${size}`;
      } catch {
        // Loading the file reports the cause.
        return "";
      }
    }).join();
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

function open(file: StoreFile): Store {
  const { key } = file;
  const password = file.passwordPath === undefined
    ? file.password
    : decodePasswordFile(read(file.passwordPath, `${key}.passwordPath`));
  return parse(file.path, `${key}.location`, "read", (bytes) => readStore(bytes, password, storeCrypto));
}

/** @param verb For the message: the file cannot be "read", or cannot be "used". */
function parse<T>(path: string, key: string, verb: string, parser: (bytes: Uint8Array) => T): T {
  try {
    return parser(read(path, key));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    throw makeFileError(path, key, `cannot be ${verb}: ${error.message}`);
  }
}

/** @returns The result of `use`. @throws {ConfigError} If the file's content cannot be used. */
function useFileOrThrow<T>(path: string, key: string, use: () => T): T {
  try {
    return use();
  } catch (error) {
    throw makeFileError(path, key, `cannot be used: ${describeTlsError(error)}`);
  }
}

/** @returns When a certificate expires, in ms since 1970. */
function readExpiryMs({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

function read(path: string, key: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (error) {
    const { code } = error as { readonly code: DiskErrorCode };
    const reason = code === "EACCES"
      ? `permission denied for ${userName()}, the user that runs this server`
      : new DiskError(code, path, "read").reason;
    throw makeFileError(path, key, `cannot be read: ${reason}`);
  }
}

function makeFileError(path: string, key: string, rule: string): ConfigError {
  return new ConfigError([{ where: path, rule: `the file set in ${key} ${rule}` }]);
}

/** @returns The message for a certificate that TLS found invalid. */
export function describeInvalidCertificate(certificate: Uint8Array, error: Error): string {
  const shown = new X509Certificate(certificate);
  return `the certificate of ${formatSubject(shown)}, signed by ${formatIssuer(shown)}, ` +
    `is not valid here: ${describeTlsError(error)}`;
}
