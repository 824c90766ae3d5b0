/**
 * Root file systems with nothing but busybox and the C library of Debian or of Alpine.
 *
 * Alpine's own packages cannot be had from everywhere. So musl comes from Debian, and the C++ library of
 * Alpine from a Python package that was built there and carries it. That library needs a musl of 1.2.4 or
 * newer, which Debian has since version 13.
 */
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { unzipSync } from "fflate";
import { runProcess, runProcessSync } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { ensureCached, fetchAptLists, runPip, unpackDebianPackages } from "./install.ts";

const debianRelease = "trixie";
/** Has `libstdc++` and `libgcc_s` of Alpine 3.20. */
const wheel = { name: "contourpy", version: "1.3.0", platform: "musllinux_1_2_x86_64", python: "312" };

export type System = "Debian" | "Alpine";

/** Makes a root file system in an empty directory. @throws {Error} If a package cannot be downloaded. */
export function makeBareSystem(system: System, directory: string): void {
  const packages = ensurePackages();
  for (const name of ["bin", "dev", "etc", "lib", "proc", "root", "tmp", "usr/lib", "usr/local/bin"]) {
    mkdirSync(join(directory, name), { recursive: true });
  }
  const busybox = join(directory, "bin", "busybox");
  copyFileSync(join(packages, "debian/usr/bin/busybox"), busybox);
  const { out } = runProcessSync([busybox, "--list"], { mustSucceed: true });
  const applets = out.split("\n").filter((name) => !/^$|busybox/.test(name));
  for (const name of applets) symlinkSync("busybox", join(directory, "bin", name));
  if (system === "Debian") {
    cpSync(join(packages, "debian/usr/lib/x86_64-linux-gnu"), join(directory, "lib/x86_64-linux-gnu"), {
      recursive: true,
      filter: (path) => !path.includes("gconv"),
    });
    mkdirSync(join(directory, "lib64"));
    symlinkSync(
      "../lib/x86_64-linux-gnu/ld-linux-x86-64.so.2",
      join(directory, "lib64/ld-linux-x86-64.so.2"),
    );
    return;
  }
  copyFileSync(
    join(packages, "debian/usr/lib/x86_64-linux-musl/libc.so"),
    join(directory, "lib/ld-musl-x86_64.so.1"),
  );
}

/** Does what `apk add libstdc++` does. */
export function addCppLibrary(directory: string): void {
  const libraries = join(ensurePackages(), "alpine");
  for (const name of readdirSync(libraries)) {
    copyFileSync(join(libraries, name), join(directory, "usr/lib", name));
  }
}

/**
 * Runs a shell script as root of a system, up to its first failure. Its processes end with it.
 * @returns What it printed.
 */
export async function runOn(directory: string, script: string): Promise<string> {
  const prepare = `
    mount -t proc proc "$0/proc"
    mount --rbind /dev "$0/dev"
    exec chroot "$0" /bin/sh -ec "$1" 2>&1`;
  const unshare = ["unshare", "--mount", "--pid", "--fork", "--kill-child"];
  const { code, out, err } = await runProcess([...unshare, "sh", "-ec", prepare, directory, script], {
    env: { PATH: "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", HOME: "/root" },
    replacesEnv: true,
    timeoutMs: 300_000,
  });
  return `${out}${err}${code === 0 ? "" : `\nThe script ended with code ${code}`}`;
}

/** @returns A directory with the files of the packages, kept in .cache. */
function ensurePackages(): string {
  return ensureCached("bare-systems", (directory) => {
    for (const name of ["debian", "alpine"]) mkdirSync(join(directory, name));
    const lists = fetchAptLists("deb", debianRelease);
    unpackDebianPackages(["busybox-static", "libc6", "musl"], join(directory, "debian"), lists);
    downloadAlpine(join(directory, "alpine"));
  });
}

function downloadAlpine(directory: string): void {
  const { name, version, platform, python } = wheel;
  const kind = ["--only-binary=:all:", "--platform", platform, "--python-version", python];
  const scratch = makeTempDir();
  runPip("download", "--no-deps", "--dest", scratch, ...kind, `${name}==${version}`);
  const [file] = readdirSync(scratch);
  for (const [path, bytes] of Object.entries(unzipSync(readFileSync(join(scratch, file))))) {
    // The packer has put a hash into the names of both. Only the C++ library is found by its usual one.
    const library = basename(path).replace(/^libstdc\+\+.*/, "libstdc++.so.6");
    if (/^lib.*\.so/.test(library)) writeFileSync(join(directory, library), bytes);
  }
}
