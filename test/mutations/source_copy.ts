import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { createInterface } from "node:readline";
import { root } from "../../packaging/repository.ts";
import { startProcess } from "../kit/processes/process.ts";
import { builtVariable } from "../kit/runner/run_variables.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import type { SeedOptions, SeedReport } from "../simulation/seed_run.ts";
import { mutated, type Mutation } from "./mutation.ts";

/** A test that takes longer counts as failed. */
export const testMsMax = 300_000;
/** No further seed is started after this time. */
const seedsMsMax = 120_000;

/** The kinds of seeds, by their names as tests. */
export const seedOptions = new Map<string, SeedOptions>([
  ["seeds", {}],
  ["standalone", { changes: { voters: 1, observers: 0, hierarchical: false } }],
  ["liveness", { isLiveness: true }],
]);

export interface RunSettings {
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** A command that starts Bun, which it gets as its further arguments. */
  readonly through?: readonly string[];
}

/** A copy of the sources, with one mutation at a time. It shares the packages with the original. */
export class SourceCopy {
  readonly directory = makeTempDir();
  readonly #seedsMax: number;
  #mutation: Mutation | null = null;
  #original: { readonly path: string; readonly source: string } | null = null;
  /** True if the executable has the present sources. */
  #isBuilt = false;

  constructor(seedsMax: number) {
    this.#seedsMax = seedsMax;
    const left = new Set([".git", ".cache", "dist", "lib", "node_modules"]);
    cpSync(root, this.directory, { recursive: true, filter: (path) => !left.has(relative(root, path)) });
    symlinkSync(join(root, "node_modules"), join(this.directory, "node_modules"), "dir");
    // Tests have process groups of their own, which Ctrl-C does not reach. The clean-up kills them.
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
  }

  #mutate(mutation: Mutation | null): void {
    if (mutation === this.#mutation) return;
    this.#mutation = mutation;
    if (this.#original !== null) writeFileSync(this.#original.path, this.#original.source);
    this.#original = null;
    this.#isBuilt = false;
    if (mutation === null) return;
    const path = join(this.directory, mutation.file);
    this.#original = { path, source: readFileSync(path, "utf8") };
    writeFileSync(path, mutated(this.#original.source, mutation));
  }

  /**
   * Runs a test up to its first failure.
   *
   * @param name See {@link Mutation.noticedBy}.
   * @param mutation Null for the original sources.
   * @returns That failure; null if the test passes.
   */
  async runTest(name: string, mutation: Mutation | null, settings: RunSettings = {}): Promise<string | null> {
    this.#mutate(mutation);
    const simulator = "test/simulation/main.ts";
    const options = seedOptions.get(name);
    if (options !== undefined) {
      const share = { first: 1, step: 1, count: this.#seedsMax, untilMs: Date.now() + seedsMsMax, options };
      return await this.#run([simulator, "--worker", JSON.stringify(share)], settings, (line) => {
        if (!line.startsWith("{")) return null;
        const { seed, violation } = JSON.parse(line) as SeedReport;
        return violation === null ? null : `seed ${seed}, ${violation.property}: ${violation.message}`;
      });
    }
    if (!name.startsWith("test/")) {
      const args = name === "operator"
        ? "test/simulation/operator/main.ts --steps 2 --no-small --every 97 --seeds 20".split(" ")
        : [simulator, "--scenario", name];
      return await this.#run(args, settings, (line) => /^FAIL (.*)/.exec(line)?.[1] ?? null);
    }
    const [file, title] = name.split("#");
    return await this.runFiles([file], ["--bail", ...title ? ["--test-name-pattern", title] : []], settings);
  }

  /** Runs `bun test`. @returns The title of the first test that fails, or another failure, or null. */
  async runFiles(paths: readonly string[], flags: string[], settings: RunSettings): Promise<string | null> {
    if (paths.some((path) => /^test\/(e2e|conformance)\//.test(path)) && !this.#isBuilt) {
      const failure = await this.#run(["packaging/executable/build.ts"], {}, () => null);
      if (failure !== null) throw new Error(`The executable cannot be built: ${failure}`);
      this.#isBuilt = true;
    }
    return await this.#run(
      // On a busy machine a test may take long, although it notices nothing.
      ["test", "--timeout", String(testMsMax), ...flags, ...paths.map((path) => `./${path}`)],
      settings,
      (line) => /^\(fail\) (.*?)(?: \[[\d.]+ms\])?$/.exec(line)?.[1] ?? null,
    );
  }

  /** Runs Bun until it prints a failure. @returns Its first line; null if the program succeeds. */
  async #run(
    args: string[],
    { timeoutMs = testMsMax, env, through = [] }: RunSettings,
    findFailure: (line: string) => string | null,
  ): Promise<string | null> {
    const startMs = performance.now();
    // A test that is killed cannot remove its temporary directories.
    const scratch = makeTempDir();
    const run = startProcess([...through, process.execPath, ...args], {
      cwd: this.directory,
      env: {
        NO_COLOR: "1",
        [builtVariable]: "1",
        TMPDIR: scratch,
        HOME: scratch,
        XDG_STATE_HOME: undefined,
        ...env,
      },
      ownGroup: true,
      timeoutMs,
    });
    let failure: string | undefined;
    for (const input of [run.child.stdout!, run.child.stderr!]) {
      createInterface({ input }).on("line", (line) => {
        failure ??= findFailure(line)?.split("\n")[0];
        if (failure !== undefined) run.signal("SIGKILL");
      });
    }
    // A server that was left behind would keep the pipes open.
    run.child.once("exit", () => run.signal("SIGKILL"));
    const { code } = await run.ended;
    killProcessesWith(`HOME=${scratch}`);
    rmSync(scratch, { recursive: true, force: true, maxRetries: 10 });
    if (failure !== undefined || code === 0) return failure ?? null;
    return performance.now() - startMs < timeoutMs
      ? `it ended with code ${code}`
      : `it did not end within ${Math.round(timeoutMs / 1000)} s`;
  }
}

/** A killed test leaves the processes that have groups of their own. They have inherited `variable`. */
function killProcessesWith(variable: string): void {
  if (process.platform !== "linux") return;
  for (const pid of readdirSync("/proc").map(Number).filter(Number.isInteger)) {
    try {
      if (readFileSync(`/proc/${pid}/environ`, "utf8").split("\0").includes(variable)) {
        process.kill(pid, "SIGKILL");
      }
    } catch { /* It has ended, or belongs to another user. */ }
  }
}
