/** A small disk that can be filled: a tmpfs in this process's own mount namespace. */
import { closeSync, cpSync, existsSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import { onCleanUp } from "../kit/runner/clean_up.ts";
import { runProcessSync, startProcess } from "../kit/processes/process.ts";
import { unshare } from "../kit/processes/namespaces.ts";

/** Size of the disk: room for a dozen snapshots and preallocated logs. */
const sizeMb = 512;
const insideVariable = "ZOON_CHAOS_NAMESPACE";

/**
 * Runs this program again in a mount namespace of its own, so that its disks end with it, and exits with its
 * code. Returns at once inside the namespace, and where none is permitted.
 */
export async function enterMountNamespace(): Promise<void> {
  if (process.env[insideVariable] === "1" || runProcessSync([...unshare("--mount"), "true"]).code !== 0) {
    return;
  }
  const child = startProcess([...unshare("--mount"), process.execPath, ...process.argv.slice(1)], {
    output: "inherit",
    env: { [insideVariable]: "1" },
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(signal, () => child.signal(signal));
  }
  process.exit((await child.ended).code);
}

export class SmallDisk {
  readonly #dir: string;

  private constructor(dir: string) {
    this.#dir = dir;
    onCleanUp(() => this.unmount());
  }

  /** Mounts one at `dir`; null outside the namespace, or if that is not permitted. */
  static mount(dir: string): SmallDisk | null {
    if (process.env[insideVariable] !== "1") return null;
    mkdirSync(dir, { recursive: true });
    const words = ["-t", "tmpfs", "-o", `size=${sizeMb}m`, "tmpfs", dir];
    return runProcessSync(["mount", ...words]).code === 0 ? new SmallDisk(dir) : null;
  }

  /** Fills the disk. */
  fill(): void {
    const file = openSync(this.#filler, "a");
    try {
      for (let bytes = 1 << 20; bytes >= 512; bytes >>= 1) {
        this.#writeUntilRefused(file, new Uint8Array(bytes));
      }
    } finally {
      closeSync(file);
    }
  }

  /** Frees the space again. */
  free(): void {
    rmSync(this.#filler, { force: true });
  }

  /** Copies its files to `dir`, since they are lost with this process. */
  keep(dir: string): void {
    this.free();
    if (existsSync(this.#dir)) cpSync(this.#dir, dir, { recursive: true });
  }

  /**
   * Unmounts it with its files. Lazily, since files that this process has just removed may still be open (see
   * node_disk.ts).
   */
  unmount(): void {
    runProcessSync(["umount", "-l", this.#dir]);
  }

  get #filler(): string {
    return join(this.#dir, "filler");
  }

  #writeUntilRefused(file: number, block: Uint8Array): void {
    try {
      while (writeSync(file, block) === block.length);
    } catch (error) {
      if ((error as { code?: string }).code !== "ENOSPC") throw error;
    }
  }
}
