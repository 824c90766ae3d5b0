import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Delays the real fsyncs of running servers, Zoon's and Apache's alike: see slow_fsync.c. */
export class SlowFsync {
  readonly #library: string;
  readonly #delayFile: string;

  /** @throws {Error} The library cannot be compiled. */
  constructor(directory: string) {
    this.#library = join(directory, "slow_fsync.so");
    this.#delayFile = join(directory, "delay");
    writeFileSync(this.#delayFile, Int32Array.of(0));
    const source = join(import.meta.dir, "slow_fsync.c");
    if (
      spawnSync("cc", ["-std=gnu23", "-shared", "-fPIC", "-o", this.#library, source], { stdio: "inherit" })
        .status !== 0
    ) {
      throw new Error("The slow disk needs Linux and a C compiler (Debian: gcc, libc6-dev)");
    }
  }

  /** Loads the library into the servers that `start` starts. */
  async preload<T extends { readonly pids: readonly number[] }>(start: () => Promise<T>): Promise<T> {
    Object.assign(process.env, { LD_PRELOAD: this.#library, SLOW_FSYNC_FILE: this.#delayFile });
    const started = await start().finally(() => delete process.env.LD_PRELOAD);
    if (started.pids.every((pid) => readFileSync(`/proc/${pid}/maps`, "utf8").includes("slow_fsync.so"))) {
      return started;
    }
    throw new Error(`A server did not load ${this.#library}. Choose a --dir that allows executables`);
  }

  /** Adds `delayMs` to each fsync while `run` runs. */
  during<T>(delayMs: number, run: () => Promise<T>): Promise<T> {
    const set = (ms: number) => writeFileSync(this.#delayFile, Int32Array.of(ms * 1000), { flag: "r+" });
    set(delayMs);
    return run().finally(() => set(0));
  }
}
