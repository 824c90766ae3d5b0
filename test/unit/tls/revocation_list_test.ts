import "reflect-metadata/lite";
import { X509CrlGenerator } from "@peculiar/x509";
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { describe, expect, test } from "bun:test";
import { toPem } from "../../../src/tls/pem.ts";
import { readCertificate } from "../../../src/tls/certificate.ts";
import { isRevoked, readRevocationLists } from "../../../src/tls/revocation_list.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

async function listUntil(
  nextUpdate: Date | undefined,
  issuer = "CN=CA",
  serials: readonly string[] = [],
): Promise<Uint8Array> {
  const { privateKey } = await crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const crl = await X509CrlGenerator.create({
    issuer,
    entries: serials.map((serialNumber) => ({ serialNumber, revocationDate: new Date() })),
    nextUpdate,
    signingKey: privateKey,
    signingAlgorithm: algorithm,
  });
  return new Uint8Array(crl.rawData);
}

const bytesOf = (text: string) => new TextEncoder().encode(text);

describe("readRevocationLists()", () => {
  test("finds all lists of a file, and when newer ones are due", async () => {
    // From 2050 on a certificate's times have another type.
    const dates = [
      new Date("1999-01-01T00:00:00Z"),
      new Date("2030-02-03T04:05:06Z"),
      new Date("2051-01-01T00:00:00Z"),
      undefined,
    ];
    const lists = await Promise.all(dates.map((date) => listUntil(date)));
    const file = lists.map((der) => toPem("X509 CRL", der)).join("some words\n");
    expect(readRevocationLists(bytesOf(file)).map(({ nextUpdateMs }) => nextUpdateMs)).toEqual(
      dates.map((date) => date?.getTime()),
    );
  });

  test("refuses a file without one, and a damaged one", async () => {
    expect(() => readRevocationLists(bytesOf("-----BEGIN CERTIFICATE-----"))).toThrow("no list");
    const list = await listUntil(undefined);
    const dated = Buffer.from(await listUntil(new Date("2030-02-03T04:05:06Z")));
    dated.write("x", dated.indexOf("300203"));
    expect(() => readRevocationLists(dated)).toThrow("damaged");
    expect(() => readRevocationLists(list.subarray(0, 40))).toThrow("damaged");
    expect(() => readRevocationLists(bytesOf(toPem("X509 CRL", Uint8Array.of(0x30, 0))))).toThrow("damaged");
  });
});

test("isRevoked() finds a certificate by its serial number, in the list of its own authority", async () => {
  const file = readFileSync(locateStore("client.pem"), "utf8");
  const { raw, serialNumber, issuer } = new X509Certificate(
    file.slice(file.indexOf("-----BEGIN CERTIFICATE")),
  );
  const dueAt = new Date("2050-01-01T00:00:00Z");
  const isIn = async (name: string, ...serials: string[]) =>
    isRevoked(readCertificate(raw), readRevocationLists(await listUntil(dueAt, name, serials)));
  expect(await isIn(issuer, "01", serialNumber, "02")).toBe(true);
  expect(await isIn(issuer, "01")).toBe(false);
  expect(await isIn(issuer)).toBe(false);
  expect(await isIn("CN=Other", serialNumber)).toBe(false);
});
