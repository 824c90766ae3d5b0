/**
 * The other clients of the interop suite: how they are installed, and how the checks of a program that uses
 * one become tests.
 */
import { expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { spawnSync } from "node:child_process";
import { type ApacheVersion, aptInstall, ensureApache, succeeds } from "./apache_install.ts";
import { startTarget } from "./target.ts";

/** A program to run: its words, the address of the server comes after them. */
export interface Program {
  command: string;
  args: string[];
  cwd?: string;
}

const javaSources = join(import.meta.dir, "java");
const compiledJava = join(import.meta.dir, "../../.cache/java-classes");
const debianJars = "/usr/share/java";
const debianPython = "/usr/bin/python3";
const debianCShell = "/usr/lib/zookeeper/bin/cli_mt";

/** Installs a Debian package unless `present` already holds; throws with what to do when it cannot. */
function needDebian(what: string, packages: string[], present: () => boolean): void {
  if (present()) return;
  if (aptInstall(packages) && present()) return;
  throw new Error(
    `${what} is not here; install the Debian packages ${packages.join(" ")}, ` +
      "or run this as root where apt-get reaches its archive",
  );
}

/** Apache's C client, as the shell that comes with it. */
export function ensureCShell(): string {
  needDebian("ZooKeeper's C client", ["zookeeper-bin"], () => existsSync(debianCShell));
  return debianCShell;
}

/** Debian's Python, which finds Debian's kazoo. */
export function ensureKazoo(): string {
  needDebian("kazoo", ["python3-kazoo"], () => succeeds(debianPython, ["-c", "import kazoo"]));
  return debianPython;
}

/** Class path of Curator's recipes with the Java client they were built for. */
export function ensureCurator(): string {
  const jars = ["curator-client", "curator-framework", "curator-recipes", "guava"].map((name) =>
    join(debianJars, `${name}.jar`)
  );
  needDebian("Curator", ["libcurator-recipes-java"], () => jars.every((jar) => existsSync(jar)));
  return [...jars, ensureApache("3.8").classpath].join(delimiter);
}

/** A Java compiler on the path. */
export function ensureJavac(): void {
  needDebian("A Java compiler", ["default-jdk-headless"], () => succeeds("javac", ["-version"]));
}

/** These programs are short-lived, so the optimizing compiler would only cost CPU time. */
const quickJvm = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];
/** Whatever the locale says. */
const utf8 = "-Dfile.encoding=UTF-8";

/**
 * Compiles some of test/interop/java, once for all tests, and returns how to run its main class.
 *
 * @param jvmFlags Empty for a benchmark.
 */
export function javaProgram(mainClass: string, classpath: string, jvmFlags = quickJvm): Program {
  const sources = [mainClass, "Checks", "Proxy"].map((name) => join(javaSources, `${name}.java`));
  const key = Bun.hash([classpath, ...sources.map((path) => readFileSync(path, "utf8"))].join());
  const classes = join(compiledJava, `${mainClass}-${key.toString(16)}`);
  if (!existsSync(classes)) compileJava(sources, classpath, classes);
  return {
    command: "java",
    args: [...jvmFlags, utf8, "-cp", [classes, classpath].join(delimiter), mainClass],
  };
}

function compileJava(sources: readonly string[], classpath: string, classes: string): void {
  ensureJavac();
  mkdirSync(compiledJava, { recursive: true });
  const fresh = mkdtempSync(`${classes}-`);
  try {
    const flags = [...quickJvm.map((flag) => `-J${flag}`), "-encoding", "UTF-8", "-d", fresh];
    const run = spawnSync("javac", [...flags, "-cp", classpath, ...sources], { encoding: "utf8" });
    if (run.status !== 0) throw new Error(`javac failed for ${sources[0]}:\n${run.stdout}${run.stderr}`);
    renameSync(fresh, classes);
  } catch (error) {
    rmSync(fresh, { recursive: true });
    // Another test may have been quicker.
    if (!existsSync(classes)) throw error;
  }
}

/** Builds test/interop/go. @throws {Error} If Go is missing, or the build fails. */
export function goProgram(): Program {
  const scratch = mkdtempSync(join(tmpdir(), "zoon-go-"));
  process.once("exit", () => rmSync(scratch, { recursive: true, force: true }));
  const command = join(scratch, "go-client");
  const cwd = join(import.meta.dir, "go");
  const build = spawnSync("go", ["build", "-o", command, "."], { cwd, encoding: "utf8", timeout: 240_000 });
  if (build.status === 0) return { command, args: [] };
  throw new Error(`The Go client cannot be built: ${build.error?.message ?? build.stderr}`);
}

/** A main class of Apache's own, without its log. */
export function apacheProgram(version: ApacheVersion, mainClass: string, ...args: string[]): Program {
  const silence = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off";
  // JLine prints a prompt in pieces, and the shell's other thread may print a watch event between them.
  const jars = ensureApache(version).classpath.split(delimiter).filter((jar) => !jar.includes("jline"));
  return {
    command: "java",
    args: [silence, ...quickJvm, utf8, "-cp", jars.join(delimiter), mainClass, ...args],
  };
}

/** What a process printed, and how it ended. */
export interface Output {
  stdout: string;
  stderr: string;
  code: number | null;
}

/**
 * Runs a program to its end.
 *
 * `input` is what it reads; `then` is given to it afterwards, once what it printed is enough. After `limitMs`
 * it is killed, and the output holds what came so far. With `inputEnd` its input stays open until that
 * resolves; `onOutput` is given all it has printed whenever there is more.
 */
export function runProgram(
  program: Program,
  args: string[] = [],
  options: {
    input?: string;
    then?: { input: string; when: (stdout: string) => boolean };
    inputEnd?: Promise<void>;
    onOutput?: (stdout: string) => void;
    env?: Record<string, string>;
    limitMs?: number;
  } = {},
): Promise<Output> {
  const { promise, resolve } = Promise.withResolvers<Output>();
  const child = spawn(program.command, [...program.args, ...args], {
    cwd: program.cwd,
    env: { ...process.env, TZ: "UTC", LC_ALL: "C.UTF-8", ...options.env },
    stdio: ["pipe", "pipe", "pipe"],
  });
  const output: Output = { stdout: "", stderr: "", code: null };
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output.stdout += text;
    options.onOutput?.(output.stdout);
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => output.stderr += text);
  const timer = setTimeout(() => child.kill("SIGKILL"), options.limitMs ?? 180_000);
  child.once("error", (error) => {
    clearTimeout(timer);
    resolve({ ...output, stderr: error.message, code: 127 });
  });
  child.once("close", (code) => {
    clearTimeout(timer);
    resolve({ ...output, code });
  });
  child.stdin.on("error", () => {/* It ended without reading all. */});
  const { then, inputEnd } = options;
  if (inputEnd !== undefined) void inputEnd.then(() => child.stdin.end("\n"));
  else if (then === undefined) child.stdin.end(options.input ?? "");
  else {
    child.stdin.write(options.input ?? "");
    child.stdout.on("data", () => {
      if (child.stdin.writable && then.when(output.stdout)) child.stdin.end(then.input);
    });
  }
  return promise;
}

/**
 * Starts the server under test, runs a program against it and makes each line "ok NAME" or "FAIL NAME: why"
 * a test of its own. Call it from a test file's body, with await.
 */
export async function testsOfProgram(program: Program): Promise<void> {
  const server = await startTarget();
  const output = await runProgram(program, [server.address]);
  const log = server.log();
  await server.stop();
  const lines = output.stdout.split("\n").filter((line) => line.length > 0);
  for (const line of lines) {
    const [, verdict, name, why] = /^(ok|FAIL) (.*?)(?:: (.*))?$/.exec(line) ?? [];
    if (verdict !== undefined) test(name, () => expect(why ?? verdict).toBe("ok"));
  }
  test("the program runs to its end", () => {
    if (lines.at(-1) !== "done") {
      console.error(`${output.stdout}\n${output.stderr.slice(-4000)}\n${log.slice(-4000)}`);
    }
    expect(lines.at(-1)).toBe("done");
    expect(lines.length).toBeGreaterThan(2);
  });
}
