import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "bun:test";
import { loadCommands } from "../../../../../cli/command_table.ts";
import { buildProgram } from "../../../../../cli/lib/kit/command_line/program.ts";
import { readBashLine } from "../../../../../cli/setup/completion/bash_line.ts";
import { readWords } from "../../../../../cli/setup/completion/read_words.ts";
import { findExpectedShellWord } from "../../../../../cli/shell/command.ts";
import { runProcessSync } from "../../../../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../../../../kit/processes/temporary.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

const main = join(import.meta.dir, "../../../../../cli/main.ts");
const zoon = (...words: string[]) => runProcessSync([process.execPath, main, ...words]);

describe("zoon completion", () => {
  slowTest("prints a script that calls zoon complete, for each shell", () => {
    for (const shell of ["bash", "zsh", "fish", "powershell"]) {
      const { out, code } = zoon("completion", shell);
      expect(out).toMatch(/ complete '?--/);
      expect(code).toBe(0);
    }
  });

  slowTest.skipIf(Bun.which("bash") === null)(
    "works in a Bash without the package bash-completion",
    () => {
      const script = `zoon() { "$BUN" "$MAIN" "$@"; }; eval "$(zoon completion bash)"
      for COMP_LINE in "zoon ens" "zoon server --log-format " "zoon server --log-level=d"; do
        COMP_POINT=\${#COMP_LINE}; _zoon_complete; echo "\${COMPREPLY[*]}"; done`;
      const { out, err } = runProcessSync(["bash", "--norc", "-c", script], {
        env: { BUN: process.execPath, MAIN: main },
      });
      expect(`${out}${err}`).toBe("ensemble\ntext json\ndebug\n");
    },
  );

  slowTest.skipIf(Bun.which("bash") === null)(
    "calls the program that was typed, also below ~",
    () => {
      const home = makeTempDir(makeTempPath("with a space"));
      writeFileSync(join(home, "zoon"), '#!/bin/sh\nexec "$BUN" "$MAIN" "$@"\n', { mode: 0o755 });
      const script = `eval "$(./zoon completion bash)"
      for typed in ./zoon '~/zoon'; do
        COMP_LINE="$typed ens"; COMP_POINT=\${#COMP_LINE}; _zoon_complete "$typed"; echo "\${COMPREPLY[*]}"; done`;
      const env = { PATH: "/usr/bin:/bin", HOME: home, BUN: process.execPath, MAIN: main };
      const { out, err } = runProcessSync(["bash", "--norc", "-c", script], {
        cwd: home,
        replacesEnv: true,
        env,
      });
      expect(`${out}${err}`).toBe("ensemble\nensemble\n");
    },
  );

  slowTest.skipIf(Bun.which("zsh") === null)(
    "the help's line for Zsh works for a new user, and writes only into the home directory",
    () => {
      const [line] = /(?<=\$ ).*completion zsh.*/.exec(zoon("completion", "--help").out)!;
      const script = `zoon() { "$BUN" "$MAIN" "$@"; }; fpath=(/none $fpath); ${line}; echo $_comps[zoon]`;
      const env = { HOME: makeTempDir(), BUN: process.execPath, MAIN: main };
      expect(runProcessSync(["zsh", "-f", "-c", script], { env })).toEqual({
        code: 0,
        out: "_zoon\n",
        err: "",
      });
    },
  );

  slowTest("completes commands, flags and their values", () => {
    const wordsOf = (...words: string[]) =>
      zoon("complete", "--", ...words).out.split("\n").map((line) => line.split("\t")[0]);
    expect(wordsOf("ser")).toContain("server");
    const shown = wordsOf("");
    for (const hidden of ["complete", "container", "server-worker"]) expect(shown).not.toContain(hidden);
    expect(wordsOf("server", "--client-")).toEqual(
      expect.arrayContaining(["--client-port", "--client-address"]),
    );
    expect(wordsOf("server", "--log-format", "")).toEqual(expect.arrayContaining(["text", "json"]));
    expect(wordsOf("ensemble", "")).toEqual(expect.arrayContaining(["status", "kill", "down"]));
    expect(wordsOf("ensemble", "kill", "--")).toEqual(expect.arrayContaining(["--data-dir", "--json"]));
    expect(wordsOf("ensemble", "--base")).toContain("--base-port");
    expect(wordsOf("completion", "")).toEqual(expect.arrayContaining(["bash", "zsh", "fish"]));
  });
});

const { groups, hidden } = await loadCommands("complete");
const program = buildProgram(groups, hidden);
const read = (line: string) => readWords(program, line.split(" "), false, findExpectedShellWord);

test.each([
  ["shell -s h:1", "getAcl"],
  ["shell help", "create"],
  ["shell addWatch -m", "PERSISTENT"],
  ["help", "lock"],
])("after zoon %s, Tab offers %s", async (line, word) => {
  expect((await read(line)).expected).toContainEqual(expect.objectContaining({ word }));
});

test.each([
  ["shell get -s", "path"],
  ["shell set -v 3", "path"],
  ["shell cp /a", "path"],
  ["shell set /a", []],
  ["shell set /a -f", "file"],
  ["shell export /a", "file"],
  ["shell -f", "file"],
  ["lock --try", "path"],
  ["lock /a --", "file"],
  ["server", "file"],
  ["purge --keep", []],
  ["purge logs", "file"],
  ["mirror --promote", "file"],
  ["server --four-letter-words", []],
  ["server --data-dir", "file"],
  ["undelete /a --to", "path"],
  ["shell reconfig --file", "file"],
  ["ensemble kill", []],
])("after zoon %s, Tab expects %j", async (line, expected) => {
  expect<unknown>((await read(line)).expected).toEqual(expected);
});

test("Tab asks the servers that the line names", async () => {
  for (
    const line of ["shell -s h:1 get -s", "shell -server h:1 ls", "shell ls --server=h:1", "lock -s h:1"]
  ) {
    expect((await read(line)).flags).toEqual({ server: ["h:1"] });
  }
});

test.each([
  ["zoon /a\\ ", "/a $(b)", "/a\\ \\$\\(b\\)"],
  ["zoon '/a ", "/a it's", "/a it'\\''s"],
  ['zoon "/a', "/a `b` $c", "/a \\`b\\` \\$c"],
  ["zoon /h:2", "/h:2181", "2181"],
])("after %j Bash inserts %j as %j", (line, completion, inserted) => {
  const { words, quote } = readBashLine(line, ":=");
  expect(words).toHaveLength(1);
  expect(completion).toStartWith(words[0]);
  expect(quote(completion)).toBe(inserted);
});
