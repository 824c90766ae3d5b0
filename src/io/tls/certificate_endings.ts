/** Chooses the certificates whose expiry a server watches. */
import type { X509Certificate } from "node:crypto";
import { ConfigError } from "../../config/config_error.ts";
import type { StoreFile, TlsSettings } from "../../config/tls_config.ts";
import { formatSubject } from "./certificate_names.ts";
import type { Ending } from "./expiry_warnings.ts";
import { type CertificateWithSigners, followChain, readExpiryMs } from "./signers.ts";
import { openTrustStore } from "./store_files.ts";

/** To whom a server shows its certificate. */
export interface CertificateUse {
  /** The extended key usage. It chooses among several keys of the store. */
  readonly usage: string;
  /** The trust store with which the other side checks the certificate, as far as this server knows. */
  readonly checkedWith: StoreFile | undefined;
  /** True if the other side is a client. Clients may have authorities that this server does not know. */
  readonly isForClients?: boolean;
}

/**
 * @returns The server's own certificate, its signers up to the first trusted one, and the trusted certificate
 *   that expires last. With that one, the last peer is locked out.
 */
export function listCertificateEndings(
  { shown, trusted }: {
    readonly shown: CertificateWithSigners;
    readonly trusted: readonly X509Certificate[];
  },
  { keyStore, trustStore }: TlsSettings,
  { checkedWith, isForClients = false }: CertificateUse,
): Ending[] {
  const endings: Ending[] = [
    { what: "This server's certificate", path: keyStore.path, endsMs: readExpiryMs(shown.own) },
  ];
  if (trustStore !== undefined) {
    endings.push({
      what: "The last trusted CA certificate",
      path: trustStore.path,
      endsMs: findLastEndMs(trusted),
    });
  }
  const watch = (authority: X509Certificate, { path }: StoreFile) =>
    endings.push({
      what: "A CA certificate of this server's chain",
      isOwnAuthority: true,
      path,
      subject: formatSubject(authority),
      endsMs: readExpiryMs(authority),
      isOptional: isForClients,
    });
  const isOwnStore = checkedWith?.path === trustStore?.path;
  const anchors = isOwnStore ? trusted : readOtherStore(checkedWith);
  const { signers, anchor } = followChain(shown, anchors);
  // Without an anchor, other servers probably trust the certificate itself. Then they need no signer.
  if (anchor !== undefined || isForClients) signers.forEach((signer) => watch(signer, keyStore));
  if (anchor === undefined || anchor === shown.own) return endings;
  // Between servers, the other side of the handshake watches the last certificate of its trust store.
  const isWatched = (isOwnStore || !isForClients) && readExpiryMs(anchor) === findLastEndMs(anchors);
  if (!isWatched) watch(anchor, checkedWith!);
  return endings;
}

function findLastEndMs(certificates: readonly X509Certificate[]): number {
  return Math.max(...certificates.map(readExpiryMs));
}

/** @returns No certificates if the store cannot be read. The side that needs the store reports that. */
function readOtherStore(file: StoreFile | undefined): readonly X509Certificate[] {
  try {
    return file === undefined ? [] : openTrustStore(file).certificates;
  } catch (error) {
    if (error instanceof ConfigError) return [];
    throw error;
  }
}
