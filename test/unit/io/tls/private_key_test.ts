/** A wrong password decrypts one key in 256 without an error, to bytes that are no key. */
import { expect, test } from "bun:test";
import { createPrivateKey, generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { loadTlsOptions } from "../../../../cli/lib/connect/client_tls.ts";
import { passwordVariable } from "../../../../cli/lib/connect/tls_flags.ts";
import { CertificateFiles } from "../../../../cli/lib/certificates/certificate_files.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";

const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const terms = { days: 1, renew: false };

function findPasswordWithValidPadding(key: string): string {
  for (let tries = 0;; tries++) {
    try {
      createPrivateKey({ key, passphrase: String(tries) });
    } catch (error) {
      if ((error as { code: string }).code !== "ERR_OSSL_BAD_DECRYPT") return String(tries);
    }
  }
}

test.each(["pkcs8", "sec1"] as const)("the message names the password of such a key in %s", async (type) => {
  const key = privateKey.export({
    type,
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "secret",
  }) as string;
  const directory = makeTempDir();
  await CertificateFiles.open(directory, terms);
  writeFileSync(join(directory, "ca.key"), key);
  process.env[passwordVariable] = findPasswordWithValidPadding(key);

  expect(() => loadTlsOptions({ ZOON_CERT: key, [passwordVariable]: process.env[passwordVariable] }))
    .toThrow("the password of its key is wrong or missing. If the password is right, the key is damaged");
  await expectFailure(
    CertificateFiles.open(directory, terms),
    `its password is wrong or missing: give it in ${passwordVariable}. If the password is right, the key is damaged`,
  );
});

test("the message for a damaged key that is not encrypted names no password", () => {
  const key = (privateKey.export({ type: "pkcs8", format: "pem" }) as string).replace(/\n.{8}/, "\nAAAAAAAA");
  expect(() => loadTlsOptions({ ZOON_CERT: key })).toThrow(
    /: a key or certificate is damaged, or has an unknown format$/,
  );
});

test("the message for a key with an unsupported cipher names the cipher, and no password", () => {
  // Made by openssl pkcs8 -topk8 -v1 PBE-MD5-DES.
  const pkcs8 = locateStore("md5_des.pem");
  const sec1 = privateKey.export({
    type: "sec1",
    format: "pem",
    cipher: "aes-256-cbc",
    passphrase: "changeit",
  });
  for (const key of [pkcs8, String(sec1).replace("AES-256", "CAMELLIA-256")]) {
    expect(() => loadTlsOptions({ ZOON_CERT: key, [passwordVariable]: "changeit" }))
      .toThrow(/cannot be used: its key is encrypted with an unsupported cipher.*openssl pkcs8/);
  }
});
