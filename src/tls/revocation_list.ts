import type { PeerCertificate } from "../base/network.ts";
import { decodeLatin1 } from "../base/bytes.ts";
import { decodeLeniently, normalizeText } from "../base/text_files.ts";
import { formatDistinguishedName } from "./certificate.ts";
import { DerError, type DerValue, readDer, Tag } from "./der.ts";
import { parsePemBlocks, toPem } from "./pem.ts";
import { StoreError } from "./store.ts";

/** A list of revoked certificates (CRL, RFC 5280). */
export interface RevocationList {
  readonly pem: string;
  /**
   * When the list expires, in ms since 1970. After that, TLS refuses all certificates. Undefined if it never
   * expires.
   */
  readonly nextUpdateMs: number | undefined;
  /** The authority whose certificates it lists. */
  readonly issuer: string;
  /** Serial numbers of the revoked certificates, with one character per byte. */
  readonly serials: ReadonlySet<string>;
}

/**
 * @returns True if one of the lists has this certificate. It does not look at the authorities that signed it.
 */
export function isRevoked({ issuer, serial }: PeerCertificate, lists: readonly RevocationList[]): boolean {
  return lists.some((list) => list.issuer === issuer && list.serials.has(serial));
}

const label = "X509 CRL";

/**
 * Reads the lists in a PEM file, or the one in a DER file.
 * @throws {StoreError} If there is none, or one is damaged.
 */
export function readRevocationLists(file: Uint8Array): RevocationList[] {
  const text = file[0] === Tag.sequence ? toPem(label, file) : normalizeText(decodeLeniently(file));
  const blocks = parsePemBlocks(text).filter((each) => each.label === label);
  if (blocks.length === 0) {
    throw new StoreError("it contains no list of revoked certificates (X509 CRL) in PEM or DER format");
  }
  try {
    return blocks.map(({ text: pem, der }) => ({ pem, ...parseRevocationList(der) }));
  } catch (error) {
    if (error instanceof DerError) throw new StoreError("the file is damaged");
    throw error;
  }
}

/**
 * The fields are version (may be missing), algorithm, issuer, this update, next update and the list (both may
 * be missing).
 */
function parseRevocationList(der: Uint8Array): Omit<RevocationList, "pem"> {
  const fields = readDer(der).as(Tag.sequence, "a list").children[0]?.children ?? [];
  const at = fields.findIndex(isTime);
  if (at < 1) throw new DerError("a revocation list has no date");
  const [next, ...others] = fields.slice(at + 1);
  const revoked = [next, ...others].find((field) => field?.tag === Tag.sequence);
  return {
    nextUpdateMs: isTime(next) ? parseTime(next) : undefined,
    issuer: formatDistinguishedName(fields[at - 1]),
    serials: new Set(revoked?.children.map((entry) => decodeLatin1(readDer(entry.content).content))),
  };
}

function isTime(field: DerValue | undefined): field is DerValue {
  return field?.tag === Tag.utcTime || field?.tag === Tag.generalizedTime;
}

/** UTCTime has two digits for the year: 50 to 99 mean 1950 to 1999. */
function parseTime({ tag, content }: DerValue): number {
  const text = String.fromCharCode(...content);
  const century = tag === Tag.generalizedTime ? "" : text < "50" ? "20" : "19";
  const [, ...parts] = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/.exec(century + text) ?? [];
  if (parts.length === 0) throw new DerError("a date has an unsupported format");
  const [year, month, day, hour, minute, second] = parts.map(Number);
  return Date.UTC(year, month - 1, day, hour, minute, second);
}
