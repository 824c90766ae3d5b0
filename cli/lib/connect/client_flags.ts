/**
 * Flags for servers, session and credentials, shared by `zoon lock`, `elect`, `watch` and other commands that
 * open a session. Every start of `zoon` loads this file, so it imports nothing of the client:
 * `client_session.ts` does.
 */
import { Command } from "@commander-js/extra-typings";
import { withTlsFlags } from "./tls_flags.ts";
import {
  duration,
  file,
  type FlagRows,
  type FlagValues,
  hosts,
  repeated,
  text,
  withFlags,
} from "../kit/command_line/flag_rows.ts";

/** Environment variable with credentials. Unlike flags, it does not show in `ps`. */
export const credentialsVariable = "ZOON_AUTH";

/** Environment variable that names a JAAS file, for the flag `--jaas`. */
export const jaasVariable = "ZOON_JAAS";

export const credentialFlagRows = {
  auth: {
    value: repeated(text("credentials")),
    about: "digest:user:password, or sasl:user:password for SASL login; may be repeated",
  },
  "auth-file": { value: file, about: "file of --auth credentials, one per line" },
  jaas: { value: file, about: "JAAS file whose Client section is used for SASL login" },
} satisfies FlagRows;

const clientFlagRows = {
  server: { short: "s", value: hosts, about: "servers to connect to: host:port,host:port…/chroot" },
  "session-timeout": { value: duration, default: "30s", about: "session timeout to ask for, such as 10s" },
  ...credentialFlagRows,
} satisfies FlagRows;

export type CredentialFlags = FlagValues<typeof credentialFlagRows>;
export type ClientFlags = FlagValues<typeof clientFlagRows>;

export const serversHelp =
  `Without -s it uses the servers in the variable ZOON_SERVER, else your running "zoon ensemble",
else the installed server, else 127.0.0.1:2181. Credentials can also come
from the variable ${credentialsVariable}, which keeps them out of the output of ps.`;

/** @returns A command with flags for servers, session and credentials, and those of `rows`. */
export function createClientCommand<F extends FlagRows>(name: string, rows: F) {
  return withFlags(withFlags(withTlsFlags(new Command(name)), clientFlagRows), rows);
}
