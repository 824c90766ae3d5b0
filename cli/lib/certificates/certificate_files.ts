/**
 * A directory of certificates:
 *
 *     ca.pem         the authority's certificate, for all: `ssl.trustStore.location` and `--ca`
 *     ca.key         its key, which signs the others
 *     <name>.pem     key and certificate of a server or a client: `ssl.keyStore.location` and `--cert`
 *     revoked.pem    list of revoked certificates, once there is one: `ssl.crl.location`
 *     revoked/       the revoked certificates
 */
import { X509Certificate } from "node:crypto";
import { existsSync, lstatSync, readdirSync, realpathSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { decodeLeniently, normalizeText } from "../../../src/base/text_files.ts";
import { readWholeFile } from "../../../src/io/disk/read_input.ts";
import { readNames } from "../../../src/io/tls/certificate_names.ts";
import { openPrivateKey } from "../../../src/io/tls/private_key.ts";
import { describeTlsError, wrongKeyPassword } from "../../../src/tls/library_error.ts";
import { tidyPem } from "../../../src/tls/pem.ts";
import { failure, wrongUsage } from "../kit/errors.ts";
import { passwordVariable } from "../connect/tls_flags.ts";
import { Authority, type Issued, type Owner } from "./authority.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { makeDirectory } from "../kit/files/make_directory.ts";
import { writeAtomically } from "../kit/files/replace_file.ts";

const dayMs = 86_400_000;
const authorityDays = 3650;
/** File names that the certificate authority uses. No server or client may have one of them. */
const ownNames: readonly string[] = ["ca", "revoked"];

/** @throws {CliError} If two owners, or an owner and the authority, would have the same file. */
export function checkNames(names: readonly string[]): void {
  const taken = names.find((name) => ownNames.includes(name));
  if (taken !== undefined) {
    throw wrongUsage(`${taken}.pem belongs to the certificate authority: choose another name`);
  }
  const twice = names.find((name, at) => names.indexOf(name) !== at);
  if (twice !== undefined) {
    throw wrongUsage(`${twice} is named twice: each certificate needs a unique name`);
  }
}

export interface CertificateFile {
  readonly path: string;
  readonly owner: Owner;
  readonly expires: Date;
  readonly state: "new" | "renewed" | "kept";
}

/** Options for issuing certificates. */
export interface Terms {
  /** Days from now until a new certificate expires. */
  readonly days: number;
  /** Replace existing certificates. */
  readonly renew: boolean;
}

/** Makes, renews and revokes the certificates of a directory. */
export class CertificateFiles {
  readonly authority: CertificateFile;
  readonly #directory: string;
  readonly #signer: Authority;

  private constructor(directory: string, signer: Authority, pem: string, state: CertificateFile["state"]) {
    this.#directory = directory;
    this.authority = describeCertificateFile(join(directory, "ca.pem"), pem, state);
    this.#signer = signer;
  }

  /**
   * Opens the directory's authority; makes the directory and the authority if there is none. With `renew`, an
   * authority that would expire before new certificates is renewed.
   *
   * @throws {CliError}
   */
  static async open(directory: string, { days, renew }: Terms): Promise<CertificateFiles> {
    const path = join(directory, "ca.pem"), keyPath = join(directory, "ca.key");
    const missing = [path, keyPath].filter((each) => !existsSync(each));
    const until = daysFromNow(authorityDays);
    if (missing.length === 2) {
      // A random suffix tells several CAs in one trust store apart.
      const { authority, files } = await Authority.make(`Zoon CA ${crypto.randomUUID().slice(0, 4)}`, until);
      makeDirectory(directory);
      writePemFile(keyPath, files.key, 0o600);
      writePemFile(path, files.certificate, 0o644);
      return new CertificateFiles(directory, authority, files.certificate, "new");
    }
    if (missing.length === 1) {
      throw failure(`${missing[0]} is missing: signing needs both ${path} and ${keyPath}`);
    }
    const signer = await openAuthority(path, keyPath);
    const found = new CertificateFiles(directory, signer, readPemFile(path), "kept");
    if (renew && signer.expires < daysFromNow(days)) {
      const renewed = await signer.renew(until);
      if (renewed !== undefined) {
        writePemFile(path, renewed.certificate, 0o644);
        return new CertificateFiles(directory, renewed.authority, renewed.certificate, "renewed");
      }
    }
    if (signer.expires > new Date()) return found;
    throw failure(`${path} has expired: add --renew`);
  }

  /** The existing certificates of servers and clients. @throws {CliError} */
  get all(): CertificateFile[] {
    return readdirSync(this.#directory).sort()
      .filter((name) => name.endsWith(".pem") && !ownNames.includes(name.slice(0, -4)))
      .map((name) => this.#read(join(this.#directory, name)));
  }

  /**
   * Makes the certificate of an owner, or keeps the existing one.
   *
   * @throws {CliError} If the existing one lacks some of the owner's host names.
   */
  async ensureCertificate(owner: Owner, { days, renew }: Terms): Promise<CertificateFile> {
    const path = this.#pathOf(owner.name);
    const found = existsSync(path) ? this.#read(path) : undefined;
    const before = found?.owner.hosts ?? [];
    const added = (owner.hosts ?? []).filter((host) => !before.includes(host));
    if (found !== undefined && !renew) {
      if (added.length === 0) return found;
      throw failure(`${path} exists, but lacks the name ${added.join(", ")}: add --renew to replace it`);
    }
    if (found !== undefined && found.owner.name !== owner.name && lstatSync(path).isSymbolicLink()) {
      throw failure(
        `${path} is a link to the certificate of ${found.owner.name}, which would be lost: remove the link first`,
      );
    }
    const hosts = [...before, ...added];
    const { key, certificate } = await this.#signer.issue(
      { name: owner.name, ...(hosts.length === 0 ? {} : { hosts }) },
      daysFromNow(days),
    );
    writePemFile(path, key + certificate, 0o600);
    return describeCertificateFile(path, certificate, found === undefined ? "new" : "renewed");
  }

  /**
   * Revokes a certificate and moves its file away.
   * @returns The list of revoked certificates.
   * @throws {CliError}
   */
  async revoke(name: string): Promise<string> {
    const path = this.#pathOf(name);
    if (!existsSync(path)) throw wrongUsage(`cannot revoke ${path}: the file does not exist`);
    const list = join(this.#directory, "revoked.pem"), away = join(this.#directory, "revoked");
    const certificate = parseCertificate(readPemFile(path), path);
    const before = existsSync(list) ? readPemFile(list) : undefined;
    writePemFile(list, await this.#signer.revoke(certificate.toString(), before), 0o644);
    makeDirectory(away);
    renameSync(path, join(away, `${toSafeFileName(name)}-${certificate.serialNumber.toLowerCase()}.pem`));
    return list;
  }

  #read(path: string): CertificateFile {
    return describeCertificateFile(path, readPemFile(path), "kept");
  }

  #pathOf(name: string): string {
    return join(this.#directory, `${toSafeFileName(name)}.pem`);
  }
}

async function openAuthority(path: string, keyPath: string): Promise<Authority> {
  const files: Issued = { certificate: readPemFile(path), key: readPemFile(keyPath) };
  const certificate = parseCertificate(files.certificate, path);
  if (!certificate.ca) throw failure(`${path} is not a CA certificate`);
  const passphrase = process.env[passwordVariable] ?? "";
  try {
    const key = openPrivateKey(files.key, passphrase);
    if (certificate.checkPrivateKey(key)) return await Authority.open(files.certificate, key);
  } catch (error) {
    const reason = describeTlsError(error)
      .replace(wrongKeyPassword, `its password is wrong or missing: give it in ${passwordVariable}`);
    throw failure(`cannot use the key in ${keyPath}: ${reason}`);
  }
  throw failure(`${keyPath} is not the key of ${path}`);
}

/** Replaces the `:` of an IPv6 address and the `*` of a wildcard, which some file systems forbid. */
export function toSafeFileName(name: string): string {
  return name.replaceAll(":", "-").replaceAll("*", "_");
}

/** Describes a certificate file. @throws {CliError} */
function describeCertificateFile(
  path: string,
  text: string,
  state: CertificateFile["state"],
): CertificateFile {
  const certificate = parseCertificate(text, path);
  const { subject, alternatives } = readNames(certificate);
  const [, name = path] = /^CN=(.*)$/m.exec(subject) ?? [];
  const hosts = alternatives.split(", ").map((each) =>
    each.replace(/^(?:DNS|IP Address):/, "").toLowerCase()
  );
  return {
    path,
    owner: { name, ...(alternatives === "" ? {} : { hosts: hosts.map(shortenIpv6Address) }) },
    expires: new Date(certificate.validTo),
    state,
  };
}

/** @returns An IPv6 address in its short form; other names unchanged. */
export function shortenIpv6Address(host: string): string {
  return host.includes(":") ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host;
}

function daysFromNow(days: number): Date {
  return new Date(Date.now() + days * dayMs);
}

/** Parses a certificate. @throws {CliError} If the text contains no valid certificate. */
function parseCertificate(text: string, path: string): X509Certificate {
  try {
    return new X509Certificate(text);
  } catch {
    throw failure(`${path} does not contain a valid certificate: move the file elsewhere`);
  }
}

/** Reads a PEM file. @throws {CliError} If it cannot be read. */
function readPemFile(path: string): string {
  try {
    return tidyPem(normalizeText(decodeLeniently(readWholeFile(path))));
  } catch (error) {
    throw failure(`cannot read ${path}: ${describeFileError(error)}`);
  }
}

/**
 * Replaces a file atomically, so that a running server never reads half of it. A link is followed, and the
 * file keeps its owner and group.
 *
 * @param mode For a new file, and for one that was open to all users. Any other keeps its mode.
 * @throws {CliError}
 */
function writePemFile(path: string, text: string, mode: number): void {
  try {
    const old = statSync(path, { throwIfNoEntry: false });
    writeAtomically(old ? realpathSync(path) : path, text, {
      mode: old && (old.mode & 0o007) === 0 ? old.mode & 0o777 : mode,
      ignoresUmask: true,
      owner: old,
      mustStayReadable: true,
    });
  } catch (error) {
    throw failure(`cannot write ${path}: ${describeFileError(error)}`);
  }
}
