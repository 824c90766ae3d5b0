/**
 * Serial number, issuer and subject of X.509 certificates, in the form that ZooKeeper needs and the runtime
 * does not have.
 */
import { decodeLatin1 } from "../base/bytes.ts";
import type { PeerCertificate } from "../base/network.ts";
import { DerError, type DerValue, readDer, Tag } from "./der.ts";

/** Serial number, names and public key in a certificate. */
interface Fields {
  readonly serial: DerValue;
  readonly issuer: DerValue;
  readonly subject: DerValue;
  readonly publicKey: DerValue | undefined;
}

/** @throws {DerError} If the bytes are not a certificate. */
export function readCertificateFields(certificate: Uint8Array): Fields {
  const fields = readDer(certificate).children[0]?.children ?? [];
  // The version comes first, and is missing in version 1.
  const first = fields[0]?.tag === 0xa0 ? 1 : 0;
  const [serial, , issuer, , subject, publicKey] = fields.slice(first);
  if (issuer === undefined || subject === undefined) throw new DerError("the bytes are not a certificate");
  return { serial, issuer, subject, publicKey };
}

/** @returns True if a certificate names the key that has signed it. @throws {DerError} */
export function hasAuthorityKeyId(certificate: Uint8Array): boolean {
  const extensions = readDer(certificate).children[0].children.find(({ tag }) => tag === 0xa3)?.children[0];
  return extensions?.children.some(({ children: [id] }) => id.objectId === "2.5.29.35") === true;
}

/** Attributes that RFC 2253 and Java write with a short name. All others appear as object identifiers. */
const names: Readonly<Record<string, string>> = {
  "2.5.4.3": "CN",
  "2.5.4.6": "C",
  "2.5.4.7": "L",
  "2.5.4.8": "ST",
  "2.5.4.9": "STREET",
  "2.5.4.10": "O",
  "2.5.4.11": "OU",
  "0.9.2342.19200300.100.1.1": "UID",
  "0.9.2342.19200300.100.1.25": "DC",
};

/** @throws {DerError} If the bytes are no certificate, or a name cannot be read. */
export function readCertificate(certificate: Uint8Array): PeerCertificate {
  const { subject, issuer, serial } = readCertificateFields(certificate);
  return {
    subject: formatDistinguishedName(subject),
    issuer: formatDistinguishedName(issuer),
    serial: decodeLatin1(serial.content),
  };
}

/**
 * @returns An X.500 distinguished name, formatted as Java does (X500Principal.getName, RFC 2253).
 * @throws {DerError}
 */
export function formatDistinguishedName(name: DerValue): string {
  return name.children.reverse().map((parts) => parts.children.map(formatAttribute).join("+")).join(",");
}

function formatAttribute(attribute: DerValue): string {
  const [id, value] = attribute.children;
  if (id === undefined || value === undefined) throw new DerError("an attribute of a name has no value");
  const name = names[id.objectId];
  const text = name === undefined ? undefined : decodeString(value);
  if (text !== undefined) return `${name}=${escapeAttribute(text)}`;
  return `${name ?? id.objectId}=#${value.bytes.toHex()}`;
}

/** @returns Undefined if the value's type is not a string type. */
function decodeString({ tag, content }: DerValue): string | undefined {
  switch (tag) {
    case Tag.utf8String:
      return new TextDecoder("utf-8", { ignoreBOM: true }).decode(content);
    case Tag.printableString:
    case Tag.ia5String:
    case Tag.teletexString:
      return decodeLatin1(content);
    case Tag.bmpString:
      return new TextDecoder("utf-16be", { ignoreBOM: true }).decode(content);
    default:
      return undefined;
  }
}

function escapeAttribute(text: string): string {
  return text.replace(/[,=+<>#;"\\]/g, "\\$&").replace(/^ +| +$/g, (blanks) => blanks.replaceAll(" ", "\\ "))
    .replaceAll("\0", "\\00");
}
