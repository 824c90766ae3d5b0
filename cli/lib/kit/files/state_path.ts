import { homedir } from "node:os";
import { join } from "node:path";

/**
 * @returns Where a file of this user belongs: `zoon/NAME` in `XDG_STATE_HOME` if set, else `~/.zoon_NAME`.
 *   Null if the user has no home directory.
 */
export function resolveStateFilePath(name: string, env: NodeJS.ProcessEnv): string | null {
  if (env.XDG_STATE_HOME) return join(env.XDG_STATE_HOME, "zoon", name);
  try {
    return join(env.HOME || homedir(), `.zoon_${name}`);
  } catch {
    // The uid has no entry in /etc/passwd, as in many containers.
    return null;
  }
}
