/** Builds certificates byte by byte, so that a test can make those that libraries refuse to make. */
import { constants, generateKeyPairSync, type KeyObject, randomBytes, sign } from "node:crypto";
import { Tag } from "../../../src/tls/der.ts";
import { toPem } from "../../../src/tls/pem.ts";

export function der(tag: number, ...parts: readonly (Uint8Array | string)[]): Uint8Array {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const digits = toDigits(BigInt(content.length), 256n);
  const length = content.length < 128 ? digits : [0x80 | digits.length, ...digits];
  return Buffer.concat([Uint8Array.of(tag, ...length), content]);
}

export const sequence = (...parts: readonly Uint8Array[]) => der(Tag.sequence, ...parts);

export function objectId(text: string): Uint8Array {
  const [top, second, ...rest] = text.split(".").map(BigInt);
  const bytes = [top * 40n + second, ...rest].flatMap((number) =>
    toDigits(number, 128n).map((digit, at, { length }) => at < length - 1 ? digit | 0x80 : digit)
  );
  return der(Tag.objectId, Uint8Array.from(bytes));
}

function toDigits(number: bigint, base: bigint): number[] {
  return [...(number < base ? [] : toDigits(number / base, base)), Number(number % base)];
}

/** @returns A distinguished name with one attribute in each of its parts. */
export function makeName(...attributes: readonly (readonly [id: string, value: Uint8Array])[]): Uint8Array {
  return sequence(...attributes.map(([id, value]) => der(Tag.set, sequence(objectId(id), value))));
}

export const commonName = (text: string) => makeName(["2.5.4.3", der(Tag.utf8String, text)]);

const isTrue = der(0x01, Uint8Array.of(0xff));

export function makeExtension(id: string, value: Uint8Array, isCritical = false): Uint8Array {
  return sequence(objectId(id), ...(isCritical ? [isTrue] : []), der(Tag.octetString, value));
}

export const isAuthority = makeExtension("2.5.29.19", sequence(isTrue), true);
export const alternativeNames = (...names: readonly Uint8Array[]) =>
  makeExtension("2.5.29.17", sequence(...names));
export const extendedUsages = (...ids: readonly string[]) =>
  makeExtension("2.5.29.37", sequence(...ids.map(objectId)));
export const dnsName = (name: string) => der(0x82, name);
export const uri = (text: string) => der(0x86, text);
export const ipAddress = (...bytes: readonly number[]) => der(0x87, Uint8Array.from(bytes));

/** @returns The time this many days from now. */
export function inDays(days: number): Uint8Array {
  const text = new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, "");
  return text < "2050" ? der(Tag.utcTime, text.slice(2)) : der(Tag.generalizedTime, text);
}

export interface KeyPair {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export interface RawCertificate {
  readonly subject: Uint8Array;
  readonly keys: KeyPair;
  readonly raw: Uint8Array;
  /** The certificate and its private key, each as PEM. */
  readonly cert: string;
  readonly key: string;
}

/** By default a certificate signs itself, has a new P-256 key, and is valid from yesterday for a year. */
export interface CertificateParts {
  readonly subject: Uint8Array;
  readonly signer?: Pick<RawCertificate, "subject" | "keys">;
  readonly keys?: KeyPair;
  readonly serial?: Uint8Array;
  readonly from?: Uint8Array;
  readonly until?: Uint8Array;
  /** Without any, the certificate has version 1. */
  readonly extensions?: readonly Uint8Array[];
  /** Stands in the certificate in place of the public key of `keys`. */
  readonly publicKey?: Uint8Array;
  /** Signs by RSA-PSS, with a salt of this many bytes (below 128). */
  readonly saltLength?: number;
}

/** For each type of key, the algorithm of its signatures and their hash. */
const signatures: Readonly<Record<string, readonly [Uint8Array, string | null]>> = {
  ec: [sequence(objectId("1.2.840.10045.4.3.2")), "sha256"],
  rsa: [sequence(objectId("1.2.840.113549.1.1.11"), der(0x05)), "sha256"],
  ed25519: [sequence(objectId("1.3.101.112")), null],
};

/** A public key of a type that the runtime cannot read. */
export const makeEd448Key = () =>
  sequence(sequence(objectId("1.3.101.113")), der(0x03, Uint8Array.of(0), randomBytes(57)));

function makePssAlgorithm(saltLength: number): Uint8Array {
  const sha256 = sequence(objectId("2.16.840.1.101.3.4.2.1"), der(0x05));
  const mask = sequence(objectId("1.2.840.113549.1.1.8"), sha256);
  const salt = der(Tag.integer, Uint8Array.of(saltLength));
  return sequence(
    objectId("1.2.840.113549.1.1.10"),
    sequence(der(0xa0, sha256), der(0xa1, mask), der(0xa2, salt)),
  );
}

export function buildCertificate(
  {
    subject,
    keys = generateKeyPairSync("ec", { namedCurve: "P-256" }),
    signer = { subject, keys },
    serial = Uint8Array.of(1, ...randomBytes(8)),
    from = inDays(-1),
    until = inDays(365),
    extensions = [],
    publicKey = keys.publicKey.export({ type: "spki", format: "der" }),
    saltLength,
  }: CertificateParts,
): RawCertificate {
  const [usual, hash] = signatures[signer.keys.privateKey.asymmetricKeyType!];
  const algorithm = saltLength === undefined ? usual : makePssAlgorithm(saltLength);
  const padding = saltLength === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
  const fields = [
    der(Tag.integer, serial),
    algorithm,
    signer.subject,
    sequence(from, until),
    subject,
    publicKey,
  ];
  const version3 = der(0xa0, der(Tag.integer, Uint8Array.of(2)));
  const body = extensions.length === 0
    ? sequence(...fields)
    : sequence(version3, ...fields, der(0xa3, sequence(...extensions)));
  const raw = sequence(
    body,
    algorithm,
    der(0x03, Uint8Array.of(0), sign(hash, body, { key: signer.keys.privateKey, ...padding })),
  );
  const key = String(keys.privateKey.export({ type: "pkcs8", format: "pem" }));
  return { subject, keys, raw, cert: toPem("CERTIFICATE", raw), key };
}
