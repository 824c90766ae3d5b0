import { describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { concatBytes } from "../../../src/base/bytes.ts";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { isCertificateSubject } from "../../../src/base/subject.ts";
import { readSubject } from "../../../src/tls/certificate.ts";
import { DerError, Tag } from "../../../src/tls/der.ts";
import { parsePemBlocks } from "../../../src/tls/pem.ts";
import { countCases, slowTest } from "../../kit/quick_run.ts";
import { locateStore } from "../../kit/tls_stores.ts";

const derOf = (name: string) => parsePemBlocks(readFileSync(locateStore(name), "utf8")).at(-1)!.der;

describe("the subject of a certificate", () => {
  test("is written as Java does", () => {
    expect(readSubject(derOf("server.pem"))).toBe("CN=srv,O=Zoon");
    expect(readSubject(derOf("odd_names.pem"))).toBe(
      String.raw`CN=Ada  Lovelace\;\<x\>\\y,1.2.840.113549.1.9.1=#160f616461406578616d706c652e6f7267,` +
        String.raw`OU=\#second,OU=a/b+UID=u1,O=Foo\, Inc. \"x\",` + "L=Müñchen,C=DE",
    );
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
      const [text, isOne] of [[`CN=${long}`, true], [`CN=${"\\,".repeat(500_000)}`, true], [
        "1.".repeat(500_000),
        false,
      ]]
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

/** @returns A value of DER with these parts as its content. */
function der(tag: number, ...parts: readonly Uint8Array[]): Uint8Array {
  const content = parts.reduce((sum, part) => sum + part.length, 0);
  const size = content < 0x80 ? [] : bigEndian(content);
  const head = [tag, ...(size.length === 0 ? [content] : [0x80 | size.length, ...size])];
  return concatBytes([Uint8Array.from(head), ...parts]);
}

function bigEndian(number: number): number[] {
  const bytes: number[] = [];
  for (let left = number; left > 0; left = Math.floor(left / 256)) bytes.unshift(left % 256);
  return bytes;
}
