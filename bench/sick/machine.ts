/**
 * Causes failures on a real machine: a preloaded library slows fsyncs and name lookups, nftables block ports,
 * and fsfreeze blocks the file system in an image file.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readlinkSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Ensemble, Member } from "../../test/kit/processes/ensemble.ts";
import { unshare } from "../../test/kit/processes/namespaces.ts";

/** Names the network namespace in which the benchmark was started. */
const outerVariable = "ZOON_BENCH_OUTER_NETWORK";

const namespace = () => readlinkSync("/proc/self/ns/net");
const isInOwnNamespaces = () => (process.env[outerVariable] ?? namespace()) !== namespace();

/** Continues this program in new namespaces, so that its firewall rules and mounts touch nothing else. */
export function enterOwnNamespaces(): void {
  const tools = ["unshare", "ip", "nft", "cc", "mkfs.ext4", "fsfreeze"];
  const missing = tools.filter((tool) => Bun.which(tool) === null);
  if (missing.length > 0) {
    console.error(
      `Not in the PATH: ${missing.join(", ")}. ` +
        "This needs Linux with util-linux, iproute2, nftables, e2fsprogs and a C compiler.",
    );
    process.exit(1);
  }
  if (isInOwnNamespaces()) return void execFileSync("ip", ["link", "set", "lo", "up"]);
  const env = { ...process.env, [outerVariable]: namespace() };
  const [program, ...flags] = unshare("--net", "--mount");
  process.exit(spawnSync(program, [...flags, ...process.argv], { stdio: "inherit", env }).status ?? 1);
}

/** Drops packets until it is disposed. @param matches In the words of nftables, such as `tcp dport 2888`. */
export function dropPackets(...matches: string[]): Disposable {
  if (!isInOwnNamespaces()) {
    throw new Error("Firewall rules are set only in the benchmark's own network namespace");
  }
  const rules = matches.map((match) => `${match} drop;`).join(" ");
  execFileSync("nft", [`table inet sick { chain input { type filter hook input priority 0; ${rules} }; }`]);
  return { [Symbol.dispose]: () => void execFileSync("nft", ["delete table inet sick"]) };
}

/** Compiles preload.c into `directory`. Servers that start use it, until the result is disposed. */
export function preload(directory: string): Disposable {
  const library = join(directory, "preload.so");
  execFileSync("cc", [
    "-std=gnu23",
    "-shared",
    "-fPIC",
    "-o",
    library,
    join(import.meta.dir, "preload.c"),
    "-ldl",
  ]);
  process.env.LD_PRELOAD = library;
  return { [Symbol.dispose]: () => delete process.env.LD_PRELOAD };
}

/** Writes a control file of preload.c for each server. Disposing the result removes them. */
function control(servers: readonly Member[], name: string, text: string): Disposable {
  const paths = servers.map(({ home }) => join(home, name));
  for (const path of paths) {
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  }
  return { [Symbol.dispose]: () => paths.forEach((path) => rmSync(path)) };
}

function hostNameOf({ id }: Member): string {
  return `zk${id}.test`;
}

/** Writes the names that preload.c resolves into all `server.N` lines. */
export function useHostNames(ensemble: Ensemble): void {
  for (const member of ensemble.members) {
    const { id, ports: { quorum, election } } = member;
    ensemble.configure({ [`server.${id}`]: `${hostNameOf(member)}:${quorum}:${election}` });
  }
}

/** Makes the name of `target` resolve to this loopback address on `servers`. */
export function setAddress(servers: readonly Member[], target: Member, address: string): void {
  control(servers, hostNameOf(target), address);
}

export function delayLookups(servers: readonly Member[], delayMs: number): Disposable {
  return control(servers, "lookups", String(delayMs));
}

export function failLookups(servers: readonly Member[]): Disposable {
  return control(servers, "lookups", "-1");
}

/** @param paths A shell pattern for the files and directories that are slow. */
export function delayFsyncs(servers: readonly Member[], delayMs: number, paths = "*"): Disposable {
  return control(servers, "fsyncs", `${delayMs} ${paths}`);
}

const imageBytes = 1024 ** 3;

/** Mounts a new ext4 file system from a sparse image file, until the result is disposed. It needs root. */
export function mountImage(image: string, directory: string): Disposable {
  writeFileSync(image, "", { flag: "wx" });
  truncateSync(image, imageBytes);
  execFileSync("mkfs.ext4", ["-q", "-E", "lazy_itable_init=0", image]);
  mkdirSync(directory, { recursive: true });
  execFileSync("mount", ["-o", "loop", image, directory]);
  mounted.add(directory);
  return undoneAtExit(() => {
    mounted.delete(directory);
    execFileSync("umount", ["--lazy", directory]);
  });
}

const mounted = new Set<string>();

/** Blocks all changes of a file system from {@link mountImage}, until the result is disposed. */
export function freeze(directory: string): Disposable {
  // fsfreeze takes any directory, and would then freeze the machine's own file system.
  if (!mounted.has(directory)) throw new Error(`${directory} is not an image of this benchmark`);
  execFileSync("fsfreeze", ["--freeze", directory]);
  return undoneAtExit(() => execFileSync("fsfreeze", ["--unfreeze", directory]));
}

/** Calls `undo` when the result is disposed, or else when this process ends, the newest first. */
function undoneAtExit(undo: () => void): Disposable {
  process.prependListener("exit", undo);
  return {
    [Symbol.dispose]() {
      process.off("exit", undo);
      undo();
    },
  };
}
