/** Two ClickHouses, fetched once: the present one as a Python package, and an old server of Debian's. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../packaging/repository.ts";
import { succeeds } from "./apache_install.ts";

/**
 * @returns The folder that Python's path needs for ClickHouse 26.11, which runs inside Python. It has no
 *   server: no replication.
 */
export function ensureEmbeddedClickHouse(): string {
  return fetched("chdb-core-26.11.1", (folder) => {
    run("python3", [
      "-m",
      "pip",
      "install",
      "--quiet",
      "--no-deps",
      "--target",
      folder,
      "chdb-core==26.11.1",
    ]);
  });
}

/**
 * @returns Where the files of ClickHouse's server 18.16 and its libraries are. They are not installed, which
 *   would start a server.
 */
export function ensureClickHouseServer(): string {
  return fetched("clickhouse-server-18.16", (folder) => {
    const simulate = ["install", "--simulate", "--no-install-recommends", "clickhouse-server"];
    if (!succeeds("apt-get", simulate)) run("apt-get", ["update"]);
    const packages = run("apt-get", simulate).matchAll(/^Inst (\S+)/gm);
    const archives = join(folder, "archives");
    mkdirSync(archives, { recursive: true });
    run("apt-get", ["download", ...Array.from(packages, ([, name]) => name)], archives);
    run("sh", ["-c", `for each in *.deb; do dpkg-deb --extract "$each" ..; done`], archives);
  });
}

/** @param fetch Fills the folder. */
function fetched(name: string, fetch: (folder: string) => void): string {
  const home = join(root, ".cache", name);
  if (existsSync(home)) return home;
  // Filled under another name and renamed, so that an interrupted download does not look complete.
  const partial = `${home}.${process.pid}.part`;
  try {
    fetch(partial);
    renameSync(partial, home);
  } finally {
    rmSync(partial, { recursive: true, force: true });
  }
  return home;
}

/** @returns What the command printed. */
function run(command: string, args: string[], cwd?: string): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd, encoding: "utf8" });
  if (status !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${stdout}${stderr}`);
  return stdout;
}
