/** Reads the flags of `zoon console`. */
import { existsSync } from "node:fs";
import type { ClientFlags } from "../lib/connect/client_flags.ts";
import { wrongUsage } from "../lib/kit/errors.ts";
import { isLoopback } from "./guard.ts";
import { describeFileError } from "../lib/kit/files/file_reason.ts";
import { requireValidPath } from "../lib/kit/znode_path.ts";
import { normalizeText } from "../../src/base/text_files.ts";
import { readWholeFile } from "../../src/io/disk/read_input.ts";

export interface ConsoleFlags extends ClientFlags {
  readonly port: number;
  readonly host: string;
  readonly hostName?: readonly string[];
  /** File with the key and certificate of the page's port; undefined serves it without TLS. */
  readonly https?: string;
  readonly passwordFile?: string;
  readonly login?: string;
  readonly write?: true;
  readonly dataDir?: string;
  readonly logDir?: string;
  /** The server's dataDir, if `logDir` holds only its txn logs. */
  readonly snapshotDir?: string;
  /** A Unix socket to listen on instead of a port. Used by `zoon server --console`. */
  readonly socket?: string;
  /** Unix socket on which the server that started this console answers all four-letter words. */
  readonly words?: string;
}

/**
 * Checks the flags, and who may open the page. Without a password or a login only this machine may.
 *
 * @returns The password that the browser must know; null if there is none.
 * @throws {CliError}
 */
export function checkAccessAndReadPassword(flags: ConsoleFlags): string | null {
  const { host, passwordFile, login, logDir, auth, authFile, jaas } = flags;
  if (login !== undefined) requireValidPath(login);
  if (logDir !== undefined && !existsSync(logDir)) {
    throw wrongUsage(`--log-dir ${logDir}: there is no such file or directory`);
  }
  if (login !== undefined && passwordFile !== undefined) {
    throw wrongUsage("--login and --password-file cannot be combined");
  }
  if (login !== undefined && (auth ?? authFile ?? jaas) !== undefined) {
    throw wrongUsage("with --login each user enters credentials: leave out --auth, --auth-file and --jaas");
  }
  if (passwordFile !== undefined) return readPassword(passwordFile);
  if (login !== undefined || isLoopback(host)) return null;
  throw wrongUsage(
    `--host ${host}: other machines can reach this address, so --login or --password-file is needed`,
  );
}

function readPassword(file: string): string {
  let text: string;
  try {
    text = normalizeText(readWholeFile(file)).trim();
  } catch (error) {
    throw wrongUsage(`--password-file: ${describeFileError(error)}`);
  }
  if (text === "") throw wrongUsage(`--password-file: ${file} is empty`);
  return text;
}
