import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { isCertificateSubject } from "../../../src/base/subject.ts";
import { readCertificate } from "../../../src/tls/certificate.ts";
import { DerError, Tag } from "../../../src/tls/der.ts";
import { parsePemBlocks } from "../../../src/tls/pem.ts";
import { countCases, slowTest } from "../../kit/runner/quick_run.ts";
import { buildCertificate, der, makeName } from "../../kit/tls/raw_certificate.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const readSubject = (der: Uint8Array) => readCertificate(der).subject;
const derOf = (name: string) => parsePemBlocks(readFileSync(locateStore(name), "utf8")).at(-1)!.der;

describe("the subject of a certificate", () => {
  test("is written as Java does", () => {
    expect(readSubject(derOf("server.pem"))).toBe("CN=srv,O=Zoon");
    expect(readSubject(derOf("odd_names.pem"))).toBe(
      String.raw`CN=Ada  Lovelace\;\<x\>\\y,1.2.840.113549.1.9.1=#160f616461406578616d706c652e6f7267,` +
        String.raw`OU=\#second,OU=a/b+UID=u1,O=Foo\, Inc. \"x\",` + "L=Müñchen,C=DE",
    );
  });

  test("may be empty, or have an attribute with numbers of any size, up to Java's limit", () => {
    const read = (...ids: string[]) =>
      readSubject(
        buildCertificate({ subject: makeName(...ids.map((id) => [id, der(Tag.utf8String, "a")] as const)) })
          .raw,
      );
    expect(read()).toBe("");
    for (const id of ["2.25.329800735698586629295641978511506172918", "2.18446744073709551616.1", "1.39.0"]) {
      expect(read(id)).toBe(`${id}=#0c0161`);
    }
    expect(read(`1.2${".1".repeat(4095)}`)).toEndWith(".1=#0c0161");
    expect(() => read(`1.2${".1".repeat(4096)}`)).toThrow(DerError);
  });

  test("is refused, never half read, if the certificate is cut off", () => {
    const der = derOf("server.pem");
    for (let length = 0; length < der.length; length++) {
      expect(() => readSubject(der.subarray(0, length))).toThrow(DerError);
    }
  });

  test("is found without a version field, and refused if it or a part of it is missing", () => {
    const empty = der(Tag.sequence);
    const read = (...subject: Uint8Array[]) =>
      readSubject(der(Tag.sequence, der(Tag.sequence, empty, empty, empty, empty, ...subject)));
    const commonName = (...value: Uint8Array[]) =>
      der(
        Tag.sequence,
        der(Tag.set, der(Tag.sequence, der(Tag.objectId, Uint8Array.of(0x55, 4, 3)), ...value)),
      );
    expect(read(commonName(der(Tag.utf8String, Buffer.from("ada"))))).toBe("CN=ada");
    expect(() => read(commonName())).toThrow(DerError);
    expect(() => read()).toThrow(DerError);
  });

  test("throws nothing but a DerError, however the certificate is damaged", () => {
    const random = seededRandom(11);
    for (const name of ["server.pem", "odd_names.pem"]) {
      const whole = derOf(name);
      // The names are in the first part, so most changes go there.
      for (let round = 0; round < countCases(2_000); round++) {
        const der = whole.slice();
        for (let changes = randomBelow(random, 4); changes >= 0; changes--) {
          der[randomBelow(random, Math.min(der.length, 400))] = randomBelow(random, 256);
        }
        try {
          expect(typeof readSubject(der)).toBe("string");
        } catch (error) {
          expect(error).toBeInstanceOf(DerError);
        }
      }
    }
  });

  slowTest("may be a megabyte long, and so may what a client takes for one", () => {
    const long = "a".repeat(1_000_000);
    const part = der(
      Tag.set,
      der(
        Tag.sequence,
        der(Tag.objectId, Uint8Array.of(0x55, 4, 3)),
        der(Tag.printableString, new TextEncoder().encode(long)),
      ),
    );
    const empty = der(Tag.sequence);
    const fields = [der(Tag.integer, new Uint8Array(1)), empty, empty, empty, der(Tag.sequence, part)];
    expect(readSubject(der(Tag.sequence, der(Tag.sequence, ...fields))) === `CN=${long}`).toBe(true);
    for (
      const [text, isOne] of [
        [`CN=${long}`, true],
        [`CN=${"\\,".repeat(500_000)}`, true],
        ["1.".repeat(500_000), false],
      ]
    ) {
      expect(isCertificateSubject(String(text))).toBe(Boolean(isOne));
    }
  });
});

test("a PEM file with many beginnings and no end is read only once", () => {
  const text = "-----BEGIN CERTIFICATE-----\nQUJD\n";
  expect(parsePemBlocks(text.repeat(100_000))).toEqual([]);
  expect(parsePemBlocks(`${text.repeat(100_000)}-----END CERTIFICATE-----`)).toHaveLength(1);
});
