/** Reads the flags of `zoon console`. */
import { existsSync } from "node:fs";
import { wrongUsage } from "../lib/kit/errors.ts";
import { isLoopback } from "./guard.ts";
import { describeFileError } from "../lib/kit/files/file_reason.ts";
import { requireValidPath } from "../lib/kit/znode_path.ts";
import { normalizeText } from "../../src/base/text_files.ts";
import { readWholeFile } from "../../src/io/disk/read_input.ts";
import type { ConsoleFlags } from "./command.ts";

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
