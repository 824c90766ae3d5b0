/**
 * The other clients of the interop suite: how they are installed, and how the checks of a program that uses
 * one become tests.
 */
import { describe, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { runProcess, runProcessSync } from "../kit/processes/process.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";
import { type ApacheVersion, ensureApache, quickJvmFlags } from "./apache_install.ts";
import { ensureCClient } from "./c_client_install.ts";
import { ensureCached, ensureDebianPackages, requireProgram } from "./install.ts";
import { startTarget, usualTransports } from "./target.ts";

const debianJars = "/usr/share/java";
const debianPython = "/usr/bin/python3";
const debianCShell = "/usr/lib/zookeeper/bin/cli_mt";
/** A program that runs outside of a test is killed after this time. */
export const programMaxMs = 600_000;

/** Apache's C client, as the shell that comes with it. */
export function ensureCShell(): string {
  ensureDebianPackages(["zookeeper-bin"], () => existsSync(debianCShell));
  return debianCShell;
}

/** Debian's Python, which finds Debian's kazoo. */
export function ensureKazoo(): string {
  ensureDebianPackages(["python3-kazoo"], () => existsSync("/usr/lib/python3/dist-packages/kazoo"));
  return debianPython;
}

/** Class path of Curator's recipes with the Java client they were built for. */
export function ensureCurator(): string {
  const jars = ["curator-client", "curator-framework", "curator-recipes", "guava"].map((name) =>
    join(debianJars, `${name}.jar`)
  );
  ensureDebianPackages(["libcurator-recipes-java"], () => jars.every((jar) => existsSync(jar)));
  return [...jars, ensureApache("3.8").classpath].join(delimiter);
}

/** Java prints UTF-8, whatever the locale says. */
const utf8 = ["-Dstdout.encoding=UTF-8", "-Dstderr.encoding=UTF-8"];
/** Without it, Java warns on stderr of Netty's use of `sun.misc.Unsafe`. */
const allowUnsafe = "--sun-misc-unsafe-memory-access=allow";

/**
 * Compiles a program of test/interop/java, once for all tests.
 *
 * @param classpath The jars that it is compiled with.
 * @param options `runsWith` names other jars to run it with. A benchmark sets `jvmFlags` to none.
 * @returns Its command. More flags of the JVM can follow the first word.
 */
export function javaProgram(
  mainClass: string,
  classpath: string,
  { runsWith = classpath, jvmFlags = quickJvmFlags } = {},
): string[] {
  const sources = [mainClass, "Checks", "Proxy"].map((name) => join(import.meta.dir, "java", `${name}.java`));
  const classes = ensureCached(`java-classes/${mainClass}-${hashFiles(sources, classpath)}`, (directory) => {
    requireProgram("javac");
    const flags = [...quickJvmFlags.map((flag) => `-J${flag}`), "--release", "25", "-d", directory];
    runProcessSync(["javac", ...flags, "-cp", classpath, ...sources], { mustSucceed: true });
  });
  return ["java", ...jvmFlags, ...utf8, "-cp", [classes, runsWith].join(delimiter), mainClass];
}

/** Builds test/interop/go, once for all tests. @returns Its command. */
export function goProgram(): string[] {
  const cwd = join(import.meta.dir, "go");
  const sources = readdirSync(cwd).sort().map((name) => join(cwd, name));
  const built = ensureCached(`go-client/${hashFiles(sources)}`, (directory) => {
    requireProgram("go");
    runProcessSync(["go", "build", "-o", join(directory, "client"), "."], { cwd, mustSucceed: true });
  });
  return [join(built, "client")];
}

/** Builds test/interop/c, once for all tests. @returns Its command. */
export function cProgram(): string[] {
  const source = join(import.meta.dir, "c", "client.c");
  const built = ensureCached(`c-client/${hashFiles([source])}`, (cwd) => {
    runProcessSync(["cc", "-std=gnu23", "-o", "client", source, ...ensureCClient()], {
      cwd,
      mustSucceed: true,
    });
  });
  return [join(built, "client")];
}

function hashFiles(paths: readonly string[], salt = ""): string {
  return Bun.hash([salt, ...paths.map((path) => readFileSync(path, "utf8"))].join()).toString(16);
}

/** @returns The command of a script in python/. It uses Debian's kazoo, unless PYTHONPATH has one. */
export function pythonProgram(script: string): string[] {
  return [ensureKazoo(), join(import.meta.dir, "python", script)];
}

/** @returns The command of a main class of Apache's own, without its log. */
export function apacheProgram(version: ApacheVersion, mainClass: string, ...args: string[]): string[] {
  const silence = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off";
  // JLine treats a script as typed: it drops backslashes, and prints prompts that a watch event can split.
  const jars = ensureApache(version).classpath.split(delimiter).filter((jar) => !jar.includes("jline"));
  const flags = [silence, ...quickJvmFlags, allowUnsafe, ...utf8];
  return ["java", ...flags, "-cp", jars.join(delimiter), mainClass, ...args];
}

const tlsEnv = { CLIENT_CA: locateStore("ca.pem"), CLIENT_IDENTITY: locateStore("client.pem") };
const tlsJvmFlags = [
  "-Dzookeeper.client.secure=true",
  "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
  "-Dzookeeper.ssl.protocol=TLSv1.3",
  `-Dzookeeper.ssl.trustStore.location=${tlsEnv.CLIENT_CA}`,
  `-Dzookeeper.ssl.keyStore.location=${tlsEnv.CLIENT_IDENTITY}`,
];

/**
 * For each transport, starts the server under test, runs a program against it and makes each line "ok NAME"
 * or "FAIL NAME: why" a test of its own. Call it from a test file's body, with await.
 */
export async function testsOfProgram(
  [program, ...args]: readonly string[],
  transports = usualTransports,
): Promise<void> {
  for (const transport of transports) {
    await using server = await startTarget(transport);
    const flags = transport.tls && program === "java" ? tlsJvmFlags : [];
    const options = { env: transport.tls && tlsEnv, timeoutMs: programMaxMs };
    const { out, err } = await runProcess([program, ...flags, ...args, server.address], options);
    const details = `${out}\n${err.slice(-4000)}\n${server.log().slice(-4000)}`;
    describe(transport.name, () => defineTestsFromOutput(out, details));
  }
}

function defineTestsFromOutput(out: string, details: string): void {
  const lines = out.split("\n").filter((line) => line.length > 0);
  for (const line of lines) {
    const [, verdict, name, why] = /^(ok|FAIL) (.*?)(?:: (.*))?$/.exec(line) ?? [];
    if (verdict !== undefined) test(name, () => expect(why ?? verdict).toBe("ok"));
  }
  test("the program runs to its end", () => {
    expect(lines.at(-1), details).toBe("done");
    expect(lines.length).toBeGreaterThan(2);
  });
}
