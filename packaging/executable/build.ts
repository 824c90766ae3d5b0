#!/usr/bin/env bun
/**
 * Compiles cli/main.ts with the Bun runtime into one executable.
 *
 * For other platforms it fetches Bun's own npm packages with the npm client, at the version that package.json
 * pins.
 */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { otherPages } from "../../cli/setup/guide/page_paths.ts";
import manifest from "../../package.json";
import { npmCommand } from "../../src/io/process/bun_runtime.ts";
import { isMachO, isSignatureValid, signMachO } from "./sign_macho.ts";
import { tryLock } from "../file_lock.ts";
import { root } from "../repository.ts";

/** A platform that the program can be compiled for. */
interface Platform {
  /** Value of Bun's `--target`. */
  target: string;
  /** Package `@oven/<runtime>` with Bun for this platform. */
  runtime: string;
}

/**
 * The platforms by the last part of their file's name. "musl" is for Alpine Linux. The x64 runtimes need no
 * AVX2: Bun's packages named "baseline" hold the same files.
 */
const platforms: Readonly<Record<string, Platform>> = {
  "linux-x64": { target: "bun-linux-x64", runtime: "bun-linux-x64" },
  "linux-x64-musl": { target: "bun-linux-x64-musl", runtime: "bun-linux-x64-musl" },
  "linux-arm64": { target: "bun-linux-arm64", runtime: "bun-linux-aarch64" },
  "linux-arm64-musl": { target: "bun-linux-arm64-musl", runtime: "bun-linux-aarch64-musl" },
  "macos-x64": { target: "bun-darwin-x64", runtime: "bun-darwin-x64" },
  "macos-arm64": { target: "bun-darwin-arm64", runtime: "bun-darwin-aarch64" },
  "windows-x64.exe": { target: "bun-windows-x64", runtime: "bun-windows-x64" },
  "windows-arm64.exe": { target: "bun-windows-arm64", runtime: "bun-windows-aarch64" },
};

/** Names for {@link buildFor}. */
export const platformNames: readonly string[] = Object.keys(platforms);

const dist = join(root, "dist");
/** Path of the executable for this machine. */
export const binary: string = join(dist, process.platform === "win32" ? "zoon.exe" : "zoon");

/** Source of the program. */
export const mainFile: string = join(root, "cli", "main.ts");

/** The files and folders that the executable is made of. */
const sources = [
  "cli",
  "conf",
  "docs/README.md",
  "docs/guide",
  "mod.ts",
  "package-lock.json",
  "package.json",
  "packaging/executable",
  "recipes.ts",
  "src",
  "tsconfig.json",
  ...otherPages.values(),
];

/**
 * Builds for this machine, unless the executable is up to date. Of several callers at once, one builds and
 * the others wait for it.
 *
 * @param onBuild It is called before the compiler starts.
 * @throws {Error} With the compiler's message.
 */
export function buildHere(onBuild?: () => void): void {
  using lock = tryLock(join(dist, ".build.lock"), 600_000);
  if (lock === undefined) throw new Error(`Another process has been building ${binary} for ten minutes`);
  const stampFile = join(dist, ".build.stamp");
  const hash = hashSources();
  // The time tells if something else has replaced the executable.
  const makeStamp = () => `${hash} ${statSync(binary, { throwIfNoEntry: false })?.mtimeMs}`;
  if (existsSync(stampFile) && readFileSync(stampFile, "utf8") === makeStamp()) return;
  onBuild?.();
  compile(binary, []);
  writeFileSync(stampFile, makeStamp());
}

/** The hash also covers the version of Bun, and the commit that the executable names. */
function hashSources(): string {
  const hash = createHash("sha256").update(`${Bun.revision} ${git("rev-parse", "HEAD")}`);
  const add = (path: string) => {
    const stat = statSync(join(root, path), { throwIfNoEntry: false });
    if (stat?.isFile()) hash.update(`${path} ${stat.size}\n`).update(readFileSync(join(root, path)));
    if (stat?.isDirectory()) readdirSync(join(root, path)).sort().forEach((name) => add(`${path}/${name}`));
  };
  sources.forEach(add);
  return hash.digest("hex");
}

/** Builds for another platform. @returns The file. */
export function buildFor(name: string): string {
  const platform = platforms[name];
  if (platform === undefined) {
    throw new Error(`no platform is named ${name}; there are ${Object.keys(platforms).join(", ")}`);
  }
  const file = join(dist, `zoon-${name}`);
  compile(file, ["--target", platform.target, "--compile-executable-path", runtimeOf(platform.runtime)]);
  return file;
}

/** Writes the checksums of all files for others: executables of `--all`, and packages. */
export function writeChecksums(): void {
  const names = readdirSync(dist).filter((name) => /^zoon[-_]/.test(name)).sort();
  const sums = names.map((name) => {
    const sum = createHash("sha256").update(readFileSync(join(dist, name))).digest("hex");
    return `${sum}  ${name}\n`;
  });
  writeFileSync(join(dist, "SHA256SUMS"), sums.join(""));
}

/**
 * Flags of `bun build` for the executable and the npm package. Names are not shortened: that gains no speed
 * and makes stack traces useless.
 */
export function bundleFlags(): string[] {
  const facts = {
    ZOON_COMMIT: git("rev-parse", "--short=12", "HEAD"),
    ZOON_COMMIT_DATE: git("log", "-1", "--format=%cI"),
  };
  const defines = Object.entries(facts).flatMap((
    [name, fact],
  ) => ["--define", `process.env.${name}=${JSON.stringify(fact)}`]);
  return ["--minify-whitespace", "--minify-syntax", ...defines];
}

function compile(file: string, flags: string[]): void {
  // Written elsewhere and renamed: a running executable cannot be overwritten, and no one can start an
  // incomplete one. Bun embeds the source maps, and leaves them beside the executable, too.
  const scratch = join(dist, `.${basename(file)}.${process.pid}`);
  const partial = join(scratch, basename(file));
  mkdirSync(scratch, { recursive: true });
  const run = spawnSync(process.execPath, [
    "build",
    "--compile",
    // Leaves out the command line of Bun, such as its package manager, and none of its APIs.
    "--trim",
    ...bundleFlags(),
    // Bytecode shortens the start from about 45 ms to 11 ms.
    "--bytecode",
    // Each command in a file of its own, so that a start reads only its own code. Only this format can be
    // split.
    "--format=esm",
    "--splitting",
    "--sourcemap",
    // src/io/process/jit_policy.ts ends this policy when real work begins.
    "--compile-jit-policy=16",
    // Ignore .env and bunfig.toml in the current directory.
    "--no-compile-autoload-dotenv",
    "--no-compile-autoload-bunfig",
    ...flags,
    "--outfile",
    partial,
    mainFile,
  ], { cwd: root, encoding: "utf8" });
  const isDone = run.status === 0 && existsSync(partial);
  if (isDone) {
    const executable = readFileSync(partial);
    if (isMachO(executable) && !isSignatureValid(executable)) {
      writeFileSync(partial, signMachO(executable, "zoon"));
    }
    if (process.platform === "win32") moveAside(file);
    renameSync(partial, file);
  }
  rmSync(scratch, { recursive: true, force: true });
  if (!isDone) throw new Error(`bun build failed for ${basename(file)}:\n${run.stdout}${run.stderr}`);
}

/** Windows cannot replace or delete an executable that runs, but can rename it. A later build deletes it. */
function moveAside(file: string): void {
  if (existsSync(file)) renameSync(file, join(dist, `.replaced-${Date.now()}`));
  for (const name of readdirSync(dist).filter((each) => each.startsWith(".replaced-"))) {
    try {
      rmSync(join(dist, name));
    } catch {
      // It still runs.
    }
  }
}

/** @returns Path of Bun for another platform. It is fetched once, into .cache. */
function runtimeOf(runtime: string): string {
  const executable = runtime.includes("windows") ? "bin/bun.exe" : "bin/bun";
  const version = manifest.devDependencies.bun;
  const home = join(root, ".cache", "bun", `${runtime}-${version}`);
  const path = join(home, "package", executable);
  if (existsSync(path)) return path;
  const partial = `${home}.${process.pid}.part`;
  mkdirSync(partial, { recursive: true });
  try {
    const [npm, ...words] = [...npmCommand(), "pack", `@oven/${runtime}@${version}`];
    const pack = spawnSync(npm, words, { cwd: partial, encoding: "utf8" });
    if (pack.status !== 0) throw new Error(`npm pack @oven/${runtime}@${version} failed:\n${pack.stderr}`);
    // What npm prints differs between its versions, but the archive is the only file here.
    const [file] = readdirSync(partial);
    const tar = spawnSync("tar", ["-xzf", file], { cwd: partial, encoding: "utf8" });
    if (tar.status !== 0) throw new Error(`tar -xzf ${file} failed:\n${tar.stderr}`);
    rmSync(join(partial, file));
    rmSync(home, { recursive: true, force: true });
    renameSync(partial, home);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  if (!existsSync(path)) throw new Error(`@oven/${runtime}@${version} has no ${executable}`);
  return path;
}

/** @returns Output of a git command; "" outside a clone, as in a source archive. */
function git(...args: string[]): string {
  const run = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  return run.status === 0 ? run.stdout.trim() : "";
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      all: { type: "boolean", default: false },
      platform: { type: "string" },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (values.help) {
    console.log(`Usage: npm run build [-- --all | --platform NAME]

Compiles dist/zoon for this machine, unless it is up to date.

  --platform NAME   for another platform, as dist/zoon-NAME
  --all             for every platform, with dist/SHA256SUMS

Platforms (musl is for Alpine Linux, with its package libstdc++):
${Object.keys(platforms).map((name) => `  ${name}\n`).join("")}
Example: npm run build -- --platform linux-arm64`);
    process.exit(0);
  }
  try {
    const start = performance.now();
    let files = [binary];
    if (values.all) files = Object.keys(platforms).map(buildFor);
    else if (values.platform !== undefined) files = [buildFor(values.platform)];
    else buildHere();
    if (values.all) writeChecksums();
    for (const file of files) {
      console.log(`${file.slice(root.length + 1)}  ${(statSync(file).size / 2 ** 20).toFixed(1)} MiB`);
    }
    console.log(`ready in ${((performance.now() - start) / 1000).toFixed(1)} s`);
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(1);
  }
}
