/** Root file systems with nothing but BusyBox and a C library. With musl they stand in for Alpine. */
import { copyFileSync, cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProcess, runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { ensureSystemFiles, type Platform } from "./system_files.ts";

/** @returns The directory of a new root file system. @throws {Error} If a package cannot be downloaded. */
export function makeBareSystem(platform: Platform): string {
  const { busybox, usr } = ensureSystemFiles(platform);
  const directory = makeTempDir();
  for (const name of ["bin", "dev", "etc", "proc", "root", "tmp", "usr/lib", "usr/local/bin"]) {
    mkdirSync(join(directory, name), { recursive: true });
  }
  writeFileSync(join(directory, "etc/hosts"), "127.0.0.1 localhost\n::1 localhost\n");
  copyFileSync(busybox, join(directory, "bin", "busybox"));
  const { out } = runProcessSync([ensureSystemFiles("linux-x64").busybox, "--list"], { mustSucceed: true });
  const applets = out.split("\n").filter((name) => !/^$|busybox/.test(name));
  for (const name of applets) symlinkSync("busybox", join(directory, "bin", name));
  for (const name of readdirSync(usr).filter((name) => name.startsWith("lib"))) {
    cpSync(join(usr, name), join(directory, name), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (path) => !path.endsWith("/gconv"),
    });
  }
  return directory;
}

/** Does what `apk add libstdc++` does. */
export function addCppLibrary(platform: Platform, directory: string): void {
  cpSync(ensureSystemFiles(platform).cppLibrary, join(directory, "usr/lib"), { recursive: true });
}

/**
 * @param namespaces More flags of `unshare`, such as `--net`.
 * @returns A command that runs a shell script as root of a system, up to its first failure. The script's
 *   processes end with it.
 */
export function enterSystem(directory: string, script: string, ...namespaces: string[]): string[] {
  const prepare = `
    mount -t proc proc "$0/proc"
    mount --rbind /dev "$0/dev"
    exec chroot "$0" /bin/env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root sh -ec "$1" 2>&1`;
  const unshare = ["unshare", "--mount", "--pid", "--fork", "--kill-child", ...namespaces];
  return [...unshare, "sh", "-ec", prepare, directory, script];
}

/** Runs the command of {@link enterSystem}. @returns What it printed. */
export async function runOn(...args: Parameters<typeof enterSystem>): Promise<string> {
  const { code, out, err } = await runProcess(enterSystem(...args), { timeoutMs: 300_000 });
  return `${out}${err}${code === 0 ? "" : `\nThe script ended with code ${code}`}`;
}
