/**
 * How programs on Node, Deno and Bun start Zoon's servers.
 *
 * The npm package has the `zoon` command as JavaScript for Bun, with bytecode beside it. So Bun need not
 * compile it at each start.
 */
import { existsSync, readFileSync, realpathSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { fetchBun, findBun, findInPath, readVersion } from "./bun_runtime.ts";

/** The folder of this package: that of its package.json. */
const packageRoot = findPackageRoot(dirname(fileURLToPath(import.meta.url)));

/**
 * @param notice Called with a message for the user before Bun is fetched.
 * @param executables Zoon executables. One of this package's release is taken if Bun is not installed.
 * @returns The command that starts `zoon`.
 * @throws {Error} If Bun is not installed and cannot be fetched.
 */
export async function resolveZoonCommand(
  notice: (message: string) => void,
  executables: readonly string[] = [],
): Promise<readonly string[]> {
  const manifest = join(packageRoot, "package.json");
  const { version, devDependencies } = JSON.parse(readFileSync(manifest, "utf8"));
  const places = { packageRoot, cache: cacheDirectory(packageRoot) };
  let bun = findBun(devDependencies.bun, places);
  if (bun === undefined) {
    const executable = executables.find((each) => readVersion(each)?.split(" ")[1] === version);
    if (executable !== undefined) return [executable];
    bun = await fetchBun(devDependencies.bun, places, notice);
  }
  // The published package contains compiled JavaScript; the repository runs the TypeScript sources directly.
  const file = join(packageRoot, import.meta.url.endsWith(".js") ? "lib/cli/zoon.js" : "cli/main.ts");
  // Bun would run code that bunfig.toml or tsconfig.json of the working directory names. So it gets our own
  // files instead. Any JSON without compiler options serves as an empty tsconfig.json.
  return [bun, `--config=${join(dirname(file), "bunfig.toml")}`, `--tsconfig-override=${manifest}`, file];
}

/** @returns The `zoon` executables in the PATH, without the npm package's command, which needs Bun. */
export function findZoonExecutables(): string[] {
  return findInPath("zoon").map((file) => realpathSync(file)).filter((file) =>
    !/node_modules|\.js$/.test(file)
  );
}

function cacheDirectory(packageRoot: string): string {
  const { XDG_CACHE_HOME, LOCALAPPDATA } = process.env;
  try {
    if (process.platform === "win32") return join(LOCALAPPDATA ?? homedir(), "zoon");
    if (process.platform === "darwin") return join(homedir(), "Library", "Caches", "zoon");
    return join(XDG_CACHE_HOME || join(homedir(), ".cache"), "zoon");
  } catch {
    // The user has no home directory, as in many containers.
    return join(packageRoot, ".cache");
  }
}

function findPackageRoot(directory: string): string {
  if (existsSync(join(directory, "package.json")) || dirname(directory) === directory) return directory;
  return findPackageRoot(dirname(directory));
}
