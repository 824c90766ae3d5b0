/** What every benchmark needs: a temporary directory, progress, a time limit, facts about the machine. */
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
import { cpus, release, tmpdir, totalmem, type } from "node:os";
import { join } from "node:path";
import manifest from "../package.json";
import { killChildren } from "./children.ts";
import { busyPart, loadBetween, readSystemStat } from "./processes.ts";
import { medianOf } from "./statistics.ts";

export interface RigOptions {
  /** Parent of its directory; it should be on a real disk. */
  readonly dir?: string;
  /** Zoon's executable. It is copied, so that a build during the run changes nothing. */
  readonly binary: string;
  /** True prints progress to stderr: stdout gets the JSON. */
  readonly json: boolean;
  /** The process ends itself after this time. */
  readonly timeMaxMs: number;
}

/** Kills the child processes and deletes its directory when this process ends. */
export class Rig {
  readonly binary: string;
  readonly #scratch: string;
  readonly #json: boolean;
  readonly #timeMaxMs: number;
  readonly #busyBefore = busyPart(1000);
  readonly #statBefore = readSystemStat();

  /** @throws {Error} There is no executable. */
  constructor({ dir = tmpdir(), binary, json, timeMaxMs }: RigOptions) {
    if (!existsSync(binary)) {
      throw new Error(`There is no executable at ${binary}; run "npm run build" first`);
    }
    this.#json = json;
    this.#timeMaxMs = timeMaxMs;
    this.#scratch = mkdtempSync(join(dir, "zoon-bench-"));
    this.binary = join(this.#scratch, "zoon");
    process.on("exit", () => {
      killChildren();
      rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 5 });
    });
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.on(signal, () => process.exit(130));
    }
    setTimeout(() => {
      console.error(`stopped after ${timeMaxMs / 60_000} minutes`);
      process.exit(1);
    }, timeMaxMs).unref();
    copyFileSync(binary, this.binary);
  }

  /** Prints a line of progress, with the time since the start. */
  say(text: string): void {
    const seconds = Math.floor(process.uptime());
    const clock = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
    (this.#json ? console.error : console.log)(`${clock}  ${text}`);
  }

  /** Ms until the process ends itself. */
  get leftMs(): number {
    return this.#timeMaxMs - process.uptime() * 1000;
  }

  directory(name: string): string {
    return mkdtempSync(join(this.#scratch, `${name}-`));
  }

  /** @returns Machine, versions and other load, in Markdown. */
  surroundings(...others: readonly string[]): string {
    const busy = [this.#busyBefore, busyPart(1000), loadBetween(this.#statBefore, readSystemStat())?.stolen];
    const [before, after, stolen] = busy.map((part) =>
      part === undefined ? "?" : `${Math.round(part * 100)}%`
    );
    return [
      `${new Date().toISOString().slice(0, 10)}: ${cpus().length} cores (${cpus()[0].model.trim()}), ` +
      `${Math.round(totalmem() / 2 ** 30)} GiB, ${type()} ${
        release().split(".").slice(0, 2).join(".")
      }; a write of 512 ` +
      `bytes and its fdatasync take ${this.#syncMs().toFixed(2)} ms.`,
      `${[`Zoon ${manifest.version} on Bun ${Bun.version}`, ...others].join("; ")}.`,
      `Other work took ${before} of the cores before the run and ${after} after it, and other virtual machines ` +
      `${stolen} during it.${busy.some((part) => (part ?? 0) > 0.1) ? " **Taken on a busy machine.**" : ""}`,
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

export function javaVersion(): string {
  const { stderr } = spawnSync("java", ["-version"], { encoding: "utf8" });
  return `Java ${/version "([^"]+)"/.exec(stderr ?? "")?.[1] ?? "unknown"}`;
}
