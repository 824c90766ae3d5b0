import type { Command } from "@commander-js/extra-typings";
import { resolve } from "node:path";
import { file, type FlagRows, withFlags } from "../kit/command_line/flag_rows.ts";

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

const tlsFlagRows = {
  tls: { about: "connect to the secure port over TLS; implied by --ca, --cert and --key" },
  ca: { value: file, about: "CA that signed the servers' certificates (default: the system's)" },
  cert: { value: file, about: "client certificate, if the servers ask for one" },
  key: { value: file, about: `private key, if not in --cert; password in ${passwordVariable}` },
} satisfies FlagRows;

/** Gives a command the flags `--tls`, `--ca`, `--cert` and `--key`. */
export function withTlsFlags(command: Command): Command {
  return withFlags(command, tlsFlagRows).hook(
    "preAction",
    (_command, action) => setTlsVariables(action.opts()),
  );
}

export function setTlsVariables(flags: Readonly<Record<string, unknown>>): void {
  for (const [flag, variable] of Object.entries(tlsVariables)) {
    const value = flags[flag];
    if (value === true) process.env[variable] = "true";
    else if (typeof value === "string") process.env[variable] = resolve(value);
  }
}
