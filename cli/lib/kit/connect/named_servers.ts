/** Environment variable that names the servers for all commands, as `-s` does for one. */
export const serversVariable = "ZOON_SERVER";

/** @returns The servers that the environment names; undefined if it names none. */
export function readServersVariable(): string | undefined {
  return process.env[serversVariable]?.trim() || undefined;
}
