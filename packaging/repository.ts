/** Where the repository and its development tools are. */
import { join, resolve } from "node:path";

export const root: string = resolve(import.meta.dir, "..");

/** The compiler, a script for Node. The scripts in node_modules/.bin would need a shell on Windows. */
export const tsc: string = join(root, "node_modules", "typescript", "bin", "tsc");

/** @returns Path of a program that a development dependency brings. On Windows that works only for Deno. */
export const bin = (name: string): string =>
  process.platform === "win32"
    ? join(root, "node_modules", name, `${name}.exe`)
    : join(root, "node_modules", ".bin", name);
