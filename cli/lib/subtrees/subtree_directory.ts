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
 * reach into a repository.
 */
import {
  chmodSync,
  type Dirent,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmdirSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from "node:fs";
import { isAbsolute, join, relative, sep } from "node:path";
import { pathProblem } from "../../../src/protocol/path.ts";
import { CliError, failure, interrupted, wrongUsage } from "../kit/errors.ts";
import { fileReason } from "../kit/files/file_reason.ts";
import { pause } from "../kit/pause.ts";
import { showText } from "../kit/text/show.ts";
import { guessSequence } from "./sequence_counters.ts";
import { countChildren, placeIn, type ZnodeContent } from "./subtree.ts";

const dataFile = "zknode.data";

/** Files that are read or written between two pauses for the session's pings. */
const filesPerTurn = 500;

/** Names that Windows takes for a path or a device, or changes. */
const notOnWindows = /[\\:*?"<>|]|[. ]$|^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

export interface FileOptions {
  readonly signal: AbortSignal;
  /** Called with the number of znodes done so far. */
  readonly onProgress?: (count: number) => void;
}

export interface DirectoryContent {
  /** Parents before their children, without ACLs. Data is null only for a directory without its data file. */
  readonly znodes: ZnodeContent[];
  /** The hidden files and directories, which were not read. */
  readonly hidden: string[];
}

/** @throws {CliError} A file cannot be read or be a znode, or a link leads out of the directory. */
export async function readDirectory(directory: string, options: FileOptions): Promise<DirectoryContent> {
  const znodes: ZnodeContent[] = [];
  const hidden: string[] = [];
  /** What is being read, for messages. */
  let file = directory;
  /** @param above The real paths of the directories on the way here, the top first and this one last. */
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
      const problem = pathProblem(`/${entry.name}`)?.replace(/ at \d+$/, "");
      if (problem !== undefined) throw new Error(`a znode cannot have this name (${problem}). Rename it`);
      const { real, type } = followEntry(entry, above);
      if (type.isDirectory() && entry.name !== dataFile) await read(path, [...above, real]);
      else if (!type.isFile()) throw new Error("it is not a regular file");
      else if (entry.name === dataFile) own.data = readFileSync(real);
      else znodes.push({ relativePath: path, data: readFileSync(real), acl: [] });
      if (znodes.length % filesPerTurn === 0) await takeBreak(znodes.length, options);
    }
  };
  try {
    await read("", [realpathSync(directory)]);
  } catch (error) {
    throw error instanceof CliError
      ? error
      : wrongUsage(`Cannot read ${showText(file)}: ${fileReason(error)}`);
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

/**
 * Makes a directory hold a subtree. All files are first written to a hidden directory inside it. So the file
 * system itself finds names that it does not take or cannot tell apart, and a full disk changes nothing.
 *
 * @param root The path of the subtree, for messages.
 * @param znodes Parents before their children, without hidden names.
 * @param options.deleteOthers Delete the files that the subtree lacks. Without it they are an error.
 * @throws {CliError}
 */
export async function writeDirectory(
  directory: string,
  root: string,
  znodes: readonly ZnodeContent[],
  options: FileOptions & { readonly deleteOthers: boolean },
): Promise<void> {
  const children = countChildren(znodes);
  /** The data of each file, and null for each directory. */
  const files = new Map<string, Uint8Array | null>();
  for (const { relativePath, data } of znodes) {
    const name = relativePath.slice(relativePath.lastIndexOf("/") + 1);
    if (name === dataFile) throw refuseName(root, relativePath, "that file holds the data of its parent");
    if (process.platform === "win32" && notOnWindows.test(name)) {
      throw refuseName(root, relativePath, "Windows does not take this name");
    }
    const isDirectory = relativePath === "" || children.has(relativePath);
    if (relativePath !== "") files.set(relativePath, isDirectory ? null : data ?? new Uint8Array(0));
    if (isDirectory && data?.length) files.set(`${relativePath}/${dataFile}`, data);
  }
  let created: string | undefined;
  let staging: string | undefined;
  let state = "Nothing was written";
  try {
    const exists = statSync(directory, { throwIfNoEntry: false }) !== undefined;
    const others = exists
      ? listOthers({ directory, root, files, deleteOthers: options.deleteOthers }, "")
      : [];
    // Data may be secret.
    created = mkdirSync(directory, { recursive: true, mode: 0o700 });
    staging = mkdtempSync(join(directory, ".zoon-export-"));
    await writeFiles(staging, root, files, options);
    state = "The export is incomplete; run it again";
    for (const path of others) {
      const file = join(directory, path);
      (lstatSync(file).isDirectory() ? rmdirSync : rmSync)(file);
    }
    moveFiles(staging, directory);
    created = undefined;
  } catch (error) {
    throw error instanceof CliError
      ? error
      : failure(`Cannot write ${directory}: ${fileReason(error)}. ${state}`);
  } finally {
    const leftover = created ?? staging;
    if (leftover !== undefined) rmSync(leftover, { recursive: true, force: true });
  }
}

interface Export {
  readonly directory: string;
  readonly root: string;
  readonly files: ReadonlyMap<string, Uint8Array | null>;
  readonly deleteOthers: boolean;
}

/**
 * @returns What has to go, children before their parents: links, files that the export lacks, and files
 *   where it has a directory or the other way round.
 * @throws {CliError} One of them may not be deleted.
 */
function listOthers(planned: Export, parent: string): string[] {
  const { directory, root, files, deleteOthers } = planned;
  return readdirSync(join(directory, parent), { withFileTypes: true }).flatMap((entry) => {
    const path = `${parent}/${entry.name}`;
    if (entry.name.startsWith(".")) {
      if (parent === "" || files.get(parent) === null) return [];
      throw failure(
        `The export has no directory ${
          showText(join(directory, parent))
        }, and does not delete the hidden file ` +
          `${showText(entry.name)} in it. Nothing was written; move that file away`,
      );
    }
    const wanted = files.get(path);
    if (wanted === undefined && entry.name !== dataFile && !deleteOthers) {
      throw failure(
        `${
          showText(join(directory, path))
        } is not in ${root}, and an import would create it. Nothing was written; ` +
          "name an empty directory, or let export --delete delete all such files",
      );
    }
    const below = entry.isDirectory() ? listOthers(planned, path) : [];
    const stays = wanted === null ? entry.isDirectory() : wanted !== undefined && entry.isFile();
    return stays ? below : [...below, path];
  });
}

async function writeFiles(
  directory: string,
  root: string,
  files: ReadonlyMap<string, Uint8Array | null>,
  options: FileOptions,
): Promise<void> {
  let count = 0;
  for (const [path, data] of files) {
    try {
      if (data === null) mkdirSync(join(directory, path), { mode: 0o700 });
      else writeFileSync(join(directory, path), data, { flag: "wx", mode: 0o600 });
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EEXIST") {
        throw refuseName(root, path, "this file system takes its name for that of another");
      }
      if (code === "ENAMETOOLONG") throw refuseName(root, path, "its name or path is too long");
      throw error;
    }
    if (++count % filesPerTurn === 0) await takeBreak(count, options);
  }
}

/** A file that is replaced keeps its mode. */
function moveFiles(from: string, to: string): void {
  for (const name of readdirSync(from)) {
    const [source, target] = [join(from, name), join(to, name)];
    const present = lstatSync(target, { throwIfNoEntry: false });
    if (present?.isFile()) chmodSync(source, present.mode & 0o777);
    if (present?.isDirectory()) moveFiles(source, target);
    else renameSync(source, target);
  }
}

function refuseName(root: string, relativePath: string, reason: string): CliError {
  const path = placeIn(root, relativePath);
  return failure(
    `${showText(path)} cannot be a file: ${reason}. Nothing was written; export to JSON instead`,
    { path },
  );
}

async function takeBreak(count: number, { signal, onProgress }: FileOptions): Promise<void> {
  onProgress?.(count);
  await pause();
  if (signal.aborted) throw interrupted();
}
