/**
 * Makes a directory hold a subtree, in the layout of `subtree_directory.ts`. As an import does, it first
 * compares, which gives a plan, and then applies that plan.
 *
 * New files are first written to a hidden directory inside the target. So the file system itself finds names
 * that it does not take or cannot tell apart, and a full disk changes nothing.
 */
import {
  chmodSync,
  chownSync,
  type Dirent,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { CliError, failure, wrongUsage } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { showText } from "../kit/text/show.ts";
import { type Fact, hashPlanSteps } from "./plans/plan_id.ts";
import { formatShortList } from "./plans/plan_text.ts";
import { countChildren, joinSubtreePath, type ZnodeContent } from "./subtree.ts";
import { dataFile, type FileOptions, filesPerTurn, pausePeriodically } from "./subtree_directory.ts";

/** Names that Windows reads as a path or a device, or alters. */
const notOnWindows = /[\\:*?"<>|]|[. ]$|^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;

/** The longest name that common file systems take. */
const nameBytesMax = 255;

/** The macOS Finder leaves this file in each directory that it shows. It is deleted with its directory. */
const finderFile = ".DS_Store";

/** Maximum number of files listed in the advice to use `--delete`. */
const namedMax = 20;

export interface FileChange {
  readonly action: "create" | "setData" | "delete";
  /** The path for messages. A directory's path ends in a slash. */
  readonly path: string;
  /** The path within the target directory, with a leading slash; "" for that directory itself. */
  readonly relativePath: string;
  readonly isDirectory: boolean;
}

export interface DirectoryPlan {
  readonly directory: string;
  /** The path of the subtree, for messages. */
  readonly root: string;
  /** The data of each file of the export, and null for each directory. Parents come first. */
  readonly files: ReadonlyMap<string, Uint8Array | null>;
  /** Deletes come first, children before their parents. The other changes follow, parents first. */
  readonly changes: readonly FileChange[];
}

/**
 * Compares a directory with a subtree. It writes nothing.
 *
 * @param znodes Parents before their children, without hidden names.
 * @param options.deleteOthers Delete the files that the subtree lacks. Without it they are an error.
 * @param options.isReviewed The user sees the plan first, so it may delete most of the directory.
 * @throws {CliError}
 */
export async function planDirectory(
  directory: string,
  root: string,
  znodes: readonly ZnodeContent[],
  options: FileOptions & { readonly deleteOthers: boolean; readonly isReviewed?: boolean },
): Promise<DirectoryPlan> {
  try {
    const exists = statSync(directory, { throwIfNoEntry: false }) !== undefined;
    const parents = countChildren(znodes);
    const names = new Set(znodes.map(({ relativePath }) => relativePath));
    const present = new Map(exists ? listEntries(directory, "", names, options.deleteOthers) : []);
    // An existing directory stays a directory, since it may hold hidden files such as `.gitkeep`.
    const files = mapZnodesToFiles(
      root,
      znodes,
      (path) => parents.has(path) || present.get(path)?.isDirectory() === true,
    );
    const describe = (action: FileChange["action"], relativePath: string, isDirectory: boolean) => (
      { action, relativePath, isDirectory, path: join(directory, relativePath, isDirectory ? "/" : "") }
    );
    const changes = exists ? [] : [describe("create", "", true)];
    const kept = new Set<string>();
    for (const [path, entry] of present) {
      const wanted = files.get(path);
      if (wanted === null ? entry.isDirectory() : wanted !== undefined && entry.isFile()) kept.add(path);
      else changes.push(describe("delete", path, entry.isDirectory()));
    }
    const others = changes.filter(({ action, relativePath }) =>
      action === "delete" && !files.has(relativePath)
    );
    let count = 0;
    for (const [path, data] of files) {
      if (!kept.has(path)) changes.push(describe("create", path, data === null));
      else if (data !== null && !hasData(directory + path, data)) {
        changes.push(describe("setData", path, false));
      }
      if (++count % filesPerTurn === 0) await pausePeriodically(count, options);
    }
    const plan = { directory, root, files, changes };
    const lost = findLostTopNames([...present.keys()], others, names);
    if (!options.deleteOthers) refuseUnknownFiles(plan, others, znodes.length > 1 && lost.length === 0);
    else if (znodes.length === 1 && others.length > 0) throw refuseEmptySource(plan);
    else if (lost.length > 0 && !options.isReviewed) throw refuseOtherDirectory(plan, lost);
    return plan;
  } catch (error) {
    throw explainFileError(error, directory, "Nothing was written");
  }
}

/**
 * Computes the plan's id, a hash of the new files, the files they replace, and the sizes of deleted files.
 */
export function identifyDirectoryPlan({ directory, files, changes }: DirectoryPlan): string {
  try {
    return hashPlanSteps(
      changes.values().flatMap(({ action, relativePath: path, isDirectory }): Fact[] => {
        const line = `${action} ${path}\0`;
        if (action === "delete") return [[`${line}${isDirectory ? "" : lstatSync(directory + path).size}`]];
        return [
          [line, files.get(path)],
          [line, action === "setData" ? readFileSync(directory + path) : null],
        ];
      }),
    );
  } catch (error) {
    throw explainFileError(error, directory, "Nothing was written");
  }
}

/** @param onDone Receives the changes that were made, even if others fail. @throws {CliError} */
export async function writeDirectory(
  plan: DirectoryPlan,
  options: FileOptions & { readonly onDone: (changes: readonly FileChange[]) => void },
): Promise<void> {
  const { directory, changes } = plan;
  if (changes.length === 0) return;
  let created: string | undefined;
  let staging: string | undefined;
  let done = 0;
  try {
    // Restrict the permissions, since the data may be secret.
    created = mkdirSync(directory, { recursive: true, mode: 0o700 });
    staging = mkdtempSync(join(directory, ".zoon-export-"));
    await writeFiles(staging, plan, options);
    created = undefined;
    const moved = new Set<string>();
    for (const { action, relativePath: path, isDirectory } of changes) {
      const [source, target] = [staging + path, directory + path];
      if (action === "setData") copyModeAndOwner(target, source);
      if (action === "delete") (isDirectory ? rmdirSync : rmSync)(target);
      else if (path !== "" && !moved.has(path.slice(0, path.lastIndexOf("/")))) renameSync(source, target);
      // Moving a new directory also moves everything below it.
      if (action === "create" && isDirectory && path !== "") moved.add(path);
      done++;
    }
  } catch (error) {
    throw explainFileError(
      error,
      directory,
      done > 0 ? "The export is incomplete; run it again" : "Nothing was written",
    );
  } finally {
    options.onDone(changes.slice(0, done));
    const leftover = created ?? staging;
    if (leftover !== undefined) rmSync(leftover, { recursive: true, force: true });
  }
}

/** @returns The data of each file, and null for each directory. @throws {CliError} For a bad name. */
function mapZnodesToFiles(
  root: string,
  znodes: readonly ZnodeContent[],
  isDirectory: (relativePath: string) => boolean,
): Map<string, Uint8Array | null> {
  const files = new Map<string, Uint8Array | null>();
  for (const { relativePath, data } of znodes) {
    const name = relativePath.slice(relativePath.lastIndexOf("/") + 1);
    if (name === dataFile) {
      throw refuseName(root, relativePath, "its name is reserved for the file with the parent's data");
    }
    if (Buffer.byteLength(name) > nameBytesMax) throw refuseName(root, relativePath, "its name is too long");
    if (process.platform === "win32" && notOnWindows.test(name)) {
      throw refuseName(root, relativePath, "Windows does not allow this name");
    }
    if (relativePath !== "" && !isDirectory(relativePath)) {
      files.set(relativePath, data ?? new Uint8Array(0));
      continue;
    }
    if (relativePath !== "") files.set(relativePath, null);
    if (data?.length) files.set(`${relativePath}/${dataFile}`, data);
  }
  return files;
}

/**
 * @param names The relative paths of the znodes.
 * @returns What an export may replace or delete, children before their parents.
 * @throws {CliError} If a directory that has to go holds a hidden file.
 */
function* listEntries(
  directory: string,
  parent: string,
  names: ReadonlySet<string>,
  deleteOthers: boolean,
): Generator<[relativePath: string, entry: Dirent]> {
  const entries = readdirSync(directory + parent, { withFileTypes: true });
  for (const entry of entries.sort((one, other) => one.name < other.name ? -1 : 1)) {
    const path = `${parent}/${entry.name}`;
    if (entry.name.startsWith(".")) {
      if (names.has(parent)) continue;
      if (entry.name !== finderFile || !entry.isFile()) {
        throw failure(
          `The export has no directory ${showText(join(directory, parent))}, ` +
            `and does not delete the hidden file ${showText(entry.name)} in it. ` +
            "Nothing was written; move that file away",
        );
      }
    }
    // Without `deleteOthers` an unknown directory is an error, whatever it holds.
    if (entry.isDirectory() && (deleteOthers || names.has(path))) {
      yield* listEntries(directory, path, names, deleteOthers);
    }
    yield [path, entry];
  }
}

function hasData(file: string, data: Uint8Array): boolean {
  try {
    return readFileSync(file).equals(data);
  } catch {
    // A file that cannot be read may still be replaced.
    return false;
  }
}

/**
 * Refuses files that are not part of the export, since removing them needs `--delete`. An obsolete data file
 * is exempt: removing it counts as a change of data.
 */
function refuseUnknownFiles(
  { root }: DirectoryPlan,
  others: readonly FileChange[],
  mayDelete: boolean,
) {
  const paths = others.filter(({ relativePath, isDirectory }) =>
    isDirectory || !relativePath.endsWith(`/${dataFile}`)
  )
    .map(({ path }) => path);
  if (paths.length === 0) return;
  const advice = !mayDelete
    ? ""
    : ". --delete would delete everything not in the export, and --delete --dry-run lists each file";
  throw failure(
    `${formatShortList(paths, namedMax)} ${paths.length === 1 ? "is" : "are"} not in ${showText(root)}. ` +
      `Nothing was written; name an empty directory${advice}`,
  );
}

/** An empty subtree is usually a wrong path, or a wrong server. */
function refuseEmptySource({ root, directory }: DirectoryPlan): CliError {
  return wrongUsage(
    `The source is empty: ${showText(root)} has no children that can be exported as files, ` +
      `so --delete refuses it. Nothing was written to ${showText(directory)}`,
  );
}

/**
 * A directory that would lose most of its top-level names is usually the wrong one, such as `./$UNSET`. The
 * numbered files of a queue do not count: an earlier export of a queue loses them all.
 *
 * @param names The relative paths of the znodes.
 * @returns The names that such a directory would lose; none for any other directory.
 */
function findLostTopNames(
  present: readonly string[],
  others: readonly FileChange[],
  names: ReadonlySet<string>,
): string[] {
  const isTop = (path: string) => path.lastIndexOf("/") === 0 && path !== `/${dataFile}`;
  const findPrefix = (path: string) => /^(.*\D)\d+$/.exec(path)?.[1];
  const queues = new Set(
    names.values().filter(isTop).map(findPrefix).filter((prefix) => prefix !== undefined),
  );
  const deleted = others.filter(({ relativePath }) => isTop(relativePath));
  const lost = deleted.filter(({ relativePath, isDirectory }) =>
    isDirectory || !queues.has(findPrefix(relativePath) ?? "")
  );
  return lost.length > present.filter(isTop).length - deleted.length ? lost.map(({ path }) => path) : [];
}

function refuseOtherDirectory({ root, directory }: DirectoryPlan, lost: readonly string[]): CliError {
  return wrongUsage(
    `${showText(root)} lacks most top-level names of ${showText(directory)}, so --delete refuses to delete ` +
      `${formatShortList(lost)}. Nothing was written; check the directory. ` +
      "If it is right, add --dry-run, which lists the files. Then --plan with its id deletes them",
  );
}

/** Writes the changed files. If any name is new, writes all files, in order to detect name collisions. */
async function writeFiles(staging: string, plan: DirectoryPlan, options: FileOptions): Promise<void> {
  const { root, files, changes } = plan;
  const hasNewNames = changes.some(({ action }) => action === "create");
  const changed = new Set(changes.map(({ relativePath }) => relativePath));
  let count = 0;
  for (const [path, data] of files) {
    try {
      if (data === null) mkdirSync(staging + path, { mode: 0o700 });
      else if (hasNewNames || changed.has(path)) {
        writeFileSync(staging + path, data, { flag: "wx", mode: 0o600 });
      }
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "EEXIST") {
        throw refuseName(root, path, "this file system treats its name and another znode's name as the same");
      }
      if (code === "ENAMETOOLONG") throw refuseName(root, path, "its name or path is too long");
      throw error;
    }
    if (++count % filesPerTurn === 0) await pausePeriodically(count, options);
  }
}

function explainFileError(error: unknown, directory: string, state: string): CliError {
  return error instanceof CliError
    ? error
    : failure(`Cannot write ${directory}: ${describeFileError(error)}. ${state}`);
}

function refuseName(root: string, relativePath: string, reason: string): CliError {
  const path = joinSubtreePath(root, relativePath);
  return failure(
    `${showText(path)} cannot be exported as a file: ${reason}. Nothing was written; export to JSON instead`,
    { path },
  );
}

function copyModeAndOwner(from: string, to: string): void {
  const { mode, uid, gid } = lstatSync(from);
  // A share that gives all files one owner and one mode refuses even a change to that same mode.
  if ((lstatSync(to).mode & 0o777) !== (mode & 0o777)) chmodSync(to, mode & 0o777);
  try {
    chownSync(to, uid, gid);
  } catch {
    // Only root may give a file away.
  }
}
