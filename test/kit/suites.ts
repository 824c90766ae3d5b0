/**
 * Runs suites in separate processes, one after another or several at once, and sums the results.
 *
 * A suite that crashes, hangs or reports nothing counts as one failed test.
 */
import { spawn } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join, relative } from "node:path";
import { buildHere } from "../../packaging/executable/build.ts";
import { root } from "../../packaging/repository.ts";
import { allowedSkips } from "./allowed_skips.ts";

/** Result of a suite: numbers of tests. */
export interface Tally {
  passed: number;
  failed: number;
  skipped: number;
  /** Files that failed and then passed when they ran again; see {@linkcode BunTestOptions.rerunFailed}. */
  rerun?: number;
  /** Runs the files that failed once more. @returns The result of the whole suite. */
  again?: (print: Print) => Promise<Tally>;
}

/** One line of the final table. */
export interface SuiteResult extends Tally {
  name: string;
  seconds: number;
  /** The part of its output that says what failed, also in a first run; "" if nothing did. */
  failures: string;
}

/** Takes what a suite prints. */
export type Print = (text: string) => void;

/** A suite: its name in the table, and the function that runs it. */
export interface Suite {
  name: string;
  run(print: Print): Promise<Tally>;
  /** True if it keeps a core busy. Suites with real servers mostly wait instead. */
  isCpuBound?: boolean;
  /** Something that the machine has only once, such as a port. Suites that need the same take turns. */
  needs?: string;
}

export interface CommandEnd {
  /** Null if a signal or the time limit ended it. */
  code: number | null;
  timedOut: boolean;
}

export interface CommandOptions {
  /** Default: the root of the repository. */
  cwd?: string;
  /** Kills the program, with all that it started. */
  signal?: AbortSignal;
  env?: Record<string, string>;
  /** The whole process group is killed after this time. */
  timeoutMs?: number;
  /** Receives the output; default: it is passed on. */
  print?: Print;
}

/** Runs a program. What it has started ends with it. */
export function runCommand(
  command: string,
  args: string[],
  options: CommandOptions = {},
): Promise<CommandEnd> {
  const { promise, resolve: done } = Promise.withResolvers<CommandEnd>();
  const child = spawn(command, args, {
    cwd: options.cwd ?? root,
    // Without a terminal the output has no colours.
    env: { ...process.env, NO_COLOR: "1", ...options.env },
    stdio: ["ignore", "pipe", "pipe"],
    // Its own process group, so that the servers of a hanging suite can be killed with it.
    detached: process.platform !== "win32",
  });
  const kill = () => {
    try {
      if (child.pid !== undefined) {
        process.kill(process.platform === "win32" ? child.pid : -child.pid, "SIGKILL");
      }
    } catch { /* It has already ended. */ }
  };
  const interrupted = () => {
    kill();
    process.exit(130);
  };
  process.once("SIGINT", interrupted).once("SIGTERM", interrupted);
  options.signal?.addEventListener("abort", kill);
  let timedOut = false;
  const timer = options.timeoutMs === undefined ? undefined : setTimeout(() => {
    timedOut = true;
    kill();
  }, options.timeoutMs);
  for (const [stream, sink] of [[child.stdout, process.stdout], [child.stderr, process.stderr]] as const) {
    stream.setEncoding("utf8").on("data", options.print ?? ((text: string) => sink.write(text)));
  }
  const end = (code: number | null) => {
    clearTimeout(timer);
    process.off("SIGINT", interrupted).off("SIGTERM", interrupted);
    done({ code, timedOut });
  };
  child.once("error", (error) => {
    (options.print ?? console.error)(`${command}: ${error.message}\n`);
    end(127);
  });
  // "exit", not "close": a server left behind would keep the pipes open.
  child.once("exit", (code) => {
    kill();
    setTimeout(() => end(code), 50);
  });
  return promise;
}

/** A suite with one test: the program's exit code. */
export function commandSuite(name: string, command: string, args: string[], timeoutMs = 300_000): Suite {
  return {
    name,
    async run(print) {
      const { code, timedOut } = await runCommand(command, args, { timeoutMs, print });
      if (timedOut) print(`${name} did not end within ${timeoutMs / 1000} s\n`);
      return { passed: code === 0 ? 1 : 0, failed: code === 0 ? 0 : 1, skipped: 0 };
    },
  };
}

/** Builds the executable. It must end before the suites that run it. */
export function buildSuite(): Suite {
  return {
    name: "build",
    run() {
      buildHere();
      return Promise.resolve({ passed: 1, failed: 0, skipped: 0 });
    },
  };
}

export interface BunTestOptions {
  /** Runs each file in its own process, so that a crash affects one file only. */
  processPerFile?: boolean;
  /** Limit for each process, in ms; default: 40 minutes. */
  timeoutMs?: number;
  /** Limit bun sets for each test, in ms. */
  testTimeoutMs?: number;
  env?: Record<string, string>;
  /** Only files whose path contains one of these words. */
  only?: string[];
  /**
   * A file that fails runs once more, alone after all suites, and the second result counts. For real servers
   * on a busy machine only: what is deterministic has no second try. The output of both runs stays, and the
   * table counts such files.
   */
  rerunFailed?: boolean;
}

/** @returns The `*_test.ts` files below a directory, sorted, as paths from the repository root. */
export function testFiles(directory: string): string[] {
  const full = join(root, directory);
  if (!existsSync(full)) return [];
  return readdirSync(full, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith("_test.ts"))
    .map((name) => relative(root, join(full, name)))
    .sort();
}

/** Marks suites that keep a core busy. */
export function markCpuBound(...suites: Suite[]): Suite[] {
  return suites.map((suite) => ({ ...suite, isCpuBound: true }));
}

/** Test files that must not run at the same time, by what they need. */
const sharedThings: Readonly<Record<string, RegExp>> = {
  // One of them listens on it, and the others expect it to be free.
  "port 2181": /^test\/e2e\/(binary|container|doctor|shell|upgrade_check|zk_scripts)_test/,
  // "npm pack" builds it anew.
  "lib/": /^test\/(e2e\/package|interop\/vitest)_test/,
};

/** @returns A suite for each test file below a directory, so that the files can run at the same time. */
export function fileSuites(directory: string, options: BunTestOptions): Suite[] {
  return testFiles(directory).map((file) => {
    const name = relative("test", file).slice(0, -"_test.ts".length).replaceAll(/[_\\/]/g, " ");
    const needs = Object.keys(sharedThings).find((thing) => sharedThings[thing].test(file));
    return { ...bunTestSuite(name, directory, { ...options, only: [file] }), needs };
  });
}

/** Runs `bun test` over the test files below a directory and reads its JUnit report. */
export function bunTestSuite(name: string, directory: string, options: BunTestOptions = {}): Suite {
  return {
    name,
    async run(print) {
      const only = options.only ?? [];
      const files = testFiles(directory)
        .filter((file) => only.length === 0 || only.some((word) => file.includes(word)));
      if (files.length === 0) {
        print(`There are no tests below ${directory}${only.length > 0 ? ` named ${only}` : ""}\n`);
        return { passed: 0, failed: 1, skipped: 0 };
      }
      const batches = options.processPerFile === true ? files.map((file) => [file]) : [files];
      const tallies: Tally[] = [];
      for (const batch of batches) tallies.push(await runBunTest(batch, options, print));
      const again = async (print: Print) => {
        for (const [index, batch] of batches.entries()) {
          if (tallies[index].failed === 0) continue;
          const tally = await runBunTest(batch, options, print);
          tallies[index] = tally.failed === 0 ? { ...tally, rerun: 1 } : tally;
        }
        return sumOf(tallies);
      };
      const total = sumOf(tallies);
      return total.failed > 0 && options.rerunFailed === true ? { ...total, again } : total;
    },
  };
}

async function runBunTest(files: string[], options: BunTestOptions, print: Print): Promise<Tally> {
  const scratch = mkdtempSync(join(tmpdir(), "zoon-report-"));
  const report = join(scratch, "junit.xml");
  const timeoutMs = options.timeoutMs ?? 2_400_000;
  try {
    const flags = ["test", "--reporter=junit", `--reporter-outfile=${report}`];
    if (options.testTimeoutMs !== undefined) flags.push(`--timeout=${options.testTimeoutMs}`);
    let output = "";
    const { code, timedOut } = await runCommand(process.execPath, [
      ...flags,
      ...files.map((f) => `./${f}`),
    ], {
      timeoutMs,
      env: options.env,
      print(text) {
        output += text;
        print(text);
      },
    });
    const tally = existsSync(report) ? tallyOfJunit(readFileSync(report, "utf8")) : undefined;
    const where = files.length === 1 ? files[0] : `${files.length} files`;
    if (timedOut) print(`${where}: did not end within ${timeoutMs / 1000} s\n`);
    else if (tally === undefined) print(`${where}: ended with code ${code} and left no report\n`);
    if (tally === undefined) return { passed: 0, failed: 1, skipped: 0 };
    // An error outside of any test fails the run without failing a test.
    if (code !== 0 && tally.failed === 0) tally.failed = 1;
    return checksSkips ? withSkipsChecked(tally, output, print) : tally;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** True in `.ci/run`. A quick run skips tests on purpose, so the common variable `CI` does not decide. */
const checksSkips = process.env.ZOON_CHECK_SKIPS === "1";

/**
 * Counts each skipped test as failed, unless {@linkcode allowedSkips} has it. A run without tests fails, too.
 *
 * @param output Of `bun test`.
 */
export function withSkipsChecked(tally: Tally, output: string, print: Print): Tally {
  let skipped = 0;
  for (const title of new Set(output.match(/(?<=^\((?:skip|todo)\) ).*/gm))) {
    const allowed = allowedSkips.find((each) => each.title.test(title));
    if (allowed !== undefined) skipped++;
    print(
      allowed === undefined
        ? `error: it was skipped. Give CI what it needs, or list it in test/kit/allowed_skips.ts\n(fail) ${title}\n`
        : `Skipped, because ${allowed.reason}: ${title}\n`,
    );
  }
  const isEmpty = tally.passed + tally.failed + tally.skipped === 0;
  if (isEmpty) print("No test ran\n");
  return { ...tally, skipped, failed: isEmpty ? 1 : tally.failed + Math.max(0, tally.skipped - skipped) };
}

/**
 * Reads the sums of a JUnit report of Bun. @returns undefined if it is not one.
 *
 * The root element has the sums: `<testsuites name="bun test" tests="3" failures="1" skipped="1" …>`.
 */
export function tallyOfJunit(xml: string): Tally | undefined {
  const head = /<testsuites\b[^>]*>/.exec(xml)?.[0];
  const number = (name: string) => {
    const found = head === undefined ? null : new RegExp(`\\b${name}="(\\d+)"`).exec(head);
    return found === null ? undefined : Number(found[1]);
  };
  const tests = number("tests"), failed = number("failures"), skipped = number("skipped") ?? 0;
  if (tests === undefined || failed === undefined || !xml.includes("</testsuites>")) return undefined;
  return { passed: tests - failed - skipped, failed, skipped };
}

/**
 * @returns The sums at the end of a program's output: `N passed, N failed`, or what `bun test` prints; else
 * undefined.
 */
export function tallyOfText(output: string): Tally | undefined {
  const found = [...output.matchAll(/^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/gm)].at(-1);
  if (found !== undefined) {
    return { passed: Number(found[1]), failed: Number(found[2]), skipped: Number(found[3] ?? 0) };
  }
  const count = (word: string) => [...output.matchAll(new RegExp(`^ *(\\d+) ${word}$`, "gm"))].at(-1)?.[1];
  const passed = count("pass"), failed = count("fail");
  if (passed === undefined || failed === undefined) return undefined;
  return {
    passed: Number(passed),
    failed: Number(failed),
    skipped: Number(count("skip") ?? 0) + Number(count("todo") ?? 0),
  };
}

/** A suite that is a script of this repository and prints its sums at the end. */
export function scriptSuite(name: string, file: string, args: string[], timeoutMs = 2_400_000): Suite {
  return {
    name,
    async run(print) {
      let output = "";
      const { code, timedOut } = await runCommand(process.execPath, [join(root, file), ...args], {
        timeoutMs,
        print(text) {
          output += text;
          print(text);
        },
      });
      if (timedOut) print(`${name} did not end within ${timeoutMs / 1000} s\n`);
      const tally = tallyOfText(output) ?? { passed: 0, failed: 1, skipped: 0 };
      if (code !== 0 && tally.failed === 0) tally.failed = 1;
      return checksSkips ? withSkipsChecked(tally, output, print) : tally;
    },
  };
}

/** Runs suites one after another and prints the table and the sums. @returns The exit code. */
export async function runSuites(suites: Suite[]): Promise<number> {
  return summarize(await resultsOf(suites));
}

/**
 * Runs suites, also if earlier ones failed. @returns Their results, in the order of the suites.
 *
 * @param atOnce How many run at once. With more than one, each line of output begins with the suite's name.
 * @param outputDir If given, only one line is printed for a suite, and its output goes to a file there.
 */
export async function resultsOf(suites: Suite[], atOnce = 1, outputDir?: string): Promise<SuiteResult[]> {
  const results: SuiteResult[] = [];
  const width = Math.max(...suites.map(({ name }) => name.length));
  const run = (suite: Suite, label: string) =>
    outputDir === undefined ? runAloud(suite, label) : runQuietly(suite, outputDir);
  const waiting = new Set(suites);
  const running = new Map<Suite, Promise<void>>();
  while (waiting.size > 0 || running.size > 0) {
    const next = running.size < atOnce ? chooseNext([...waiting], [...running.keys()]) : undefined;
    if (next === undefined) {
      await Promise.race(running.values());
      continue;
    }
    waiting.delete(next);
    const ended = run(next, atOnce === 1 ? "" : `${next.name.padEnd(width)} │ `).then((result) => {
      results[suites.indexOf(next)] = result;
      running.delete(next);
    });
    running.set(next, ended);
  }
  for (const [index, { name, seconds, failures, again }] of results.entries()) {
    if (again === undefined) continue;
    const second = await run({ name: `${name}, once more`, run: again }, "");
    results[index] = {
      ...second,
      name,
      seconds: seconds + second.seconds,
      failures: failures + second.failures,
    };
  }
  return results;
}

/**
 * Suites start in their order. But while those with real servers run, exactly one that is CPU-bound runs
 * beside them: it uses the time in which they wait, and a second would make their servers time out.
 *
 * @returns Undefined if none may start now.
 */
function chooseNext(waiting: readonly Suite[], running: readonly Suite[]): Suite | undefined {
  const free = waiting.filter(({ needs }) =>
    needs === undefined || running.every((one) => one.needs !== needs)
  );
  const cpuBound = running.filter(({ isCpuBound }) => isCpuBound).length;
  const [withServers, computing] = [false, true].map((is) => free.find((one) => !!one.isCpuBound === is));
  if (cpuBound === 0) return computing ?? withServers;
  return withServers ?? (running.length < availableParallelism() ? computing : undefined);
}

/** @param label Stands before each line of the suite's output. */
async function runAloud(suite: Suite, label: string): Promise<SuiteResult> {
  console.log(`\n── ${suite.name}`);
  const write: Print = (text) => process.stdout.write(text);
  const print = label === "" ? write : labelled(label, write);
  const result = await resultOf(suite, print);
  // Ends a line that the suite did not end.
  if (label !== "") print("\n");
  return result;
}

async function runQuietly(suite: Suite, outputDir: string): Promise<SuiteResult> {
  let output = "";
  const result = await resultOf(suite, (text) => output += text);
  const file = join(outputDir, `${suite.name.replaceAll(/\W+/g, "-")}.txt`);
  mkdirSync(outputDir, { recursive: true });
  writeFileSync(file, output);
  const { name, passed, failed, seconds } = result;
  const outcome = failed === 0 ? `${passed} passed` : `${failed} failed; see ${relative(root, file)}`;
  console.log(`${failed === 0 ? "ok    " : "FAILED"}  ${name}: ${outcome} (${seconds.toFixed(0)} s)`);
  return result;
}

async function resultOf(suite: Suite, printLive: Print): Promise<SuiteResult> {
  const start = performance.now();
  let output = "";
  const print: Print = (text) => {
    output += text;
    printLive(text);
  };
  let tally: Tally;
  try {
    tally = await suite.run(print);
  } catch (error) {
    print(`${error instanceof Error ? error.message : error}\n`);
    tally = { passed: 0, failed: 1, skipped: 0 };
  }
  const failures = tally.failed > 0 ? failuresIn(output) : "";
  return { name: suite.name, seconds: (performance.now() - start) / 1000, failures, ...tally };
}

/** The summary repeats this many failures of a suite, each with this many lines of this length at most. */
const excerpt = { failures: 4, lines: 15, columns: 300 };

/**
 * @returns The first tests that failed in the output of `bun test`, with their errors. Of other programs, the
 *   last lines.
 */
export function failuresIn(output: string): string {
  const failures = new Map<string, string[]>();
  let since: string[] = [];
  for (const line of output.split("\n")) {
    // The error of a test comes before its name, after lines of its source. Names come again at the end.
    if (line.startsWith("(fail) ") && !failures.has(line)) {
      const error = Math.max(0, since.findIndex((each) => /^\w*error: /i.test(each)));
      failures.set(line, [line, ...since.slice(error, error + excerpt.lines)]);
    }
    if (/^\((pass|fail|skip)\) /.test(line)) since = [];
    else if (line.trim() !== "") since.push(line);
  }
  const lines = failures.size > 0
    ? [...failures.values()].slice(0, excerpt.failures).flat()
    : since.slice(-excerpt.lines);
  return lines.map((line) => `${line.slice(0, excerpt.columns)}\n`).join("");
}

/** Prints whole lines with a label in front. */
export function labelled(label: string, print: Print): Print {
  let line = "";
  return (text) => {
    const lines = (line + text).split("\n");
    line = lines.pop() ?? "";
    if (lines.length > 0) print(lines.map((line) => `${label}${line}\n`).join(""));
  };
}

/** Prints the table, what failed, and the sums. @returns The exit code. */
export function summarize(results: SuiteResult[]): number {
  const total = sumOf(results);
  console.log(`\n${tableOf(results)}`);
  for (const { name, failures } of results) {
    labelled(`! ${name} │ `, (text) => process.stdout.write(text))(failures);
  }
  if (total.rerun) console.log(`Failed at first and passed when run again: ${total.rerun} test files`);
  console.log(`${total.passed} passed, ${total.failed} failed`);
  return total.failed === 0 && total.passed > 0 ? 0 : 1;
}

function tableOf(results: SuiteResult[]): string {
  const rows = [
    ["suite", "passed", "failed", "skipped", "rerun", "seconds"],
    ...results.map((one) => [
      one.name,
      String(one.passed),
      String(one.failed),
      String(one.skipped),
      String(one.rerun ?? 0),
      one.seconds.toFixed(1),
    ]),
  ];
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  return rows.map((row) =>
    row.map((cell, column) => column === 0 ? cell.padEnd(widths[0]) : cell.padStart(widths[column]))
      .join("  ")
  ).map((line) => `${line}\n`).join("");
}

function sumOf(tallies: readonly Tally[]): Tally {
  const total: Tally = { passed: 0, failed: 0, skipped: 0 };
  for (const one of tallies) {
    total.passed += one.passed;
    total.failed += one.failed;
    total.skipped += one.skipped;
    if (one.rerun !== undefined) total.rerun = (total.rerun ?? 0) + one.rerun;
  }
  return total;
}
