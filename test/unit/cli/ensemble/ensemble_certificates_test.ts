import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildTlsSettings, readCertificateSettings } from "../../../../cli/ensemble/ensemble_certificates.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

test("the keys of certificates follow an ensemble whose directory was moved, and others stay", () => {
  const directory = makeTempDir();
  const config = join(directory, "zoo.cfg");
  expect(readCertificateSettings(directory, config)).toEqual([]);
  const own = "ssl.crl.location=/etc/revoked.pem\n";
  const lines = buildTlsSettings("/elsewhere").map((setting) => `${setting.join("=")}\n`);
  writeFileSync(config, own + lines.join(""));
  const paths = buildTlsSettings(directory).filter(([key]) => key.startsWith("ssl."));
  expect(readCertificateSettings(directory, config)).toEqual(paths);
  writeFileSync(config, own);
  expect(readCertificateSettings(directory, config)).toEqual([]);
});
