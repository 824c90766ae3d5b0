/**
 * Runs the examples of the guide and compares their output with the guide. New pages are found by themselves;
 * `examplesOf` says which blocks are run. Each page has three servers of its own. TypeScript runs with the
 * sources of the package, shell commands in the directory of that ensemble.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { afterAll, describe, expect, test } from "bun:test";
import { runProcessSync, startProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { patientFlags, zoonBinary } from "../kit/processes/zoon.ts";
import { isMarkdown, locatePage } from "../../cli/setup/guide/page_paths.ts";
import { listPages } from "../../cli/setup/guide/read_pages.ts";
import { examplesOf, matches, programOf } from "./docs_examples.ts";

const root = resolve(import.meta.dir, "../..");
// Inside the repository, where its tsconfig.json says what "zoon" is.
const scratch = makeTempDir(join(root, ".cache"));

const bin = join(scratch, "bin");
mkdirSync(bin);
symlinkSync(zoonBinary, join(bin, "zoon"));
const environment = { PATH: `${bin}:${process.env.PATH}`, NO_COLOR: "1", NODE_ENV: "" };

interface Servers {
  readonly address: string;
  stop(): Promise<unknown>;
}

/** Starts an ensemble as `zoon ensemble` does. */
async function startServers(directory: string, flags: readonly string[]): Promise<Servers> {
  const words = ["ensemble", "--json", "--base-port", "0", "--exit-with-parent", ...patientFlags, ...flags];
  const child = startProcess([join(bin, "zoon"), ...words], { cwd: directory });
  const [ready] = await child.line(/^.*"event":"ready".*$/);
  return { address: JSON.parse(ready).connectionString, stop: () => child.stop() };
}

const pages = listPages().filter(isMarkdown).map((name) => join(root, locatePage(name)));
/** Programs of all pages. */
const files: string[] = [];
for (const path of [join(root, "README.md"), ...pages]) {
  const page = basename(path);
  const examples = examplesOf(readFileSync(path, "utf8"));
  if (examples.length === 0) continue;
  describe(page, () => {
    const directory = join(scratch, page);
    mkdirSync(directory);
    const flags = page === "tutorial.md" ? ["--observers", "1"] : [];
    let servers: Promise<Servers> | undefined;
    afterAll(async () => await (await servers)?.stop());

    test.each(examples)("line $line", async ({ language, line, code, output }) => {
      const { address } = await (servers ??= startServers(directory, flags));
      let command = [
        "sh",
        "-eu",
        "-c",
        code.replace(/127\.0\.0\.1:2181|zk1:2181,zk2:2181,zk3:2181/g, address),
      ];
      if (language === "ts") {
        const isTest = /from "(?:bun|node):test"/.test(code);
        const file = join(directory, isTest ? `line_${line}.test.ts` : `line_${line}.ts`);
        const earlier = examples.filter((each) => each.language === "ts" && each.line < line);
        writeFileSync(file, programOf(code, earlier.map((each) => each.code), address));
        files.push(file);
        command = isTest ? [process.execPath, "test", "--timeout=60000", file] : [process.execPath, file];
      }
      const run = runProcessSync(command, { cwd: directory, env: environment });
      expect(run.code, run.out + run.err).toBe(0);
      expect(run.err).not.toMatch(/zoon: warning| is read as | is empty;|The data is a dash/);
      if (output !== null && !matches(run.out, output)) expect(run.out).toBe(output);
    });
  });
}

test("the types of all examples are right", () => {
  const compilerOptions = { noUnusedLocals: false };
  const project = { extends: "../../tsconfig.json", compilerOptions, include: [], files };
  writeFileSync(join(scratch, "tsconfig.json"), JSON.stringify(project));
  const tsc = join(root, "node_modules", ".bin", "tsc");
  expect(runProcessSync([tsc, "--project", scratch]).out).toBe("");
});
