import type { KeyObject } from "node:crypto";
import { describeTlsError, wrongKeyPassword } from "../../tls/library_error.ts";

/**
 * @param key As PEM.
 * @throws {Error} If the key is damaged or the password is wrong. `describeTlsError` gives the reason.
 */
export function openPrivateKey(key: string, passphrase: string | undefined): KeyObject {
  try {
    return process.getBuiltinModule("node:crypto").createPrivateKey({ key, passphrase });
  } catch (error) {
    // Only the padding shows a wrong password, and by chance it is valid for one password in 256.
    if (key.includes("ENCRYPTED") && describeTlsError(error) !== wrongKeyPassword) {
      throw new Error(`${wrongKeyPassword}. If the password is right, the key is damaged`);
    }
    throw error;
  }
}
