/**
 * How programs on Node, Deno and Bun start Zoon's servers.
 *
 * The npm package has the `zoon` command as JavaScript for Bun, with bytecode beside it. So Bun need not
 * compile it at each start.
 */
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { findBun } from "./bun_runtime.ts";

/** The folder of this package: that of its package.json. */
const packageRoot = rootAbove(dirname(fileURLToPath(import.meta.url)));

/**
 * @param notice Called with a message for the user before Bun is fetched.
 * @returns Bun, and the file of the `zoon` command for it.
 * @throws {Error} If Bun is not installed and cannot be fetched.
 */
export async function zoonCommand(
  notice: (message: string) => void,
): Promise<readonly [bun: string, file: string]> {
  const version: string =
    JSON.parse(readFileSync(join(packageRoot, "package.json"), "utf8")).devDependencies.bun;
  // This module is JavaScript in the package. In the repository the sources run as they are.
  const file = import.meta.url.endsWith(".js") ? join("lib", "cli", "zoon.js") : join("cli", "main.ts");
  return [await findBun(version, packageRoot, cacheDirectory(packageRoot), notice), join(packageRoot, file)];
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

function rootAbove(directory: string): string {
  if (existsSync(join(directory, "package.json")) || dirname(directory) === directory) return directory;
  return rootAbove(dirname(directory));
}
