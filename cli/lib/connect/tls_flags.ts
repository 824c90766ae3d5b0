import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { resolve } from "node:path";

/**
 * Environment variables that tell how to connect by TLS, by flag. The flags only set them, so that the
 * processes that a command starts inherit them.
 */
export const tlsVariables = {
  tls: "ZOON_TLS",
  ca: "ZOON_CA",
  cert: "ZOON_CERT",
  key: "ZOON_KEY",
  clientConfiguration: "ZOON_CLIENT_CONFIGURATION",
} as const;

/** Password of stores and keys. There is no flag for it, since `ps` shows flags. */
export const passwordVariable = "ZOON_KEY_PASSWORD";

/** Gives a command the flags `--tls`, `--ca`, `--cert` and `--key`. */
export function withTlsFlags<C extends CommandUnknownOpts>(command: C): C {
  command
    .option("--tls", "connect to the secure port over TLS; implied by --ca, --cert and --key")
    .option("--ca <file>", "CA that signed the servers' certificates (default: the system's)")
    .option("--cert <file>", "client certificate, if the servers ask for one")
    .option("--key <file>", `private key, if not in --cert; password in ${passwordVariable}`)
    .hook("preAction", (_command, action) => setTlsVariables(action.opts()));
  return command;
}

export function setTlsVariables(flags: Readonly<Record<string, unknown>>): void {
  for (const [flag, variable] of Object.entries(tlsVariables)) {
    const value = flags[flag];
    if (value === true) process.env[variable] = "true";
    else if (typeof value === "string") process.env[variable] = resolve(value);
  }
}
