/** Certificates of a local ensemble: one for all servers, which are on this machine, and one for clients. */
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { parseProperties } from "../../src/base/properties_file.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import type { Setting } from "../lib/local_ensemble/server_zoo_cfg.ts";

/** Name of the certificates' directory inside the ensemble's directory. */
const certificatesName = "certificates";
const days = 365;
/** A certificate that expires within this time is renewed at the start. */
const leftDaysMin = 30;

/** Makes missing certificates, and renews those that expire soon. @throws {CliError} */
export async function ensureCertificates(directory: string): Promise<void> {
  const { CertificateFiles } = await import("../lib/certificates/certificate_files.ts");
  const files = await CertificateFiles.open(join(directory, certificatesName), { days, renew: true });
  for (const owner of [{ name: "server", hosts: ["localhost", "127.0.0.1", "::1"] }, { name: "client" }]) {
    const { expires } = await files.ensureCertificate(owner, { days, renew: false });
    if (expires.getTime() - Date.now() < leftDaysMin * 86_400_000) {
      await files.ensureCertificate(owner, { days, renew: true });
    }
  }
}

/** The client ports accept both TLS and plain connections, and the servers use TLS with each other. */
export function buildTlsSettings(directory: string): Setting[] {
  const pathOf = (name: string) => resolve(directory, certificatesName, name);
  return [
    ["client.portUnification", "true"],
    ["sslQuorum", "true"],
    ...["ssl.", "ssl.quorum."].flatMap((prefix): Setting[] => [
      [`${prefix}keyStore.location`, pathOf("server.pem")],
      [`${prefix}trustStore.location`, pathOf("ca.pem")],
    ]),
  ];
}

/**
 * Reads which certificates an existing ensemble uses.
 *
 * @param config A server's zoo.cfg.
 * @returns The keys that name them, with their paths now, as the directory may have been moved; none if it
 *   was made without TLS.
 */
export function readCertificateSettings(directory: string, config: string): Setting[] {
  if (!existsSync(config)) return [];
  return [...parseProperties(readFileSync(config, "latin1"))].flatMap(([key, { value }]): Setting[] =>
    key.startsWith("ssl.") && basename(dirname(value)) === certificatesName
      ? [[key, resolve(directory, certificatesName, basename(value))]]
      : []
  );
}

/** @returns The flags with which commands connect to the ensemble by TLS. */
export function formatTlsFlags(directory: string): string {
  const pathOf = (name: string) => quoteForShell(join(directory, certificatesName, name));
  return `--ca ${pathOf("ca.pem")} --cert ${pathOf("client.pem")}`;
}
