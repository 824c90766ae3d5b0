import { homedir } from "node:os";
import { join } from "node:path";

/**
 * @returns Where a file of this user belongs: `zoon/NAME` in `XDG_STATE_HOME` if set, else `~/.zoon_NAME`.
 */
export function statePath(name: string, env: Readonly<Record<string, string | undefined>>): string {
  const state = env.XDG_STATE_HOME;
  if (state !== undefined && state !== "") return join(state, "zoon", name);
  return join(env.HOME || homedir(), `.zoon_${name}`);
}
