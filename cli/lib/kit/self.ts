import { isAbsolute, relative, sep } from "node:path";
import { quoteForShell } from "./text/shell_word.ts";

/** True in the compiled executable, which has its sources in a virtual file system. */
function isCompiled(): boolean {
  return Bun.main.startsWith("/$bunfs/") || /^[A-Za-z]:[\\/]~BUN[\\/]/.test(Bun.main);
}

/** @returns The command that starts this program: the executable, or the runtime and the source file. */
export function getOwnCommand(): readonly string[] {
  if (isCompiled()) return [process.execPath];
  // Without these flags of resolveZoonCommand(), Bun would read its settings from the working directory.
  const flags = process.execArgv.filter((flag) => /^--(?:config|tsconfig-override)=/.test(flag));
  return [process.execPath, ...flags, Bun.main];
}

/** @returns What a user types to run this program from the current directory. */
export function getProgramName(): string {
  const path = relative(process.cwd(), process.execPath);
  const isBelow = path !== "" && !isAbsolute(path) && !path.startsWith("..");
  return findInstalledName() ??
    quoteForShell(!isBelow ? process.execPath : path.includes(sep) ? path : `.${sep}${path}`);
}

/** @returns What a user types to run this program from any directory. */
export function getProgramNameForAnyDirectory(): string {
  return findInstalledName() ?? quoteForShell(process.execPath);
}

/** @returns The name that starts this program without a path; undefined if there is none. */
function findInstalledName(): string | undefined {
  // The npm package's launcher passes the name, since its executable is in a cache directory.
  const { ZOON_CALLED_AS: name } = process.env;
  return name ?? (!isCompiled() || Bun.which("zoon") === process.execPath ? "zoon" : undefined);
}
