#!/usr/bin/env bun
/** `npm run release`: makes dist/release/, which has all files of a release and can be published as it is. */
import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { zipSync } from "fflate";
import manifest from "../../package.json";
import { buildFor, platformNames } from "../executable/build.ts";
import { root } from "../repository.ts";
import { architectures, buildDebianPackage } from "../debian/build.ts";
import { manualPage } from "../manual_page.ts";
import { noticesName, noticesText } from "../notices.ts";
import { partsList } from "../parts_list.ts";

const templates = join(root, "packaging", "release", "templates");

/** What the templates contain besides checksums. */
export interface ReleaseFacts {
  readonly version: string;
  readonly description: string;
  /** Where the files will be, without a slash at the end. */
  readonly url: string;
}

/**
 * Replaces `{{url}}`, `{{sha256:linux-x64}}` and the like.
 *
 * @param sums SHA-256 sums of the archives, by platform.
 * @throws {Error} The template names something that this release does not have.
 */
export function fillTemplate(text: string, facts: ReleaseFacts, sums: ReadonlyMap<string, string>): string {
  return text.replace(/\{\{(?:sha256:)?([\w.-]+)\}\}/g, (place, name: string) => {
    const value = place.includes("sha256:") ? sums.get(name) : facts[name as keyof ReleaseFacts];
    if (value === undefined) throw new Error(`a template of the release names ${place}, which is unknown`);
    return value;
  });
}

/** @returns Where GitHub offers the files of a release, if that is where the clone comes from. */
export function releaseUrl(origin: string, version: string): string | undefined {
  const [, repository] = /github\.com[/:]([\w.-]+\/[\w.-]+?)(?:\.git)?\/?$/.exec(origin.trim()) ?? [];
  return repository === undefined
    ? undefined
    : `https://github.com/${repository}/releases/download/v${version}`;
}

function run(command: string, args: readonly string[], cwd = root): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (status !== 0) throw new Error(`${command} ${args[0]} failed: ${error?.message ?? stdout + stderr}`);
  return stdout;
}

/**
 * Packs the program with licence, notices, readme, sample configuration and manual page.
 * @returns The archive.
 */
export async function archive(platform: string, executable: string, directory: string): Promise<string> {
  const isWindows = platform.endsWith(".exe");
  const name = `zoon-${manifest.version}-${platform.replace(".exe", "")}`;
  const program = isWindows ? "zoon.exe" : "zoon";
  const others = {
    "LICENSE": readFileSync(join(root, "LICENSE")),
    "README.md": readFileSync(join(root, "README.md")),
    "zoo_sample.cfg": readFileSync(join(root, "conf/zoo_sample.cfg")),
    [noticesName]: Buffer.from(await noticesText()),
  };
  const file = join(directory, `${name}.${isWindows ? "zip" : "tar.gz"}`);
  if (isWindows) {
    writeFileSync(file, zipSync({ ...others, [program]: readFileSync(executable) }));
    return file;
  }
  using temporary = mkdtempDisposableSync(join(tmpdir(), "zoon-release-"));
  const tree = temporary.path;
  copyFileSync(executable, join(tree, program));
  for (const [name, bytes] of Object.entries(others)) writeFileSync(join(tree, name), bytes);
  writeFileSync(join(tree, "zoon.1"), await manualPage());
  const names = readdirSync(tree).sort();
  // As root, tar restores owners and modes. So they must not come from the user who builds the release.
  for (const name of names) chmodSync(join(tree, name), name === program ? 0o755 : 0o644);
  run("tar", ["--owner=root:0", "--group=root:0", "-czf", file, "-C", tree, ...names]);
  return file;
}

/** Makes all files of a release in an empty directory. @param print Told of each file. */
export async function buildRelease(
  directory: string,
  url: string,
  print: (file: string) => void,
): Promise<void> {
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  // The emulated image needs the most programs. It comes first, so that a missing one is reported early.
  const first = process.arch === "arm64" ? architectures.amd64 : architectures.arm64;
  for (const platform of new Set([first, ...platformNames])) {
    const executable = buildFor(platform);
    const architecture = Object.keys(architectures).find((name) => architectures[name] === platform);
    if (architecture !== undefined) {
      const image = `zoon-${manifest.version}-image-${architecture}.tar`;
      run("bash", ["packaging/container/build.sh", architecture, executable, join(directory, image)]);
      print(image);
      print(await buildDebianPackage(architecture, executable, directory));
    }
    print(await archive(platform, executable, directory));
  }
  print(await packForNpm(directory));
  const parts = `zoon-${manifest.version}.cdx.json`;
  writeFileSync(join(directory, parts), `${JSON.stringify(await partsList(), null, 2)}\n`);
  print(parts);
  writeFileSync(join(directory, noticesName), await noticesText());
  print(noticesName);
  for (const name of writeInstallers(directory, url)) print(name);
  const sums = readdirSync(directory).sort().map((name) => `${sha256(join(directory, name))}  ${name}\n`);
  writeFileSync(join(directory, "SHA256SUMS"), sums.join(""));
  print("SHA256SUMS");
}

/**
 * Packs the npm package without its scripts, which only a clone needs: npm would ask everybody who installs
 * it to approve them.
 *
 * @returns The name of the file.
 */
export async function packForNpm(directory: string): Promise<string> {
  run("npm", ["run", "prepack"]);
  using temporary = mkdtempDisposableSync(join(tmpdir(), "zoon-npm-"));
  const tree = temporary.path;
  for (const name of ["LICENSE", "README.md", "lib"]) {
    cpSync(join(root, name), join(tree, name), { recursive: true });
  }
  writeFileSync(join(tree, noticesName), await noticesText());
  const { scripts: _, ...published } = { ...manifest, files: [...manifest.files, noticesName] };
  writeFileSync(join(tree, "package.json"), `${JSON.stringify(published, null, 2)}\n`);
  run("npm", ["pack", "--pack-destination", directory], tree);
  return `zoon-${manifest.version}.tgz`;
}

/** Fills the templates with the sums of the archives in `directory`. @returns The names of the files. */
export function writeInstallers(directory: string, url: string): readonly string[] {
  const { version, description } = manifest;
  const sums = new Map<string, string>();
  for (const name of readdirSync(directory)) {
    const [, platform] = /^zoon-[\d.]+-(.+?)\.(?:tar\.gz|zip)$/.exec(name) ?? [];
    if (platform !== undefined) sums.set(platform, sha256(join(directory, name)));
  }
  const names = readdirSync(templates);
  for (const name of names) {
    const text = fillTemplate(
      readFileSync(join(templates, name), "utf8"),
      { version, description, url },
      sums,
    );
    writeFileSync(join(directory, name), text, { mode: name.endsWith(".sh") ? 0o755 : 0o644 });
  }
  return names;
}

function sha256(file: string): string {
  return createHash("sha256").update(readFileSync(file)).digest("hex");
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: { url: { type: "string" }, help: { type: "boolean", short: "h", default: false } },
  });
  if (values.help) {
    console.log(`Usage: npm run release [-- --url URL]

Makes dist/release/ with all files of version ${manifest.version}: executables, packages, container images,
checksums, notices, a list of parts, an install script, and what Homebrew, Scoop and Nix need. Publish the folder as it is.

  --url URL   where the files will be; by default the release v${manifest.version} of this clone's GitHub repository

It needs Debian or Ubuntu with the packages buildah, mmdebstrap, netavark, qemu-user-static and uidmap.`);
    process.exit(0);
  }
  try {
    const url = values.url?.replace(/\/+$/, "") ??
      releaseUrl(
        spawnSync("git", ["remote", "get-url", "origin"], { cwd: root, encoding: "utf8" }).stdout,
        manifest.version,
      );
    if (url === undefined) {
      throw new Error(
        "this clone does not come from GitHub: say where the files will be, with --url https://…",
      );
    }
    if (run("git", ["status", "--porcelain"]) !== "") {
      throw new Error(
        "there are uncommitted changes: commit them first, so that the release tells its commit",
      );
    }
    await buildRelease(join(root, "dist", "release"), url, (file) => console.log(basename(file)));
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(1);
  }
}
