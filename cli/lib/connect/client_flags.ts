/**
 * Flags for servers, session and credentials, shared by `zoon lock`, `elect`, `watch` and other commands that
 * open a session. Every start of `zoon` loads this file, so it imports nothing of the client:
 * `client_session.ts` does.
 */
import { Command, Option } from "@commander-js/extra-typings";
import { collect, parseDurationFlag } from "../kit/command_line/flags.ts";
import { withTlsFlags } from "./tls_flags.ts";

/** Environment variable with credentials. Unlike flags, it does not show in `ps`. */
export const credentialsVariable = "ZOON_AUTH";

/** Environment variable that names a JAAS file, for the flag `--jaas`. */
export const jaasVariable = "ZOON_JAAS";

/** Help of the flags `--auth`, `--auth-file` and `--jaas`. */
export const authHelp = "digest:user:password, or sasl:user:password for SASL login; may be repeated";
export const authFileHelp = "file of --auth credentials, one per line";
export const jaasHelp = "JAAS file whose Client section is used for SASL login";

export interface CredentialFlags {
  /** `scheme:credentials`, such as `digest:user:password`. */
  readonly auth?: readonly string[];
  /** A file with such credentials, one per line. */
  readonly authFile?: string;
  /** A JAAS file with a section `Client`. */
  readonly jaas?: string;
}

/** Values of the flags that {@link createClientCommand} gives a command. */
export interface ClientFlags extends CredentialFlags {
  readonly server?: string;
  readonly sessionTimeout: number;
}

export const serversHelp =
  `Without -s it uses the servers in the variable ZOON_SERVER, else your running "zoon ensemble",
else the installed server, else 127.0.0.1:2181. Credentials can also come
from the variable ${credentialsVariable}, which keeps them out of the output of ps.`;

/** @returns A command with flags for servers, session and credentials. */
export function createClientCommand(name: string) {
  return withTlsFlags(new Command(name))
    .option("-s, --server <hosts>", "servers to connect to: host:port,host:port…/chroot")
    .addOption(
      new Option("--session-timeout <time>", "session timeout to ask for, such as 10s").argParser(
        parseDurationFlag,
      )
        .default(30_000, "30s"),
    )
    .option("--auth <credentials>", authHelp, collect)
    .option("--auth-file <file>", authFileHelp)
    .option("--jaas <file>", jaasHelp);
}
