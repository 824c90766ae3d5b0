/** How `zoon secure` checks the certificates of another authority. */
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { prepareCertificates } from "../../../../cli/setup/secure/certificates.ts";
import { makeAuthority, makeServerCertificate } from "../../../kit/tls/certificate_chains.ts";
import { failure } from "../../../kit/failure.ts";
import type { RawCertificate } from "../../../kit/tls/raw_certificate.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const root = makeAuthority("root", { keys: generateKeyPairSync("rsa", { modulusLength: 2048 }) });
const issuing = makeAuthority("issuing", { signer: root });

function prepare(...chain: RawCertificate[]) {
  const directory = makeTempDir();
  writeFileSync(join(directory, "ca.pem"), root.cert);
  writeFileSync(join(directory, "client.pem"), chain[0].key + chain.map(({ cert }) => cert).join(""));
  return prepareCertificates(directory, ["127.0.0.1"]);
}

test("a certificate needs the chain to its authority", async () => {
  const own = makeServerCertificate(issuing);
  expect((await prepare(own, issuing)).client).toEndWith("client.pem");
  expect((await failure(prepare(own))).message).toContain("it is signed by CN=issuing, and neither");
});

test("a signature that only Java can check is refused", async () => {
  const { message } = await failure(prepare(makeServerCertificate(root, { saltLength: 99 })));
  expect(message).toContain("does not support the algorithm");
});
