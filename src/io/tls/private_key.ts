import type { KeyObject } from "node:crypto";
import { describeTlsError, unsupportedKeyCipher, wrongKeyPassword } from "../../tls/library_error.ts";

/**
 * @param key As PEM.
 * @throws {Error} If the key cannot be opened. `describeTlsError` gives the reason.
 */
export function openPrivateKey(key: string, passphrase: string | undefined): KeyObject {
  try {
    return process.getBuiltinModule("node:crypto").createPrivateKey({ key, passphrase });
  } catch (error) {
    if (!key.includes("ENCRYPTED") || describeTlsError(error) === unsupportedKeyCipher) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    if (/decrypt|passphrase|password|interrupted/i.test(`${code} ${message}`)) {
      throw new Error(wrongKeyPassword);
    }
    // Only the padding shows a wrong password, and by chance it is valid for one password in 256.
    throw new Error(`${wrongKeyPassword}. If the password is right, the key is damaged`);
  }
}
