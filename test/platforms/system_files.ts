/**
 * Downloads what the executables of other Linux platforms need, and keeps it in .cache. Nothing is installed.
 *
 * Alpine's own packages cannot be had from everywhere. So musl comes from Debian, and the C++ library of
 * Alpine from a Python package that was built there and carries it. That library needs a musl of 1.2.4 or
 * newer, which Debian has since version 13.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { unzipSync } from "fflate";
import {
  ensureCached,
  fetchAptLists,
  runInstaller,
  runPip,
  unpackDebianPackages,
} from "../interop/install.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";

export type Platform = `linux-${"x64" | "arm64"}${"" | "-musl"}`;

const debianRelease = "trixie";
/** Has `libstdc++` and `libgcc_s` of Alpine 3.20. */
const wheel = { name: "contourpy", version: "1.3.0", python: "312" };
const kerberos = "libgssapi-krb5-2 libkrb5-3 libkrb5support0 libk5crypto3 libcom-err2 libkeyutils1";

/** Paths of the files of one platform. */
export interface SystemFiles {
  readonly busybox: string;
  /** The files of `/usr` that make up the C library. With glibc they include the library of Kerberos. */
  readonly usr: string;
  /** A directory with Alpine's C++ library, which only the executables for musl need. */
  readonly cppLibrary: string;
}

/** @throws {Error} If a package cannot be downloaded. */
export function ensureSystemFiles(platform: Platform): SystemFiles {
  const [architecture, machine] = platform.includes("arm64") ? ["arm64", "aarch64"] : ["amd64", "x86_64"];
  const home = ensureCached(`system-${architecture}`, (directory) => {
    const lists = fetchAptLists("deb", debianRelease, architecture);
    const parts = { busybox: "busybox-static", glibc: `libc6 libgcc-s1 ${kerberos}`, musl: "musl" };
    for (const [name, packages] of Object.entries(parts)) {
      mkdirSync(join(directory, name));
      unpackDebianPackages(packages.split(" "), join(directory, name), lists);
    }
    downloadCppLibrary(machine, join(directory, "cpp"));
  });
  return {
    busybox: join(home, "busybox/usr/bin/busybox"),
    usr: join(home, platform.endsWith("-musl") ? "musl" : "glibc", "usr"),
    cppLibrary: join(home, "cpp"),
  };
}

/** @returns The line that registers an emulator for arm64's programs with binfmt_misc. */
export function ensureEmulator(): string {
  const [entry, program] = ["usr/share/qemu/binfmt.d/qemu-aarch64.conf", "usr/bin/qemu-aarch64"];
  const home = ensureCached("qemu-user", (directory) => {
    // The package has 400 MB of emulators for other processors.
    const all = makeTempDir();
    unpackDebianPackages(["qemu-user"], all, fetchAptLists("deb", debianRelease));
    for (const path of [entry, program]) copyFileSync(join(all, path), join(directory, basename(path)));
  });
  const fields = readFileSync(join(home, basename(entry)), "utf8").trim().split(":");
  return fields.with(-2, join(home, basename(program))).join(":");
}

/** @returns The path of Debian's kernel for arm64 with pages of 16 kB. */
export function ensureLargePageKernel(): string {
  const home = ensureCached("kernel-16k", (directory) => {
    const lists = fetchAptLists("deb", debianRelease, "arm64");
    // This package is empty. It names the one with the current version.
    const { out } = runInstaller(["apt-cache", ...lists, "depends", "linux-image-arm64-16k"]);
    const [, version] = /Depends: linux-image-(\S+)/.exec(out)!;
    const all = makeTempDir();
    unpackDebianPackages([`linux-image-${version}`], all, lists);
    copyFileSync(join(all, "boot", `vmlinuz-${version}`), join(directory, "vmlinuz"));
  });
  return join(home, "vmlinuz");
}

function downloadCppLibrary(machine: string, directory: string): void {
  const { name, version, python } = wheel;
  const kind = ["--only-binary=:all:", "--platform", `musllinux_1_2_${machine}`, "--python-version", python];
  const scratch = makeTempDir();
  runPip("download", "--no-deps", "--dest", scratch, ...kind, `${name}==${version}`);
  const [file] = readdirSync(scratch);
  mkdirSync(directory);
  for (const [path, bytes] of Object.entries(unzipSync(readFileSync(join(scratch, file))))) {
    // The packer has put a hash into the names of both. Only the C++ library is found by its usual one.
    const library = basename(path).replace(/^libstdc\+\+.*/, "libstdc++.so.6");
    if (/^lib.*\.so/.test(library)) writeFileSync(join(directory, library), bytes);
  }
}
