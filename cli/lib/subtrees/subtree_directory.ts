/**
 * A subtree as a directory, in the layout of Solr's `upconfig` and `downconfig`:
 *
 * ```
 * conf/zknode.data       the data of the root, if it has any
 * conf/schema.xml        a znode without children
 * conf/lang/             a znode with children
 * conf/lang/zknode.data  its data, if it has any
 * ```
 *
 * Hidden files belong to the user: they are neither read, written nor deleted. So a znode named `.git` cannot
 * reach into a repository. This file reads such a directory, and `export_directory.ts` writes it.
 */
import { type Dirent, readdirSync, realpathSync, type Stats, statSync } from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { readWholeFile } from "../../../src/io/disk/read_input.ts";
import { findPathProblem } from "../../../src/protocol/path.ts";
import { CliError, interrupted, wrongUsage } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { pause } from "../kit/pause.ts";
import { showText } from "../kit/text/show.ts";
import { guessSequence } from "./sequence_counters.ts";
import type { ZnodeContent } from "./subtree.ts";

export const dataFile = "zknode.data";

/** Number of files read or written between two pauses, which let the session send its pings. */
export const filesPerTurn = 500;

export interface FileOptions {
  readonly signal: AbortSignal;
  /** Called with the number of znodes done so far. */
  readonly onProgress?: (count: number) => void;
}

export interface DirectoryContent {
  /** The znodes, parents first, without ACLs. Data is null only for a directory that has no data file. */
  readonly znodes: ZnodeContent[];
  /** The hidden files and directories, which were not read. */
  readonly hidden: string[];
}

/** @throws {CliError} If a file is unreadable or cannot become a znode, or a link leaves the directory. */
export async function readDirectory(directory: string, options: FileOptions): Promise<DirectoryContent> {
  const znodes: ZnodeContent[] = [];
  const hidden: string[] = [];
  /** The file being read, for messages. */
  let file = directory;
  /** @param above The real paths of all directories from the top down to the current one. */
  const read = async (relativePath: string, above: readonly string[]) => {
    const entries = readdirSync(above.at(-1)!, { withFileTypes: true }).sort((a, b) =>
      a.name < b.name ? -1 : 1
    );
    const names = entries.map(({ name }) => name).filter((name) => name !== dataFile && name[0] !== ".");
    const own = { relativePath, data: null as Uint8Array | null, acl: [], ...guessSequence(names) };
    znodes.push(own);
    for (const entry of entries) {
      const path = `${relativePath}/${entry.name}`;
      if (entry.name.startsWith(".")) {
        hidden.push(path.slice(1));
        continue;
      }
      file = join(directory, path);
      const problem = findPathProblem(`/${entry.name}`)?.replace(/ at \d+$/, "");
      if (problem !== undefined) throw new Error(`a znode cannot have this name (${problem}). Rename it`);
      const { real, type } = followEntry(entry, above);
      if (type.isDirectory() && entry.name !== dataFile) await read(path, [...above, real]);
      else if (!type.isFile()) throw new Error("it is not a regular file");
      else if (entry.name === dataFile) own.data = readWholeFile(real);
      else znodes.push({ relativePath: path, data: readWholeFile(real), acl: [] });
      if (znodes.length % filesPerTurn === 0) await pausePeriodically(znodes.length, options);
    }
  };
  try {
    await read("", [realpathSync(directory)]);
  } catch (error) {
    throw error instanceof CliError
      ? error
      : wrongUsage(`Cannot read ${showText(file)}: ${describeFileError(error)}`);
  }
  return { znodes, hidden };
}

/** Follows a link if it stays in the directory. */
function followEntry(entry: Dirent, above: readonly string[]): { real: string; type: Dirent | Stats } {
  const path = join(above.at(-1)!, entry.name);
  if (!entry.isSymbolicLink()) return { real: path, type: entry };
  const real = realpathSync(path);
  const inside = relative(above[0], real);
  const names = inside.split(sep);
  const refuse = (what: string) => new Error(`it is a link ${what}. Remove it, or put a copy in its place`);
  if (names[0] === ".." || isAbsolute(inside)) throw refuse("that leads out of the directory");
  // Kubernetes mounts a ConfigMap as links into a directory whose name begins with two dots.
  if (names.some((name) => /^\.(?!\.)/.test(name))) throw refuse("to a hidden file");
  if (above.includes(real)) throw refuse("to a directory above it");
  return { real, type: statSync(real) };
}

export async function pausePeriodically(count: number, { signal, onProgress }: FileOptions): Promise<void> {
  onProgress?.(count);
  await pause();
  if (signal.aborted) throw interrupted();
}
