import { decodeLeniently, normalizeText } from "../base/text_files.ts";
import { JuteError } from "../jute/reader.ts";
import { DerError, Tag } from "./der.ts";
import { isJks, readJks } from "./jks.ts";
import { decodePemBody, parsePemBlocks, type PemBlock, toPem } from "./pem.ts";
import { isPkcs12, readPkcs12 } from "./pkcs12.ts";
import { type Store, type StoreCrypto, StoreError } from "./store.ts";

/**
 * Reads a key store or trust store in PEM, PKCS12 or JKS. It recognises the format by the content, not by the
 * file's name: since Java 9, keytool writes PKCS12 even into files called `.jks`.
 *
 * @throws {StoreError} If the format is unknown, the password is wrong or the file is damaged.
 */
export function readStore(file: Uint8Array, password: string, functions: StoreCrypto): Store {
  try {
    if (isJks(file)) return readJks(file, password, functions);
    if (isPkcs12(file)) return readPkcs12(file, password, functions);
    return readPem(decodeToPem(file), password);
  } catch (error) {
    // A damaged file with a missing part causes a TypeError.
    const isDamaged = error instanceof DerError || error instanceof JuteError || error instanceof TypeError;
    throw isDamaged ? new StoreError("the file is damaged") : error;
  }
}

/**
 * Windows exports a certificate as DER. A secret of Kubernetes, or a variable, may hold all of a PEM file in
 * base64.
 */
function decodeToPem(file: Uint8Array): string {
  if (file[0] === Tag.sequence && file[1] === 0x82) return toPem("CERTIFICATE", file);
  const text = normalizeText(decodeLeniently(file));
  return /^\s*LS0tLS1CRUdJTi/.test(text) ? normalizeText(decodeLeniently(decodePemBody(text))) : text;
}

/** False if the block's base64 is invalid, or lines of it are missing. */
function isComplete({ der, text }: PemBlock): boolean {
  if (der.length === 0) return false;
  if (text.includes("Proc-Type:") || der[0] !== Tag.sequence || der[1] !== 0x82) return true;
  return der.length >= 4 + (der[2] << 8 | der[3]);
}

/** Reads a PEM file. It may have its certificates in any order, so all of them go into the key's chain. */
function readPem(text: string, password: string): Store {
  const blocks = parsePemBlocks(text);
  if (blocks.length === 0) {
    throw new StoreError(
      "the file is damaged, or its format is unknown: it is not PEM, PKCS12 or JKS. " +
        'A Bouncy Castle store can be converted with "keytool -importkeystore … -deststoretype PKCS12"',
    );
  }
  const damaged = blocks.find((block) => !isComplete(block));
  if (damaged !== undefined) {
    throw new StoreError(
      `the lines after "BEGIN ${damaged.label}" are damaged or incomplete: copy the file again`,
    );
  }
  const certificates = blocks.filter(({ label }) => /^(?:TRUSTED |X509 )?CERTIFICATE$/.test(label)).map((
    each,
  ) => each.text);
  const keys = blocks.filter(({ label }) => label.endsWith("PRIVATE KEY")).map(({ text: key, label }) => {
    const isEncrypted = label.startsWith("ENCRYPTED") || key.includes("Proc-Type: 4,ENCRYPTED");
    return { key, ...(isEncrypted ? { passphrase: password } : {}), chain: certificates };
  });
  return { keys, trusted: certificates };
}
