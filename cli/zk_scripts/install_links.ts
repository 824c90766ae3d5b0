import { lstatSync, mkdirSync, realpathSync, symlinkSync, unlinkSync } from "node:fs";
import { join } from "node:path";
import { CliError, failure } from "../kit/errors.ts";
import { writeOut } from "../kit/output.ts";
import { scriptNames } from "./names.ts";
import { fileReason } from "../kit/files/file_reason.ts";

/**
 * Makes a link to this program for each name, and the directory if it is missing. Links are replaced; a file
 * of that name stays, since it may be Apache's.
 *
 * @throws {CliError} If a link cannot be made.
 */
export function installLinks(directory: string): void {
  const program = realpathSync(process.execPath);
  for (const name of scriptNames) {
    const path = join(directory, name);
    try {
      mkdirSync(directory, { recursive: true });
      const present = lstatSync(path, { throwIfNoEntry: false });
      if (present !== undefined && !present.isSymbolicLink()) {
        throw failure(`${path} is a file; remove it first if you want the link`);
      }
      if (present !== undefined) unlinkSync(path);
      symlinkSync(program, path);
    } catch (error) {
      if (error instanceof CliError) throw error;
      throw failure(`cannot make ${path}: ${fileReason(error)}`);
    }
    writeOut(`${path} -> ${program}\n`);
  }
}
