/**
 * The certificates of `zoon secure`. Files that are there are only checked. Missing ones are made if the
 * directory can sign them.
 */
import { X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { TlsOptions } from "../../../mod.ts";
import { nodeDialer } from "../../../src/io/network/node_network.ts";
import { formatIssuer } from "../../../src/io/tls/certificate_names.ts";
import { findOwnCertificateProblem } from "../../../src/io/tls/own_certificate.ts";
import { canVerify, hasTrustedSigner } from "../../../src/io/tls/signers.ts";
import { parsePemBlocks } from "../../../src/tls/pem.ts";
import { isPem, loadTlsOptions, readServerKey } from "../../lib/connect/client_tls.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { passwordVariable, tlsVariables } from "../../lib/connect/tls_flags.ts";
import type { Owner } from "../../lib/certificates/authority.ts";
import { CertificateFiles, toSafeFileName } from "../../lib/certificates/certificate_files.ts";

export interface Certificates {
  /** Paths of the CA certificate, and of the client key and certificate that this command uses. */
  readonly ca: string;
  readonly client: string;
  /** TLS options for this command's own connections. */
  readonly tls: TlsOptions;
  /** The certificate file of each host, if the directory has one. */
  readonly ofHosts: ReadonlyMap<string, string>;
}

const terms = { days: 365, renew: false };

/** @throws {CliError} If a file cannot be read or made, or if servers would refuse it. */
export async function prepareCertificates(
  directory: string,
  hosts: readonly string[],
): Promise<Certificates> {
  const pathOf = (name: string) => join(directory, `${toSafeFileName(name)}.pem`);
  const ca = process.env[tlsVariables.ca] || pathOf("ca");
  const client = process.env[tlsVariables.cert] || pathOf("client");
  if (isPem(ca) || isPem(client)) throw wrongUsage("ZOON_CA and ZOON_CERT must name files for this command");
  const isNew = ![ca, client, ...hosts.map(pathOf)].some((path) => existsSync(path));
  const canSign = ca === pathOf("ca") && (isNew || existsSync(join(directory, "ca.key")));
  if (!canSign && !existsSync(ca)) {
    throw failure(`there is no ${ca}: put the certificate of your authority there, or name it with --ca`);
  }
  const remedy = (name: string) =>
    canSign
      ? `"zoon certificates ${directory} ${name} --renew" replaces it`
      : "get another one from your authority";

  const trusted = !existsSync(ca) ? [] : parseCertificates(
    loadTlsOptions({ [passwordVariable]: process.env[passwordVariable], [tlsVariables.ca]: ca })!.ca,
  );
  if (trusted.length > 0 && !trusted.some(isValid)) throw failure(`${ca} has expired: ${remedy(hosts[0])}`);
  const owners: Owner[] = hosts.map((name) => ({ name, hosts: [name, "localhost", "127.0.0.1", "::1"] }));
  if (client === pathOf("client")) owners.push({ name: "client" });
  const missing = owners.filter(({ name }) => !existsSync(pathOf(name)));
  if (canSign && missing.length > 0) {
    const files = await CertificateFiles.open(directory, terms);
    for (const owner of missing) await files.ensureCertificate(owner, terms);
  }
  if (!existsSync(client)) {
    throw failure(
      `there is no ${client}: put the key and certificate of a client there, or name them with --cert and --key`,
    );
  }

  const tls = loadTlsOptions({ ...process.env, [tlsVariables.ca]: ca, [tlsVariables.cert]: client })!;
  const authorities = parseCertificates(tls.ca);
  const ofHosts = new Map(
    hosts.map((host) => [host, pathOf(host)] as const).filter(([, path]) => existsSync(path)),
  );
  for (const [host, path] of ofHosts) {
    const { cert } = readServerKey(path);
    const problem = findChainProblem(cert, authorities, ca) ??
      await findOwnCertificateProblem(cert, [host], (name) => nodeDialer.resolve(name).catch(() => []));
    if (problem !== undefined) throw failure(`servers would refuse ${path}: ${problem}; ${remedy(host)}`);
  }
  const problem = findChainProblem(tls.cert!, authorities, ca);
  if (problem !== undefined) {
    throw failure(`servers would refuse ${client}: ${problem}; ${remedy("--client client")}`);
  }
  return { ca, client, tls, ofHosts };
}

function parseCertificates(pem: TlsOptions["ca"]): X509Certificate[] {
  return [pem ?? []].flat().flatMap(parsePemBlocks).map(({ text }) => new X509Certificate(text));
}

function isValid({ validFrom, validTo }: X509Certificate): boolean {
  return Date.parse(validFrom) <= Date.now() && Date.now() < Date.parse(validTo);
}

/**
 * @param chain A certificate, then those that signed it.
 * @returns Why it does not lead to an authority; undefined if it does.
 */
function findChainProblem(
  chain: string,
  authorities: readonly X509Certificate[],
  ca: string,
): string | undefined {
  const [own, ...others] = parseCertificates(chain);
  if (!isValid(own)) return `it is valid from ${own.validFrom} to ${own.validTo}`;
  if (hasTrustedSigner({ own, others }, authorities, canVerify)) return undefined;
  if (hasTrustedSigner({ own, others }, authorities)) {
    return "Zoon does not support the algorithm of a signature in its chain";
  }
  const issuer = formatIssuer(own);
  return `it is signed by ${issuer}, and neither ${ca} nor the file itself has the certificate chain to that issuer`;
}
