/**
 * What every benchmark needs: a temporary directory, child processes, progress, a time limit, facts about the
 * machine.
 */
import { spawnSync } from "node:child_process";
import {
  closeSync,
  copyFileSync,
  existsSync,
  fdatasyncSync,
  mkdtempSync,
  openSync,
  rmSync,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { describeThisMachine, watchCpu } from "../cli/bench/machine.ts";
import { medianOf } from "../cli/bench/statistics.ts";
import { decodeLines } from "../cli/lib/kit/text/lines.ts";
import manifest from "../package.json";
import { apacheReleases, type ApacheVersion } from "../test/interop/apache_install.ts";

export interface RigOptions {
  readonly dir: string;
  readonly binary: string;
  readonly json?: true;
  readonly quick?: true;
  readonly only?: readonly string[];
}

const timeMaxMs = 60 * 60_000;

/** Kills the child processes and deletes its directory when this process ends. */
export class Rig {
  /** A copy of the executable, so that a build during the run changes nothing. */
  readonly binary: string;
  readonly quick: boolean;
  readonly #options: RigOptions;
  readonly #scratch: string;
  readonly #busyBefore = busyShare();

  /** @throws {Error} There is no executable. */
  constructor(options: RigOptions) {
    const { dir, binary, quick = false } = this.#options = options;
    if (!existsSync(binary)) {
      throw new Error(`There is no executable at ${binary}; run "npm run build" first`);
    }
    this.quick = quick;
    this.#scratch = mkdtempSync(join(dir, "zoon-bench-"));
    process.on("exit", () => {
      for (const child of children) child.kill("SIGKILL");
      rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 5 });
    });
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.on(signal, () => process.exit(130));
    }
    setTimeout(() => {
      console.error(`stopped after ${timeMaxMs / 60_000} minutes`);
      process.exit(1);
    }, timeMaxMs).unref();
    this.binary = this.copyOf(binary);
  }

  /** Executables are compared as fresh copies: how a file is cached changes the memory of its process. */
  copyOf(binary: string): string {
    const copy = join(this.directory("bin"), "zoon");
    copyFileSync(binary, copy);
    // Otherwise the kernel writes it during a measurement, and stalls all fsyncs for some tenths of a second.
    const descriptor = openSync(copy, "r+");
    fdatasyncSync(descriptor);
    closeSync(descriptor);
    return copy;
  }

  /** @returns True if `--only` names the part, or nothing. */
  wants(part: string): boolean {
    return this.#options.only?.includes(part) ?? true;
  }

  /** Prints a line of progress, with the time since the start. */
  say(text: string): void {
    const clock = new Date(process.uptime() * 1000).toISOString().slice(14, 19);
    (this.#options.json ? console.error : console.log)(`${clock}  ${text}`);
  }

  directory(name: string): string {
    return mkdtempSync(join(this.#scratch, `${name}-`));
  }

  /**
   * @param apache Its version, if it was measured.
   * @returns Machine, versions and other load, in Markdown.
   */
  surroundings(apache?: ApacheVersion): string {
    const { usableCores: cores, cpu, memoryBytes, system, runtime } = describeThisMachine();
    const busy = [this.#busyBefore, busyShare()];
    const java = () => /version "([^"]+)"/.exec(spawnSync("java", ["-version"]).stderr.toString())?.[1];
    const [date, gib] = [new Date().toISOString().slice(0, 10), Math.round(memoryBytes / 2 ** 30)];
    const [before, after] = busy.map((share) => Math.round(share * 100));
    const andApache = apache
      ? `; Apache ZooKeeper ${apache === "3.8" ? apache : apacheReleases[apache]} on Java ${java()}`
      : "";
    return [
      `${date}: ${cores} cores (${cpu}), ${gib} GiB, ${/^\S+ \d+\.\d+/.exec(system)?.[0]}; ` +
      `a write of 512 bytes and its fdatasync take ${this.#syncMs().toFixed(2)} ms.`,
      `Zoon ${manifest.version} on ${runtime}${andApache}.`,
      `Other work took ${before}% of the cores before the run and ${after}% after it.` +
      (Math.max(...busy) > 0.1 ? " **Taken on a busy machine.**" : ""),
    ].join("\n");
  }

  /** Median time of a write of 512 bytes and its fdatasync, as a server does for a single request. */
  #syncMs(): number {
    const fd = openSync(join(this.#scratch, "sync"), "w");
    const block = new Uint8Array(512);
    writeSync(fd, new Uint8Array(200 * block.length));
    const times = Array.from({ length: 200 }, (_, index) => {
      const beganMs = performance.now();
      writeSync(fd, block, 0, block.length, index * block.length);
      fdatasyncSync(fd);
      return performance.now() - beganMs;
    });
    closeSync(fd);
    return medianOf(times);
  }
}

/** Measures for a second how busy all cores are. It blocks, so that this process adds nothing. */
function busyShare(): number {
  const use = watchCpu([]);
  Bun.sleepSync(1000);
  const { busy, cores } = use();
  return busy / cores;
}

const children = new Set<Bun.Subprocess>();

/** Starts a program, and gives the lines of its output. It ends with this process at the latest. */
export function startChild(command: readonly string[]) {
  const child = Bun.spawn([...command], { stdin: "pipe", stderr: "pipe" });
  children.add(child);
  void child.exited.then(() => children.delete(child));
  const errors = new Response(child.stderr).text();
  const lines = decodeLines(child.stdout);
  return {
    process: child,
    /** @returns The next line that matches. @throws {Error} The program ends before. */
    async line(pattern = /./): Promise<string> {
      for (let next = await lines.next(); !next.done; next = await lines.next()) {
        if (pattern.test(next.value)) return next.value;
      }
      throw new Error(`${command.join(" ")} has ended: ${(await errors).slice(-2000)}`);
    },
    async [Symbol.asyncDispose]() {
      child.kill();
      await child.exited;
    },
  };
}
