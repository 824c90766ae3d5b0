/**
 * Finds certificates that are meant to be trusted, but fail in a handshake.
 *
 * A server's trust store need not cover its own certificate: it may have only those of the other members, or
 * only the authority of the clients. So a refusal counts only if the store has the certificate or a signer.
 */
import type { X509Certificate } from "node:crypto";
import { silentLogger } from "../../../src/base/log.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import type { DialStores, TlsSettings } from "../../../src/config/tls_config.ts";
import { allowsKeyUsage, readNames, Usage } from "../../../src/io/tls/certificate_names.ts";
import {
  canVerify,
  type CertificateWithSigners,
  followChain,
  hasTrustedSigner,
} from "../../../src/io/tls/signers.ts";
import { TlsIdentity } from "../../../src/io/tls/tls_identity.ts";
import { hasAuthorityKeyId } from "../../../src/tls/certificate.ts";
import type { Finding } from "../status/finding.ts";
import { connectToSelf, type HandshakeSides } from "./self_handshake.ts";

export type PortSettings = TlsSettings & { readonly dialStores?: DialStores };

export interface Refusal {
  readonly finding: Finding;
  /** The files that may have the fault. */
  readonly paths: readonly (string | undefined)[];
}

const remedy = "Replace the certificate or its authority; zoon certificates can create both";
const ofClientPort = {
  accepting: "Zoon's commands refuse this certificate, and other clients may",
  dialling: "Zoon refuses clients with a certificate like this one",
};

/** Tries the certificates of the ports between servers. */
export function tryAsPeer(sides: HandshakeSides, settings: PortSettings): Promise<Refusal | undefined> {
  return findRefusal(sides, settings, false);
}

/** Connects to a port for clients with the stores that a command such as `zoon health` would use. */
export async function tryAsClient(
  accepting: TlsIdentity,
  settings: PortSettings,
): Promise<Refusal | undefined> {
  // Commands check no revocation lists.
  const ofCommands = { ...settings, ...settings.dialStores, revokedPath: undefined };
  const use = { usage: Usage.clientAuth, checkedWith: undefined };
  let dialling: TlsIdentity;
  try {
    dialling = new TlsIdentity(ofCommands, silentLogger, undefined, use);
  } catch (error) {
    // The server does not need these stores.
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
  return await findRefusal({ accepting, dialling }, settings, true);
}

/** Each side's certificate gets a handshake of its own, since one refusal would hide the other verdict. */
async function findRefusal(
  { accepting, dialling }: HandshakeSides,
  settings: PortSettings,
  isForClients: boolean,
): Promise<Refusal | undefined> {
  const { dialStores, revokedPath } = settings;
  const sides = { accepting, dialling };
  const stores = { accepting: settings, dialling: dialStores ?? settings };
  for (const [shows, checks] of [["accepting", "dialling"], ["dialling", "accepting"]] as const) {
    const { shown } = sides[shows], { trusted } = sides[checks];
    if (!hasTrustedSigner(shown, trusted)) continue;
    if (isForClients && shows === "dialling" && !allowsKeyUsage(shown.own, Usage.clientAuth)) continue;
    const port = shows === "dialling"
      ? accepting
      : new TlsIdentity({ ...settings, clientAuth: "none" }, silentLogger);
    const reason = await connectToSelf({ accepting: port, dialling }, { shows, isForClients, dialStores });
    if (reason === undefined) continue;
    const where = stores[shows].keyStore.path;
    const finding = {
      severity: isForClients ? "warning" : "error",
      where,
      seen: `${isForClients ? ofClientPort[shows] : "Zoon servers refuse this certificate"}: ${reason}`,
      advice: `${explainRefusal(shown, trusted)}. ${remedy}`,
    } as const;
    return { finding, paths: [where, stores[checks].trustStore?.path, revokedPath] };
  }
  return undefined;
}

/** @returns A sentence for the advice. It names the cause where the TLS library's reason misleads. */
function explainRefusal(shown: CertificateWithSigners, trusted: readonly X509Certificate[]): string {
  const { signers, anchor } = followChain(shown, trusted);
  const chain = [...new Set([shown.own, ...signers, anchor ?? shown.own])];
  const links = chain.slice(1).map((signer, at) => [chain[at], signer] as const);
  if (links.some(([signed, signer]) => !canVerify(signed, signer))) {
    return "Zoon does not support the algorithm of a signature in this chain";
  }
  if (
    links.some(([signed, signer]) =>
      readNames(signed).subject === readNames(signer).subject && !hasAuthorityKeyId(signed.raw)
    )
  ) {
    return "a certificate of this chain has the same name as its authority, and needs a name of its own";
  }
  return "Zoon is stricter than Java, which may accept this chain";
}
