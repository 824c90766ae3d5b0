/** Follows which files a `bun test` is running, and ends those that hang. */
import { readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { onCleanUp } from "./clean_up.ts";
import { makeTempDir } from "../processes/temporary.ts";

/**
 * Bun's timeout ends only a test that waits. A file that loops for ever, or hangs while it loads, would hold
 * up the whole run. When its worker is killed, Bun reports the file as failed and starts another worker.
 */
export class Progress implements Disposable {
  /** preload.ts writes here: see `progressVariable`. */
  readonly directory: string = makeTempDir();
  /** The files that were running at the last look. */
  running: string[] = [];
  /** The files that were killed. */
  readonly hung: string[] = [];
  readonly #fileTimeoutMs: number;
  readonly #timer = setInterval(() => this.#look(), 500);

  constructor(fileTimeoutMs: number) {
    this.#fileTimeoutMs = fileTimeoutMs;
    // Ctrl-C does not reach the workers, and a worker that is killed cannot stop its servers.
    onCleanUp(() => readdirSync(this.directory).map(Number).forEach(killWorker));
  }

  #look(): void {
    this.running = [];
    for (const pid of readdirSync(this.directory)) {
      const path = join(this.directory, pid);
      try {
        const file = readFileSync(path, "utf8");
        const hangs = Date.now() - statSync(path).mtimeMs > this.#fileTimeoutMs;
        process.kill(Number(pid), 0);
        (hangs ? this.hung : this.running).push(file);
        if (!hangs) continue;
        killWorker(Number(pid));
        rmSync(path);
      } catch (error) {
        // Another process may get the pid of one that has died.
        if ((error as NodeJS.ErrnoException).code === "ENOENT") continue;
        killWorker(Number(pid));
        rmSync(path, { force: true });
      }
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}

/** Each worker of `bun test` leads a process group, which has the servers that its tests have started. */
function killWorker(pid: number): void {
  try {
    process.kill(process.platform === "win32" ? pid : -pid, "SIGKILL");
  } catch { /* No process of the group is left. */ }
}
