/** Reads the files that the TLS keys of zoo.cfg name. Each error names the file and its key. */
import { X509Certificate } from "node:crypto";
import { DiskError, type DiskErrorCode } from "../../base/disk.ts";
import { decodePasswordFile, EncodingError } from "../../base/text_files.ts";
import { ConfigError } from "../../config/config_error.ts";
import type { StoreFile } from "../../config/tls_config.ts";
import { describeTlsError } from "../../tls/library_error.ts";
import { readStore } from "../../tls/read_store.ts";
import { type Store, StoreError } from "../../tls/store.ts";
import { userName } from "../process/process_info.ts";
import { InputLimitError, readWholeFile } from "../disk/read_input.ts";
import { storeCrypto } from "./store_crypto.ts";

/** @returns The certificates of a trust store, also as PEM. There is at least one. @throws {ConfigError} */
export function openTrustStore(
  file: StoreFile,
): { readonly pems: readonly string[]; readonly certificates: readonly X509Certificate[] } {
  const key = `${file.key}.location`;
  const pems = openStore(file).trusted;
  if (pems.length === 0) throw makeFileError(file.path, key, "has no CA certificate");
  return useFileOrThrow(
    file.path,
    key,
    () => ({ pems, certificates: pems.map((pem) => new X509Certificate(pem)) }),
  );
}

/** @throws {ConfigError} */
export function openStore(file: StoreFile): Store {
  const { key } = file;
  const password = file.passwordPath === undefined
    ? file.password
    : parseFile(file.passwordPath, `${key}.passwordPath`, "read", decodePasswordFile);
  return parseFile(file.path, `${key}.location`, "read", (bytes) => readStore(bytes, password, storeCrypto));
}

/** @param verb For the message: the file cannot be "read", or cannot be "used". */
export function parseFile<T>(path: string, key: string, verb: string, parser: (bytes: Uint8Array) => T): T {
  try {
    return parser(read(path, key));
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof EncodingError)) throw error;
    throw makeFileError(path, key, `cannot be ${verb}: ${error.message}`);
  }
}

/** @returns The result of `use`. @throws {ConfigError} If the file's content cannot be used. */
export function useFileOrThrow<T>(path: string, key: string, use: () => T): T {
  try {
    return use();
  } catch (error) {
    throw makeFileError(path, key, `cannot be used: ${describeTlsError(error)}`);
  }
}

function read(path: string, key: string): Uint8Array {
  try {
    return readWholeFile(path);
  } catch (error) {
    if (error instanceof InputLimitError) throw makeFileError(path, key, `cannot be read: ${error.message}`);
    const { code } = error as { readonly code: DiskErrorCode };
    const reason = code === "EACCES"
      ? `permission denied for ${userName()}, the user that runs this server`
      : new DiskError(code, path, "read").reason;
    throw makeFileError(path, key, `cannot be read: ${reason}`, code === "ENOENT");
  }
}

export function makeFileError(path: string, key: string, rule: string, isMissing = false): ConfigError {
  return new ConfigError([{
    where: path,
    rule: `the file set in ${key} ${rule}`,
    ...isMissing && { isMissing },
  }]);
}
