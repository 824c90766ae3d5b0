import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { normalizeText } from "../../../../src/base/text_files.ts";
import { resolveStateFilePath } from "../../kit/files/state_path.ts";

export const ownUser = "zoon-restore";

/** A password known only to this process, used if the password file cannot be written. */
let unsaved: string | undefined;

/**
 * A login for scheme digest that only this user of this machine has. A command without a login gives itself
 * rights by it, for the time of its work. The password is in a file, so that the command can continue after
 * an interruption.
 *
 * @returns Such as `zoon-restore:PASSWORD`.
 */
export function loadOwnLogin(): string {
  const file = resolveStateFilePath("restore_login", process.env);
  const password = (file && readPassword(file)) ?? (unsaved ??= makePassword());
  return `${ownUser}:${password}`;
}

/** @returns The password in the file, generated on first use; undefined if the file cannot be used. */
function readPassword(file: string): string | undefined {
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, makePassword(), { flag: "wx", mode: 0o600 });
  } catch {
    // The file already exists, or cannot be written.
  }
  try {
    return normalizeText(readFileSync(file)).trim() || undefined;
  } catch {
    return undefined;
  }
}

function makePassword(): string {
  return crypto.getRandomValues(new Uint8Array(24)).toHex();
}
