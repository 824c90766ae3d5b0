#!/usr/bin/env bun
/** Makes Debian packages of the compiled executables. Needs dpkg-deb. */
import { spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import { scriptNames } from "../../cli/setup/zk_scripts/names.ts";
import { generateScript } from "../../cli/setup/zk_scripts/script_text.ts";
import manifest from "../../package.json";
import { buildFor, mainFile, writeChecksums } from "../executable/build.ts";
import { root } from "../repository.ts";
import { manualPage } from "../manual_page.ts";
import { noticesName, noticesText } from "../notices.ts";

/** Debian's name of an architecture, and ours. */
export const architectures: Readonly<Record<string, string>> = { amd64: "linux-x64", arm64: "linux-arm64" };

/** Where the shells look for completion. */
const completions: Readonly<Record<string, string>> = {
  bash: "usr/share/bash-completion/completions/zoon",
  zsh: "usr/share/zsh/vendor-completions/_zoon",
  fish: "usr/share/fish/vendor_completions.d/zoon.fish",
};

/** Makes the package for one architecture. @returns Its file. */
export async function buildDebianPackage(
  architecture: string,
  executable: string,
  directory: string = join(root, "dist"),
): Promise<string> {
  const tree = mkdtempSync(join(tmpdir(), "zoon-deb-"));
  try {
    chmodSync(tree, 0o755);
    const add = (from: string, to: string, mode = 0o644) => {
      const path = join(tree, to);
      mkdirSync(dirname(path), { recursive: true });
      copyFileSync(resolve(root, from), path);
      chmodSync(path, mode);
    };
    const ours = "packaging/debian";
    add(executable, "usr/bin/zoon", 0o755);
    add("packaging/systemd/zoon.service", "usr/lib/systemd/system/zoon.service");
    add(`${ours}/zoo.cfg`, "usr/share/zoon/zoo.cfg");
    add("conf/zoo_sample.cfg", "usr/share/zoon/zoo_sample.cfg");
    add("LICENSE", "usr/share/doc/zoon/copyright");
    const write = (to: string, content: string | Uint8Array) => {
      const path = join(tree, to);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content, { mode: 0o644 });
    };
    write(`usr/share/doc/zoon/${noticesName}`, await noticesText());
    write("usr/share/man/man1/zoon.1.gz", gzipSync(await manualPage()));
    for (const [shell, to] of Object.entries(completions)) write(to, completionFor(shell));
    // Not in /usr/bin. To use ZooKeeper's script names, add this directory to PATH.
    const links = "/usr/lib/zoon/bin";
    mkdirSync(join(tree, links), { recursive: true });
    for (const path of scriptNames.map((name) => `${links}/${name}`)) {
      writeFileSync(join(tree, path), generateScript(path, ["/usr/bin/zoon"]), { mode: 0o755 });
    }
    for (const script of ["postinst", "prerm", "postrm"]) add(`${ours}/${script}`, `DEBIAN/${script}`, 0o755);
    // Runs postinst when Debian's package zookeeper is installed, removed or purged.
    const watched = ["/usr/share/zookeeper/bin", "/etc/zookeeper/conf_example"];
    write("DEBIAN/triggers", watched.map((path) => `interest-noawait ${path}\n`).join(""));
    writeFileSync(join(tree, "DEBIAN/control"), control(architecture, statSync(executable).size));
    const file = join(directory, `zoon_${manifest.version}_${architecture}.deb`);
    const run = spawnSync("dpkg-deb", ["--root-owner-group", "-Zgzip", "--build", tree, file], {
      encoding: "utf8",
    });
    if (run.error !== undefined) {
      throw new Error(`dpkg-deb cannot be run (${run.error.message}): install the package dpkg`);
    }
    if (run.status !== 0) throw new Error(`dpkg-deb failed:\n${run.stderr}`);
    return file;
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}

/**
 * The script that `zoon completion` prints. The executable may be for another machine, so the sources run
 * here.
 */
function completionFor(shell: string): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [mainFile, "completion", shell], {
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`zoon completion ${shell} failed:\n${stderr}`);
  return stdout;
}

function control(architecture: string, bytes: number): string {
  return `Package: zoon
Version: ${manifest.version}
Architecture: ${architecture}
Maintainer: The Zoon developers <zoon@localhost>
Installed-Size: ${Math.ceil(bytes / 1024)}
Depends: adduser, libc6
Section: net
Priority: optional
Description: ${manifest.description}
 Server, shell and tools of a coordination service that speaks ZooKeeper's
 protocol and reads its configuration and data.
`;
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: { help: { type: "boolean", short: "h", default: false } },
  });
  if (values.help) {
    const names = Object.keys(architectures).join(" and ");
    console.log(`Usage: npm run build:deb

Makes dist/zoon_${manifest.version}_<architecture>.deb for ${names}. Needs dpkg-deb.`);
    process.exit(0);
  }
  try {
    for (const [architecture, platform] of Object.entries(architectures)) {
      const file = await buildDebianPackage(architecture, buildFor(platform));
      console.log(`${file.slice(root.length + 1)}  ${(statSync(file).size / 2 ** 20).toFixed(1)} MiB`);
    }
    writeChecksums();
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exit(1);
  }
}
