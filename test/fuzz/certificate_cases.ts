/**
 * Unusual certificates. Each trait appears alone, and in seeded combinations with others. Each
 * certificate exists three times: trusted, expired, and signed by another authority.
 *
 * The only name that a server could look up in DNS is `localhost`. Every other one has a `*`.
 */
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Usage } from "../../src/io/tls/certificate_names.ts";
import { Tag } from "../../src/tls/der.ts";
import { Chance } from "../kit/memory/chance.ts";
import {
  alternativeNames,
  buildCertificate,
  type CertificateParts,
  commonName,
  der,
  dnsName,
  extendedUsages,
  inDays,
  ipAddress,
  isAuthority,
  makeExtension,
  makeName,
  objectId,
  type RawCertificate,
  sequence,
  uri,
} from "../kit/tls/raw_certificate.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";

export interface CertificateCase extends RawCertificate {
  readonly title: string;
  /** True if a client port that checks no host names must serve it. */
  readonly isValid: boolean;
}

/** The changed parts of a certificate, and `false` if they make it invalid. */
type Trait = readonly [parts: Partial<CertificateParts>, isValid?: false];

const [cn, organization, uuid] = ["2.5.4.3", "2.5.4.10", "2.25.329800735698586629295641978511506172918"];
const text = (value: string) => der(Tag.utf8String, value);
const wide = (value: string, width: number) =>
  Buffer.concat([...value].map((each) => Buffer.from(each.padStart(width, "\0"))));
const named = (id: string, value: Uint8Array) => ({ subject: makeName([id, value]) });
const extended = (...extensions: Uint8Array[]) => ({ extensions });
const alternative = (...names: Uint8Array[]) => extended(alternativeNames(...names));
const attribute = (id: string) => sequence(objectId(id), text("localhost"));

const subjects: Readonly<Record<string, Trait>> = {
  "no subject": [{ subject: sequence() }],
  "an empty attribute": [named(organization, text(""))],
  "a UUID as an attribute": [named(uuid, text("a"))],
  "an attribute beyond Java's limit": [named(`1.2${".1".repeat(4096)}`, text("a")), false],
  "two attributes in one part": [{ subject: sequence(der(Tag.set, attribute(cn), attribute(organization))) }],
  "control characters": [named(cn, text('*\0\n\r\x1b[2J"\\,+ \u202e'))],
  "a long name": [named(organization, text("é ".repeat(3000)))],
  "a TeletexString": [named(organization, der(Tag.teletexString, Uint8Array.of(0xfc, 0xdf)))],
  "a BMPString": [named(cn, der(Tag.bmpString, wide("localhost", 2)))],
  "a UniversalString": [named(cn, der(0x1c, wide("localhost", 4)))],
  "a NumericString": [named(organization, der(0x12, "1 2"))],
  "a BIT STRING": [named("2.5.4.45", der(0x03, Uint8Array.of(0, 0xff)))],
  "a SEQUENCE as a value": [named("2.5.4.16", sequence(text("a"), text("b")))],
};

const extensions: Readonly<Record<string, Trait>> = {
  "version 1": [extended()],
  "a SPIFFE id": [alternative(uri("spiffe://test/pod"))],
  "the host's names": [alternative(dnsName("localhost"), ipAddress(127, 0, 0, 1))],
  "an empty list of names": [alternative()],
  "an empty DNS name": [alternative(dnsName(""))],
  "odd DNS names": [alternative(dnsName("*"), dnsName('*, DNS:"\0\n'), dnsName("*.ü"))],
  "300 DNS names": [alternative(...Array.from({ length: 300 }, (_, at) => dnsName(`*.${at}.test`)))],
  "an address of five bytes": [alternative(ipAddress(127, 0, 0, 1, 0))],
  "other kinds of names": [alternative(
    der(0xa0, objectId(uuid), der(0xa0, text("a"))),
    der(0x81, "a@b"),
    der(0xa4, sequence()),
    der(0x88, Uint8Array.of(0x2a, 3)),
  )],
  "damaged alternative names": [extended(makeExtension("2.5.29.17", text("a"))), false],
  "a usage for clients only": [extended(extendedUsages(Usage.clientAuth))],
  "a UUID as a usage": [extended(extendedUsages(uuid, Usage.clientAuth, Usage.serverAuth))],
  "an empty list of usages": [extended(extendedUsages()), false],
  "an unknown extension": [extended(makeExtension(uuid, sequence()))],
  "an unknown critical extension": [extended(makeExtension(uuid, sequence(), true)), false],
  "the flag of an authority": [extended(isAuthority)],
};

const numbers: Readonly<Record<string, Trait>> = {
  "a start in 1950": [{ from: der(Tag.utcTime, "500101000000Z") }],
  "an end in 9999": [{ until: der(Tag.generalizedTime, "99991231235959Z") }],
  "a start in the future": [{ from: inDays(30) }, false],
  "a negative serial number": [{ serial: Uint8Array.of(0x80) }],
  "a serial number of 200 bytes": [{ serial: new Uint8Array(200).fill(1) }],
};

const keys: Readonly<Record<string, Trait>> = {
  "an RSA key": [{ keys: generateKeyPairSync("rsa", { modulusLength: 2048 }) }],
  "a P-384 key": [{ keys: generateKeyPairSync("ec", { namedCurve: "P-384" }) }],
};

const makeAuthority = (subject: Uint8Array) => buildCertificate({ subject, extensions: [isAuthority] });
const trusted = makeAuthority(commonName("Trusted"));
const strangers = [commonName("Other"), sequence(), trusted.subject, makeName([uuid, text("a")])].map(
  makeAuthority,
);

/** A certificate that every port accepts. */
export const usualCertificate = buildCertificate({
  subject: commonName("localhost"),
  signer: trusted,
  ...extensions["the host's names"][0],
});

/** @returns The paths of a server's key store and trust store. */
export function writeStores(): { readonly keyStore: string; readonly trustStore: string } {
  const directory = makeTempDir();
  const [keyStore, trustStore] = [join(directory, "own.pem"), join(directory, "ca.pem")];
  writeFileSync(keyStore, usualCertificate.key + usualCertificate.cert);
  writeFileSync(trustStore, trusted.cert);
  return { keyStore, trustStore };
}

export function listCertificateCases(seed: number, combinations: number): CertificateCase[] {
  const chance = new Chance(seed);
  const groups = [subjects, extensions, numbers, keys].map((group) => Object.entries(group));
  const combine = () =>
    groups.filter((_, at) => at < 2 || chance.happens(0.3)).map((each) => chance.pick(each));
  const mixes = [...groups.flat().map((trait) => [trait]), ...Array.from({ length: combinations }, combine)];
  return mixes.flatMap((traits) => {
    const title = traits.map(([name]) => name).join(", ");
    // Without a subject the alternative names count, and without those the subject does.
    const parts: CertificateParts = Object.assign(
      { subject: sequence() },
      ...traits.map(([, [each]]) => each),
    );
    const isValid = traits.every(([, [, isValid]]) => isValid !== false);
    return [
      { ...buildCertificate({ ...parts, signer: trusted }), title: `${title}: trusted`, isValid },
      {
        ...buildCertificate({ ...parts, signer: trusted, until: inDays(-0.5) }),
        title: `${title}: expired`,
        isValid: false,
      },
      {
        ...buildCertificate({ ...parts, signer: chance.pick(strangers) }),
        title: `${title}: of another authority`,
        isValid: false,
      },
    ];
  });
}
