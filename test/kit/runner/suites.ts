/**
 * Runs each suite once, and sums the results. Bun distributes the files of a suite over processes.
 * A suite that crashes, hangs or reports nothing fails.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative, resolve } from "node:path";
import { createInterface } from "node:readline";
import { root } from "../../../packaging/repository.ts";
import { startProcess } from "../processes/process.ts";
import { Progress } from "./progress.ts";
import { progressVariable } from "./run_variables.ts";
import { findUnmatchedNames } from "./test_command.ts";
import { readReport, type Tally } from "./test_report.ts";
import { removeUserVariables } from "./user_variables.ts";

/** A program that counts as one test, by its exit code. */
export interface ProgramSuite {
  readonly name: string;
  readonly command: readonly string[];
  /** Default: {@linkcode defaultTimeoutMs}. */
  readonly timeoutMs?: number;
}

/** One call of `bun test`. */
export interface TestSuite {
  readonly name: string;
  /** Files and folders, from the root of the repository. */
  readonly paths: readonly string[];
  readonly flags?: readonly string[];
  /** Only the tests with this text in their own title run. Default: all. */
  readonly title?: string;
  /** The words of a program that runs `bun test`. Default: none. */
  readonly launcher?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The limit of each file. Default: {@linkcode defaultTimeoutMs}. */
  readonly timeoutMs?: number;
}

export type Suite = ProgramSuite | TestSuite;

export interface RunOptions {
  /** If true, all output is printed. Otherwise it is only kept in files. */
  readonly isVerbose?: boolean;
  /** If true, a skipped test fails unless allowed_skips.ts lists it. Default: true in `.ci/run`. */
  readonly checksSkips?: boolean;
  /** It gets each suite's output, report and timings. Default: `.cache/test-output`. */
  readonly outputDir?: string;
  /** A line to print before the last one. Default: none. */
  readonly remark?: string;
  /** It takes one line at a time. Default: `console.log`. */
  readonly print?: (line: string) => void;
}

const defaultTimeoutMs = 2_400_000;
/** The summary has this many failures of a suite, each with this many lines of this length at most. */
const excerpt = { failures: 10, lines: 20, columns: 300 };

/** Builds the executable. It must end before the suites that run it. */
export const buildSuite: Suite = makeScriptSuite("build", "packaging/executable/build.ts");

/** Flags for test files with real servers. They mostly wait, so more of them run than there are cores. */
export const serverFlags: readonly string[] = [
  `--parallel=${Math.min(availableParallelism() + 2, 8)}`,
  // A new clone has no timings of its own. With these, its longest files still start first.
  `--timings=${join(root, "test", "timings.json")}`,
];

/** @param words A script of this repository and its arguments, with spaces between them. */
export function makeScriptSuite(name: string, words: string, timeoutMs?: number): ProgramSuite {
  return { name, command: [process.execPath, ...words.split(" ")], timeoutMs };
}

/**
 * Runs all suites, also after a failure. Then it prints what failed, and `N passed, N failed`.
 *
 * @param queues They run at the same time. The suites of each run one after another.
 * @returns The exit code.
 */
export async function runSuites(
  queues: readonly (readonly Suite[])[],
  options: RunOptions = {},
): Promise<number> {
  // Bun reads some variables at its start, before the preload of a test file could remove them.
  removeUserVariables();
  const run = new Run(options);
  // The clean-up kills the suites. They have process groups of their own, so Ctrl-C does not reach them.
  const interrupt = () => process.exit(130);
  process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
  const timer = setInterval(() => run.printProgress(), options.isVerbose ? 60_000 : 10_000);
  await Promise.all(queues.map(async (queue) => {
    for (const suite of queue) await run.runSuite(suite);
  }));
  clearInterval(timer);
  process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  return run.summarize();
}

interface Result extends Tally {
  readonly name: string;
  /** One line with its outcome and duration. */
  readonly line: string;
}

class Run {
  readonly #options: Required<RunOptions>;
  readonly #running = new Map<Suite, Progress | undefined>();
  readonly #results: Result[] = [];

  constructor(options: RunOptions) {
    this.#options = {
      isVerbose: false,
      // Tests are skipped on purpose on other systems, so the common variable CI does not decide.
      checksSkips: process.env.ZOON_CHECK_SKIPS === "1",
      outputDir: join(root, ".cache", "test-output"),
      remark: "",
      print: console.log,
      ...options,
    };
    mkdirSync(this.#options.outputDir, { recursive: true });
  }

  async runSuite(suite: Suite): Promise<void> {
    const startMs = performance.now();
    const tally = "command" in suite ? await this.#runProgram(suite) : await this.#runTests(suite);
    this.#running.delete(suite);
    const failed = tally.failures.length;
    const counts = Object.entries({ passed: tally.passed, failed, skipped: tally.skipped })
      .filter(([, count]) => count > 0).map(([word, count]) => `${count} ${word}`).join(", ");
    const seconds = Math.round((performance.now() - startMs) / 1000);
    const line = failed === 0
      ? `ok       ${suite.name}: ${counts} (${seconds} s)`
      : `FAILED   ${suite.name}: ${counts} (${seconds} s); see ${
        relative(root, this.#getFile(suite, "txt"))
      }`;
    this.#options.print(line);
    this.#results.push({ ...tally, name: suite.name, line });
  }

  printProgress(): void {
    const parts = [...this.#running].map(([{ name }, progress]) =>
      progress?.running.length ? `${name} (${progress.running.join(", ")})` : name
    );
    this.#options.print(`running  ${parts.join(", ")}`);
  }

  summarize(): number {
    const { print, isVerbose, remark } = this.#options;
    print("");
    if (isVerbose) this.#results.forEach(({ line }) => print(line));
    for (const { name, failures } of this.#results) {
      for (const [index, failure] of failures.entries()) {
        const lines = failure.trim().split("\n").filter((line) => line.trim() !== "");
        for (const [at, line] of lines.slice(0, index < excerpt.failures ? excerpt.lines : 1).entries()) {
          print(`! ${name} │ ${at === 0 ? "" : "  "}${line.slice(0, excerpt.columns)}`);
        }
      }
    }
    const passed = this.#results.reduce((sum, { passed }) => sum + passed, 0);
    const failed = this.#results.reduce((sum, { failures }) => sum + failures.length, 0);
    if (remark !== "") print(remark);
    print(`${passed} passed, ${failed} failed`);
    return failed === 0 && passed > 0 ? 0 : 1;
  }

  async #runProgram(suite: ProgramSuite): Promise<Tally> {
    this.#running.set(suite, undefined);
    const { timeoutMs = defaultTimeoutMs } = suite;
    const startMs = performance.now();
    const { code, lines } = await this.#execute(suite, suite.command, {}, timeoutMs);
    if (code === 0) return { passed: 1, skipped: 0, failures: [] };
    const problem = performance.now() - startMs < timeoutMs
      ? `It ended with code ${code}`
      : `It did not end within ${timeoutMs / 1000} s`;
    return { passed: 0, skipped: 0, failures: [describeEnd(problem, lines)] };
  }

  async #runTests(suite: TestSuite): Promise<Tally> {
    const { timeoutMs = defaultTimeoutMs } = suite;
    const unmatched = findUnmatchedNames(suite.paths.map((path) => resolve(root, path)));
    if (unmatched.length > 0) {
      return { passed: 0, skipped: 0, failures: unmatched.map((path) => `${path} matches no test file`) };
    }
    using progress = new Progress(timeoutMs);
    this.#running.set(suite, progress);
    const report = this.#getFile(suite, "xml");
    rmSync(report, { force: true });
    const { code, lines } = await this.#execute(
      suite,
      [
        ...suite.launcher ?? [],
        process.execPath,
        "test",
        ...["--reporter=junit", `--reporter-outfile=${report}`],
        ...[`--timings=${this.#getFile(suite, "timings.json")}`, "--update-timings"],
        ...suite.flags ?? [],
        ...suite.title === undefined ? [] : [`--test-name-pattern=${RegExp.escape(suite.title)}`],
        ...suite.paths.map((path) => `./${path}`),
      ],
      { ...suite.env, [progressVariable]: progress.directory },
      timeoutMs + 3_600_000,
    );

    const tally: Tally = existsSync(report)
      ? readReport(readFileSync(report, "utf8"), this.#options.checksSkips, suite.title)
      : { passed: 0, skipped: 0, failures: [describeEnd(`It ended with code ${code} and no report`, lines)] };
    tally.failures.unshift(
      ...progress.hung.map((file) => `${file} did not end within ${timeoutMs / 1000} s, and was killed`),
    );
    if (tally.failures.length > 0) return tally;
    if (code !== 0) tally.failures.push(describeEnd(`It ended with code ${code}`, lines));
    else if (tally.passed + tally.skipped === 0) tally.failures.push(describeEnd("It has no tests", lines));
    return tally;
  }

  /** Runs a suite's command. What the command has started ends with it. */
  async #execute(
    suite: Suite,
    command: readonly string[],
    env: Record<string, string>,
    timeoutMs: number,
  ): Promise<{ code: number; lines: string[] }> {
    const { print, isVerbose } = this.#options;
    const started = startProcess(command, {
      cwd: root,
      env: { NO_COLOR: "1", ...env },
      ownGroup: true,
      timeoutMs,
    });
    const streams = [started.child.stdout!, started.child.stderr!];
    const lines: string[] = [];
    for (const input of streams) {
      createInterface({ input }).on("line", (line) => {
        lines.push(line);
        if (isVerbose) print(`${suite.name} │ ${line}`);
      });
    }
    started.child.once("exit", () => {
      started.signal("SIGKILL");
      // A process that has left the group may still keep the pipes open.
      setTimeout(() => streams.forEach((stream) => stream.destroy()), 2000).unref();
    });
    const { code, err } = await started.ended;
    if (lines.length === 0) lines.push(err);
    writeFileSync(this.#getFile(suite, "txt"), lines.map((line) => `${line}\n`).join(""));
    return { code, lines };
  }

  #getFile({ name }: Suite, extension: string): string {
    return join(this.#options.outputDir, `${name.replaceAll(/\W+/g, "-")}.${extension}`);
  }
}

function describeEnd(problem: string, lines: readonly string[]): string {
  const last = lines.filter((line) => line.trim() !== "").slice(1 - excerpt.lines);
  return [last.length === 0 ? problem : `${problem}. Its last lines:`, ...last].join("\n");
}
