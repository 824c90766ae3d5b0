/**
 * Runs the transcripts in test/transcripts/: command lines, each followed by its whole output. The format is
 * in docs/internals/adding.md. With REWRITE=1 the output in the files is replaced by what happened.
 */
import { test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../packaging/repository.ts";
import type { Finished } from "../processes/process.ts";
import { stabilize } from "./stabilize.ts";

export interface Step {
  /** The number of its line in the file. */
  readonly line: number;
  /** A line of `sh`. */
  readonly command: string;
  /** True if it only prepares the case: it must succeed, and its output is not shown. */
  readonly isGiven: boolean;
  readonly input: string;
  /** Its lines in the file without the output, and the lines of the output. */
  readonly source: string;
  readonly expected: string;
}

export interface Case {
  readonly file: string;
  readonly title: string;
  /** The `given` lines at the top of the file, which come before each case. */
  readonly setUp: readonly Step[];
  readonly steps: readonly Step[];
}

/** An empty directory and a new server, for one case. */
export interface Scene extends AsyncDisposable {
  /** Texts that differ from run to run, such as the server's address, by the names that stand for them. */
  readonly variables: Readonly<Record<string, string>>;
  run(command: string, input: string): Promise<Finished>;
}

/** A command, the lines of its input, and the lines of its output. */
const stepPattern = /^((given )?([^#\s].*)\n((?:<.*\n)*))((?: {2}.*\n)*)/gm;

/** @param folder A folder of test/transcripts/. */
export function readCases(folder: string): Case[] {
  return readdirSync(join(root, "test/transcripts", folder)).sort().flatMap((name) => {
    const file = `test/transcripts/${folder}/${name}`;
    let firstLine = 1;
    const blocks = readBlocks(file).map((block) => {
      const steps = Array.from(block.matchAll(stepPattern), (match): Step => ({
        line: firstLine + block.slice(0, match.index).split("\n").length - 1,
        command: match[3],
        isGiven: match[2] !== undefined,
        input: match[4].replaceAll(/^< ?/gm, ""),
        source: match[1],
        expected: match[5],
      }));
      const title = /^# (.+)/.exec(block)?.[1];
      const isSetUp = firstLine === 1 && title === undefined && steps.every(({ isGiven }) => isGiven);
      if (!isSetUp && (title === undefined || steps.every(({ isGiven }) => isGiven))) {
        throw new Error(`${file}:${firstLine}: a case needs a "# title" and a command without "given"`);
      }
      firstLine += block.split("\n").length;
      return { title, steps };
    });
    const setUp = blocks[0].title === undefined ? blocks.shift()!.steps : [];
    return blocks.map(({ title, steps }) => ({ file, title: title!, setUp, steps }));
  });
}

/** Declares a test for each case. Its title begins with the name of the file. */
export function testCases(cases: readonly Case[], openScene: () => Scene | Promise<Scene>): void {
  for (const { file, title, setUp, steps } of cases) {
    test(`${file.split("/").at(-1)}: ${title}`, async () => {
      await using scene = await openScene();
      const outputs: string[] = [];
      const failures: string[] = [];
      for (const { line, command, isGiven, input, source, expected } of [...setUp, ...steps]) {
        const finished = await scene.run(command, input);
        const output = formatOutput(finished, scene.variables);
        const failure = `${file}:${line}: ${title}\n${source}expected:\n${expected}happened:\n${output}`;
        if (isGiven && finished.code !== 0) throw new Error(failure);
        if (!isGiven && output !== expected) failures.push(failure);
        outputs.push(isGiven ? "" : output);
      }
      if (failures.length === 0) return;
      if (process.env.REWRITE !== "1") throw new Error(failures.join("\n"));
      rewriteCase(file, title, outputs.slice(setUp.length));
    });
  }
}

/** @returns The parts of a file between its empty lines. Each ends with a line feed. */
function readBlocks(file: string): string[] {
  return readFileSync(join(root, file), "utf8").replace(/\n*$/, "\n").split(/(?<=\n)\n/);
}

function rewriteCase(file: string, title: string, outputs: string[]): void {
  const blocks = readBlocks(file).map((block) =>
    block.startsWith(`# ${title}\n`)
      ? block.replace(stepPattern, (_, source) => source + outputs.shift())
      : block
  );
  writeFileSync(join(root, file), blocks.join("\n"));
}

/** Marks what would be invisible in the file: control characters, and blanks or no line feed at the end. */
function formatOutput({ out, err, code }: Finished, variables: Scene["variables"]): string {
  const formatLines = (text: string, prefix: string) =>
    stabilize(text, variables)
      .replaceAll(/[^\t\n -\u{10ffff}]/gu, (control) => String.fromCharCode(0x2400 + control.charCodeAt(0)))
      .replaceAll(/(?<=^|\s)\n/g, "¶\n")
      .replace(/[^\n]$/, "$& [no line feed]\n")
      .replaceAll(/[^\n]*\n/g, `${prefix}$&`);
  return formatLines(out, "  ") + formatLines(err, "  ! ") + (code === 0 ? "" : `  [${code}]\n`);
}
