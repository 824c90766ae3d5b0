/** Environment variable that sets the default for `-s` in all commands. */
export const serversVariable = "ZOON_SERVER";

/** @returns The servers that the environment names; undefined if it names none. */
export function readServersVariable(): string | undefined {
  return process.env[serversVariable]?.trim() || undefined;
}
