import { expect } from "bun:test";
import { slowTest } from "../../test/kit/runner/quick_run.ts";
import { cpSync, mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join, posix, relative } from "node:path";
import { root } from "../../packaging/repository.ts";
import { runProcess } from "../../test/kit/processes/process.ts";
import { makeTempDir } from "../../test/kit/processes/temporary.ts";

/** Lints these files by our own settings. @returns The findings of one rule, as `path:line`. */
async function lint(rule: string, files: Readonly<Record<string, string>>): Promise<string[]> {
  // The folders above the clone must not count.
  const directory = join(realpathSync(makeTempDir()), "src", "cli", "test", "kit", "zoon");
  for (const file of ["bunfig.toml", "scripts/lint_plugin.ts"]) {
    cpSync(join(root, file), join(directory, file));
  }
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, file)), { recursive: true });
    writeFileSync(join(directory, file), text);
  }
  const command = [process.execPath, "lint", "--format", "json", ...Object.keys(files)];
  const reports: { filePath: string; messages: { ruleId: string; line: number }[] }[] = JSON.parse(
    (await runProcess(command, { cwd: directory })).out,
  );
  const places = reports.flatMap(({ filePath, messages }) =>
    messages.filter(({ ruleId }) => ruleId === rule)
      .map(({ line }) => `${relative(directory, filePath).replaceAll("\\", "/")}:${line}`)
  );
  return [...new Set(places)];
}

/** Lints a file with these lines in each folder. @returns The findings of our rule, as `folder:line`. */
async function findings(
  rule: string,
  lines: readonly string[],
  folders = ["src/tree", "src/io"],
  name = "a.ts",
): Promise<string[]> {
  const files = Object.fromEntries(folders.map((folder) => [`${folder}/${name}`, lines.join("\n")]));
  return (await lint(`zoon/${rule}`, files)).map((place) => posix.basename(place.replace(`/${name}`, "")));
}

slowTest("the linter finds each import in a cycle, unless import type closes that cycle", async () => {
  const files = {
    "src/tree/a.ts": 'import { b } from "./b.ts";\nexport const a = b;',
    "src/tree/b.ts": 'import { c } from "./ops/c.ts";\nexport const b = c;',
    "src/tree/ops/c.ts": 'export const c = () => import("../a.ts");',
    "src/tree/d.ts": 'import { a } from "./a.ts";\nimport { e } from "./e.ts";\nexport const d = [a, e];',
    "src/tree/e.ts": 'import type { d } from "./d.ts";\nexport const e: typeof d = [];',
    "src/tree/f.ts": 'import "./f.ts";',
  };
  expect((await lint("import/no-cycle", files)).sort())
    .toEqual(["src/tree/a.ts:1", "src/tree/b.ts:1", "src/tree/ops/c.ts:1"]);
  expect(await lint("import/no-self-import", files)).toEqual(["src/tree/f.ts:1"]);
});

slowTest("the linter finds clocks, randomness, timers and globals of the runtime, but in io/", async () => {
  const effects = [
    "Date.now();",
    'Date["now"]();',
    "export const { now } = Date;",
    "new Date();",
    "Date();",
    "Math.random();",
    "setTimeout(() => {}, 5);",
    "export const later = queueMicrotask;",
    "f({ process });",
    "export let b: Buffer;",
    "f(`at ${Date.now()} ms`);",
  ];
  const harmless = [
    "clock.setTimeout(f, 5); this.process.now(); a?.console;",
    "interface A { setTimeout(f: () => void): Timer; fetch?: number; process: string }",
    "class B { fetch() { return 1; } }",
    "f({ process: 1, console: 2 }, new Date(ms), Math.floor(1), Date.parse(x));",
    "// Date.now()",
    "f('console' + `Math.random`);",
  ];
  expect(await findings("only-io-has-effects", [...effects, ...harmless]))
    .toEqual(effects.map((_, index) => `tree:${index + 1}`));
});

slowTest("the linter finds comment lines wider than 110 columns, except table rows and URLs", async () => {
  const line = (width: number, start: string, end = "") => start.padEnd(width - end.length, "é x") + end;
  const tooWide = [line(111, "// ", "."), line(111, "/** ", " */"), line(111, "f(); // ", ".")];
  const block = ["/**", line(111, " * ", "."), line(110, " * ", "."), line(130, " * | ", " |"), " */"];
  const harmless = [
    line(110, "// ", "."),
    `// https://example.com/${"a".repeat(110)}`,
    line(130, "f('// ", "');"),
  ];
  const found = await findings("comment-width", [...tooWide, ...block, ...harmless]);
  expect(found.filter((place) => place.startsWith("io:"))).toEqual(["io:1", "io:2", "io:3", "io:5"]);
});

slowTest("the linter finds Bun.file() in the product", async () => {
  const found = await findings("no-bun-file", ["Bun.stdin.bytes();", 'Bun.file("a").text();']);
  expect(found.filter((place) => place.startsWith("io:"))).toEqual(["io:2"]);
});

slowTest("the linter finds expect().rejects and .resolves", async () => {
  const lines = ["expect(a).rejects.toThrow();", "expect(a).resolves.toBe(1);", "expect(a.rejects).toBe(1);"];
  expect((await findings("no-rejects", lines)).filter((place) => place.startsWith("io:")))
    .toEqual(["io:1", "io:2"]);
});

slowTest(
  "the linter finds processes, temporary directories, proxies and endless waits, but in the kit",
  async () => {
    const forbidden = [
      'import { spawn } from "node:child_process";',
      'import { $ } from "bun";',
      'import { mkdtempSync } from "node:fs";',
      'Bun.spawn(["a"]);',
      'Bun.spawnSync(["a"]);',
      "Bun.$`a`;",
      "createServer((client) => client.pipe(other));",
      "createServer((client) => pass(client, connect(1)));",
      "while (!isDone) await Bun.sleep(1);",
      "while (a.length < 2) { look(); await new Promise((done) => setTimeout(done, 1)); }",
      "while (!await look());",
      "do await sleep(1); while (look());",
      "for (;;) { if (look()) break; await Bun.sleep(1); }",
      "while (true) { if (look()) break; await Bun.sleep(1); }",
    ];
    const harmless = [
      'import type { ChildProcess } from "node:child_process";',
      'createServer((client) => client.end("imok"));',
      "while (performance.now() < endMs) await Bun.sleep(1);",
      "while (isRunning) { await write(); await Bun.sleep(1); }",
      "for (let round = 0; round < 3; round++) await Bun.sleep(1);",
      "while (a.length > 0) await a.pop();",
    ];
    expect(await findings("use-the-kit", [...forbidden, ...harmless], ["test/e2e", "test/kit", "bench"]))
      .toEqual(forbidden.map((_, index) => `e2e:${index + 1}`));
  },
);

slowTest("the linter finds a path that is cut out of a file URL", async () => {
  const forbidden = [
    'new URL("../a.ts", import.meta.url).pathname;',
    "new URL(`stores/${name()}`, import.meta.url).pathname;",
    "new URL(import.meta.url).pathname;",
    'import.meta.resolve("./a.ts").slice(7);',
    'import.meta.url.replace("file://", "");',
  ];
  const harmless = [
    "new URL(request.url).pathname;",
    'fileURLToPath(new URL("a", import.meta.url)).slice(1);',
  ];
  expect(await findings("no-url-as-path", [...forbidden, ...harmless], ["bench"]))
    .toEqual(forbidden.map((_, index) => `bench:${index + 1}`));
});

slowTest("the linter finds a test's own time limit, unless that is a long one", async () => {
  const forbidden = [
    'test("a", () => {}, 30_000);',
    'slowTest.each([1])("a", () => {}, 60000);',
    "beforeAll(() => {}, 120_000);",
    "setDefaultTimeout(60_000);",
  ];
  const harmless = ['test("a", () => {}, 600_000);', 'test("a", () => {});', "setTimeout(() => {}, 30_000);"];
  expect(await findings("no-short-limit", [...forbidden, ...harmless], ["test"], "a_test.ts"))
    .toEqual(forbidden.map((_, index) => `test:${index + 1}`));
});

slowTest("the linter finds a string that is cut inside a placeholder, but in tests", async () => {
  const cut = ["f(`a ${", "  g(b)", "} c`);", "f(`a ${b} ${g(", "  c,", ")}`);", "f(`a ${b", "}`);"];
  const harmless = ["f(`a ${g(b)} ` +", "  `${c}`);", "f(`a", "${b}", "${`${c}`}", "`);"];
  const lines = [...cut, ...harmless];
  expect(await findings("no-cut-template", lines, ["cli", "test", "scripts/tests"]))
    .toEqual(["cli:2", "cli:4", "cli:7"]);
});

slowTest("the linter finds a block that the formatter has mangled", async () => {
  const lines = ["if (a) f();", "else {g(", "  b,", ");}", "if (a) f();", "else {", "  g(b);", "}"];
  expect(await findings("no-mangled-block", lines, ["cli"])).toEqual(["cli:2"]);
});

slowTest("the linter finds .only, and snapshots that Bun writes by itself", async () => {
  const forbidden = [
    'test.only("a", () => {});',
    'describe.only.each([1])("a", () => {});',
    'test.skipIf(a).only("a", () => {});',
    'slowTest.only("a", () => {});',
    "expect(a).toMatchSnapshot();",
    "expect(a).toThrowErrorMatchingInlineSnapshot();",
  ];
  const harmless = ["f(values.only);", 'test("a", () => f(options.only));', "tree.toSnapshot();"];
  expect(await findings("no-silent-pass", [...forbidden, ...harmless], ["test"], "a_test.ts"))
    .toEqual(forbidden.map((_, index) => `test:${index + 1}`));
});
