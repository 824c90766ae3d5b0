import { existsSync, mkdirSync, readlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { failure } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import type { Plan } from "./plan.ts";

const loginsName = "zoo_jaas.conf";

/**
 * Writes zoo.cfg and the file with its logins unless a zoo.cfg is supplied, and myid unless it exists.
 *
 * @param options.check Runs after the files are written. If it throws, the new files are removed, or else
 *   corrected variables would have no effect.
 * @returns The paths of the new files.
 * @throws {CliError} If a file cannot be written.
 */
export function writeFiles(
  { zooCfg, dataDir, myId, files }: Plan,
  { skipsMyid = false, check }: { readonly skipsMyid?: boolean; readonly check?: () => void },
): string[] {
  const myid = join(dataDir, "myid");
  const texts = new Map<string, string>();
  if (files !== undefined) {
    if (files.logins !== undefined) texts.set(join(dirname(zooCfg), loginsName), files.logins);
    texts.set(zooCfg, files.zooCfg);
  }
  if (!skipsMyid && !existsSync(myid)) texts.set(myid, `${myId}\n`);
  const written: string[] = [];
  try {
    for (const [path, text] of texts) {
      writeNewFile(path, text, path === myid);
      written.push(path);
    }
    check?.();
    return written;
  } catch (error) {
    for (const path of written) unlinkSync(path);
    throw error;
  }
}

/** @param isData True if the directory must outlive the container. */
function writeNewFile(path: string, text: string, isData: boolean): void {
  try {
    mkdirSync(dirname(path), { recursive: true });
    // The file may contain passwords.
    writeFileSync(path, text, { flag: "wx", mode: 0o600 });
  } catch (error) {
    const reason = explainFailedWrite(error as NodeJS.ErrnoException, path, isData);
    throw failure(`cannot write ${path}: ${reason}`);
  }
}

/** @returns The cause, and what to do. */
function explainFailedWrite(error: NodeJS.ErrnoException, path: string, isData: boolean): string {
  if (error.code === "EEXIST" && error.syscall === "open") {
    if (!existsSync(path)) {
      const target = readlinkSync(path);
      return `it is a link to ${target}, which does not exist; mount that file, or remove the link`;
    }
    if (basename(path) === loginsName) {
      return "it exists, and the variables for logins would replace it. To use their logins, remove it or its mount. " +
        'To use the file, put a zoo.cfg beside it: "zoon container --print" prints one that names the file';
    }
  }
  const directory = dirname(path);
  const orOwn = isData ? "" : ", or mount your own zoo.cfg";
  if (error.code === "EROFS") {
    const volume = isData
      ? `a writable, persistent volume at ${directory}`
      : `a writable volume at ${directory} (an emptyDir in Kubernetes, "-v ${directory}" in Docker)`;
    return `the file system is read-only; mount ${volume}${orOwn}`;
  }
  if (error.code !== "EACCES") return describeFileError(error);
  return `user ${process.getuid?.() ?? "?"} cannot write there; mount a volume owned by that user${orOwn}`;
}
