/**
 * Stores that OpenSSL 3 and keytool 17 wrote, in `stores/`: all with the key and certificate of one server
 * (CN=srv, O=Zoon), which `ca.pem` signed, and with the password "changeit".
 * `go.p12` is from go-pkcs12 0.7.3.
 *
 * The two authorities in `twin_authorities.pem` have one name. Each signed a `twin_*.pem` with an authority
 * key identifier, and one without.
 */
import { describe, expect, test } from "bun:test";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { storeCrypto } from "../../../src/io/tls/store_crypto.ts";
import { readStore } from "../../../src/tls/read_store.ts";
import { type StoreCrypto, StoreError } from "../../../src/tls/store.ts";
import { openPrivateKey } from "../../../src/io/tls/private_key.ts";
import { describeTlsError } from "../../../src/tls/library_error.ts";
import { toPem } from "../../../src/tls/pem.ts";
import { countCases } from "../../kit/runner/quick_run.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";

const bytesOf = (name: string) => new Uint8Array(readFileSync(locateStore(name)));
const read = (name: string, password = "changeit") => readStore(bytesOf(name), password, storeCrypto);
const server = new X509Certificate(bytesOf("server.pem"));
const names = (pems: readonly string[]) =>
  pems.map((pem) => new X509Certificate(pem).subject.split("\n").at(-1));

describe("a key store", () => {
  for (
    const [name, trusted] of [
      ["openssl.p12", ["CN=srv"]],
      ["triple_des.p12", ["CN=srv"]],
      // As OpenSSL 1 and Java up to 15 write them by default.
      ["rc2.p12", ["CN=srv"]],
      // As cert-manager's profile Modern2023 writes them: the hash function has no NULL parameter.
      ["go.p12", ["CN=srv"]],
      ["keytool.p12", ["CN=srv"]],
      ["keytool.jks", ["CN=srv"]],
      ["plain.pem", ["CN=srv", "CN=Test CA"]],
      ["encrypted.pem", ["CN=srv"]],
      ["old_encrypted.pem", ["CN=srv"]],
    ] as const
  ) {
    test(`has the server's key and its chain: ${name}`, () => {
      const { keys: [{ key, passphrase, chain }], trusted: found } = read(name);
      expect(server.checkPrivateKey(createPrivateKey({ key, passphrase }))).toBe(true);
      expect(names(chain)).toEqual(name.endsWith("encrypted.pem") ? ["CN=srv"] : ["CN=srv", "CN=Test CA"]);
      expect(names(found)).toEqual([...trusted]);
    });
  }

  test("keeps a key encrypted if it decrypts to other bytes, as one with another password can", () => {
    const keyBytes = createPrivateKey(read("go.p12").keys[0].key).export({ type: "pkcs8", format: "der" });
    const decrypt: StoreCrypto["decrypt"] = (...inputs) => {
      const bytes = storeCrypto.decrypt(...inputs);
      return keyBytes.equals(bytes) ? Uint8Array.of(0x30, 0, 1, 2) : bytes;
    };
    expect(readStore(bytesOf("go.p12"), "changeit", { ...storeCrypto, decrypt }).keys).toMatchObject([
      { key: expect.stringContaining("ENCRYPTED PRIVATE KEY"), passphrase: "changeit" },
    ]);
  });
});

describe("a trust store", () => {
  for (const name of ["trust.p12", "trust.jks", "openssl_trust.p12", "ca.pem"]) {
    test(`has the authority's certificate: ${name}`, () => {
      const { keys, trusted } = read(name);
      expect([keys, names(trusted)]).toEqual([[], ["CN=Test CA"]]);
    });
  }
});

describe("a store that cannot be read", () => {
  const problem = (file: Uint8Array, password = "changeit", crypto = storeCrypto) => {
    try {
      readStore(file, password, crypto);
    } catch (error) {
      if (error instanceof StoreError) return error.message;
      throw error;
    }
    return "";
  };

  test("says that the password is wrong", () => {
    for (
      const name of ["openssl.p12", "keytool.p12", "triple_des.p12", "rc2.p12", "keytool.jks", "trust.jks"]
    ) {
      expect(problem(bytesOf(name), "other")).toBe("the password is wrong, or the file is damaged");
    }
  });

  test("says so without a MAC, too, where some wrong passwords give valid padding", () => {
    const file = bytesOf("no_mac.p12");
    expect(problem(file)).toBe("");
    const problems = new Set(Array.from({ length: 600 }, (_, password) => problem(file, `${password}`)));
    expect([...problems]).toEqual(["the password is wrong, or the file is damaged"]);
  });

  test("is named if its format is none", () => {
    expect(problem(new TextEncoder().encode("hello"))).toContain("not PEM, PKCS12 or JKS");
    expect(problem(new Uint8Array())).toContain("not PEM, PKCS12 or JKS");
  });

  test("never crashes, hangs or grows, however it is damaged", () => {
    const random = seededRandom(7);
    // Accepts any password, so that the damage gets past the first check, and takes no time.
    const digest = new Uint8Array(32);
    const lenient: StoreCrypto = {
      hash: () => digest,
      hmac: () => new Uint8Array(),
      pbkdf2: () => digest,
      decrypt: (_algorithm, _key, _iv, bytes) => bytes,
    };
    for (const name of ["keytool.jks", "trust.jks", "trust.p12", "openssl.p12", "plain.pem"]) {
      const whole = bytesOf(name);
      for (let round = 0; round < countCases(1000); round++) {
        const file = whole.slice(0, round % 4 === 0 ? randomBelow(random, whole.length) : whole.length);
        for (let changes = randomBelow(random, 4); changes > 0 && file.length > 0; changes--) {
          file[randomBelow(random, file.length)] = randomBelow(random, 256);
        }
        if (name.endsWith(".jks") && file.length > 20) seal(file);
        problem(file, "changeit", name.endsWith(".p12") ? lenient : storeCrypto);
      }
    }
  });
});

/** Makes the digest at the end of a JKS file match its content. */
function seal(file: Uint8Array): void {
  const secret = Uint8Array.from([..."changeit"].flatMap((char) => [0, char.charCodeAt(0)]));
  const salt = new TextEncoder().encode("Mighty Aphrodite");
  file.set(storeCrypto.hash("sha1", secret, salt, file.subarray(0, file.length - 20)), file.length - 20);
}

describe("a PEM file as people save it", () => {
  const forms: Readonly<Record<string, (text: string) => Uint8Array | string>> = {
    "by Notepad": (text) => `\ufeff${text.replaceAll("\n", "\r\n")}`,
    "by PowerShell": (text) => Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
    "by echo $VARIABLE": (text) => text.replaceAll("\n", " "),
    "out of JSON": (text) => JSON.stringify(text),
    "out of YAML": (text) => text.replace(/^/gm, "    "),
    "out of a secret of Kubernetes": (text) => btoa(text),
  };
  for (const [how, save] of Object.entries(forms)) {
    test(`is read: ${how}`, () => {
      for (const name of ["plain.pem", "encrypted.pem", "old_encrypted.pem"]) {
        const saved = Buffer.from(save(Buffer.from(bytesOf(name)).toString()));
        expect(readStore(saved, "changeit", storeCrypto)).toEqual(read(name));
      }
    });
  }

  test("a certificate as DER is read", () => {
    expect(names(readStore(server.raw, "", storeCrypto).trusted)).toEqual(["CN=srv"]);
  });

  test("a lost line is named as damage", () => {
    const cut = Buffer.from(server.toString().split("\n").toSpliced(3, 1).join("\n"));
    expect(() => readStore(cut, "", storeCrypto)).toThrow('the lines after "BEGIN CERTIFICATE" are damaged');
  });
});

test("errors of the TLS library are put into plain words", () => {
  const textOf = (fail: () => unknown) => {
    try {
      return fail();
    } catch (error) {
      return describeTlsError(error);
    }
  };
  const { key } = read("encrypted.pem").keys[0];
  expect(textOf(() => openPrivateKey(key, "wrong"))).toContain("password");
  const damaged = "a key or certificate is damaged, or has an unknown format";
  expect(textOf(() => createPrivateKey("no key"))).toBe(damaged);
  expect(textOf(() => new X509Certificate(toPem("CERTIFICATE", Uint8Array.of(1, 2, 3))))).toBe(damaged);
  expect(describeTlsError(new Error("error:10000410:SSL routines:OPENSSL_internal:SOME_NEW_REASON")))
    .toBe("TLS fails: some new reason");
  expect(describeTlsError(new Error("it has no certificate"))).toBe("it has no certificate");
});
