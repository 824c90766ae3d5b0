/** The help and the manual that the executable carries. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { isMarkdown, locatePage, otherPages } from "../../../cli/setup/guide/page_paths.ts";
import { root } from "../../../packaging/repository.ts";
import { startScript } from "../flag_rows.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";
import { TerminalRun } from "../../kit/processes/terminal.ts";
import { startZoon } from "../../kit/processes/zoon.ts";

async function print(...words: string[]): Promise<string> {
  const run = startZoon(words);
  expect(await run.ended).toMatchObject({ code: 0 });
  return run.out;
}

test("help in a pipe has 80 columns, and leads to the manual", async () => {
  const [all, bench] = [await print("--help"), await print("help", "bench")];
  expect(all).toContain("zoon help guide");
  expect(bench).toEndWith("Manual: zoon help guide bench\n");
  const lines = [all, bench, await print("shell", "help", "create")].join("").split("\n");
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});

test("the examples of help guide have no #", async () => {
  expect((await print("help", "guide")).split("Examples:")[1]).not.toContain("#");
});

test("the executable prints a topic, and a part of a page", async () => {
  expect(await print("help", "environment")).toContain("\nZOON_HISTORY ");
  expect(await print("help", "guide", "bench", "--rate")).not.toStartWith("Usage");
});

test("the executable has the upgrade steps", async () => {
  expect(await print("help", "guide", "changelog", "upgrade-steps")).toStartWith("Upgrade steps\n");
});

test.each([...otherPages.keys()].filter((name) => !isMarkdown(name)))(
  "the executable prints %s byte for byte",
  async (name) => {
    expect(await print("help", "guide", name)).toBe(readFileSync(join(root, locatePage(name)), "utf8"));
  },
);

test.each([
  ["sed s/^/paged:/", "paged:Exit codes"],
  ["no-such-pager", "Exit codes"],
])("with PAGER=%s a terminal shows a long page", async (PAGER, line) => {
  const options = { columns: 60, rows: 10, env: { PAGER } };
  const run = new TerminalRun([zoonBinary, "help", "exit-codes"], options);
  await run.line(line);
  expect(await run.ended).toMatchObject({ code: 0 });
  await run.end();
});

// Later programs would lose their output in a pipe that is non-blocking.
test.skipIf(process.platform !== "linux").each([
  "--help",
  "",
  "shell --nope",
  "shell help",
  "shell help set",
  "help guide",
])(
  "zoon %s leaves a pipe as it was",
  async (words) => {
    const flags = "grep ^flags: /proc/self/fdinfo/1";
    const { out } = await startScript(`{ ${flags}; zoon ${words} || :; ${flags}; } 2>&1 | grep ^flags:`, {})
      .ended;
    expect(out).toMatch(/^(flags:.*\n)\1$/);
  },
);
