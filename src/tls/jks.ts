import { isSameBytes } from "../base/bytes.ts";
import { JuteReader } from "../jute/reader.ts";
import { readDer } from "./der.ts";
import { toPem } from "./pem.ts";
import { encodeUtf16, type Store, type StoreCrypto, type StoredKey, StoreError } from "./store.ts";

/*
 * A JKS file, the older format of Java's key stores, big-endian:
 *
 *   magic feedfeed, version 4 (2), count 4
 *   entries: tag 4, alias (length 2, UTF-8), time 8, then by tag
 *     1, a private key:   length 4 and EncryptedPrivateKeyInfo; count 4 of certificates
 *     2, a trusted one:   one certificate
 *     certificate:        type (length 2, "X.509"), length 4 and DER
 *   SHA-1 20   of the password in UTF-16, "Mighty Aphrodite", and all bytes before this one
 */
const magic = 0xfeedfeed | 0;
const digestBytes = 20;

/** @returns True if the bytes begin like a JKS file. */
export function isJks(bytes: Uint8Array): boolean {
  return bytes.length >= 12 && new DataView(bytes.buffer, bytes.byteOffset).getInt32(0) === magic;
}

/**
 * Reads a JKS file.
 * @throws {StoreError | JuteError | DerError} If the password is wrong or the file is damaged.
 */
export function readJks(file: Uint8Array, password: string, functions: StoreCrypto): Store {
  const secret = encodeUtf16(password);
  const end = file.length - digestBytes;
  const seal = functions.hash(
    "sha1",
    secret,
    new TextEncoder().encode("Mighty Aphrodite"),
    file.subarray(0, end),
  );
  if (!isSameBytes(seal, file.subarray(end))) {
    throw new StoreError("the password is wrong, or the file is damaged");
  }
  const reader = new JuteReader(file, 4, end);
  const keys: StoredKey[] = [];
  const trusted: string[] = [];
  const version = reader.int();
  if (version !== 2) throw new StoreError(`version ${version} of JKS is not supported`);
  for (let left = reader.int(); left > 0; left--) {
    const tag = reader.int();
    skipText(reader);
    reader.skip(8);
    if (tag === 1) {
      const encrypted = reader.buffer() ?? new Uint8Array();
      const chain: string[] = [];
      for (let count = reader.int(); count > 0; count--) chain.push(readCertificate(reader));
      keys.push({ key: toPem("PRIVATE KEY", decryptKey(encrypted, secret, functions)), chain });
      // As in Java, a server trusts its own certificate.
      if (chain.length > 0) trusted.push(chain[0]);
    } else if (tag === 2) trusted.push(readCertificate(reader));
    else throw new StoreError("the file has an entry that is neither a key nor a certificate");
  }
  return { keys, trusted };
}

function readCertificate(reader: JuteReader): string {
  skipText(reader);
  return toPem("CERTIFICATE", reader.buffer() ?? new Uint8Array());
}

/** Skips a string that has a two-byte length prefix. */
function skipText(reader: JuteReader): void {
  reader.skip(2);
  const { bytes, position } = reader;
  reader.skip((bytes[position - 2] << 8) | bytes[position - 1]);
}

/**
 * Decrypts Sun's EncryptedPrivateKeyInfo: salt 20, encrypted key, check 20. The key was XORed with blocks of
 * 20 bytes:
 *
 *     block 1 = SHA-1(password, salt), block n = SHA-1(password, block n - 1), check = SHA-1(password, key)
 */
function decryptKey(info: Uint8Array, secret: Uint8Array, functions: StoreCrypto): Uint8Array {
  const octets = readDer(info).children[1]?.content ?? new Uint8Array();
  const end = octets.length - digestBytes;
  if (end < digestBytes) throw new StoreError("the file is damaged");
  const key = octets.slice(digestBytes, end);
  let block = octets.subarray(0, digestBytes);
  for (let at = 0; at < key.length; at++) {
    if (at % digestBytes === 0) block = functions.hash("sha1", secret, block);
    key[at] ^= block[at % digestBytes];
  }
  if (!isSameBytes(functions.hash("sha1", secret, key), octets.subarray(end))) {
    throw new StoreError("the key has a different password from the file, which is not supported");
  }
  return key;
}
