/**
 * A private certificate authority: signs certificates for servers and clients, and lists of revoked
 * certificates.
 */
// `@peculiar/x509` needs this module loaded first.
import "reflect-metadata/lite";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
  X509Crl,
  X509CrlGenerator,
  X509CrlReason,
} from "@peculiar/x509";
import type { KeyObject } from "node:crypto";
import { isIP } from "node:net";
import { toPem } from "../../../src/tls/pem.ts";

/** Every ZooKeeper server and client supports this curve. A handshake costs half as much as with RSA. */
const newKey = { name: "ECDSA", namedCurve: "P-256" };
/** Certificates are backdated by this much, since other machines' clocks may be behind. */
const clockSkewMs = 3_600_000;

/** A certificate and its key, as PEM. */
export interface Issued {
  readonly certificate: string;
  readonly key: string;
}

/** The owner of a new certificate. */
export interface Owner {
  /** Common name of the subject. */
  readonly name: string;
  /** Host names and addresses of a server; undefined for a client. */
  readonly hosts?: readonly string[];
}

/** A certificate authority, which signs with one key. */
export class Authority {
  readonly #certificate: X509Certificate;
  readonly #keys: CryptoKeyPair;

  private constructor(certificate: X509Certificate, keys: CryptoKeyPair) {
    this.#certificate = certificate;
    this.#keys = keys;
  }

  static async make(name: string, until: Date): Promise<{ authority: Authority; files: Issued }> {
    const keys = await crypto.subtle.generateKey(newKey, true, ["sign", "verify"]) as CryptoKeyPair;
    const certificate = await X509CertificateGenerator.createSelfSigned({
      name: [{ CN: [name] }],
      keys,
      ...validityPeriod(until),
      signingAlgorithm: chooseSigningAlgorithm(keys.privateKey),
      extensions: [
        new BasicConstraintsExtension(true, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    });
    const files = { certificate: certificateToPem(certificate), key: await privateKeyToPem(keys.privateKey) };
    return { authority: new Authority(certificate, keys), files };
  }

  /**
   * Opens an authority, made here or by another program.
   *
   * @param certificate As PEM.
   * @throws {Error} If the certificate is damaged, or the key's type is not supported.
   */
  static async open(certificate: string, key: KeyObject): Promise<Authority> {
    const parsed = new X509Certificate(certificate);
    const pkcs8 = key.export({ type: "pkcs8", format: "der" });
    const algorithm = { hash: "SHA-256", ...parsed.publicKey.algorithm };
    const privateKey = await crypto.subtle.importKey("pkcs8", new Uint8Array(pkcs8), algorithm, false, [
      "sign",
    ]);
    return new Authority(parsed, { privateKey, publicKey: await parsed.publicKey.export() });
  }

  /** When the authority's own certificate expires. */
  get expires(): Date {
    return this.#certificate.notAfter;
  }

  /**
   * Signs the authority's own certificate again. Key and name stay, so certificates that it signed before
   * stay valid.
   *
   * @returns undefined if another authority has signed it.
   */
  async renew(until: Date): Promise<{ authority: Authority; certificate: string } | undefined> {
    const { subject, subjectName, issuer, extensions } = this.#certificate;
    if (subject !== issuer) return undefined;
    const certificate = await X509CertificateGenerator.createSelfSigned({
      name: subjectName,
      keys: this.#keys,
      ...validityPeriod(until),
      signingAlgorithm: chooseSigningAlgorithm(this.#keys.privateKey),
      extensions,
    });
    return { authority: new Authority(certificate, this.#keys), certificate: certificateToPem(certificate) };
  }

  /** Makes a key and signs a certificate for it, which expires no later than the authority's own. */
  async issue({ name, hosts }: Owner, until: Date): Promise<Issued> {
    const keys = await crypto.subtle.generateKey(newKey, true, ["sign", "verify"]) as CryptoKeyPair;
    const certificate = await X509CertificateGenerator.create({
      subject: [{ CN: [name] }],
      issuer: this.#certificate.subjectName,
      publicKey: keys.publicKey,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: chooseSigningAlgorithm(this.#keys.privateKey),
      ...validityPeriod(until < this.expires ? until : this.expires),
      extensions: [
        new BasicConstraintsExtension(false, undefined, true),
        new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
        // A server is also a client of the other servers.
        new ExtendedKeyUsageExtension([
          ...(hosts === undefined ? [] : [ExtendedKeyUsage.serverAuth]),
          ExtendedKeyUsage.clientAuth,
        ]),
        await SubjectKeyIdentifierExtension.create(keys.publicKey),
        await AuthorityKeyIdentifierExtension.create(this.#keys.publicKey),
        ...(hosts === undefined ? [] : [
          new SubjectAlternativeNameExtension(
            hosts.map((value) => ({ type: isIP(value) === 0 ? "dns" : "ip", value })),
          ),
        ]),
      ],
    });
    return { certificate: certificateToPem(certificate), key: await privateKeyToPem(keys.privateKey) };
  }

  /**
   * Adds a certificate to the list of revoked ones.
   * @param list The list until now, as PEM.
   * @returns The new one.
   */
  async revoke(certificate: string, list: string | undefined): Promise<string> {
    const before = list === undefined ? [] : new X509Crl(list).entries;
    const { serialNumber } = new X509Certificate(certificate);
    const crl = await X509CrlGenerator.create({
      issuer: this.#certificate.subjectName,
      thisUpdate: new Date(Date.now() - clockSkewMs),
      // Nothing renews the revocation list, and servers refuse every client once it has expired.
      nextUpdate: this.expires,
      signingKey: this.#keys.privateKey,
      signingAlgorithm: chooseSigningAlgorithm(this.#keys.privateKey),
      // An entry without a reason code gets an empty list of extensions, which TLS libraries refuse.
      entries: [...before, { serialNumber, revocationDate: new Date(), reason: undefined }].map((entry) => ({
        serialNumber: entry.serialNumber,
        revocationDate: entry.revocationDate,
        reason: entry.reason ?? X509CrlReason.cessationOfOperation,
      })),
    });
    return toPem("X509 CRL", new Uint8Array(crl.rawData));
  }
}

function validityPeriod(until: Date) {
  return { notBefore: new Date(Date.now() - clockSkewMs), notAfter: until };
}

/** Always uses SHA-256, since old Java versions reject longer hashes with some types of key. */
function chooseSigningAlgorithm({ algorithm }: CryptoKey) {
  return { hash: "SHA-256", ...algorithm };
}

function certificateToPem(certificate: X509Certificate): string {
  return toPem("CERTIFICATE", new Uint8Array(certificate.rawData));
}

async function privateKeyToPem(key: CryptoKey): Promise<string> {
  return toPem("PRIVATE KEY", new Uint8Array(await crypto.subtle.exportKey("pkcs8", key)));
}
