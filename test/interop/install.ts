/** Installs the programs that tests need. Several test files may do so at the same time. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { type Finished, type RunOptions, runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";

/** Neither apt's lists nor Maven's local repository can have two writers, so installers take turns. */
const lockCommand = Bun.which("flock") === null
  ? []
  : ["flock", "--close", join(tmpdir(), `zoon-install-${process.getuid?.()}.lock`)];

/**
 * Fills a folder of `.cache/`, unless it exists. The folder appears complete or not at all.
 *
 * @param fill Gets an empty directory.
 * @returns The folder's path.
 */
export function ensureCached(name: string, fill: (directory: string) => void): string {
  const home = join(root, ".cache", name);
  if (existsSync(home)) return home;
  const partial = join(makeTempDir(dirname(home)), "partial");
  mkdirSync(partial);
  fill(partial);
  try {
    renameSync(partial, home);
  } catch (error) {
    // Another process may have been quicker.
    if (!existsSync(home)) throw error;
  }
  return home;
}

/** Runs a package manager when no other test runs one. @throws {Error} With its output, if it fails. */
export function runInstaller(command: readonly string[], options: RunOptions = {}): Finished {
  return runProcessSync([...lockCommand, ...command], { mustSucceed: true, ...options });
}

/** Runs apt-get. If that fails, it updates the lists of packages and tries once more. @returns Stdout. */
export function runApt(words: readonly string[], cwd?: string): string {
  const command = ["apt-get", "-o", "DPkg::Lock::Timeout=300", ...words];
  const options = { cwd, env: { DEBIAN_FRONTEND: "noninteractive" } };
  const first = runInstaller(command, { ...options, mustSucceed: false });
  if (first.code === 0) return first.out;
  // An update fails if any one source does, which need not be a source of these packages.
  runInstaller(["apt-get", "update"], { mustSucceed: false });
  return runInstaller(command, options).out;
}

/**
 * Fetches the lists of a Debian release into a temporary directory. Those of this machine stay as they are.
 *
 * @param architecture Debian's name of it (default: that of this machine).
 * @returns The options with which apt-get uses them.
 */
export function fetchAptLists(kind: "deb" | "deb-src", release: string, architecture?: string): string[] {
  const mirrors = runApt(["indextargets", "--format", "$(REPO_URI)", "Label: Debian"]);
  const scratch = makeTempDir();
  const lists = join(scratch, "lists");
  mkdirSync(join(lists, "partial"), { recursive: true });
  const sources = join(scratch, "sources.list");
  const key = "/usr/share/keyrings/debian-archive-keyring.gpg";
  writeFileSync(sources, `${kind} [signed-by=${key}] ${mirrors.split("\n")[0]} ${release} main\n`);
  const options = [
    `Dir::Etc::SourceList=${sources}`,
    "Dir::Etc::SourceParts=-",
    `Dir::State::Lists=${lists}`,
    `Dir::Cache=${scratch}`,
    "APT::Sandbox::User=root",
    "Acquire::Languages=none",
    ...architecture ? [`APT::Architecture=${architecture}`, `APT::Architectures=${architecture}`] : [],
  ].flatMap((option) => ["-o", option]);
  runApt([...options, "update"]);
  return options;
}

/** Installs Debian packages, unless `isPresent` holds. @throws {Error} With what to install by hand. */
export function ensureDebianPackages(packages: readonly string[], isPresent: () => boolean): void {
  if (isPresent()) return;
  const advice = `Install Debian's ${packages.join(" ")}, or run this as root where apt-get works`;
  if (process.getuid?.() !== 0 || Bun.which("apt-get") === null) throw new Error(advice);
  // Without recommended packages, zookeeper brings no service that would take port 2181.
  runApt(["install", "-y", "--no-install-recommends", ...packages]);
  if (!isPresent()) throw new Error(advice);
}

/** @throws {Error} If a program is missing. Debian's would be too old, so it is not installed. */
export function requireProgram(program: string): void {
  if (Bun.which(program) !== null) return;
  throw new Error(`${program} is not on the PATH. Install the release that .ci/install names`);
}

/** Downloads Debian packages and unpacks them. They are not installed, so no service starts. */
export function unpackDebianPackages(
  packages: readonly string[],
  directory: string,
  aptOptions: readonly string[] = [],
): void {
  runApt([...aptOptions, "download", ...packages], directory);
  for (const file of readdirSync(directory).filter((name) => name.endsWith(".deb"))) {
    runProcessSync(["dpkg-deb", "--extract", file, "."], { cwd: directory, mustSucceed: true });
    rmSync(join(directory, file));
  }
}

export function runPip(...words: string[]): void {
  requireProgram("python3");
  runProcessSync(["python3", "-m", "pip", "--quiet", ...words], { mustSucceed: true });
}

export function runMaven(...words: string[]): void {
  requireProgram("mvn");
  runInstaller(["mvn", "-q", "-B", ...words]);
}
