#!/usr/bin/env node
/**
 * Runs a TypeScript file with the pinned Bun: `node scripts/bootstrap.mjs FILE [ARGS…]`.
 *
 * Node with npm, Bun or Deno can run it, so it is plain JavaScript without dependencies. It first installs
 * the dependencies if they are missing or outdated, and Bun's executable if install scripts did not run.
 */
import { spawn, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";

/** Read before the installation: an orphan gets another parent, which it cannot tell from its first. */
const parent = process.ppid;
const root = dirname(dirname(fileURLToPath(import.meta.url)));
const bun = join(root, "node_modules", "bun", "bin", "bun.exe"); // Named so on every system.
const [file, ...args] = process.argv.slice(2);

if (file === undefined) {
  console.error("Usage: node scripts/bootstrap.mjs FILE [ARGS…]");
  process.exit(2);
}

// Bun cannot load a module from a path with ? or a backslash, nor a macro from a path with a quote.
const [unusable] = /["'?\\]/.exec(root.replaceAll(sep, "")) ?? [];
if (unusable !== undefined) {
  stop(
    `Bun cannot build Zoon in ${root}, since that path has the character ${unusable}\nMove the clone to a path without it.`,
  );
}

/** The package manager that started this script. `bun run` starts it on Node, if the machine has Node. */
const manager =
  ["bun", "deno"].find((name) =>
    name in process.versions || process.env.npm_config_user_agent?.startsWith(`${name}/`)
  ) ?? "npm";

// npm only warns of the `engines` in package.json. Bun and Deno need no Node.
const nodeMin = 26;
const { node } = process.versions;
if (manager === "npm" && parseInt(node) < nodeMin) {
  stop(`Zoon needs Node ${nodeMin} or newer, and this is ${node}. Install it from https://nodejs.org`);
}

if (!dependenciesAreInstalled()) install();
if (bunVersion() !== pinnedBun()) {
  run(process.execPath, [join(root, "node_modules", "bun", "install.js")], "Bun's own installer");
  if (bunVersion() !== pinnedBun()) {
    stop(`Bun ${pinnedBun()} does not run on this machine (${process.platform} ${process.arch})`);
  }
}

const child = spawn(bun, [resolve(root, file), ...args], { stdio: "inherit" });
child.on("error", (error) => stop(error.message));
for (const signal of ["SIGTERM", "SIGHUP", "SIGINT"]) {
  process.on(signal, () => {
    // Ctrl-C on a terminal reaches the child by itself, and a second signal would end it without a clean
    // stop.
    if (signal !== "SIGINT" || !process.stdin.isTTY) child.kill(signal);
  });
}
// npm's shell passes no signals on, so this program ends when npm does.
setInterval(() => {
  try {
    // On Windows an orphan keeps the id of its parent.
    if (process.ppid !== parent || !process.kill(parent, 0)) child.kill("SIGTERM");
  } catch (error) {
    if (error.code === "ESRCH") child.kill("SIGTERM");
  }
}, 500).unref();
child.on("exit", (code, signal) => {
  if (signal === null) process.exit(code ?? 1);
  for (const name of ["SIGTERM", "SIGHUP", "SIGINT"]) process.removeAllListeners(name);
  process.kill(process.pid, signal);
});

function dependenciesAreInstalled() {
  try {
    if (manager !== "npm") {
      return Object.entries(readJson("package.json").devDependencies)
        .every(([name, version]) => readJson(`node_modules/${name}/package.json`).version === version);
    }
    // npm writes this record last, so an interrupted installation lacks it.
    const installed = readJson("node_modules/.package-lock.json").packages;
    return Object.entries(readJson("package-lock.json").packages).every(([path, entry]) =>
      path === "" || (path in installed ? installed[path].version === entry.version : !isNeeded(entry))
    );
  } catch {
    return false;
  }
}

/** The executables of Bun, Deno and the compiler are optional packages, one for each platform. */
function isNeeded({ optional, os, cpu, libc }) {
  return !optional || (os?.includes(process.platform) && cpu?.includes(process.arch) && libc === undefined);
}

function install() {
  console.error("Installing the dependencies of package-lock.json …");
  // Without these flags, NODE_ENV=production or the user's settings make npm leave out what we need.
  const everything = ["--include=dev", "--include=optional", "--bin-links"];
  const words = manager === "npm" ? ["ci", "--no-audit", "--no-fund", ...everything] : ["install"];
  const options = { cwd: root, stdio: ["ignore", 2, 2] };
  // npm names itself to the scripts it runs; on Windows a bare "npm" could not be spawned without a shell.
  // Yarn sets the same variable to its own file.
  const npm = process.env.npm_execpath;
  const done = manager === "npm" && npm?.endsWith("npm-cli.js")
    ? spawnSync(process.execPath, [npm, ...words], options)
    : spawnSync(manager, words, { ...options, shell: process.platform === "win32" });
  if (done.status !== 0) {
    stop(`${manager} ${words[0]} failed (${done.error?.message ?? `exit ${done.status}`})`);
  }
}

function run(command, words, name) {
  const done = spawnSync(command, words, { cwd: dirname(words[0]), stdio: ["ignore", 2, 2] });
  if (done.status !== 0) stop(`${name} failed (${done.error?.message ?? `exit ${done.status}`})`);
}

function bunVersion() {
  return spawnSync(bun, ["--version"], { encoding: "utf8" }).stdout?.trim();
}

function pinnedBun() {
  return readJson("package.json").devDependencies.bun;
}

function readJson(path) {
  return JSON.parse(readFileSync(join(root, path), "utf8"));
}

function stop(message) {
  console.error(message);
  process.exit(1);
}
