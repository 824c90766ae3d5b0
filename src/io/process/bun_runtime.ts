/** Finds Bun for programs that run on Node or Deno, and fetches it with npm if it is not installed. */
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, dirname, join, resolve } from "node:path";
import process from "node:process";

/** Where to look for Bun. */
export interface BunPlaces {
  /** Where this package is installed. */
  readonly packageRoot: string;
  /** Directory in which a downloaded Bun is cached. */
  readonly cache: string;
}

/**
 * Finds Bun in this version, or a later one with the same major number. The first of these that fits is
 * taken:
 *
 * 1. the Bun that runs this program
 * 2. the npm package `bun`, installed beside this package
 * 3. the one that was fetched before
 * 4. `bun` in the PATH
 *
 * The working directory is not searched, since it may be somebody else's project.
 *
 * @returns The path of the executable; undefined if there is none.
 */
export function findBun(version: string, { packageRoot, cache }: BunPlaces): string | undefined {
  if (isCompatibleVersion(process.versions.bun, version)) return process.execPath;
  const fits = (executable: string) => isCompatibleVersion(readVersion(executable), version);
  const installed = findInstalledBun(packageRoot);
  if (installed !== undefined && fits(installed)) return installed;
  const { executable } = locateFetchedBun(version, cache);
  return existsSync(executable) ? executable : findInPath("bun").find(fits);
}

/**
 * Fetches Bun with npm, into the cache.
 *
 * @param notice Called with a message for the user first.
 * @returns The path of the executable.
 * @throws {Error} If Bun cannot be fetched.
 */
export async function fetchBun(
  version: string,
  { cache }: BunPlaces,
  notice: (message: string) => void,
): Promise<string> {
  const [npm, ...npmWords] = npmCommand();
  if (readVersion(npm, npmWords) === undefined) {
    const [major] = version.split(".");
    throw new Error(
      `Zoon's servers need Bun ${version} or a later ${major}.x, and npm is not available to fetch it. ` +
        "Put bun (https://bun.sh) or npm in the PATH. " +
        "For zoon/testing, the zoon executable of this release works, too.",
    );
  }
  const { home, executable } = locateFetchedBun(version, cache);
  notice(`Fetching Bun ${version}, which runs Zoon's servers, into ${home}. This happens once.`);
  await installBun(home, version);
  return executable;
}

function locateFetchedBun(version: string, cache: string) {
  const home = resolve(cache, `bun-${version}`);
  return { home, executable: getBunExecutablePath(join(home, "node_modules", "bun")) };
}

/** @returns The executable of the npm package `bun`, if a module of this package could import it. */
function findInstalledBun(packageRoot: string): string | undefined {
  try {
    return getBunExecutablePath(dirname(createRequire(join(packageRoot, "_")).resolve("bun/package.json")));
  } catch {
    return undefined;
  }
}

/** @returns Each file of a program in the PATH. For a bare name, Windows searches the working directory. */
export function findInPath(program: string): string[] {
  const name = process.platform === "win32" ? `${program}.exe` : program;
  return (process.env.PATH ?? "").split(delimiter).filter(Boolean).map((directory) => join(directory, name))
    .filter(existsSync);
}

/**
 * Installs into a temporary directory and renames it, so that other programs never see half an installation.
 */
async function installBun(home: string, version: string): Promise<void> {
  const partial = `${home}.${process.pid}.part`;
  mkdirSync(partial, { recursive: true });
  try {
    const flags = ["--no-audit", "--no-fund", "--loglevel=error", "--include=optional"];
    await run(npmCommand(), ["install", "--prefix", partial, ...flags, `bun@${version}`], partial);
    const bun = join(partial, "node_modules", "bun");
    // If npm does not run install scripts, the executable is not in place yet.
    if (readVersion(getBunExecutablePath(bun)) !== version) {
      await run(["node"], [join(bun, "install.js")], bun);
    }
    if (readVersion(getBunExecutablePath(bun)) !== version) {
      throw new Error(
        `Bun ${version} does not run on this machine (${process.platform} ${process.arch}). ` +
          `Install it yourself, so that "bun --version" works, and try again.`,
      );
    }
    // Another process may have downloaded Bun at the same time.
    if (!existsSync(home)) renameSync(partial, home);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
}

/**
 * @returns The command that starts npm without a shell, which would cut a path such as `C:\Program Files` at
 *   its blank. It prefers the npm that started this program. On Windows `npm` is a script for the shell, with
 *   npm's own files beside it.
 */
export function npmCommand(): readonly string[] {
  const beside = (process.platform === "win32" ? process.env.PATH ?? "" : "").split(";").filter(Boolean)
    .map((directory) => join(directory, "node_modules", "npm", "bin", "npm-cli.js"));
  const path = [process.env.npm_execpath ?? "", ...beside].find((each) =>
    each.endsWith("npm-cli.js") && existsSync(each)
  );
  return path === undefined ? ["npm"] : ["node", path];
}

/** Variables that name a file or directory for npm or Node. npm takes its own in either letter case. */
const pathVariable =
  /^(?:npm_config_(?:userconfig|globalconfig|cafile|cache)|NODE_EXTRA_CA_CERTS|HOME|TMPDIR)$/i;

/** Makes relative paths absolute, since npm runs in another directory. npm itself expands `~` and `${…}`. */
function resolvePathVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(env).map(([name, value = ""]) => [
      name,
      pathVariable.test(name) && /^[^~$]/.test(value) ? resolve(value) : value,
    ]),
  );
}

function run(command: readonly string[], args: readonly string[], cwd: string): Promise<void> {
  const [executable, ...words] = [...command, ...args];
  return new Promise((done, fail) => {
    const child = spawn(executable, words, {
      cwd,
      env: resolvePathVariables(process.env),
      // Keep stdout free for the program that will be started afterwards.
      stdio: ["ignore", "ignore", "inherit"],
    });
    const problem = (reason: string) =>
      fail(new Error(`"${[executable, ...words].join(" ")}" failed: ${reason}`));
    child.on("error", (error) => problem(error.message));
    child.on("exit", (code, signal) => code === 0 ? done() : problem(signal ?? `exit code ${code}`));
  });
}

/** @returns The executable of an installed package `bun`. It is called bun.exe on every system. */
function getBunExecutablePath(bunPackage: string): string {
  return join(bunPackage, "bin", "bun.exe");
}

/** @returns Undefined if the executable cannot be run. */
export function readVersion(executable: string, words: readonly string[] = []): string | undefined {
  return spawnSync(executable, [...words, "--version"], { encoding: "utf8" }).stdout?.trim() || undefined;
}

/** True if `version` is the wanted one, or a later one with the same major number. */
function isCompatibleVersion(version: string | undefined, wanted: string): boolean {
  const [major, minor = 0, patch = 0] = (version ?? "").split(".").map(Number.parseFloat);
  const [wantedMajor, wantedMinor, wantedPatch] = wanted.split(".").map(Number);
  return major === wantedMajor && (minor > wantedMinor || (minor === wantedMinor && patch >= wantedPatch));
}
